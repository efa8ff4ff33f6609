package suite

import (
	"cmp"
	"context"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/runtime/auto"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/gocmd"
	"github.com/brokerfault/brokerfault/testenv/internal/support/settings"
)

// perRun is the memory that one run's brokers, tests and compilers may take, in bytes.
const perRun = 4 << 30

func capacity(ctx context.Context, env []string) (cpus int, memory uint64) {
	in, _ := settings.Parse(append(os.Environ(), env...)) // The command has validated them.
	return auto.Capacity(ctx, in.Runtime)
}

// MaxRuns returns how many runs of a grid can run concurrently with the settings in env. Each keeps two CPUs busy.
func MaxRuns(ctx context.Context, env []string) int {
	cpus, memory := capacity(ctx, env)
	return max(1, min(cpus/2, int(memory/perRun)))
}

// MaxSides returns 2 if the base and the head of a comparison can run concurrently, and otherwise 1. Cases mostly wait,
// so two CPUs are enough for both.
func MaxSides(ctx context.Context, env []string) int {
	if cpus, memory := capacity(ctx, env); cpus < 2 || memory < 2*perRun {
		return 1
	}
	return 2
}

// WithHalfOfCPUs returns the runner for a run that shares the machine with a similar run. It tests half as many packages
// at a time, unless -p is set: more would only keep clusters waiting for a CPU.
func (r Runner) WithHalfOfCPUs() Runner { return r.withDefault("p", max(1, runtime.GOMAXPROCS(0)/2)) }

// trialsPerCPU is how many trials of a sweep one CPU serves without delaying them.
const trialsPerCPU = 12

// WithFewTrials returns the runner with no more concurrent trials than the CPUs can serve, unless -parallel is set.
func (r Runner) WithFewTrials() Runner {
	return r.withDefault("parallel", trialsPerCPU*runtime.GOMAXPROCS(0))
}

// withDefault returns the runner with a flag of go test, unless the user has set that.
func (r Runner) withDefault(flag string, value int) Runner {
	if len(extractFlags(slices.Concat(r.Suite.Flags, strings.Fields(gocmd.Flags())), flag)) > 0 {
		return r
	}
	return r.withFlags("-" + flag + "=" + strconv.Itoa(value))
}

// Grid runs the tests once for each set, up to limit concurrently, and joins the reports in the order of the sets. A
// limit of zero is derived from the machine's capacity. No run starts after an interrupt.
func (r Runner) Grid(ctx context.Context, sets []Set, limit int) *results.Report {
	if limit == 0 && len(sets) > 1 {
		limit = MaxRuns(ctx, r.Suite.Env)
		// Brokerfault's cases mostly wait, unlike its sweeps and episodes, so two runs of them can share two CPUs.
		if limit == 1 && r.Suite.builtin && !r.Listing.search.SuitesOnly {
			limit = MaxSides(ctx, r.Suite.Env)
			if limit > 1 {
				r = r.WithHalfOfCPUs()
			}
		}
	}
	reports := make([]*results.Report, len(sets))
	var g errgroup.Group
	g.SetLimit(max(1, limit))
	for i, set := range sets {
		g.Go(func() error {
			if ctx.Err() == nil {
				reports[i] = r.Run(ctx, set)
			}
			return nil
		})
	}
	_ = g.Wait()
	all := results.NewReport()
	for _, report := range reports {
		all.Add(cmp.Or(report, &results.Report{Interrupted: true}))
	}
	return all
}

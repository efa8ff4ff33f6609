// Benchmark runs the detection benchmark in a checkout. It records the result after each bug, and skips the bugs
// that have one. With -pairs, it runs the time-limited gate for real upgrades instead. See docs/reference/benchmark.md.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"syscall"
	"time"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/detection"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/progress"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/settings"
)

var (
	only     = flag.String("only", "", "measure only the bugs whose ID, or the pairs whose module and versions, match this regular expression")
	again    = flag.Bool("again", false, "also measure the bugs that have a result, and reuse no runs")
	pairs    = flag.String("pairs", "", "run the gate for the unseen, tuned, seen or clean upgrades; flags of compare follow after --")
	clones   = flag.String("clones", "", "a directory with clones of the clients, such as sarama, for the pairs of commits")
	within   = flag.Duration("within", 5*time.Minute, "the time limit for each of the pairs")
	table    = flag.Bool("table", false, "measure nothing, and print the recorded results")
	parallel = flag.Int("parallel", 0, "2 overlaps the sweep and the claims; 1 runs the sweep first; the default depends on CPUs and memory")
)

func main() {
	flag.Parse()
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "benchmark:", err)
		os.Exit(1)
	}
}

func run() error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	stderr := progress.New(os.Stderr, func() int { return 0 })
	s := &suite.Suite{Packages: []string{"./..."}, Stderr: stderr, Finished: stderr.Report, Begin: stderr.Begin}
	root, errRoot := s.Checkout(ctx)
	bugs, errBugs := detection.Bugs()
	in, errSettings := settings.FromEnvironment()
	pattern, errPattern := regexp.Compile(*only)
	if err := errors.Join(errRoot, errBugs, errSettings, errPattern); err != nil {
		return err
	}
	if *pairs != "" {
		return runPairs(ctx, root, pattern)
	}
	selected := slices.DeleteFunc(slices.Clone(bugs), func(b detection.Bug) bool { return !pattern.MatchString(b.ID) })
	switch {
	case flag.NArg() > 0, len(selected) == 0:
		return errors.New("select bugs with -only and a pattern that matches an ID that -table prints")
	case in.Trials != "", in.SweepBudget > 0:
		return errors.New("the benchmark runs all single faults and no sequences: unset the sweep's settings")
	}
	results, err := detection.Load(root)
	if err != nil {
		return err
	}
	if *table {
		fmt.Print(results.Table(bugs))
		return nil
	}
	meter := &detection.Meter{Suite: s, Parallel: *parallel}
	if !*again {
		meter.Cache = &suite.Verdicts{Dir: filepath.Join(in.Cache, "verdicts")}
	}
	for _, bug := range selected {
		if was := results[bug.ID].Outcome; was != "" && was != detection.NotRun && !*again {
			continue
		}
		result, err := measure(ctx, meter, bug)
		if err != nil {
			return fmt.Errorf("%s: %w", bug.ID, err)
		}
		if results, err = detection.Load(root); err != nil { // another process may have measured other bugs meanwhile
			return err
		}
		results[bug.ID] = result
		if err := results.Save(root); err != nil {
			return err
		}
	}
	fmt.Println(results.Score(bugs))
	return nil
}

func measure(ctx context.Context, meter *detection.Meter, bug detection.Bug) (detection.Result, error) {
	began, commit := time.Now(), meter.Suite.Revision()
	compared, err := meter.Measure(ctx, bug)
	r := detection.Result{Outcome: detection.NotRun, Detail: "the client's cases could not be listed"}
	switch {
	case ctx.Err() != nil:
		return r, errors.New("interrupted; the next run resumes with this bug")
	case err != nil:
		fmt.Fprintln(os.Stderr, err)
	default:
		r = detection.Judge(compared)
	}
	r.Seconds, r.Commit = int(time.Since(began).Seconds()), commit
	r.Machine = fmt.Sprintf("%s/%s, %d CPUs", runtime.GOOS, runtime.GOARCH, runtime.NumCPU())
	fmt.Printf("%s: %s in %d s: %s %s\n", bug.ID, r.Outcome, r.Seconds, r.Case, r.Detail)
	return r, nil
}

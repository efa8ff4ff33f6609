// Benchmark runs the time-limited gate for real upgrades of clients, in a checkout. It needs an idle machine.
// testenv/testdata/regressions.tsv has the pairs, and docs/reference/benchmark.md has the results.
//
// For each pair, it prints the decision, the seconds after the builds, and the share of that time in which the CPUs were idle.
// It then prints what was left out and each failure and change, so that you can judge whether they show the regression.
// For a pair of commits, it clones the client's repository, and gives each commit to the gate as a replace directive.
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"strconv"
	"syscall"
	"time"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/repo"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/gocmd"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

var (
	only   = flag.String("only", "", "run only the pairs whose module and versions match this regular expression")
	set    = flag.String("pairs", "", "run the gate for the unseen, tuned, seen or clean upgrades; flags of compare follow after --")
	clones = flag.String("clones", "", "a directory with clones of the clients, such as sarama, for the pairs of commits")
	within = flag.Duration("within", 5*time.Minute, "the time limit for each of the pairs")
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
	root, errRoot := repo.Writable(ctx, nil)
	pattern, errPattern := regexp.Compile(*only)
	if err := errors.Join(errRoot, errPattern); err != nil {
		return err
	}
	all, err := readPairs(root, *set)
	if err != nil {
		return err
	}
	selected := seq.Filter(all, func(p pair) bool { return pattern.MatchString(p.String()) })
	if len(selected) == 0 {
		return fmt.Errorf("-only %q matches none of %v", pattern, all)
	}
	dir, err := os.MkdirTemp("", "gate-benchmark-")
	if err != nil {
		return err
	}
	faultgate := filepath.Join(dir, "faultgate")
	defer func() { _ = os.Remove(faultgate) }()
	if _, err := gocmd.Output(gocmd.Command(ctx, root, nil, "build", "-o", faultgate, "./testenv/cmd/faultgate")); err != nil {
		return fmt.Errorf("build faultgate: %w", err)
	}
	decisions := map[string]int{}
	for i, p := range selected {
		if *clones != "" {
			if p.Clones, err = filepath.Abs(*clones); err != nil {
				return err
			}
		}
		gated, err := p.Gate(ctx, faultgate, filepath.Join(dir, strconv.Itoa(i+1)), *within, flag.Args())
		if err := cmp.Or(ctx.Err(), err); err != nil {
			return fmt.Errorf("%v: %w", p, err)
		}
		fmt.Printf("%d. %v: %v\n", i+1, p, gated)
		decisions[gated.Decision]++
	}
	fmt.Printf("Of %d pairs: %d blocked, %d allowed, %d undecided. The comparisons are in %s.\n",
		len(selected), decisions["block"], decisions["allow"], decisions["undecided"], dir)
	return nil
}

package main

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/detection"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/seq"
)

// runPairs runs the whole gate for each selected pair of a set, and prints what it made of it.
func runPairs(ctx context.Context, root string, only *regexp.Regexp) error {
	all, err := detection.Pairs(root, *pairs)
	if err != nil {
		return err
	}
	selected := seq.Filter(all, func(p detection.Pair) bool { return only.MatchString(p.String()) })
	if len(selected) == 0 {
		return fmt.Errorf("-only %q matches none of %v", only, all)
	}
	dir, err := os.MkdirTemp("", "gate-benchmark-")
	if err != nil {
		return err
	}
	faultgate := filepath.Join(dir, "faultgate")
	defer func() { _ = os.Remove(faultgate) }()
	build := exec.CommandContext(ctx, "go", "build", "-o", faultgate, "./testenv/cmd/faultgate")
	build.Dir, build.Stderr = root, os.Stderr
	if err := build.Run(); err != nil {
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

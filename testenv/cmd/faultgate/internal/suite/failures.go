package suite

import (
	"context"
	"sync"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
)

// RunFailures runs all cases with after, and with before only the cases that failed with after. If atOnce is above one,
// before starts at the first failure, while after is still running.
func (s *Suite) RunFailures(ctx context.Context, cases gate.Catalogue, before, after Set, atOnce int) (base, head *gate.Report) {
	failures, noted := make(chan string, len(cases)), map[string]bool{}
	note := func(name string) {
		if !noted[name] && cases.Named(name) {
			noted[name] = true
			failures <- name
		}
	}
	base = gate.NewReport()
	runBefore := func() {
		for name := range failures {
			names := []string{name}
			for len(failures) > 0 { // one run of several cases compiles their package once
				names = append(names, <-failures)
			}
			if ctx.Err() == nil {
				base.Add(s.Only(cases.Among(names...)).Run(ctx, before))
			}
		}
	}
	first := s.Only(cases)
	first.Finished = func(p gate.Progress) {
		if s.Finished != nil {
			s.Finished(p)
		}
		if p.Cell != nil && p.Cell.NeedsBase() {
			note(p.Cell.Case)
		}
	}
	var running sync.WaitGroup
	if atOnce > 1 {
		running.Go(runBefore)
	}
	head = first.Run(ctx, after)
	failing := head.Failing()
	for _, name := range failing {
		note(name)
	}
	close(failures)
	if atOnce <= 1 {
		runBefore()
	}
	running.Wait()
	// A case can lose its verdict after its failure was noted: where another version was built than the one asked for.
	base.Keep(cases.Among(failing...))
	base.Interrupted = base.Interrupted || ctx.Err() != nil
	return base, head
}

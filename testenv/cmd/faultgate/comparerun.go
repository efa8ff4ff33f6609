package main

import (
	"cmp"
	"fmt"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/settings"
)

// maxRepeats bounds how often cases with different results on the two sides are run again.
const maxRepeats = 4

// runTrial runs the cases on both sides, repeats those that differ, and returns the decision with all results.
func (p *compare) runTrial(c *cobra.Command, s *suite.Suite, t trial) (*gate.Comparison, *gate.Report, error) {
	judge, sides := gate.Compare, p.sides
	if p.quick {
		judge, sides = gate.CompareFailures, p.failures
	}
	base, head := gate.NewReport(), gate.NewReport()
	if len(t.cases) > 0 {
		var err error
		if base, head, err = sides(c, s, t.cases, t.before, t.after); err != nil {
			return nil, nil, err
		}
	}
	if len(t.added) > 0 {
		added := s.Only(t.added).Run(c.Context(), t.after)
		if err := added.Refused(); err != nil {
			return nil, nil, err
		}
		head.Add(added)
		base.Add(added.Absent())
	}
	decide := func() *gate.Comparison { return judge(nameOf(t.before, p.base), nameOf(t.after, p.head), base, head) }
	result := decide()
	for range maxRepeats {
		again := t.cases.Among(result.Unsettled()...)
		if len(again) == 0 {
			break
		}
		_, _ = fmt.Fprintln(s.Stderr, "repeat the cases whose results differ, on both sides")
		reports := s.Only(again).Once().Each(c.Context(), []suite.Set{t.before, t.after}, p.parallel)
		base.Add(reports[0])
		head.Add(reports[1])
		result = decide()
	}
	both := gate.NewReport()
	both.Add(base)
	both.Add(head)
	return result, both, nil
}

// nameOf names a side by what it ran with, or else by its argument.
func nameOf(set suite.Set, argument string) string {
	if set.IsZero() {
		return argument
	}
	return set.String()
}

// withoutVerdict returns the changed clients of which no case got a verdict on the head.
func withoutVerdict(sc *scope, result *gate.Comparison) []gate.Untested {
	var all []gate.Untested
	for _, ch := range sc.changed {
		cases := sc.cases.Of(ch.module())
		reason, judged := "", false
		for _, one := range result.Changes {
			if h := one.Head; h != nil && cases.Named(one.Case) {
				judged = judged || one.Kind == gate.Regressed || h.Verdict == evidence.Recovered || h.Verdict == evidence.NotRecovered
				reason = cmp.Or(reason, ": "+h.Reason)
			}
		}
		if !judged {
			all = append(all, ch.untested("none of its cases has a verdict"+reason))
		}
	}
	return all
}

// sides runs the cases with the versions of the base and of the head.
func (p *compare) sides(c *cobra.Command, s *suite.Suite, cases gate.Catalogue, before, after suite.Set) (base, head *gate.Report, err error) {
	s = s.Only(cases)
	if !p.reuse {
		reports := s.Each(c.Context(), []suite.Set{before, after}, p.parallel)
		return reports[0], reports[1], cmp.Or(reports[0].Refused(), reports[1].Refused())
	}
	in, err := settings.FromEnvironment()
	if err != nil {
		return nil, nil, err
	}
	earlier := suite.Verdicts{Dir: filepath.Join(in.Cache, "verdicts")}
	base, at, err := earlier.Find(s, before)
	if base != nil && err == nil {
		_, _ = fmt.Fprintf(c.ErrOrStderr(), "faultgate: the verdicts of the base are those of %s (--reuse)\n", at.Format(time.DateTime))
		head = s.Run(c.Context(), after)
		return base, head, head.Refused()
	}
	reports := s.Each(c.Context(), []suite.Set{before, after}, p.parallel)
	base, head = reports[0], reports[1]
	if err == nil {
		err = earlier.Keep(s, before, base)
	}
	if err != nil {
		_, _ = fmt.Fprintf(c.ErrOrStderr(), "faultgate: the verdicts of the base are not kept for --reuse: %v\n", err)
	}
	return base, head, cmp.Or(base.Refused(), head.Refused())
}

// failures runs all cases with the head, and with the base only the cases that failed with the head.
func (p *compare) failures(c *cobra.Command, s *suite.Suite, cases gate.Catalogue, before, after suite.Set) (base, head *gate.Report, err error) {
	base, head = s.RunFailures(c.Context(), cases, before, after, p.parallel)
	return base, head, cmp.Or(head.Refused(), base.Refused())
}

package gate

import (
	"cmp"
	"slices"
	"time"
)

// Suspect is a case that has failed in all its head runs, and in no base run.
type Suspect struct {
	Case string
	// BaseRuns and HeadRuns are the numbers of additional runs after which the case can block. Both are zero if one
	// base run should come first, because most failures turn out to occur in both versions.
	BaseRuns, HeadRuns int
	// Failure is the [evidence.FailedCheck.Key] of the failure that those runs have to confirm.
	Failure string
	// BaseHasRun reports whether the base has had its first run, which needs all checks.
	BaseHasRun bool
	// BaseTakes and HeadTakes are the durations of a run. Zero means unknown.
	BaseTakes, HeadTakes time.Duration
}

// Takes returns how long a run on both sides takes.
func (s Suspect) Takes() time.Duration { return max(s.BaseTakes, s.HeadTakes) }

// suspects returns the suspects, the fastest first.
func (c *Comparison) suspects() (all []Suspect) {
	isDecided := c.has(Regressed)
	for _, ch := range c.Changes {
		if ch.Trial() != "" || !ch.Head.NeedsBase() {
			continue
		}
		s := Suspect{Case: ch.Case, HeadTakes: ch.Head.ScenarioTime()}
		n := ch.heaviest()
		if ch.Base != nil {
			s.BaseTakes = ch.Base.ScenarioTime()
			s.BaseHasRun = slices.ContainsFunc(ch.BaseRuns.verdicts(), isWhole)
		}
		onlyOnHead := ch.Kind == Unconfirmed && n.Head == n.HeadRuns && n.baseRunsAsBad == 0
		expected := ch.Base == nil && n.predicted
		switch {
		case !isDecided && (onlyOnHead || expected):
			s.Failure = n.example.Key()
			s.BaseRuns = max(0, n.runsToConfirm()-n.BaseRuns)
			s.HeadRuns = max(0, n.runsToConfirm()-n.HeadRuns)
		case ch.Base != nil:
			continue
		}
		all = append(all, s)
	}
	slices.SortStableFunc(all, func(a, b Suspect) int { return cmp.Compare(a.Takes(), b.Takes()) })
	return all
}

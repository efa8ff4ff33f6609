package results

import (
	"path"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/sweep"
)

// kindOf returns the kind that a test has reported. Older tests and reports have none, so it follows from the name of
// their case: PKG/sweep/CLIENT, PKG/explore/CLIENT, or one of these and a trial.
func kindOf(reported evidence.Kind, name string) evidence.Kind {
	if reported != "" {
		return reported
	}
	if _, _, is := sweep.SplitCase(name); is {
		return evidence.TrialCase
	}
	switch claim := path.Base(path.Dir(name)); {
	case strings.Count(name, "/") < 2:
	case claim == sweep.Claim:
		return evidence.SweepCase
	case claim == sweep.Explore:
		return evidence.ExplorationCase
	}
	return evidence.PlainCase
}

func hasTrials(k evidence.Kind) bool { return k == evidence.SweepCase || k == evidence.ExplorationCase }

func (t *test) kind() evidence.Kind {
	return kindOf(evidence.Kind(t.attrs[evidence.KindAttr]), t.attrs["case"])
}

// IsSweep reports whether the case stands for a sweep or an exploration, whose trials are not listed.
func (e Entry) IsSweep() bool { return hasTrials(kindOf(e.Kind, e.Case)) }

// IsExploration reports whether the case runs random episodes.
func (e Entry) IsExploration() bool { return kindOf(e.Kind, e.Case) == evidence.ExplorationCase }

// Sweeps returns the cases that stand for sweeps or explorations.
func (c Catalogue) Sweeps() Catalogue { return c.where(Entry.IsSweep) }

// Explorations returns the cases that run random episodes.
func (c Catalogue) Explorations() Catalogue { return c.where(Entry.IsExploration) }

// IsSweep reports whether the cell is the fault-free run of a sweep, or an exploration.
func (c Cell) IsSweep() bool { return hasTrials(kindOf(c.Kind, c.Case)) }

// IsExploration reports whether the cell has run random episodes.
func (c Cell) IsExploration() bool { return kindOf(c.Kind, c.Case) == evidence.ExplorationCase }

// Trial returns the name of the cell's trial, or "" if the cell is not a trial.
func (c Cell) Trial() string {
	if kindOf(c.Kind, c.Case) != evidence.TrialCase {
		return ""
	}
	return path.Base(c.Case)
}

// SweepCase returns the case of a trial's sweep, and the cell's own case otherwise.
func (c Cell) SweepCase() string {
	if c.Trial() == "" {
		return c.Case
	}
	return path.Dir(c.Case)
}

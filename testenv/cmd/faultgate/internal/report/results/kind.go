package results

import (
	"crypto/sha256"
	"fmt"
	"path"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/schedule"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/sweep"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// kindOf returns the kind that a test has reported. Findings, stored reports and tests that have not run may have only the name of
// their case, from which it follows: PKG/sweep/CLIENT, PKG/explore/CLIENT, or one of these and a trial.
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

// IsSweep reports whether the case is a sweep or an exploration. The catalogue does not list their trials.
func (e Entry) IsSweep() bool { return hasTrials(kindOf(e.Kind, e.Case)) }

// IsExploration reports whether the case runs random episodes.
func (e Entry) IsExploration() bool { return kindOf(e.Kind, e.Case) == evidence.ExplorationCase }

// Sweeps returns the cases that stand for sweeps or explorations.
func (c Catalogue) Sweeps() Catalogue { return seq.Filter(c, Entry.IsSweep) }

// Explorations returns the cases that run random episodes.
func (c Catalogue) Explorations() Catalogue { return seq.Filter(c, Entry.IsExploration) }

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

// Episodes returns how many random episodes the cell has run.
func (c Cell) Episodes() (n int64) {
	for _, kind := range schedule.Kinds {
		n += c.Evidence[string(kind)+"_episodes"]
	}
	return n
}

// Replays returns how often the cell replayed its schedule. Replays stop after a few failures.
func (c *Cell) Replays() int64 { return c.Evidence["replays"] }

// maxShownSchedule is the length of the longest schedule that ShortID leaves unchanged.
const maxShownSchedule = 48

// ShortID returns the name of a trial for a summary. A long schedule becomes its kind and a hash: "producer-3fa9c1".
func ShortID(trial string) string {
	if !schedule.IsNamed(trial) || len(trial) <= maxShownSchedule {
		return trial
	}
	kind, _, _ := strings.Cut(trial, "_")
	hash := sha256.Sum256([]byte(trial))
	return fmt.Sprintf("%s-%x", kind, hash[:3])
}

// TrialsRan reports whether any trial reached its fault and has a verdict.
func (r *Report) TrialsRan() bool {
	return seq.Count(r.Cells, func(c Cell) bool { return c.HasVerdict() && c.Trial() != "" }) > 0
}

// Rejection returns the message of a test that failed before any case started, as a sweep does for an unknown trial.
func (r *Report) Rejection() string {
	if len(r.Failures) == 0 || !seq.All(r.Cells, func(c Cell) bool { return c.Result == cutOff }) {
		return ""
	}
	return FirstLine(logged.ReplaceAllString(" "+r.Failures[0].Output, ""))
}

package results

import (
	"crypto/sha256"
	"fmt"
	"path"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/schedule"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/sweep"
)

// IsSweep reports whether a case is the fault-free run of a sweep, PKG/sweep/CLIENT, or an exploration.
func IsSweep(name string) bool { return hasClaim(name, sweep.Claim) || IsExploration(name) }

// IsExploration reports whether a case runs random episodes, PKG/explore/CLIENT. It counts as a sweep whose trials are
// the schedules that have failed, so it may have none.
func IsExploration(name string) bool { return hasClaim(name, sweep.Explore) }

func hasClaim(name, claim string) bool {
	return strings.Count(name, "/") >= 2 && path.Base(path.Dir(name)) == claim
}

// IsExploration reports whether the case runs random episodes.
func (e Entry) IsExploration() bool { return IsExploration(e.Case) }

// Explorations returns the cases that run random episodes.
func (c Catalogue) Explorations() Catalogue { return c.where(Entry.IsExploration) }

// Episodes returns how many random episodes the cell has run.
func (c Cell) Episodes() (n int64) {
	for _, kind := range schedule.Kinds {
		n += c.Evidence[string(kind)+"_episodes"]
	}
	return n
}

// Replays returns how often the cell has played its schedule, which it does until that has failed a few times.
func (c *Cell) Replays() int64 { return c.Evidence["replays"] }

// SplitTrial returns the listed case that a name belongs to, and the trial if the name is that of one.
func SplitTrial(name string) (listed, trial string) {
	if sweepCase, _, is := sweep.SplitCase(name); is {
		return sweepCase, path.Base(name)
	}
	return name, ""
}

// IsSweep reports whether the case stands for a sweep, whose trials are not listed.
func (e Entry) IsSweep() bool { return IsSweep(e.Case) }

// Sweeps returns the cases that stand for sweeps.
func (c Catalogue) Sweeps() Catalogue { return c.where(Entry.IsSweep) }

// Trial returns the name of the cell's trial, or "" if the cell is not a trial.
func (c Cell) Trial() string {
	_, trial := SplitTrial(c.Case)
	return trial
}

// SweepCase returns the case of a trial's sweep, and the cell's own case otherwise.
func (c Cell) SweepCase() string {
	listed, _ := SplitTrial(c.Case)
	return listed
}

// maxShownSchedule is the length up to which a schedule is its own ID.
const maxShownSchedule = 48

// ShortID returns the name of a trial for a summary. A long schedule becomes its kind and a hash: "producer-3fa9c1".
func ShortID(trial string) string {
	plan, err := schedule.Parse(trial)
	if err != nil || len(trial) <= maxShownSchedule {
		return trial
	}
	hash := sha256.Sum256([]byte(trial))
	return fmt.Sprintf("%s-%x", plan.Kind, hash[:3])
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
	return firstLine(logged.ReplaceAllString(" "+r.Failures[0].Output, ""))
}

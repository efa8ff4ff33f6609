package results

import (
	"crypto/sha256"
	"fmt"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/schedule"
)

// Episodes returns how many random episodes the cell has run.
func (c Cell) Episodes() (n int64) {
	for _, kind := range schedule.Kinds {
		n += c.Evidence[string(kind)+"_episodes"]
	}
	return n
}

// Replays returns how often the cell has played its schedule, which it does until that has failed a few times.
func (c *Cell) Replays() int64 { return c.Evidence["replays"] }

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
	return FirstLine(logged.ReplaceAllString(" "+r.Failures[0].Output, ""))
}

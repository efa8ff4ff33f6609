package numbered

import (
	"iter"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/judge"
)

// recordRecovery reports how long the consumer took to recover. waited is how much of the limit the check has used.
func (r *results) recordRecovery(waited, limit time.Duration) {
	r.report.T.Helper()
	start := r.owners.Faults.Clock.Start
	if start.IsZero() {
		return
	}
	events := r.history.EventsOf(history.Sent, history.Acknowledged, history.Handled)
	at := start.Add(longestWait(events, start.Sub(r.began)))
	r.owners.Judge.RecordRecovery(judge.Reading{Claim: check.ConsumerComplete.Text, At: at, Counted: waited, Limit: limit})
}

// longestWait returns the longest time that a message has waited for the handler since the end of a fault. A message waits
// only once it is stored, so the result does not depend on when a check has begun, or on how long its appends and reads took.
func longestWait(events iter.Seq[history.Event], faultEnded time.Duration) (longest time.Duration) {
	const isHandled = -1
	waitsSince := []time.Duration{isHandled} // The index is the message's number.
	for e := range events {
		for id := range e.IDs() {
			switch {
			case e.Kind == history.Sent:
				waitsSince = append(waitsSince, max(e.At, faultEnded))
			case waitsSince[id] == isHandled:
			case e.Kind == history.Acknowledged:
				waitsSince[id] = max(e.At, faultEnded)
			default:
				longest = max(longest, e.At-waitsSince[id])
				waitsSince[id] = isHandled
			}
		}
	}
	return longest
}

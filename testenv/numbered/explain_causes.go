package numbered

import (
	"fmt"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

const earlyCommitFix = "commit or mark the offset of a message only after it has been handled"

// withEarlyCommit adds the cause to the error of a loss on Kafka, if the client has committed past a message that it
// had received but not yet handled.
func (ex *explainer) withEarlyCommit(f facts, p overtaking, err error) error {
	for _, messages := range seq.Group(p.messages, partitionOf) {
		m := messages[0]
		position := f.findEarlyCommit(p, m)
		if position == 0 {
			continue
		}
		if len(ex.readRetries()[m.ID]) > 0 { // A consumer commits a message that it has put into its retry topic.
			return err
		}
		const format = "%w; the client has committed offset %d of partition %d while message #%d, at offset %d, was not handled"
		return &evidence.CausedError{
			Err:   fmt.Errorf(format, err, position, m.Partition, m.ID, m.Offset),
			Cause: evidence.EarlyCommit, Fix: earlyCommitFix,
		}
	}
	return err
}

// findEarlyCommit returns the result of [earlyCommit] if the links have seen a Kafka client receive the message and send that
// commit, and otherwise zero.
func (f facts) findEarlyCommit(p overtaking, m check.Placed) int64 {
	if !f.isFetched() || !p.isCommitted || !f.trail(m).IsHeld {
		return 0
	}
	position := p.topic.Query(func(v *check.View) int64 { return earlyCommit(v, m) })
	if f.partitions[m.Partition].demand.Highest < position {
		return 0
	}
	return position
}

// earlyCommit returns the first committed position beyond an unhandled message. It returns zero if the consumer had handled
// a later message by then, because it has then skipped the message, and the commit is not the cause of the loss.
func earlyCommit(v *check.View, m check.Placed) int64 {
	if len(m.Deliveries) > 0 { // Its result was stored, and has disappeared.
		return 0
	}
	passing := seq.Find(v.Moves, func(move history.Move) bool {
		return (move.IsConfirmed || move.Kind == history.Committed) && move.Partition == m.Partition && move.Offset > m.Offset
	})
	for p := range v.Deliverable() {
		if p.Partition == m.Partition && p.Offset > m.Offset && len(p.Deliveries) > 0 && v.Earliest(p.Deliveries[0]) < passing.At {
			return 0
		}
	}
	return passing.Offset
}

// ofDeparture returns the evidence about a Kafka consumer that has left its group and has not rejoined.
func (f facts) ofDeparture() verdict.Signs {
	if !f.traits.Fetches || !f.isUndisturbed || f.members > 0 {
		return verdict.Signs{}
	}
	at, inRebalance := f.requests.Departure(f.window)
	if at.IsZero() {
		return verdict.Signs{}
	}
	return omission("it has left its group%s, and has not come back for %v", seq.When(inRebalance, " in a rebalance"), f.idleSince(at))
}

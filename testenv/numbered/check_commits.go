package numbered

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/judge"
)

const commitAdvice = "if the consumer keeps its offsets elsewhere, set OwnOffsets in the topic's Spec; " +
	"if it commits only when it closes, set CommitsAtClose; if it commits rarely, raise the budget"

// debt is the outcome of a wait for commits. err is nil if the group has committed.
type debt struct {
	result check.Result
	err    error
}

// commits is what the check of commits keeps between its calls.
type commits struct {
	// handledAtStop has the messages that were handled when the latest redeployment began, with [Spec.CommitsAtClose].
	handledAtStop *check.Topic
}

// expectFirstCommit gives the consumer time to commit the handled messages of a read, so that a later rewind shows. A consumer
// without commits has that time to store its position elsewhere. The time begins now, and the returned function waits for
// the rest of it. That function is nil if there is nothing to wait for, or if a wait would use up a backlog.
func (t *Topic) expectFirstCommit(topic *check.Topic) (await func()) {
	t.report.T.Helper()
	if t.spec.CommitsAtClose || t.spec.Repeats && !t.feeding {
		return nil
	}
	commits := !t.spec.OwnOffsets && t.hasJoined()
	if t.appended && (commits || topic.Query(check.CountUnhandled) > 0) {
		return nil
	}
	t.env.Note("the fault waits for the consumer to commit what it has handled")
	deadline := poll.In(t.scaled(judge.CommitLimit))
	if commits {
		handled := t.onlyHandled(topic)
		return func() {
			t.report.T.Helper()
			t.awaitCommitted(handled, goal{budget: deadline.Left()})
		}
	}
	floor := handledUpTo(topic)
	return func() {
		t.await(goal{budget: deadline.Left()})
		t.results.awaitResults()
		t.history.Append(history.Event{Kind: history.Floor, Offsets: floor})
	}
}

// onlyHandled returns a read without the messages that are not handled yet.
func (t *Topic) onlyHandled(topic *check.Topic) *check.Topic {
	partitions := make([][]history.Stored, t.traits.Partitions)
	return check.Record(t.history, 0, topic.Query(func(v *check.View) [][]history.Stored {
		for p := range v.Deliverable() {
			if len(p.Deliveries) > 0 {
				partitions[p.Partition] = append(partitions[p.Partition], p.Stored)
			}
		}
		return partitions
	}))
}

// handledUpTo returns the offset in each partition below which all messages are handled.
func handledUpTo(topic *check.Topic) []int64 {
	return topic.Query(func(v *check.View) []int64 {
		offsets := make([]int64, len(v.Read.Partitions))
		ended := map[int]bool{}
		for p := range v.Deliverable() {
			switch {
			case ended[p.Partition]:
			case p.NeedsHandling():
				// The messages of a Pulsar batch share an offset.
				offsets[p.Partition] = min(offsets[p.Partition], p.Offset)
				ended[p.Partition] = true
			default:
				offsets[p.Partition] = p.Offset + 1
			}
		}
		return offsets
	})
}

// awaitCommitted runs the loop until the handled messages of a read are committed, and returns the result of that rule, or nil
// if they are not. The first such result is final, because a consumer that is behind soon owes the next message that it handles.
func (t *Topic) awaitCommitted(topic *check.Topic, g goal) (paid *check.Result) {
	t.report.T.Helper()
	g.holds = func() bool {
		paid = t.findPaid(topic)
		return paid != nil
	}
	t.await(g)
	t.updatePosition()
	if paid == nil {
		paid = t.findPaid(topic)
	}
	return paid
}

// findPaid returns the result of the rule of commits if the handled messages of a read are committed, and otherwise nil.
func (t *Topic) findPaid(topic *check.Topic) *check.Result {
	if !topic.Holds(check.ConsumerCommits) {
		t.noteAcknowledgements(topic)
	}
	if result := topic.Glance(check.ConsumerCommits.Saying(commitsClaim)); len(result.Violations) == 0 {
		return &result
	}
	return nil
}

// awaitCommits waits until the group has committed all that it has handled so far. It returns nil if that is not required.
//
// The topic is quiet at first, because new messages would hide that a consumer stays behind. Afterward it is fed, because
// a consumer may commit only after a number of messages.
func (t *Topic) awaitCommits(limit time.Duration, ahead *headStart) *debt {
	t.report.T.Helper()
	if !t.owesCommits() {
		return nil
	}
	if t.spec.CommitsAtClose {
		return t.debtOf(t.handledAtStop, "the commits were incomplete when the service had stopped")
	}
	if ahead != nil && ahead.committed != nil {
		return &debt{result: *ahead.committed}
	}
	defer t.owners.Record.Announce(commitsClaim)()
	began := time.Now()
	shortest := t.scaled(judge.CommitLimit)
	quiet := max(shortest, min(limit/2, t.scaled(waits.Quiet)))
	resume := t.pauseFeed(waits.BestEffort)
	defer resume()
	topic := t.readNow()
	if topic == nil {
		return nil
	}
	paid := t.awaitCommitted(topic, goal{budget: quiet})
	if paid == nil {
		switch behind, n := t.confirmBehind(topic, max(limit, quiet)); {
		case n == 1:
			return t.debtOf(behind, "each commit stays one message behind, as if it named the last offset in place of the next one")
		case n > 1:
			return t.debtOf(behind, fmt.Sprintf("each commit stays %d messages behind", n))
		}
		resume()
		t.noteWrite("feeds %q until the group has committed")
		paid = t.awaitCommitted(topic, goal{budget: max(shortest, limit-quiet), feeds: true})
	}
	if paid != nil {
		return &debt{result: *paid}
	}
	return t.debtOf(topic, fmt.Sprintf("the commits are incomplete after %v", poll.Since(began).Round(time.Second)))
}

// owesCommits reports whether the consumer has to commit, and whether the run can show that.
func (t *Topic) owesCommits() bool {
	t.report.T.Helper()
	requests := t.owners.Leases.Tally().Read()
	isTool := !t.owners.Judge.JudgesClient() && requests.Of(tally.Acknowledge).Asked.IsZero()
	if isTool || t.spec.OwnOffsets { // A client that is not under test need not commit at all.
		return false
	}
	isJoined := t.hasJoined()
	groups := t.backend.Groups()
	others := seq.Filter(groups, func(name string) bool { return name != t.groupName })
	switch err := t.positionErr.Load(); {
	case t.hidesAcknowledgements() && !t.followsDeliveries():
		t.owners.Judge.NotChecked(check.ConsumerCommits.ID, unfollowed)
	case t.position() == nil && err != nil && *err != nil:
		t.owners.Judge.NotChecked(check.ConsumerCommits.ID, (*err).Error()+"; keep the group's position readable, or set OwnOffsets")
	case !isJoined && len(others) > 0:
		t.owners.Reject("the consumer of %q uses the group %q, and not %q, so its commits cannot be checked: "+
			"set Group in the topic's Spec, or OwnOffsets if it keeps no position in a group", t.name, others[0], t.groupName)
	default:
		return isJoined && (!t.spec.CommitsAtClose || t.handledAtStop != nil)
	}
	return false
}

// confirmBehind tests a group that owes the last messages of a partition. If it commits the first of them once it has a further
// one, and then owes as many as before for the whole limit, confirmBehind returns the read that shows this, and their number.
func (t *Topic) confirmBehind(topic *check.Topic, limit time.Duration) (*check.Topic, int) {
	t.report.T.Helper()
	partitions := seq.Group(topic.Select((*check.View).IsOwed), partitionOf)
	tail := seq.Find(partitions, func(owed []check.Placed) bool {
		records := topic.Read.Partitions[owed[0].Partition]
		return owed[len(owed)-1].ID == records[len(records)-1].ID
	})
	if tail == nil {
		return nil, 0
	}
	partition := tail[0].Partition
	t.noteWrite("appends a message to %q, to see whether the group stays behind")
	t.withReference(func(ctx context.Context) error {
		return t.reference.AppendTo(ctx, partition, t.reference.Issue(history.Reference, 1))
	})
	later := t.readNow()
	if later == nil {
		return nil, 0
	}
	keepsDistance := func() bool {
		owed := later.Select(func(v *check.View, p check.Placed) bool { return p.Partition == partition && v.IsOwed(p) })
		return len(owed) == len(tail) && owed[0].ID != tail[0].ID
	}
	first := t.scaled(judge.CommitLimit) // A longer tail is mostly an incomplete batch, which one message does not complete.
	if len(tail) == 1 {
		first = limit
	}
	t.await(goal{budget: first, holds: func() bool {
		t.noteAcknowledgements(later)
		return keepsDistance() || later.Holds(check.ConsumerCommits) && later.Query(check.CountUnhandled) == 0
	}})
	if keepsDistance() && t.awaitCommitted(later, goal{budget: limit}) == nil && keepsDistance() {
		return later, len(tail)
	}
	return nil, 0
}

const commitsClaim = "the group commits what it has handled"

// debtOf applies the rules of commits to a read. when begins the description of a failure.
func (t *Topic) debtOf(topic *check.Topic, when string) *debt {
	t.noteAcknowledgements(topic)
	result := topic.Evaluate(check.ConsumerAcknowledges)
	if len(result.Violations) == 0 {
		c := check.ConsumerCommits.Saying(commitsClaim)
		c.Symptom = evidence.Stall
		c.Hint = seq.When(!t.spec.CommitsAtClose, commitAdvice)
		result = topic.Evaluate(c)
	}
	owed := topic.Select((*check.View).IsOwed)
	if len(result.Violations) == 0 || len(owed) == 0 {
		return &debt{result: topic.Evaluate(result.Check)}
	}
	if i := slices.IndexFunc(owed, func(p check.Placed) bool { return p.ID == result.Violations[0].ID }); i > 0 {
		owed = slices.Concat(owed[i:], owed[:i]) // All lines of the failure cite the same message.
	}
	err := fmt.Errorf("%s; %w", when, t.report.Describe(result))
	if inBatch := countBatch(owed); inBatch > 1 {
		err = fmt.Errorf("%w; the first %d are one batch, which a client may acknowledge only as a whole", err, inBatch)
	}
	signs := t.aboutMessage(t.facts(topic).ofDebt(owed), topic, owed[0].ID)
	signs.CaseOmission = signs.Omission
	return &debt{result, judge.WithSigns(t.withHandled(signs), err)}
}

// noteFloor records that the messages which are committed by now must not come again.
func (t *Topic) noteFloor() {
	t.updatePosition()
	position := t.position()
	if t.hidesAcknowledgements() {
		_ = t.noteConfirmations() // The links have these, so no request can fail.
	}
	t.results.awaitResults()
	t.history.Append(history.Event{Kind: history.Floor, Offsets: position})
}

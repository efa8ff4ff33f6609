package numbered

import (
	"fmt"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/judge"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/backend"
)

// facts are all that the rules of blame know. Each rule is a pure function that compares the requests of the topic's
// group with what the handler has reported. None of them accuses the broker.
type facts struct {
	traits   backend.Traits
	group    string
	requests tally.Reading
	window   tally.Window
	// partitions is indexed by partition number.
	partitions []partitionFacts
	// dispatched has the messages that the broker has chosen to deliver.
	dispatched backend.Deliveries
	// hides is [store.Topic.HidesDelivered], and usesRetries says that a Pulsar consumer has sent to its retry topic.
	hides, usesRetries bool
	// isUndisturbed says that all faults are over, and that no fault can have stopped the client by a means that the
	// links cannot see.
	isUndisturbed bool
	// awaitsReceipt says that a send on an open connection has no response, although later ones may have.
	awaitsReceipt bool
	// onlyQueues is [Spec.OnlyQueues].
	onlyQueues bool
	// members is the number of consumers that the broker reports, or zero.
	members int
	// firstGone is the oldest message that has left the topic, or zero. A later message may reuse its offset.
	firstGone history.ID
	// lastStored has, for each of the requests' Deletions, the latest message that was stored before the subscription was
	// created again.
	lastStored []history.ID
}

type partitionFacts struct {
	demand tally.Demand
	source tally.Source
	// start is the offset of the first message.
	start int64
}

// isFetched reports whether the consumer's fetches show what it has received.
func (f facts) isFetched() bool { return f.traits.Fetches && !f.hides }

func (f facts) trail(m check.Placed) tally.Trail {
	switch {
	case f.requests.Unreadable, f.requests.Forgets:
		return tally.Trail{}
	case !f.isFetched():
		return f.requests.TrailOf(f.dispatched.Of(m))
	case 0 < f.firstGone && f.firstGone < m.ID:
		return tally.Trail{}
	}
	return f.partitions[m.Partition].demand.Trail(m.Offset)
}

// ownTrail is like [facts.trail], but is zero if another reader may have fetched the message in place of the group.
func (f facts) ownTrail(m check.Placed) tally.Trail {
	if f.partitions[m.Partition].demand.HasStranger {
		return tally.Trail{}
	}
	return f.trail(m)
}

func act(format string, args ...any) verdict.Signs {
	return verdict.Signs{ClientAct: fmt.Sprintf(format, args...)}
}

func omission(format string, args ...any) verdict.Signs {
	return verdict.Signs{Omission: fmt.Sprintf(format, args...)}
}

func unhandled(m check.Placed) verdict.Signs {
	return omission("it has received message #%d, and has not handled it", m.ID)
}

func partitionOf(m check.Placed) int { return m.Partition }

// idleSince returns how long ago a time was.
func (f facts) idleSince(t time.Time) time.Duration {
	return poll.Between(t, f.window.Now).Truncate(time.Second)
}

// ofLoss returns the evidence about the first missing message of each partition.
func (f facts) ofLoss(missing []check.Placed) (s verdict.Signs) {
	for _, messages := range seq.Group(missing, partitionOf) {
		m := messages[0]
		switch trail := f.ownTrail(m); {
		case f.isDiscarded(messages):
			s = s.Or(act("it has deleted its subscription, and subscribed again at the latest message"))
		case trail.IsHeld && !f.usesRetries: // A consumer acknowledges a message that it has put into its retry topic.
			s = s.Or(unhandled(m))
		case trail.To > 0:
			s = s.Or(act("it has fetched offset %d of partition %d instead of %d", trail.To, m.Partition, trail.From))
		}
	}
	return s
}

// hasConsumed reports whether the consumer has got each of the missing messages. Where the links cannot tell, the group's
// position has to cover the message.
func (f facts) hasConsumed(missing []check.Placed, position []int64) bool {
	return len(missing) > 0 && seq.All(missing, func(m check.Placed) bool {
		isTracked := !f.dispatched.IsEmpty() || len(f.partitions[m.Partition].demand.Runs) > 0
		if isTracked && !f.requests.Unreadable && !f.requests.Forgets {
			return f.trail(m).IsHeld
		}
		return !f.hides && m.Below(position)
	})
}

// isDiscarded reports whether the client has lost one of a partition's missing messages by replacing its Pulsar
// subscription: the old one had not reached the message or was waiting for its acknowledgement, and the new one began
// after it.
func (f facts) isDiscarded(missing []check.Placed) bool {
	for i, d := range f.requests.Deletions {
		isLeftBehind := func(m check.Placed) bool {
			got := f.dispatched.Of(m)
			isUnreached := m.Offset > d.Highest
			isUnacknowledged := got.IsOwed && got.Delivered.After(d.Subscribed)
			return m.ID <= f.lastStored[i] && (isUnreached || isUnacknowledged)
		}
		if d.IsAtEnd && d.Source == f.partitions[missing[0].Partition].source && slices.ContainsFunc(missing, isLeftBehind) {
			return true
		}
	}
	return false
}

// ofStall returns the evidence about a consumer that is behind.
func (f facts) ofStall(missing []check.Placed) (s verdict.Signs) {
	r := f.requests
	w := f.window
	partitions := seq.Group(missing, partitionOf)
	for _, messages := range partitions {
		// A consumer may wait for the rest of a batch. On Pulsar, withholding shows whether it has asked for that.
		hasAll := f.traits.Pushes || f.trail(messages[len(messages)-1]).IsHeld
		if !f.hides && !f.usesRetries && hasAll && f.ownTrail(messages[0]).IsHeld {
			return unhandled(messages[0])
		}
	}
	switch {
	case !f.isUndisturbed:
		return s
	case r.HasLeft(w, f.group):
		return omission("it has no consumer of %q left, and has sent no SUBSCRIBE for %v", f.group, f.idleSince(r.Resumed))
	case f.members > 1: // Another member may be in charge of the messages.
		return s
	case r.HasStopped(w, tally.Receive):
		return omission("it has not asked for messages for %v", f.idleSince(r.Of(tally.Receive).Asked))
	}
	for _, messages := range partitions {
		n := messages[0].Partition
		switch p := f.partitions[n]; {
		case r.GrantsNoPermits(w, p.source):
			return omission("it has subscribed, and has not asked for a message of partition %d since", n)
		case r.HasAbandoned(w, p.demand):
			return omission("it does not fetch partition %d, which is assigned to it", n)
		case r.StaysBefore(w, p.demand, p.start):
			return omission("it keeps fetching offset %d of partition %d, whose first message now has offset %d",
				p.demand.Offset, n, p.start)
		}
	}
	return s
}

// ofRepeat returns the evidence about a message that is stored once, and was handled that many times.
func (f facts) ofRepeat(m check.Placed, handled int) verdict.Signs {
	switch trail := f.trail(m); {
	case handled < 2, trail.Deliveries == 0, f.usesRetries:
		return verdict.Signs{}
	case handled > trail.Deliveries:
		return act("it has handled message #%d more often (%d times) than its group has received it (%d)", m.ID, handled, trail.Deliveries)
	case trail.IsRepeatedUnasked || f.requests.HasFailed(f.window, tally.Acknowledge):
		return verdict.Signs{}
	case f.isFetched():
		return omission("it has fetched message #%d again", m.ID)
	}
	return omission("it has handled message #%d again, and no acknowledgement of its earlier delivery had succeeded", m.ID)
}

// ofSetback returns the evidence about the first of the moves that have taken the committed position back.
func ofSetback(setbacks []check.Setback) verdict.Signs {
	if len(setbacks) == 0 || setbacks[0].Kind != history.CommitSent {
		return verdict.Signs{}
	}
	return act("it has sent a commit of an offset below an earlier one")
}

// ofOrder returns the evidence about a message that was handled before the overtaken ones, which precede it in its
// partition.
func (f facts) ofOrder(m check.Placed, overtaken []check.Placed) verdict.Signs {
	early := f.trail(m)
	cameFirst := func(p check.Placed) bool {
		trail := f.trail(p)
		return trail.Deliveries > 0 && !trail.Received.After(early.Received)
	}
	// A broker with several consumers has to keep them from overtaking each other, which the links do not show.
	if f.hides || f.requests.Consumers[f.group] > 1 || early.Deliveries != 1 || !seq.All(overtaken, cameFirst) {
		return verdict.Signs{}
	}
	return omission("it has received message #%d in order, and has handled it before an earlier one", m.ID)
}

// ofDebt returns the evidence about a group whose commits cover no new message. uncommitted has the messages that it
// has handled and not committed, the oldest first.
func (f facts) ofDebt(uncommitted []check.Placed) verdict.Signs {
	r := f.requests
	awaitsResponse := func(e tally.Entry) bool {
		return e.Role == tally.Acknowledge && e.Unanswered.After(f.window.Ended) && e.IsStuck(f.window)
	}
	// An acknowledgement in a Pulsar transaction may be cumulative.
	hasPartial := slices.ContainsFunc(f.dispatched.All(), func(m tally.Message) bool { return !m.IsOwed && m.Acknowledged.IsZero() })
	switch asked := r.Of(tally.Acknowledge).Asked; {
	case r.Unreadable, slices.ContainsFunc(r.Entries, awaitsResponse):
	case !asked.IsZero() && f.idleSince(asked) >= judge.CommitLimit:
		return omission("it keeps handling messages, and has sent no commit for %v", f.idleSince(asked))
	case f.traits.Pushes && (hasPartial || r.HasFailed(f.window, tally.Acknowledge)):
	case len(uncommitted) == 0 || !f.trail(uncommitted[0]).IsOwed:
	case countBatch(uncommitted) > 1:
		// The library may hold back the acknowledgements of a batch, so the links cannot tell which message lacks one.
		return omission("it has sent no acknowledgement that completes the batch with message #%d", uncommitted[0].ID)
	default:
		return omission("it has handled message #%d, and has not tried to commit it since its delivery", uncommitted[0].ID)
	}
	return verdict.Signs{}
}

// countBatch returns how many of some messages share the offset of the first, as those of a Pulsar batch do.
func countBatch(messages []check.Placed) int {
	return seq.Count(messages, func(p check.Placed) bool {
		return p.Partition == messages[0].Partition && p.Offset == messages[0].Offset
	})
}

// ofLostSends returns the evidence about a producer that has lost messages. reported is how many messages it has
// reported as sent by now, checked is how many of them the check has covered, and missing is how many the check did not
// find.
func (f facts) ofLostSends(reported, checked, missing int64) verdict.Signs {
	r := f.requests
	unconfirmed := reported - r.Confirmed
	switch {
	case r.Unreadable, r.MiscountsSends, r.Confirmed == 0, unconfirmed <= 0:
		return verdict.Signs{}
	case f.onlyQueues && unconfirmed < missing: // Such a producer always has some unconfirmed messages in its queue.
		return verdict.Signs{}
	case reported > checked: // The counts of a producer that is still sending would not agree with those of the check.
		return act("it has reported more messages as sent than the broker has confirmed")
	}
	return act("it has reported %d messages as sent, and the broker has confirmed only %d", reported, r.Confirmed)
}

// ofRepeatedSends returns the evidence about a producer that has sent more new messages than it was given. A final
// error, such as one about a sequence number, may force any producer to start over.
func (f facts) ofRepeatedSends(given, sent int64) verdict.Signs {
	isFinal := func(e tally.Errors) bool { return e.Kind.Role == tally.Send && e.Code.Final }
	if sent <= given || slices.ContainsFunc(f.requests.Errors, isFinal) {
		return verdict.Signs{}
	}
	return act("it was given %d messages, and has sent %d, not counting retries with the same sequence number", given, sent)
}

// ofStoppedProducer returns the evidence about a producer that does not finish its sends. A send without a result may
// still be with the broker, unless hasReconnected says that the fault has closed its connection.
func (f facts) ofStoppedProducer(hasReconnected bool) verdict.Signs {
	last := f.requests.Of(tally.Send)
	mayAwaitResult := f.awaitsReceipt || last.Asked.After(last.Succeeded) && !hasReconnected
	if !f.isUndisturbed || mayAwaitResult || !f.requests.HasStopped(f.window, tally.Send) {
		return verdict.Signs{}
	}
	return omission("it has sent no message for %v", f.idleSince(last.Asked))
}

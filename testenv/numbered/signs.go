package numbered

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/commits"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/check"
	"github.com/brokerfault/brokerfault/testenv/internal/history"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/judge"
	"github.com/brokerfault/brokerfault/testenv/internal/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
)

// trails finds what the links have seen of the topic's messages. The evidence against the client comes from comparing
// that with what the handler has reported, because the reference client's success shows nothing about the client.
type trails struct {
	topic    *Topic
	requests tally.Reading
	// dispatched has the messages that the broker has chosen to deliver, by their offset or, on RocketMQ, their number.
	dispatched map[int64]tally.Message
}

func (t *Topic) trails() trails {
	counted := hooks.Of(t.env).Leases.Tally()
	all := trails{topic: t, dispatched: map[int64]tally.Message{}}
	for _, m := range counted.Messages(t.Group) {
		if m.Body != nil {
			m.ID = int64(t.find(t.form.Value(m.Body)))
		}
		m.Deliveries += all.dispatched[m.ID].Deliveries
		all.dispatched[m.ID] = m
	}
	all.requests = counted.Read()
	return all
}

func (all trails) of(p check.Placed) tally.Trail {
	t, key := all.topic, p.Offset
	switch {
	case all.requests.Unreadable, all.requests.Forgets:
		return tally.Trail{}
	case t.backend.kind == onKafka && !t.backend.hidesDelivered():
		return hooks.Of(t.env).Leases.Tally().Trail(t.Group, tally.Partition{Topic: t.Name, Number: int64(p.Partition)}, p.Offset)
	case t.backend.kind == onKafka && t.messages.Partitions() > 1: // The messages of a share group lack their partition.
		return tally.Trail{}
	case t.backend.kind == onRocketMQ:
		key = int64(p.ID)
	}
	if m, found := all.dispatched[key]; found {
		return all.requests.TrailOf(m)
	}
	return tally.Trail{}
}

// isDiscarded reports whether the client has lost one of a partition's missing messages by replacing its Pulsar
// subscription: the old one had not reached the message or was waiting for its acknowledgement, and the new one began
// after it.
func (all trails) isDiscarded(missing []check.Placed) bool {
	t := all.topic
	return slices.ContainsFunc(all.requests.Deletions, func(d tally.Deletion) bool {
		i := slices.IndexFunc(missing, func(m check.Placed) bool {
			got := all.dispatched[m.Offset]
			return m.Offset > d.Highest || got.IsOwed && got.Delivered.After(d.Subscribed)
		})
		if i < 0 || !d.IsAtEnd || d.Source != t.sourceOf(missing[i]) {
			return false
		}
		acknowledged := history.Query(t.history, func(s *history.State) int {
			_, at := s.Outcome(missing[i].ID)
			return at
		})
		return acknowledged > 0 && t.group.began.Add(t.history.Event(acknowledged).At).Before(d.Recreated)
	})
}

// sourceOf returns the Pulsar subscription and partition of a message. It is zero on other brokers.
func (t *Topic) sourceOf(m check.Placed) tally.Source {
	if t.backend.partitionName == nil {
		return tally.Source{}
	}
	return tally.Source{Group: t.Group, Topic: t.backend.partitionName(m.Partition)}
}

// signsOfChange returns the evidence against a broker that has changed a committed offset. Clients also delete offsets.
func (t *Topic) signsOfChange(trail tally.Trail) verdict.Signs {
	owners := hooks.Of(t.env)
	requests := owners.Leases.Tally().Read()
	isDeleted := requests.HasSucceeded("DeleteGroups", time.Time{}) || requests.HasSucceeded("OffsetDelete", time.Time{})
	if isDeleted {
		return verdict.Signs{}
	}
	return judge.OfBroker(trail.ChangedOffset, !owners.Faults.AreKnown() || owners.Faults.MayForget())
}

// byPartition groups messages that are sorted by their partition.
func byPartition(messages []check.Placed) (groups [][]check.Placed) {
	for i, m := range messages {
		if i == 0 || m.Partition != messages[i-1].Partition {
			groups = append(groups, nil)
		}
		groups[len(groups)-1] = append(groups[len(groups)-1], m)
	}
	return groups
}

func unhandled(m check.Placed) verdict.Signs {
	return verdict.Signs{Omission: fmt.Sprintf("the broker has delivered message %d to it, and it has not handled that message", m.ID)}
}

// signsOfLoss returns the evidence about the first missing message of each partition.
func (t *Topic) signsOfLoss(missing []check.Placed) (s verdict.Signs) {
	trails := t.trails()
	// A Pulsar consumer acknowledges a message that it has put into its retry topic.
	usesRetries := hooks.Of(t.env).Leases.Tally().SentTo(t.Name+"-"+t.Group+"-RETRY") > 0
	for _, messages := range byPartition(missing) {
		switch m, trail := messages[0], trails.of(messages[0]); {
		case trails.isDiscarded(messages):
			s = s.Or(verdict.Signs{ClientAct: "it has deleted its subscription, and subscribed again at the latest message"})
		case trail.Fate == tally.Delivered && !usesRetries:
			s = s.Or(unhandled(m))
		case trail.Fate == tally.Skipped:
			const format = "it has fetched offset %d of partition %d instead of %d"
			s = s.Or(verdict.Signs{ClientAct: fmt.Sprintf(format, trail.To, m.Partition, trail.From)})
		case trail.Fate == tally.Awaited:
			s = s.Or(verdict.Signs{Seen: fmt.Sprintf("the broker still owes the consumer message %d", m.ID)})
		default:
			s = s.Or(t.signsOfChange(trail))
		}
	}
	return s
}

// signsOfStall returns the evidence about a consumer that is behind.
func (t *Topic) signsOfStall(topic *check.Topic, missing []check.Placed) (s verdict.Signs) {
	if t.isReadOnly() {
		return s
	}
	owners, trails := hooks.Of(t.env), t.trails()
	requests, window := owners.Judge.Requests()
	s.Seen = t.describeRivals()
	isAlone := s.Seen == ""
	hides := t.backend.hidesDelivered()
	if hides && s.Seen == "" && len(missing) > 0 && trails.of(missing[0]).Deliveries > 0 {
		s.Seen = fmt.Sprintf("the broker has delivered message %d, and hides it until its invisible time ends", missing[0].ID)
	}
	if t.backend.withholds != nil {
		s.Unexplained = t.withholding()
	}
	for _, messages := range byPartition(missing) {
		// A consumer may wait for the rest of a batch. On Pulsar, withholding shows whether it has asked for that.
		hasAll := t.backend.consumers != nil || trails.of(messages[len(messages)-1]).Fate == tally.Delivered
		first := trails.of(messages[0])
		if s = s.Or(t.signsOfChange(first)); !hides && hasAll && first.Fate == tally.Delivered {
			s = s.Or(unhandled(messages[0]))
		}
	}
	switch {
	case !t.isUndisturbed():
	case requests.HasLeft(window, t.Group):
		s = s.Or(verdict.Signs{Omission: "it has lost its consumer, and has not subscribed again"})
	case isAlone && requests.HasStopped(window, tally.Receive):
		s = s.Or(verdict.Signs{Omission: "it has stopped asking for messages, and no response has told it to"})
	}
	ofDemand := t.signsOfDemand(topic, missing, isAlone && t.isUndisturbed())
	s.Seen = seq.Join("; ", s.Seen, ofDemand.Seen)
	return s.Or(ofDemand)
}

// signsOfDemand returns the evidence about a partition with missing messages that the consumer does not ask for. isOwed
// says that nobody else can be in charge of it, and that no fault can have told the consumer to leave it.
func (t *Topic) signsOfDemand(topic *check.Topic, missing []check.Placed, isOwed bool) (s verdict.Signs) {
	owners := hooks.Of(t.env)
	requests, window := owners.Judge.Requests()
	for _, messages := range byPartition(missing) {
		m := messages[0]
		start := topic.Read.Partitions[m.Partition][0].Offset
		demand := owners.Leases.Tally().Demand(t.Group, tally.Partition{Topic: t.Name, Number: int64(m.Partition)})
		found := verdict.Signs{Seen: requests.DescribeDemand(window, demand)}
		switch {
		case !isOwed:
		case requests.GrantsNoPermits(window, t.sourceOf(m)):
			found.Omission = "it has subscribed, and has not asked for a message since"
		case found.Seen != "" && requests.HasAbandoned(window, demand):
			found.Omission = fmt.Sprintf("it does not fetch partition %d, which is assigned to it", m.Partition)
		case requests.StaysBefore(window, demand, start):
			const format = "it keeps fetching offset %d of partition %d, which now begins at offset %d"
			found.Omission = fmt.Sprintf(format, demand.Offset, m.Partition, start)
		}
		s = s.Or(found)
	}
	return s
}

// describeRivals says that the group has several consumers, or returns "". Unlike the links, the broker also knows those
// that are not the case's.
func (t *Topic) describeRivals() string {
	ctx, cancel := context.WithTimeout(t.env.Context(), hooks.Of(t.env).Settings.Scaled(lookLimit))
	defer cancel()
	if t.backend.members != nil {
		if n := t.backend.members(ctx); n > 1 {
			return fmt.Sprintf("the broker reports that the group has %d members", n)
		}
	}
	if t.backend.consumers != nil {
		if n, _ := t.backend.consumers(ctx); n > 1 { // withholding reports a broker that does not respond.
			return fmt.Sprintf("the broker reports that the subscription has %d consumers", n)
		}
	}
	return ""
}

// isUndisturbed reports whether all faults are over, and none can have told the client to stop in a way that the links
// do not read.
func (t *Topic) isUndisturbed() bool {
	faults := hooks.Of(t.env).Faults
	return !faults.AnyActive() && faults.AreKnown()
}

// signsOfRepeat returns the evidence about a message that was handled more than once.
func (t *Topic) signsOfRepeat(topic *check.Topic, id history.ID) verdict.Signs {
	var m check.Placed
	handled := check.Query(topic, func(v *check.View) int {
		for m = range v.Deliverable() {
			if m.ID == id {
				return len(m.Deliveries)
			}
		}
		return 0
	})
	requests, window := hooks.Of(t.env).Judge.Requests()
	trail := t.trails().of(m)
	switch {
	case handled < 2 || topic.Copies(id) != 1:
		return verdict.Signs{}
	case trail.Deliveries == 0:
		return t.signsOfChange(trail)
	case handled > trail.Deliveries:
		const format = "it has handled message %d more often (%d times) than the broker has delivered it (%d)"
		return verdict.Signs{ClientAct: fmt.Sprintf(format, id, handled, trail.Deliveries)}
	case trail.IsRepeatedUnasked || requests.HasFailed(window, tally.Acknowledge):
		const format = "the broker has delivered message %d again, although it was not due or the client had tried to commit it"
		return verdict.Signs{Seen: fmt.Sprintf(format, id)}
	case t.backend.members != nil && !t.backend.hidesDelivered():
		const format = "it has fetched message %d again, and the broker has not changed its committed offset"
		return verdict.Signs{Omission: fmt.Sprintf(format, id)}
	}
	return verdict.Signs{Omission: fmt.Sprintf("it had not acknowledged message %d when the broker had to deliver it again", id)}
}

// signsOfOrder returns the evidence about a message that was handled before an earlier one.
func (t *Topic) signsOfOrder(topic *check.Topic, id history.ID) verdict.Signs {
	trails := t.trails()
	stored := check.Query(topic, func(v *check.View) []check.Placed { return slices.Collect(v.Deliverable()) })
	i := slices.IndexFunc(stored, func(p check.Placed) bool { return p.ID == id })
	// A broker with several consumers has to keep them from overtaking each other, which the links do not show.
	if i < 0 || t.backend.hidesDelivered() || trails.requests.Consumers[t.Group] > 1 || trails.of(stored[i]).Deliveries == 0 {
		return verdict.Signs{}
	}
	early := trails.dispatched[stored[i].Offset]
	isLater := func(p check.Placed) bool {
		m, found := trails.dispatched[p.Offset]
		return found && p.Partition == stored[i].Partition && (m.Delivered.After(early.Delivered) || early.Deliveries > 1)
	}
	if slices.ContainsFunc(stored[:i], isLater) {
		return verdict.Signs{}
	}
	return verdict.Signs{Omission: fmt.Sprintf("the broker has delivered message %d in order, and it has not handled it in order", id)}
}

// signsOfDebt returns evidence against the client if the links show that it does not commit what it has handled.
func (t *Topic) signsOfDebt(debt commits.Debt) verdict.Signs {
	requests, window := hooks.Of(t.env).Judge.Requests()
	if !requests.Unreadable && window.Now.Sub(requests.Of(tally.Acknowledge).Asked) >= judge.CommitLimit {
		return verdict.Signs{Omission: commits.Omission}
	}
	topic, err := t.readWithoutAppending(lookLimit)
	if err != nil {
		return verdict.Signs{}
	}
	oldest := check.Query(topic, func(v *check.View) *check.Placed {
		for p := range v.Deliverable() {
			if fmt.Sprint("partition ", p.Partition) == debt.Of && p.Handled > 0 && !p.Below(t.group.Position()) {
				return &p
			}
		}
		return nil
	})
	if oldest == nil || !t.trails().of(*oldest).IsOwed {
		return verdict.Signs{}
	}
	return verdict.Signs{Omission: fmt.Sprintf("it has handled message %d, and has not tried to commit it since its delivery", oldest.ID)}
}

// excess returns the first positive result of count within settleFor, or zero. Sends in flight can hide a difference
// between two counts, but they do not last.
func (t *Topic) excess(count func() int64) int64 {
	var found atomic.Int64
	t.await(settleFor, func() bool {
		found.Store(max(0, count()))
		return found.Load() > 0
	})
	return found.Load()
}

// signsOfLostSends returns evidence against a producer that reports more successes than the broker has confirmed.
func (t *Topic) signsOfLostSends(topic *check.Topic, id history.ID) verdict.Signs {
	unconfirmed := t.excess(func() int64 {
		reported := t.sends.read().acknowledged // The links count a confirmation before the client receives it.
		if r := hooks.Of(t.env).Leases.Tally().Read(); r.Confirmed > 0 && !r.Unreadable && !r.MiscountsSends {
			return reported - r.Confirmed
		}
		return 0
	})
	switch {
	case unconfirmed > 0:
	case check.Query(topic, func(v *check.View) bool { return t.wasStored(v, id) }):
		return signsOfStart(topic, id)
	default:
		return verdict.Signs{}
	}
	return verdict.Signs{
		ClientAct: "it has reported " + tally.Count(unconfirmed, "more message") + " as sent than the broker has confirmed",
	}
}

// signsOfRepeatedSends returns evidence against a producer that sends more new messages than it was given. A final
// error, such as one about a sequence number, may force any producer to start over.
func (t *Topic) signsOfRepeatedSends(*check.Topic, history.ID) verdict.Signs {
	counted := hooks.Of(t.env).Leases.Tally()
	repeated := t.excess(func() int64 { return counted.SentTo(t.Name) - t.sends.read().queued })
	isFinal := func(e tally.Errors) bool { return e.Kind.Role == tally.Send && e.Code.Final }
	if repeated == 0 || slices.ContainsFunc(counted.Read().Errors, isFinal) {
		return verdict.Signs{}
	}
	const format = "it has sent %s again in a way that the broker takes for a new one"
	return verdict.Signs{ClientAct: fmt.Sprintf(format, tally.Count(repeated, "message"))}
}

// watchProducer returns a function with the evidence against a producer that has stopped sending. Any goroutine may call
// it. A send without a result may still be with the broker, unless the fault has closed its connection.
func (t *Topic) watchProducer() func() verdict.Signs {
	owners, isUndisturbed, hasReconnected := hooks.Of(t.env), t.isUndisturbed(), t.hasReconnected()
	_, faults := owners.Judge.Requests()
	return func() verdict.Signs {
		requests, window := owners.Leases.Tally().Read(), faults
		window.Now = time.Now()
		last := requests.Of(tally.Send)
		mayAwaitResult := last.Asked.After(last.Succeeded) && !hasReconnected
		if !isUndisturbed || mayAwaitResult || !requests.HasStopped(window, tally.Send) {
			return verdict.Signs{}
		}
		return verdict.Signs{Omission: "it has messages to send, and has stopped sending although no response has told it to"}
	}
}

// judgeWith is like the reporter's Judge, and adds the evidence about the first violation.
func (t *Topic) judgeWith(topic *check.Topic, c check.Check, signs func(*check.Topic, history.ID) verdict.Signs) bool {
	t.report.T.Helper()
	result := topic.Evaluate(c)
	err := t.report.Describe(result)
	if err != nil {
		err = judge.WithSigns(signs(topic, result.Violations[0].ID), err)
	}
	return t.report.ConcludeAt(c, &result, err)
}

package numbered

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/judge"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/conformance/workload"
)

// explainUnhandled classifies messages that were not handled in time: as a loss if the consumer has moved past them,
// and otherwise as a stall. Unless the messages are handled in order, a message may still be waiting for another worker
// or member, so it counts as lost only if it is acknowledged. The error also says what each side was seen to do.
func (t *Topic) explainUnhandled(c check.Check, result check.Result, err error) (_ check.Check, explained error) {
	t.report.T.Helper()
	missing := map[history.ID]bool{}
	for _, v := range result.Violations {
		missing[v.ID] = true
	}
	passed := t.lookAhead(missing)
	defer func() { // This runs last, because more messages may be handled during the requests to the broker.
		required := slices.Sorted(maps.Keys(missing))
		signs := t.aboutMessage(verdict.Signs{Handled: t.describeHandled(required)}, passed.topic, required[0])
		explained = judge.WithSigns(signs, explained)
	}()
	err = t.considerSubscription(t.considerHandler(passed, missing, err))
	keepsOrder := t.spec.Keys == 0 && !t.spec.AnyOrder && t.unordered() == ""
	c.Symptom = evidence.Loss
	switch hides := t.backend.store.HidesDelivered(); {
	case hides && t.backend.kind == onKafka && passed.isCommitted:
		err = fmt.Errorf("%w, although the group's position has passed at least one of them", err)
	case hides && t.backend.kind == onRocketMQ && t.hasAcknowledged(passed):
		err = fmt.Errorf("%w, although the consumer has sent an acknowledgement for at least one of them", err)
	case !hides && passed.isSkipped && (keepsOrder || passed.isCommitted || t.hasAcknowledgedEntry(passed)):
		err = fmt.Errorf("%w, although later messages were handled", err)
	case !hides && passed.isCommitted && passed.late == 0 && t.readGroup(time.Now()).size > 1: // One member may handle nothing.
		err = fmt.Errorf("%w, although the group's position has passed at least one of them", err)
	default:
		c.Symptom = evidence.Stall
		if passed.late > 0 {
			err = fmt.Errorf("%w; the consumer has since handled %d of them, so it may only need a longer budget", err, passed.late)
		}
		return c, t.explainStall(passed, err)
	}
	f := t.facts(passed.topic)
	return c, judge.WithSigns(f.ofLoss(passed.messages), t.withEarlyCommit(f, passed, err))
}

// considerHandler clears the broker in a case without a client under test, if the case's consumer has got all missing
// messages and its handler has not reported them. It ends the case if the handler has never reported any message.
func (t *Topic) considerHandler(p overtaking, missing map[history.ID]bool, err error) error {
	t.report.T.Helper()
	owners := t.owners
	// An unknown value may mean that the broker has changed a message, so the broker is not cleared then.
	if owners.Judge.JudgesClient() || p.topic == nil || t.history.Query(hasUnknownValues) {
		return err
	}
	for id := range missing {
		if p.topic.Copies(id) == 0 {
			return err
		}
	}
	if !t.facts(p.topic).hasConsumed(p.messages, t.position()) {
		return err
	}
	if t.results.isDeclared() {
		const why = "the group has consumed the missing messages, and the case's consumer has not stored their results"
		return judge.WithSigns(verdict.Signs{CaseOmission: why}, err)
	}
	if !t.history.Query(hasDeliveries) {
		owners.Reject("the group %q has consumed the messages of %q, but Handled was never called: call it in the consumer's handler",
			t.Group, t.Name)
	}
	const why = "the group has consumed the missing messages, and the case's handler has not passed them to Handled"
	return judge.WithSigns(verdict.Signs{CaseOmission: why}, err)
}

// considerSubscription adds that a Pulsar subscription is gone, if it has had a position.
func (t *Topic) considerSubscription(err error) error {
	if t.backend.kind != onPulsar {
		return err
	}
	ctx, cancel := t.limited(bestEffortLimit)
	defer cancel()
	former := t.position()
	current, _ := t.Committed(ctx) // A broker that does not respond says nothing about the subscription.
	for p := range min(len(former), len(current)) {
		if former[p] >= 0 && current[p] < 0 {
			return fmt.Errorf("%w; the broker no longer lists the subscription %q", err, t.Group)
		}
	}
	return err
}

// explainStall adds the evidence about a consumer that is behind.
func (t *Topic) explainStall(p overtaking, err error) error {
	if t.isReadOnly() {
		return err
	}
	f := t.facts(p.topic)
	f.members, _ = t.countConsumers() // withholding reports a broker that does not respond.
	if f.members > 1 {
		err = fmt.Errorf("%w; the broker reports that %q has %d consumers", err, t.Group, f.members)
	}
	signs := f.ofDeparture().Or(f.ofStall(p.messages))
	signs = signs.Or(verdict.Signs{Unexplained: t.withholding()})
	return judge.WithSigns(signs, err)
}

// countConsumers returns how many consumers the broker reports for the group, which is always zero on RocketMQ. Unlike the
// links, the broker also knows those that are not the case's.
func (t *Topic) countConsumers() (int, error) {
	ctx, cancel := t.limited(bestEffortLimit)
	defer cancel()
	switch t.backend.kind {
	case onKafka:
		g, err := t.backend.kafka.Client.Describe(ctx, t.Group)
		return g.Clients, err // The harness may have a member too.
	case onPulsar:
		members, err := t.backend.store.Members(ctx)
		return len(members), err
	default:
		return 0, nil
	}
}

// withholding describes how the broker has withheld messages from the consumer throughout settleFor, or returns "".
func (t *Topic) withholding() string {
	ctx, cancel := t.limited(check.UsualLimit)
	defer cancel()
	for began := time.Now(); ; poll.Sleep(ctx, workload.PollInterval) {
		switch why, err := t.backend.store.Withholds(ctx, t.backend.partitions); {
		case why == "" && err == nil:
			return ""
		case poll.Since(began) < settleFor && ctx.Err() == nil:
		case err != nil:
			return fmt.Sprintf("the reference client could not read the state of %q: %v", t.Group, err)
		default:
			return why
		}
	}
}

// overtaking describes how far a consumer has moved past the missing messages.
type overtaking struct {
	// topic is the latest read, and messages are the missing ones.
	topic    *check.Topic
	messages []check.Placed
	// isSkipped says that a later message of the same partition was handled, and isCaughtUp that the newest one was.
	isSkipped, isCaughtUp bool
	// isCommitted says that the group's position is beyond a missing message.
	isCommitted bool
	// late counts the messages that were missing at the end of the budget, and have been handled since.
	late int
}

// lookAhead appends a further message to each partition, since a consumer may have skipped all earlier ones, and gives
// the consumer a moment to handle it.
func (t *Topic) lookAhead(missing map[history.ID]bool) (p overtaking) {
	t.report.T.Helper()
	limit := bestEffortLimit
	if !t.isReadOnly() {
		limit = check.UsualLimit
		t.noteWrite("appends a message to each partition of %q, to see whether the consumer has skipped the earlier ones")
		ctx, cancel := t.limited(bestEffortLimit)
		if _, err := t.messages.AppendToAll(ctx, 1); err != nil { // The broker may be the reason that messages are missing.
			t.env.Note("the reference client: %v", err)
		}
		cancel()
	}
	topic, err := t.readWithoutAppending(limit)
	if err != nil {
		t.env.Note("the reference client: %v", err)
		return p
	}
	look := func(v *check.View) (p overtaking) {
		hasGap, handlesNewest := map[int]bool{}, map[int]bool{}
		p.topic = topic
		for m := range v.Deliverable() {
			if missing[m.ID] && m.Handled == 0 {
				hasGap[m.Partition] = true
				p.messages = append(p.messages, m)
				p.isCommitted = p.isCommitted || m.Below(v.Committed())
			}
			if missing[m.ID] && m.Handled > 0 {
				p.late++
			}
			handlesNewest[m.Partition] = m.Handled > 0
			p.isSkipped = p.isSkipped || hasGap[m.Partition] && m.Handled > 0
		}
		for partition := range hasGap {
			p.isCaughtUp = p.isCaughtUp || handlesNewest[partition]
		}
		return p
	}
	t.await(t.scaled(settleFor), func() bool { return topic.Query(look).isCaughtUp })
	t.awaitResults()
	return topic.Query(look)
}

// hasAcknowledged reports whether a RocketMQ consumer has acknowledged a missing message. Only the links show that.
func (t *Topic) hasAcknowledged(p overtaking) bool {
	return slices.ContainsFunc(t.owners.Leases.Tally().Messages(t.Group), func(m tally.Message) bool {
		id := t.find(t.form.Value(m.Body))
		isSettled := !m.Acknowledged.IsZero() && time.Since(m.Acknowledged) > settleFor
		if m.IsInDoubt && time.Since(m.Due) > redeliveryDelay/2 { // Otherwise it would have been redelivered.
			isSettled = true
		}
		return isSettled && slices.ContainsFunc(p.messages, func(missing check.Placed) bool { return missing.ID == id })
	})
}

// hasAcknowledgedEntry reports whether a Pulsar consumer has acknowledged a missing message. The subscription's position
// does not show that while an earlier message waits.
func (t *Topic) hasAcknowledgedEntry(p overtaking) bool {
	dispatched := t.dispatched()
	isAcknowledged := func(m check.Placed) bool { return !dispatched[m.Offset].Acknowledged.IsZero() }
	return t.backend.kind == onPulsar && slices.ContainsFunc(p.messages, isAcknowledged)
}

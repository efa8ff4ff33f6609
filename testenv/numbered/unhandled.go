package numbered

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/service"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/support/valve"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/judge"
)

// shortfall reports the messages that were not handled in time.
type shortfall struct {
	*base
	phase      *phase
	brokerView *brokerView
	linkView   *linkView
	waiter     *waiter
	reader     *reader
	supply     *supply
	group      *group
	stops      *stops
	results    *results
	blame      *blame
	removals   *removals
	compaction *compaction
	poison     *poison
}

// explainUnhandled classifies messages that were not handled in time: as a loss if the consumer has moved past them,
// and otherwise as a stall. Unless the messages are handled in order, a message may still be waiting for another worker
// or member, so it counts as lost only if it is acknowledged. The error also says what each side was seen to do.
func (sf *shortfall) explainUnhandled(c check.Check, result check.Result, err error) (_ check.Check, explained error) {
	sf.report.T.Helper()
	missing := map[history.ID]bool{}
	for _, v := range result.Violations {
		missing[v.ID] = true
	}
	passed := sf.lookAhead(missing)
	defer func() { // This runs last, because more messages may be handled during the requests to the broker.
		required := slices.Sorted(maps.Keys(missing))
		signs := sf.blame.aboutMessage(verdict.Signs{Handled: sf.blame.describeHandled(required)}, passed.topic, required[0])
		explained = judge.WithSigns(signs, explained)
	}()
	err = sf.considerSubscription(sf.considerHandler(passed, missing, err))
	keepsOrder := sf.spec.Keys == 0 && !sf.spec.AnyOrder && sf.group.unordered() == ""
	c.Symptom = evidence.Loss
	switch hides := sf.backend.store.HidesDelivered(); {
	case hides && sf.backend.kind == onKafka && passed.isCommitted:
		err = fmt.Errorf("%w, although the group's position has passed at least one of them", err)
	case hides && sf.backend.kind == onRocketMQ && sf.hasAcknowledged(passed):
		err = fmt.Errorf("%w, although the consumer has sent an acknowledgement for at least one of them", err)
	case !hides && passed.isSkipped && (keepsOrder || passed.isCommitted || sf.hasAcknowledgedEntry(passed)):
		err = fmt.Errorf("%w, although later messages were handled", err)
	case !hides && passed.isCommitted && passed.late == 0 && sf.group.readGroup(sf.began).size > 1: // One member may handle nothing.
		err = fmt.Errorf("%w, although the group's position has passed at least one of them", err)
	default:
		c.Symptom = evidence.Stall
		if passed.late > 0 {
			err = fmt.Errorf("%w; the consumer has since handled %d of them, so it may only need a longer budget", err, passed.late)
		}
		return c, sf.explainStall(passed, err)
	}
	f := sf.blame.facts(passed.topic)
	return c, judge.WithSigns(f.ofLoss(passed.messages), sf.blame.withEarlyCommit(f, passed, err))
}

// considerHandler clears the broker in a case without a client under test, if the case's consumer has got all missing
// messages and its handler has not reported them. It ends the case if the handler has never reported any message.
func (sf *shortfall) considerHandler(p overtaking, missing map[history.ID]bool, err error) error {
	sf.report.T.Helper()
	owners := sf.owners
	// An unknown value may mean that the broker has changed a message, so the broker is not cleared then.
	if owners.Judge.JudgesClient() || p.topic == nil || sf.history.Query(hasUnknownValues) {
		return err
	}
	for id := range missing {
		if p.topic.Copies(id) == 0 {
			return err
		}
	}
	if !sf.blame.facts(p.topic).hasConsumed(p.messages, sf.position()) {
		return err
	}
	if sf.results.isDeclared() {
		const why = "the group has consumed the missing messages, and the case's consumer has not stored their results"
		return judge.WithSigns(verdict.Signs{CaseOmission: why}, err)
	}
	if !sf.history.Query(hasDeliveries) {
		owners.Reject("the group %q has consumed the messages of %q, but Handled was never called: call it in the consumer's handler",
			sf.groupName, sf.name)
	}
	const why = "the group has consumed the missing messages, and the case's handler has not passed them to Handled"
	return judge.WithSigns(verdict.Signs{CaseOmission: why}, err)
}

// considerSubscription adds that a Pulsar subscription is gone, if it has had a position.
func (sf *shortfall) considerSubscription(err error) error {
	if sf.backend.kind != onPulsar {
		return err
	}
	ctx, cancel := sf.limited(bestEffortLimit)
	defer cancel()
	former := sf.position()
	current, _ := sf.brokerView.committed(ctx) // A broker that does not respond says nothing about the subscription.
	for p := range min(len(former), len(current)) {
		if former[p] >= 0 && current[p] < 0 {
			return fmt.Errorf("%w; the broker no longer lists the subscription %q", err, sf.groupName)
		}
	}
	return err
}

// explainStall adds the evidence about a consumer that is behind.
func (sf *shortfall) explainStall(p overtaking, err error) error {
	if sf.phase.isReadOnly() {
		return err
	}
	f := sf.blame.facts(p.topic)
	f.members, _ = sf.brokerView.countConsumers() // withholding reports a broker that does not respond.
	if f.members > 1 {
		err = fmt.Errorf("%w; the broker reports that %q has %d consumers", err, sf.groupName, f.members)
	}
	signs := f.ofDeparture().Or(f.ofStall(p.messages))
	signs = signs.Or(verdict.Signs{Unexplained: sf.brokerView.withholding()})
	return judge.WithSigns(signs, err)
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
func (sf *shortfall) lookAhead(missing map[history.ID]bool) (p overtaking) {
	sf.report.T.Helper()
	limit := bestEffortLimit
	if !sf.phase.isReadOnly() {
		limit = check.UsualLimit
		sf.noteWrite("appends a message to each partition of %q, to see whether the consumer has skipped the earlier ones")
		ctx, cancel := sf.limited(bestEffortLimit)
		if _, err := sf.reader.messages.AppendToAll(ctx, 1); err != nil { // The broker may be the reason that messages are missing.
			sf.env.Note("the reference client: %v", err)
		}
		cancel()
	}
	topic, err := sf.reader.readWithoutAppending(limit)
	if err != nil {
		sf.env.Note("the reference client: %v", err)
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
	sf.waiter.await(sf.scaled(settleFor), func() bool { return topic.Query(look).isCaughtUp })
	sf.results.awaitResults()
	return topic.Query(look)
}

// hasAcknowledged reports whether a RocketMQ consumer has acknowledged a missing message. Only the links show that.
func (sf *shortfall) hasAcknowledged(p overtaking) bool {
	return slices.ContainsFunc(sf.owners.Leases.Tally().Messages(sf.groupName), func(m tally.Message) bool {
		id := sf.find(sf.form.Value(m.Body))
		isSettled := !m.Acknowledged.IsZero() && time.Since(m.Acknowledged) > settleFor
		if m.IsInDoubt && time.Since(m.Due) > redeliveryDelay/2 { // Otherwise it would have been redelivered.
			isSettled = true
		}
		return isSettled && slices.ContainsFunc(p.messages, func(missing check.Placed) bool { return missing.ID == id })
	})
}

// hasAcknowledgedEntry reports whether a Pulsar consumer has acknowledged a missing message. The subscription's position
// does not show that while an earlier message waits.
func (sf *shortfall) hasAcknowledgedEntry(p overtaking) bool {
	dispatched := sf.linkView.dispatched()
	isAcknowledged := func(m check.Placed) bool { return !dispatched[m.Offset].Acknowledged.IsZero() }
	return sf.backend.kind == onPulsar && slices.ContainsFunc(p.messages, isAcknowledged)
}

// reportUnhandled fails the case, and reports whether the check has passed nevertheless.
func (sf *shortfall) reportUnhandled(topic *check.Topic, result check.Result, a allowance) bool {
	sf.report.T.Helper()
	c := check.ConsumerComplete
	unhandled := result.Violations
	slices.SortFunc(unhandled, func(a, b check.Violation) int { return cmp.Compare(a.ID, b.ID) })
	sf.stops.rejectOutsideCaller()
	sf.compaction.rejectUnseenMode(topic, unhandled)
	if sf.linkView.readsCompacted() && sf.spec.Keys == 0 {
		c.Hint = "from Pulsar 3.2 on, compaction drops the messages without a key from a ReadCompacted consumer: " +
			"set Keys in the topic's Spec"
	}
	latest := sf.reader.reread(topic)
	gone := findGone(latest, unhandled)
	err := sf.compaction.considerCompaction(unhandled, fmt.Errorf("after %v, %w", a.limit, sf.report.Describe(result)))
	err = sf.results.considerResults(unhandled, err)
	err = sf.removals.explainRemoved(latest, len(unhandled), gone, err)
	err = sf.poison.considerPoison(latest, unhandled, err)
	if len(gone) < len(unhandled) || sf.compaction.awaitsReplacement(latest, gone) {
		c, err = sf.explainUnhandled(c, result, err)
		err = sf.stops.considerUnfinished(unhandled, err)
		if a.precedesRestart && c.Symptom == evidence.Stall {
			c.Hint = cmp.Or(c.Hint, restartAdvice)
		}
		defer sf.reader.takeWitness()()
	} else {
		c.Symptom = evidence.Loss
		err = judge.WithSigns(sf.removals.signsOfRemoval(gone), err)
		defer sf.owners.Judge.WithWitness("", nil)()
	}
	return sf.report.ConcludeWithResult(sf.considerFormat(c, latest, unhandled, err), &result, err)
}

const restartAdvice = "this is the wait for the recovery that precedes Redeploy and Kill, which lasts while the consumer makes " +
	"progress; to allow more, call RequireHandled with a longer budget before that fault"

// deployments is the [service.Topic] of a topic.
type deployments struct {
	topic *Topic
	// isCalm says that the consumer had recovered when the latest restart began.
	isCalm atomic.Bool

	// handler holds the calls of Handled, unless they are known to come from another service than target.
	handler valve.Valve
	target  atomic.Pointer[service.Runner]
	burst   burst

	mu sync.Mutex
	// consumers and producers have the services whose goroutines have called Handled and Send. Any other caller counts as nil.
	consumers, producers map[*service.Runner]bool
}

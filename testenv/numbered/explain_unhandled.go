package numbered

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/judge"
)

// shortage is the result of a wait with unhandled messages, and what is known about them before the look ahead.
type shortage struct {
	result check.Result
	allowance
	// latest is the read after the wait, and gone has the messages that it lacks.
	latest *check.Topic
	gone   []check.Violation
	// remarks follow the list of the messages.
	remarks string
}

// describe lists the messages of a shortage, followed by a clause about them and by what may explain them.
func (ex *explainer) describe(s shortage, clause string) error {
	ex.report.T.Helper()
	named := s.result.Violations
	err := fmt.Errorf("after %v, %w%s%s", s.limit, ex.report.Describe(s.result), clause, s.remarks)
	if s.isCutShort {
		err = fmt.Errorf("%w; the wait ended early, because order is required unless the Spec has AnyOrder", err)
	}
	err = ex.explainRemoved(s.latest, len(named), s.gone, err)
	return ex.considerPoison(s.latest, named, ex.considerUnreadableHandled(s.latest, err))
}

// explainUnhandled classifies messages that were not handled in time: as a loss if the consumer has moved past them,
// and otherwise as a stall. It reduces the shortage to the messages to which that applies, and puts the one first that all lines
// of the failure cite. The error also says what each side was seen to do.
func (ex *explainer) explainUnhandled(c check.Check, s *shortage) (check.Check, error) {
	ex.report.T.Helper()
	missing := setOf(idsOf(s.result.Violations))
	all := ex.lookAhead(missing)
	f := ex.facts(all.topic)
	passed := all
	var waiting []check.Placed
	proof, isLost := ex.findProofOfLoss(all)
	if isLost != nil {
		c.Symptom = evidence.Loss
		waiting = seq.Filter(all.messages, func(m check.Placed) bool { return !isLost(m) })
		lost := seq.Filter(all.messages, isLost)
		passed.messages = ex.citeAimed(f.citeLoss(all, lost))
	} else {
		c.Symptom = evidence.Stall
		passed.messages = citedFirst(all.messages, decides(f.ofStall, all.messages))
	}
	if len(passed.messages) > 0 && ex.shots.at(passed.messages[0].ID) != nil && !ex.mayReturn(passed.messages[0]) {
		s.isCutShort = false // No declaration would bring the message back.
	}
	clause := proof + s.reduce(passed, waiting, c.Symptom)
	err := ex.considerSubscription(ex.considerHandler(all, missing, ex.describe(*s, clause)))
	if isLost != nil {
		c.Hint = cmp.Or(c.Hint, ex.adviseOnSkipped(f, passed.messages, s.allowance))
		signs := f.ofLoss(passed.messages)
		if len(passed.messages) > 0 {
			signs = signs.Or(ex.signsOfRetries(passed.messages[0]))
		}
		err = judge.WithSigns(signs, ex.withEarlyCommit(f, passed, err))
	} else {
		c.Hint = cmp.Or(c.Hint, ex.adviseOnFencing(), seq.When(s.isRenewed, restartAdvice))
		err = ex.explainStall(passed, err)
	}
	// This comes last, because more messages may be handled during the requests to the broker.
	named := slices.SortedFunc(slices.Values(s.result.Violations), byNumber)
	signs := verdict.Signs{Handled: ex.describeHandled(idsOf(named))}
	err = judge.WithSigns(ex.aboutMessage(signs, all.topic, s.result.Violations[0].ID), err)
	return c, ex.tell(all.topic, s.result.Violations[0].ID, ex.stops.considerUnfinished(named, err))
}

// citeLoss puts the lost message first that has the best evidence.
func (f facts) citeLoss(p overtaking, lost []check.Placed) []check.Placed {
	isEarly := func(partition []check.Placed) bool { return f.findEarlyCommit(p, partition[0]) > 0 }
	return citedFirst(lost, isEarly, decides(f.ofLoss, lost))
}

func byNumber(a, b check.Violation) int { return cmp.Compare(a.ID, b.ID) }

// findProofOfLoss returns the clause that shows a loss, and a function that reports whether it applies to a message. That
// function is nil for a stall. Unless the messages are handled in order, a message may still be waiting for another worker or
// member, so it counts as lost only if it is acknowledged.
func (ex *explainer) findProofOfLoss(p overtaking) (proof string, isLost func(check.Placed) bool) {
	ex.report.T.Helper()
	const ofPosition = ", although the group's position has passed at least one of them"
	keepsOrder := ex.spec.Keys == 0 && !ex.spec.AnyOrder && ex.unordered() == ""
	isCommitted := func(m check.Placed) bool { return m.Below(p.committed) }
	isAcknowledged := func(m check.Placed) bool { return m.AckSent }
	isPassed := func(m check.Placed) bool { return keepsOrder && p.skipped[m.ID] || isCommitted(m) || m.AckSent }
	group, _ := ex.readGroup(ex.began) // The links know the group too.
	f := ex.facts(p.topic)
	// A broker that hides delivered messages has skipped one that it has never delivered, unless a fault has dropped the response.
	hasMetNoFault := f.isUndisturbed && len(group.Joins) > 0 && group.Joins[0].At.After(f.window.Ended) && ex.followsDeliveries()
	isUndelivered := func(m check.Placed) bool { return p.skipped[m.ID] && f.dispatched.Of(m).Deliveries == 0 }
	switch hides := ex.backend.HidesDelivered(); {
	case hides && !ex.traits.RunsAhead && p.isCommitted:
		return ofPosition, isCommitted
	case ex.hidesAcknowledgements() && slices.ContainsFunc(p.messages, isAcknowledged):
		return ", although the consumer has sent an acknowledgement for at least one of them", isAcknowledged
	case hides && hasMetNoFault && slices.ContainsFunc(p.messages, isUndelivered):
		return ", although later messages were handled", isUndelivered
	case !hides && len(p.skipped) > 0 && slices.ContainsFunc(p.messages, isPassed):
		return ", although later messages were handled", isPassed
	case !hides && p.isCommitted && len(p.late) == 0 && group.Size > 1: // One member may handle nothing.
		return ofPosition, isCommitted
	}
	return "", nil
}

// reduce drops the late and the waiting messages from a shortage unless none would remain, and puts the first of p's messages
// first. It returns the clauses about the dropped ones.
func (s *shortage) reduce(p overtaking, waiting []check.Placed, symptom evidence.Symptom) (clauses string) {
	const mayBeSlow = ", so it may only need a longer budget"
	isWaiting := setOf(seq.Map(waiting, func(m check.Placed) history.ID { return m.ID }))
	named := seq.Filter(s.result.Violations, func(v check.Violation) bool { return !p.late[v.ID] && !isWaiting[v.ID] })
	if len(named) == 0 {
		return fmt.Sprintf("; the consumer has since handled %d of them%s", len(p.late), mayBeSlow)
	}
	if len(p.messages) > 0 {
		named = startingWith(named, p.messages[0].ID)
	}
	s.result.Violations = named
	if len(p.late) > 0 {
		clauses = "; the consumer has handled " + evidence.Plural(len(p.late), "other") + " late"
		clauses += seq.When(symptom == evidence.Stall, mayBeSlow)
	}
	if len(isWaiting) > 0 {
		clauses += "; " + evidence.Plural(len(isWaiting), "other") + " may still be handled"
	}
	return clauses
}

// describeLoss returns the error of messages that a restart of the service has not brought back. It puts the one first in the
// result that all lines of the failure cite.
func (ex *explainer) describeLoss(result *check.Result) error {
	ex.report.T.Helper()
	lost := slices.SortedFunc(slices.Values(result.Violations), byNumber)
	passed := ex.lookAhead(setOf(idsOf(lost)))
	f := ex.facts(passed.topic)
	passed.messages = ex.citeAimed(f.citeLoss(passed, passed.messages))
	result.Violations = lost
	if len(passed.messages) > 0 {
		result.Violations = startingWith(lost, passed.messages[0].ID)
	}
	err := ex.results.considerResults(lost, ex.report.Describe(*result))
	err = ex.stops.considerUnfinished(lost, ex.withEarlyCommit(f, passed, err))
	err = ex.tell(passed.topic, result.Violations[0].ID, err)
	signs := f.ofLoss(passed.messages)
	signs.Handled = ex.describeHandled(idsOf(lost))
	return judge.WithSigns(ex.aboutMessage(signs, passed.topic, result.Violations[0].ID), err)
}

// considerHandler clears the broker in a case without a client under test, if the case's consumer has got all missing
// messages and its handler has not reported them. It ends the case if the handler has never reported any message.
func (ex *explainer) considerHandler(p overtaking, missing map[history.ID]bool, err error) error {
	ex.report.T.Helper()
	owners := ex.owners
	// An unknown value may mean that the broker has changed a message, so the broker is not cleared then.
	if owners.Judge.JudgesClient() || p.topic == nil || ex.history.Query(hasUnknownValues) {
		return err
	}
	for id := range missing {
		if p.topic.Copies(id) == 0 {
			return err
		}
	}
	if !ex.facts(p.topic).hasConsumed(p.messages, ex.position()) {
		return err
	}
	if ex.results.isDeclared() {
		const why = "the group has consumed the missing messages, and the case's consumer has not stored their results"
		return judge.WithSigns(verdict.Signs{CaseOmission: why}, err)
	}
	if !ex.history.Query(hasDeliveries) {
		owners.Reject("the group %q has consumed the messages of %q, but Handled was never called: call it in the consumer's handler",
			ex.groupName, ex.name)
	}
	const why = "the group has consumed the missing messages, and the case's handler has not passed them to Handled"
	return judge.WithSigns(verdict.Signs{CaseOmission: why}, err)
}

// considerSubscription adds that a Pulsar subscription is gone, if it has had a position.
func (ex *explainer) considerSubscription(err error) error {
	if !ex.traits.Pushes {
		return err
	}
	ctx, cancel := ex.limited(waits.BestEffort)
	defer cancel()
	former := ex.position()
	current, _ := ex.committed(ctx) // A broker that does not respond says nothing about the subscription.
	for p := range min(len(former), len(current)) {
		if former[p] >= 0 && current[p] < 0 {
			return fmt.Errorf("%w; the broker no longer lists the subscription %q", err, ex.groupName)
		}
	}
	return err
}

// explainStall adds the evidence about a consumer that is behind.
func (ex *explainer) explainStall(p overtaking, err error) error {
	if ex.isReadOnly() {
		return err
	}
	f := ex.facts(p.topic)
	f.members, _ = ex.countConsumers() // withholding reports a broker that does not respond.
	if f.members > 1 {
		err = fmt.Errorf("%w; the broker reports that %q has %d consumers", err, ex.groupName, f.members)
	}
	signs := f.ofDeparture().Or(f.ofStall(p.messages))
	signs = signs.Or(verdict.Signs{Unexplained: ex.withholding()})
	return judge.WithSigns(signs, err)
}

// overtaking describes how far a consumer has moved past the missing messages.
type overtaking struct {
	// topic is the latest read, and messages are the missing ones.
	topic    *check.Topic
	messages []check.Placed
	// skipped has those of them after which a later message of the same partition was handled. isCaughtUp says that the newest
	// one of such a partition was.
	skipped    map[history.ID]bool
	isCaughtUp bool
	// committed is the group's position, and isCommitted says that it is beyond a missing message.
	committed   []int64
	isCommitted bool
	// late has the messages that were missing at the end of the budget, and have been handled since.
	late map[history.ID]bool
}

// lookAhead appends a further message to each partition, since a consumer may have skipped all earlier ones, and gives
// the consumer a moment to handle it.
func (ex *explainer) lookAhead(missing map[history.ID]bool) (p overtaking) {
	ex.report.T.Helper()
	limit := time.Duration(waits.BestEffort)
	if !ex.isReadOnly() {
		limit = check.UsualLimit
		ex.noteWrite("appends a message to each partition of %q, to see whether the consumer has skipped the earlier ones")
		ctx, cancel := ex.limited(waits.BestEffort)
		if _, err := ex.reference.AppendToAll(ctx, 1); err != nil { // The broker may be the reason that messages are missing.
			ex.env.Note("the reference client: %v", err)
		}
		cancel()
	}
	topic, err := ex.readWithoutAppending(limit)
	if err != nil {
		ex.env.Note("the reference client: %v", err)
		return p
	}
	look := func(v *check.View) (p overtaking) {
		p = overtaking{topic: topic, committed: v.Committed(), skipped: map[history.ID]bool{}, late: map[history.ID]bool{}}
		// gaps has an entry for each partition with a missing message, which lists those since its latest handled one.
		gaps := map[int][]history.ID{}
		handlesNewest := map[int]bool{}
		for m := range v.Deliverable() {
			if missing[m.ID] && m.Handled == 0 {
				gaps[m.Partition] = append(gaps[m.Partition], m.ID)
				p.messages = append(p.messages, m)
				p.isCommitted = p.isCommitted || m.Below(p.committed)
			}
			if missing[m.ID] && m.Handled > 0 {
				p.late[m.ID] = true
			}
			handlesNewest[m.Partition] = m.Handled > 0
			if m.Handled > 0 && len(gaps[m.Partition]) > 0 {
				maps.Copy(p.skipped, setOf(gaps[m.Partition]))
				gaps[m.Partition] = nil
			}
		}
		for partition := range gaps {
			p.isCaughtUp = p.isCaughtUp || handlesNewest[partition]
		}
		return p
	}
	ex.awaitThat(waits.Settle, func() bool { return topic.Query(look).isCaughtUp })
	ex.results.awaitResults()
	return topic.Query(look)
}

const restartAdvice = "this wait precedes the next fault, and lasts while the consumer makes progress; to allow more, " +
	"call RequireHandled with a longer budget before that fault, or before RequireNoLoss"

// withholding describes how the broker has withheld messages from the consumer for more than a moment, or returns "".
func (ex *explainer) withholding() (why string) {
	ctx, cancel := ex.limited(check.UsualLimit)
	defer cancel()
	ex.run(ctx, goal{budget: ex.scaled(waits.Settle), holds: func() bool {
		var err error
		if why, err = ex.backend.Withholds(ctx, ex.traits.Partitions); err != nil {
			why = fmt.Sprintf("the reference client could not read the state of %q: %v", ex.groupName, err)
		}
		return why == ""
	}})
	return why
}

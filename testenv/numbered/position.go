package numbered

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/commits"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/check"
	"github.com/brokerfault/brokerfault/testenv/internal/history"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/judge"
	"github.com/brokerfault/brokerfault/testenv/internal/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

// judgePosition checks that neither the group's position nor the consumer has gone back behind a commit.
func (t *Topic) judgePosition(topic *check.Topic) bool {
	t.report.T.Helper()
	o := t.observe(topic)
	t.addMoves(&o, topic)
	if !t.judgeSetbacks(o) || !t.judgeRewind(topic, o) {
		return false
	}
	if !t.spec.ExactlyOnce && !t.judgeReplays(topic, o) { // ExactlyOnce has a stricter check.
		return false
	}
	for _, s := range o.Resets() {
		t.excuse(check.ConsumerNoStaleCommit, s.Excuse.String(), seq.Map(o.Uncommitted(s), numberOf))
	}
	if !t.spec.ExactlyOnce {
		t.judgeSurplus(topic, o)
	}
	return true
}

// judgeSurplus accounts for the repeats that no commit forbids, and no redelivery explains. It warns if the consumer
// keeps repeating messages in this way, and otherwise counts them as excused.
func (t *Topic) judgeSurplus(topic *check.Topic, o commits.Observation) {
	t.report.T.Helper()
	repeated := placedWhere(topic, func(_ *check.View, p check.Placed) bool { return len(p.Deliveries) > 1 })
	if len(repeated) == 0 || t.group.hasSurplus {
		return
	}
	f := t.facts(topic)
	received := map[int]int{}
	if !f.usesRetries { // The retry topic delivers too.
		for _, p := range repeated {
			received[int(p.ID)] = f.trail(p).Deliveries
		}
	}
	for _, messages := range o.Partitions {
		for i, m := range messages {
			messages[i].Received = received[m.Number]
		}
	}
	c := check.ConsumerNoReplay
	steady := o.SteadySurplus()
	if len(steady) == 0 {
		t.excuse(c, "they were handled again, and the links cannot confirm a further delivery", seq.Map(o.Surplus(), numberOf))
		return
	}
	t.group.hasSurplus = true
	var all ranges
	for _, m := range steady {
		all.add(history.ID(m.Number), "")
	}
	c = c.At(check.Advisory).Saying("the consumer does not keep handling messages more often than it receives them")
	c.Hint = "look for a handler that is registered again at each start; if the repeats are meant, set Repeats in the topic's Spec"
	err := fmt.Errorf("the last %d messages of partition %d were all handled again without a further delivery: %v",
		len(steady), steady[0].Partition, all)
	t.report.Conclude(c, judge.WithSigns(t.signsOfRepeat(topic, history.ID(steady[0].Number)), err))
}

func numberOf(m commits.Message) int { return m.Number }

// hidesAcknowledgements reports whether the group's position runs ahead of its acknowledgements, as with RocketMQ's
// proxy. The position of a Kafka share group does not, because it waits for the acknowledgements.
func (t *Topic) hidesAcknowledgements() bool {
	return t.backend.kind == onRocketMQ && t.backend.hidesDelivered()
}

// addMoves adds the evidence about who has moved the group's position.
func (t *Topic) addMoves(o *commits.Observation, topic *check.Topic) {
	counted := hooks.Of(t.env).Leases.Tally()
	o.IsUnreadable = counted.Read().Unreadable
	o.HidesResets = t.hidesAcknowledgements()
	o.CommitsOffsets = t.backend.kind != onPulsar && !t.backend.hidesDelivered()
	o.HasRemovals = t.removals.askedUpTo.Load() > 0 && check.Query(topic, lacksHandled)
	for i := range o.Faults {
		o.Faults[i].MayForget = o.Faults[i].MayForget && !t.backend.keepsCommits
	}
	var dispatched map[int64]tally.Message
	if t.backend.kind != onKafka {
		dispatched = t.dispatched()
	}
	runs := t.group.redeliveryRuns()
	o.Moves = make([]tally.Moves, len(o.Partitions))
	for p, messages := range o.Partitions {
		moves := &o.Moves[p]
		switch t.backend.kind {
		case onKafka:
			*moves = counted.Moves(t.Group, tally.Partition{Topic: t.Name, Number: int64(p)})
		case onPulsar:
			*moves = counted.Seeks(t.sourceOf(p))
		case onRocketMQ:
		}
		for i, m := range messages {
			got := dispatched[t.dispatchID(m)]
			isUnasked := got.IsRepeatedUnasked && !got.Acknowledged.IsZero() && len(moves.Rewinds) == 0
			messages[i].IsRedelivered = isUnasked && got.Deliveries >= len(m.Handled)
			// If a consumer rereads messages below the group's position, its next commit moves the position back. This
			// rewind is recorded here because it needs no evidence from the links, and also covers a consumer that is
			// not a member of the group.
			for _, r := range runs[history.ID(m.Number)] {
				if o.CommitsOffsets && m.Offset < r.position[p] {
					moves.Rewinds = append(moves.Rewinds, tally.Move{Offset: m.Offset + 1, At: r.at})
				}
			}
		}
	}
}

// lacksHandled reports whether a message that was handled has left the topic.
func lacksHandled(v *check.View) bool {
	for id := range v.All().IDs() {
		if r := v.Record(id); r.Handled > 0 && v.IsDue(id) && v.Copies(id) == 0 {
			return true
		}
	}
	return false
}

// judgeSetbacks checks that the position has gone back only because of a fault. A small setback is a warning, as in the
// conformance suites.
func (t *Topic) judgeSetbacks(o commits.Observation) bool {
	t.report.T.Helper()
	j := hooks.Of(t.env).Judge
	c := check.ConsumerNoStaleCommit
	if err := t.group.Err(); err != nil {
		j.NotChecked(c.ID, err.Error())
		return true
	}
	c = c.Saying("the group's committed position never goes back")
	setbacks := seq.Filter(o.Setbacks(), func(s commits.Setback) bool { return s.Excuse == commits.None })
	large := seq.Filter(setbacks, func(s commits.Setback) bool { return !s.IsSmall })
	if len(setbacks) == 0 || len(large) > 0 {
		return t.report.Conclude(c.At(check.Required), t.describeSetbacks(large))
	}
	if fresh := setbacks[min(t.group.warnedSetbacks, len(setbacks)):]; len(fresh) > 0 {
		t.group.warnedSetbacks = len(setbacks)
		const hint = "a consumer does this if it commits messages that it had received before a rebalance; " +
			"if it is meant to, set Repeats in the topic's Spec"
		t.report.Conclude(withHint(c.At(check.Advisory), hint), t.describeSetbacks(fresh))
	}
	return true
}

// describeSetbacks returns the error of the check, which is nil without a setback.
func (t *Topic) describeSetbacks(setbacks []commits.Setback) error {
	if len(setbacks) == 0 {
		return nil
	}
	position := t.history.Promises().Position
	descriptions := seq.Map(setbacks, func(s commits.Setback) string {
		return fmt.Sprintf("partition %d from %s to %s", s.Partition, position(s.From), position(s.To))
	})
	err := check.Listing("the group's committed position went back", descriptions)
	return judge.WithSigns(t.withHandled(t.facts(nil).ofSetback(setbacks[0])), err)
}

// judgeRewind checks that messages handled well before the first fault were not redelivered.
func (t *Topic) judgeRewind(topic *check.Topic, o commits.Observation) bool {
	t.report.T.Helper()
	c := check.ConsumerNoRewind.Saying("messages that were handled well before the fault are not handled again")
	c.Heading = "handled well before the fault, and handled again"
	result := topic.Evaluate(c)
	undone := o.Undone()
	excused := map[commits.Excuse][]int{}
	violations := map[history.ID]bool{}
	for _, v := range result.Violations {
		if excuse := undone[int(v.ID)]; excuse != commits.None {
			excused[excuse] = append(excused[excuse], int(v.ID))
		} else {
			violations[v.ID] = true
		}
	}
	t.excuseAll(c, excused)
	if len(excused) > 0 && len(violations) == 0 {
		return true
	}
	result.Violations = slices.DeleteFunc(result.Violations, func(v check.Violation) bool { return !violations[v.ID] })
	err := t.report.Describe(result)
	wasCommitted := func(p check.Placed) bool { return violations[p.ID] && p.Below(t.positionAtFault) }
	if err != nil && countStored(topic, wasCommitted) == 0 {
		// A consumer with a long commit interval or large batches commits them eventually.
		floor := history.Query(t.history, func(s *history.State) []int64 { return s.Floor.Offsets })
		left := commits.LongestInterval - time.Since(t.group.Faults()[0].Began)
		t.await(max(time.Second, left), func() bool { return t.group.Reaches(floor) })
		if t.group.Reaches(floor) {
			numbers := seq.Map(result.Violations, func(v check.Violation) int { return int(v.ID) })
			t.excuse(c, "the group had not committed them when the fault began, and has done so since", numbers)
			return true
		}
		c.ID = check.ConsumerDeliversOnce.ID
		err = fmt.Errorf("%w; the committed position of %q never advanced past them", err, t.Group)
	}
	if err != nil {
		err = judge.WithSigns(t.signsOfRepeat(topic, result.Violations[0].ID), err)
	}
	return t.report.ConcludeWithResult(c, &result, err)
}

// judgeReplays checks that no message came again after the broker had confirmed its commit.
func (t *Topic) judgeReplays(topic *check.Topic, o commits.Observation) bool {
	t.report.T.Helper()
	c := check.ConsumerNoReplay.Saying("a message below a confirmed commit is not handled again")
	if err := t.group.Err(); err != nil && t.group.repeats.Load() > 0 {
		hooks.Of(t.env).Judge.NotChecked(c.ID, err.Error())
		return true
	}
	repeats := o.Repeats()
	if t.hidesAcknowledgements() {
		numbers := seq.Map(repeats, func(r commits.Repeat) int { return r.Number })
		t.excuse(c, "the position of a group of RocketMQ's proxy does not show whether they were acknowledged", numbers)
		return true
	}
	replayed := seq.Filter(repeats, func(r commits.Repeat) bool { return r.Excuse == commits.None })
	if len(replayed) == 0 {
		excused := map[commits.Excuse][]int{}
		for _, r := range repeats {
			excused[r.Excuse] = append(excused[r.Excuse], r.Number)
		}
		t.excuseAll(c, excused)
		return t.report.Conclude(c, nil)
	}
	position := t.history.Promises().Position
	const what = "messages came again although the broker had confirmed their commit"
	descriptions := seq.Map(replayed, func(r commits.Repeat) string {
		return fmt.Sprintf("#%d (partition %d, %s)", r.Number, r.Partition, position(r.Offset))
	})
	err := check.Listing(what, descriptions)
	return t.report.Conclude(c, judge.WithSigns(t.signsOfRepeat(topic, history.ID(replayed[0].Number)), err))
}

// excuseAll records the numbers of the messages that each excuse covers. If an excuse is [commits.Unseen], evidence is
// lacking, so the result lists the check as not checked.
func (t *Topic) excuseAll(c check.Check, excused map[commits.Excuse][]int) {
	t.report.T.Helper()
	for _, excuse := range slices.Sorted(maps.Keys(excused)) {
		if excuse == commits.Unseen {
			hooks.Of(t.env).Judge.NotChecked(c.ID, excuse.String())
		} else {
			t.excuse(c, excuse.String(), excused[excuse])
		}
	}
}

// excuse counts in the result those of the messages that no check of the group's position has excused yet.
func (t *Topic) excuse(c check.Check, why string, numbers []int) {
	t.report.T.Helper()
	g := &t.group
	if g.excused == nil {
		g.excused = map[int]bool{}
	}
	before := len(g.excused)
	for _, n := range numbers {
		g.excused[n] = true
	}
	hooks.Of(t.env).Judge.Excused(c.ID, len(g.excused)-before, why)
}

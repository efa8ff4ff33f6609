package numbered

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/pulsar/wire"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/judge"
)

// requireDeadLetters checks that the poison messages of a read arrive in the dead-letter topic, and that no others do.
func (t *Topic) requireDeadLetters(topic *check.Topic, limit time.Duration, canWork bool) {
	t.report.T.Helper()
	if t.deadLetterTopic == "" || t.owners.Judge.HasFailures() || !canWork {
		return
	}
	c := check.ConsumerDeadLetter.Saying("each poison message arrives in the dead-letter topic")
	if !t.awaitDeadLetters(topic, c, limit) {
		return
	}
	t.env.RecordCount("dead letters", t.countDeadLetters())
	result := topic.Evaluate(c)
	var err error
	if len(result.Violations) > 0 {
		c, err = t.explainMissingDeadLetters(c, topic, &result, limit)
	}
	if t.report.ConcludeWithResult(c, &result, err) && t.judgeFalseDeadLetters(topic) && t.spec.ExactlyOnce {
		t.judgeWith(topic, check.ConsumerDeadLetterOnce, t.signsOfDeadLetter)
	}
}

// awaitDeadLetters reads the dead-letter topic until a check holds, cannot hold, or the limit has passed. It reports
// whether the reference client could read that topic.
func (t *Topic) awaitDeadLetters(topic *check.Topic, c check.Check, limit time.Duration) bool {
	t.report.T.Helper()
	defer t.owners.Record.Announce(c.Text)()
	t.releaseCompacted(topic)
	ctx, cancel := poll.WithTimeout(t.env.Context(), limit)
	defer cancel()
	_, isDecided := t.await(goal{budget: limit, every: waits.AtDeadLetters, holds: func() bool {
		if t.readDeadLetters(ctx) != nil {
			return false
		}
		// Each poison message may have arrived, in a form that the case cannot read.
		return topic.Holds(c) || t.deadLetters.unknownVaries.Load() && t.countIfAllUnknown() >= len(topic.Glance(c).Violations)
	}})
	if !isDecided { // The limit may have interrupted the last read.
		t.withReference(t.readDeadLetters)
	}
	if t.deadLetters.LacksOrigin.Load() {
		t.rejectSharedDeadLetters()
	}
	return !t.owners.Judge.HasFailures()
}

// countDeadLetters returns how many records were read from the dead-letter topic.
func (t *Topic) countDeadLetters() (n int) {
	for range t.history.EventsOf(history.DeadLettered) {
		n++
	}
	return n
}

// countIfAllUnknown returns the number of dead letters if none of them is a numbered message, and otherwise zero.
func (t *Topic) countIfAllUnknown() int {
	all := slices.Collect(t.history.EventsOf(history.DeadLettered))
	if !seq.All(all, func(e history.Event) bool { return e.N == 0 }) {
		return 0
	}
	return len(all)
}

// describeMissingDeadLetters lists the poison messages without a dead letter, and the records that may stand for them. It ends the
// case if the dead-letter topic has records, and none of them is a numbered message, unless one value stands for several
// missing messages. No Spec.Decode can help then.
func (t *Topic) describeMissingDeadLetters(result check.Result) error {
	t.report.T.Helper()
	d := &t.deadLetters
	isUnknown := func(e history.Event) bool { return e.N == 0 }
	n := seq.Count(slices.Collect(t.history.EventsOf(history.DeadLettered)), isUnknown)
	if n == 0 {
		return t.report.Describe(result)
	}
	result.Check.Heading = "poison, and without a readable dead letter"
	err := t.report.Describe(result)
	value := *d.unknown.Load()
	switch {
	case n < t.countDeadLetters():
		err = fmt.Errorf("%w; %q has %s that could not be read, the first: %s",
			err, t.deadLetterTopic, evidence.Plural(n, "dead letter"), t.describeUnreadable(value))
	case d.unknownVaries.Load() || min(n, len(result.Violations)) == 1:
		t.owners.Reject("the dead-letter topic %q has the value %s, and no message of %q: if such a value contains its message, "+
			"let Spec.Decode return the number in it too", t.deadLetterTopic, quoteValue(value), t.name)
	default:
		err = fmt.Errorf("%w; all %d dead letters have the same value, %s, in place of their message's", err, n, quoteValue(value))
	}
	if 2*n < len(result.Violations) && !isMalformed(value) { // One malformed entry may be a whole batch.
		return err
	}
	return &evidence.CausedError{Err: err, Cause: evidence.UnreadableDeadLetters, Fix: unreadableFix}
}

const unreadableFix = "find out what changes the value on its way to the dead-letter topic; " +
	"if that is on purpose, let Spec.Decode return the number in it"

// isMalformed reports whether a value is the error that the reference client returns in place of an invalid Pulsar entry.
func isMalformed(value string) bool { return strings.HasPrefix(value, wire.ErrMalformed.Error()) }

func quoteValue(value string) string { return fmt.Sprintf("%.100q", value) }

// describeUnreadable quotes a stored value that is no message, with the reason if there is one.
func (t *Topic) describeUnreadable(value string) string {
	if isMalformed(value) {
		return value
	}
	if _, err := t.form.Decode([]byte(value)); err != nil {
		return fmt.Sprintf("%s (Spec.Decode: %.200s)", quoteValue(value), err)
	}
	return quoteValue(value)
}

// explainMissingDeadLetters classifies poison messages that have not arrived: as a loss if the consumer has committed or
// acknowledged one of them, and otherwise as a stall. It puts the message first that the failure cites.
func (t *Topic) explainMissingDeadLetters(
	c check.Check, topic *check.Topic, result *check.Result, limit time.Duration,
) (check.Check, error) {
	t.report.T.Helper()
	c.Symptom = evidence.Stall
	var proof string
	lost := t.findLostPoison(topic)
	if len(lost) > 0 {
		result.Violations = startingWith(result.Violations, lost[0].ID)
		c.Symptom = evidence.Loss
		proof = fmt.Sprintf("; the consumer has committed or acknowledged #%d", lost[0].ID)
	}
	err := fmt.Errorf("after %v, %w%s", limit, t.describeMissingDeadLetters(*result), proof)
	switch {
	case t.traits.MovesDeadLetters && len(lost) == 0:
		c.Hint = "if the consumer's retries take longer, raise the budget, or limit them: a remoting consumer has a setting of its own"
	case t.countDeadLetters() == 0:
		c.Hint = fmt.Sprintf("%q is empty: if the consumer uses another topic, set DeadLetters in the topic's Spec; "+
			"if it needs none, set NoDeadLetters", t.deadLetterTopic)
	case len(lost) == 0:
		c.Hint = "if the consumer's retries take longer, raise the budget"
	}
	return c, judge.WithSigns(t.signsOfDeadLetter(topic, result.Violations[0].ID), err)
}

// findLostPoison returns the poison messages without a dead letter that the broker will not deliver again.
func (t *Topic) findLostPoison(topic *check.Topic) []check.Placed {
	// A consumer also commits a message that waits in a retry topic, as all of RocketMQ's remoting protocol do.
	if f := t.facts(topic); f.usesRetries || t.traits.MovesDeadLetters && !f.hides {
		return nil
	}
	t.updatePosition()
	t.noteAcknowledgements(topic)
	return topic.Select(func(v *check.View, p check.Placed) bool { return p.LacksDeadLetter() && v.IsCommitted(p) })
}

// judgeFalseDeadLetters checks that the dead-letter topic has no healthy message.
func (t *Topic) judgeFalseDeadLetters(topic *check.Topic) bool {
	t.report.T.Helper()
	c := check.ConsumerNoFalseDeadLetter
	suspects := topic.Select(func(_ *check.View, p check.Placed) bool { return p.DeadLetters > 0 && len(p.Deliveries) > 0 })
	if len(suspects) > 0 && (t.traits.Pushes || t.backend.HidesDelivered()) && !t.followsDeliveries() {
		t.owners.Judge.NotChecked(c.ID, unfollowed)
		return true
	}
	t.backend.Deliveries().RecordRedeliveries(t.history, suspects)
	return t.judgeWith(topic, c, t.signsOfDeadLetter)
}

// signsOfDeadLetter returns the history of a message whose dead letter is wrong or missing. It names no side, because
// the links do not follow a message into the dead-letter topic.
func (t *Topic) signsOfDeadLetter(topic *check.Topic, id history.ID) verdict.Signs {
	signs := verdict.Signs{Unexplained: "the run does not show which dead letters the consumer has asked the broker to store"}
	if !t.traits.MovesDeadLetters {
		signs.CaseOmission = signs.Unexplained
	}
	return t.aboutMessage(signs, topic, id)
}

package numbered

import (
	"bytes"
	"cmp"
	"fmt"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// Key returns the key that a producer under test must send with a message. value is the message's value, or its number
// as text. The result is empty if Spec.Keys is zero, or if the value was never sent.
func (t *Topic) Key(value []byte) string { return t.keyOf(t.form.Value(value)) }

func (t *Topic) keyOf(number string) string {
	return t.keyOfID(cmp.Or(t.find(number), history.ID(t.limit.findExcess(number))))
}

func (t *Topic) keyOfID(id history.ID) string {
	if t.spec.Keys == 0 || id == 0 {
		return ""
	}
	// The reference client chooses partitions itself, so it shares no key with a producer that hashes them.
	if at, appended := t.pace.placeOf(id); appended {
		return fmt.Sprintf("key-%d-%d", at.partition, at.index%t.spec.Keys)
	}
	return fmt.Sprintf("key-%d", int(id)%(t.spec.Keys*t.backend.partitions))
}

// find returns the message with a number, or zero if nobody sent it.
func (t *Topic) find(number string) history.ID {
	return t.history.Query(func(s *history.State) history.ID { return s.Find(number) })
}

// decode returns the number in a value, which may be the number as text. Such a text can also be valid in the case's
// format, as "34" is in protobuf. It counts as encoded only if Spec.Encode returns exactly these bytes.
func (t *Topic) decode(value []byte) (string, error) {
	if t.spec.Decode == nil {
		return string(value), nil
	}
	number, err := t.callDecode(value)
	const tooLong = 32 // No number has that many digits, and a large value should not be copied.
	text := string(value[:min(len(value), tooLong)])
	if t.find(text) == 0 {
		return number, err
	}
	if err == nil && t.find(number) != 0 && bytes.Equal(t.form.Stored(number), value) {
		return number, nil
	}
	return text, nil
}

// callDecode calls Spec.Decode and turns a panic into an error, since the decoder of a binary format need not expect a
// short text.
func (t *Topic) callDecode(value []byte) (number string, err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("panic in Spec.Decode: %v", cause)
		}
	}()
	number, err = t.spec.Decode(value)
	return strings.Clone(number), err // A substring would keep the whole value in memory.
}

func hasUnknownValues(s *history.State) bool { return len(s.Foreign) > 0 }

// withoutTombstones returns the unknown values, apart from the empty ones if the topic may be compacted.
func (t *Topic) withoutTombstones(unknown []check.Violation) []check.Violation {
	if len(unknown) == 0 || !t.mayCompact() && !t.readsCompacted() {
		return unknown
	}
	empty := check.Unknown(t.form.Value(nil))
	return seq.Filter(unknown, func(value check.Violation) bool { return value != empty })
}

// judgePhantoms checks that Handled has got only values that were sent, or that the topic has.
func (t *Topic) judgePhantoms(topic *check.Topic) {
	t.report.T.Helper()
	c := check.ConsumerNoPhantoms
	c.Hint = t.valueAdvice()
	if unknown := topic.Evaluate(c).Violations; len(unknown) == 0 || len(t.withoutTombstones(unknown)) > 0 {
		t.report.Judge(topic, c)
	}
}

// rejectUnknownHandled ends the case if Handled has got a value that is not in the topic.
func (t *Topic) rejectUnknownHandled(topic *check.Topic) {
	t.report.T.Helper()
	if unknown := t.withoutTombstones(topic.Evaluate(check.ConsumerNoPhantoms).Violations); len(unknown) > 0 {
		t.owners.Reject("%s %s, which is no message of %q: %s", t.reporter(), unknown[0], t.Name, t.valueAdvice())
	}
}

// rejectUnknownStored ends the case if the topic has unknown values in place of all messages of the producer.
func (t *Topic) rejectUnknownStored(topic *check.Topic) {
	t.report.T.Helper()
	unknown := t.withoutTombstones(topic.Query(check.NeverSent))
	known := countStored(topic, func(p check.Placed) bool { return p.Caller != history.Reference })
	if len(unknown) > 0 && known == 0 {
		t.owners.Reject("%q has the value %s, and none that Send or Next gave to the producer: send values unchanged, or %s",
			t.Name, unknown[0], t.decodingAdvice())
	}
}

func (t *Topic) decodingAdvice() string {
	if t.spec.Decode == nil {
		return "set Spec.Decode to a function that returns the number in such a value"
	}
	return "correct Spec.Decode, which has to return the message's number"
}

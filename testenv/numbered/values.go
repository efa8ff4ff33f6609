package numbered

import (
	"bytes"
	"cmp"
	"fmt"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
)

// Key returns the key that a producer under test must send with a message. value is the message's value, or its number
// as text. The result is empty if Spec.Keys is zero, or if the value was never sent.
func (t *Topic) Key(value []byte) string { return t.values.keyOf(t.form.Value(value)) }

// values converts between the values of messages, their numbers and their keys. It is safe for concurrent use.
type values struct {
	*base
	pace  *pace
	limit *limit
}

func (v *values) keyOf(number string) string {
	return v.keyOfID(cmp.Or(v.find(number), history.ID(v.limit.findExcess(number))))
}

func (v *values) keyOfID(id history.ID) string {
	if v.spec.Keys == 0 || id == 0 {
		return ""
	}
	// The reference client chooses partitions itself, so it shares no key with a producer that hashes them.
	if at, appended := v.pace.placeOf(id); appended {
		return fmt.Sprintf("key-%d-%d", at.partition, at.index%v.spec.Keys)
	}
	return fmt.Sprintf("key-%d", int(id)%(v.spec.Keys*v.backend.partitions))
}

// decode returns the number in a value, which may be the number as text. Such a text can also be valid in the case's
// format, as "34" is in protobuf. It counts as encoded only if Spec.Encode returns exactly these bytes.
func (v *values) decode(value []byte) (string, error) {
	if v.spec.Decode == nil {
		return string(value), nil
	}
	number, err := v.callDecode(value)
	const tooLong = 32 // No number has that many digits, and a large value should not be copied.
	text := string(value[:min(len(value), tooLong)])
	if v.find(text) == 0 {
		return number, err
	}
	if err == nil && v.find(number) != 0 && bytes.Equal(v.form.Stored(number), value) {
		return number, nil
	}
	return text, nil
}

// callDecode calls Spec.Decode and turns a panic into an error, since the decoder of a binary format need not expect a
// short text.
func (v *values) callDecode(value []byte) (number string, err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("panic in Spec.Decode: %v", cause)
		}
	}()
	number, err = v.spec.Decode(value)
	return strings.Clone(number), err // A substring would keep the whole value in memory.
}

func (v *values) decodingAdvice() string {
	if v.spec.Decode == nil {
		return "set Spec.Decode to a function that returns the number in such a value"
	}
	return "correct Spec.Decode, which has to return the message's number"
}

package numbered

import (
	"bytes"
	"cmp"
	"fmt"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
)

func (b *base) keyOf(number string) string {
	return b.keyOfID(cmp.Or(b.find(number), history.ID(b.findExcess(number))))
}

func (b *base) keyOfID(id history.ID) string {
	if b.spec.Keys == 0 || id == 0 {
		return ""
	}
	// The reference client chooses partitions itself, so it shares no key with a producer that hashes them.
	if at, appended := b.pace.placeOf(id); appended {
		return fmt.Sprintf("key-%d-%d", at.partition, at.index%b.spec.Keys)
	}
	return fmt.Sprintf("key-%d", int(id)%(b.spec.Keys*b.traits.Partitions))
}

// decode returns the number in a value, which may be the number as text. Such a text can also be valid in the case's
// format, as "34" is in protobuf. It counts as encoded only if Spec.Encode returns exactly these bytes.
func (b *base) decode(value []byte) (string, error) {
	if b.spec.Decode == nil {
		return string(value), nil
	}
	number, err := b.callDecode(value)
	const tooLong = 32 // No number has that many digits, and a large value should not be copied.
	text := string(value[:min(len(value), tooLong)])
	if b.find(text) == 0 {
		return number, err
	}
	if err == nil && b.find(number) != 0 && bytes.Equal(b.form.Stored(number), value) {
		return number, nil
	}
	return text, nil
}

// callDecode calls Spec.Decode and turns a panic into an error, since the decoder of a binary format need not expect a
// short text.
func (b *base) callDecode(value []byte) (number string, err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("panic in Spec.Decode: %v", cause)
		}
	}()
	number, err = b.spec.Decode(value)
	return strings.Clone(number), err // A substring would keep the whole value in memory.
}

func (b *base) decodingAdvice() string {
	if b.spec.Decode == nil {
		return "set Spec.Decode to a function that returns the number in such a value"
	}
	return "correct Spec.Decode, which has to return the message's number"
}

// numberIn returns the number of the message that a result stands for. For any other value, it returns what Spec.Decode makes
// of it. Unlike [base.decode], it does not depend on which messages were sent so far.
func (b *base) numberIn(value string) string {
	plain := plainNumber(value)
	if plain == "" {
		number := b.form.Value([]byte(value))
		if unpadded := strings.TrimRight(value, " "); unpadded != value && !isNumber(number) {
			return b.form.Value([]byte(unpadded))
		}
		return number
	}
	if b.spec.Decode == nil {
		return plain
	}
	for _, encoded := range []string{value, plain} { // The case's format may consist of digits too.
		if number, err := b.callDecode([]byte(encoded)); err == nil && isNumber(number) && string(b.form.Stored(number)) == encoded {
			return number
		}
	}
	return plain
}

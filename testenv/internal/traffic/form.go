package traffic

import (
	"context"
	"fmt"

	"github.com/brokerfault/brokerfault/testenv"
)

// Form is how the client under test stores a value: as it is, or in a form of its own. The harness's own
// clients, which share its topics, do the same.
type Form struct {
	Encode func(value string) []byte
	Decode func(stored []byte) (value string, err error)
}

// Stored returns what is stored for a value.
func (f Form) Stored(value string) []byte {
	if f.Encode == nil {
		return []byte(value)
	}
	return f.Encode(value)
}

// Value returns the value of what is stored. What has another form is returned as it is.
func (f Form) Value(stored []byte) string {
	if f.Decode == nil {
		return string(stored)
	}
	value, err := f.Decode(stored)
	if err != nil {
		return string(stored)
	}
	return value
}

// Check ends the test if what is stored could not be read back.
func (f Form) Check(env *testenv.Env) {
	const example = "17"
	stored := f.Stored(example)
	if value := f.Value(stored); value != example {
		env.Check("Client.Decode undoes what Client.Encode does", func(context.Context) error {
			return fmt.Errorf("Decode(%.100q) returns %.100q, not %q: set both Encode and Decode, or neither", stored, value, example)
		})
	}
}

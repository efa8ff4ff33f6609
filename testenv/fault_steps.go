package testenv

import (
	"fmt"

	"github.com/brokerfault/brokerfault/testenv/internal/fault"
)

// with returns the fault with the steps that a broker's package has for it.
func (f Fault) with(s fault.Steps) Fault {
	f.Apply, f.Bites, f.Heal, f.effect = s.Apply, s.Proof, s.Heal, s.Effect
	return f
}

// frameName returns the name of a fault of frames, of which nth is one, or zero for all.
func frameName(frames fmt.Stringer, nth int, become string) string {
	if nth > 0 {
		return frames.String() + " is " + become
	}
	return frames.String() + " are " + become
}

// failedWith says what becomes of requests or responses that fail with an error code.
func failedWith(code string, responses bool) string {
	if responses {
		return "replaced with " + code
	}
	return "rejected with " + code
}

package testenv

import (
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/judge"
)

// Symptom is how a check failed. It is derived from the type of the probe's error: see
// [WithSymptom] and [ledger.Error].
type Symptom = evidence.Symptom

// The symptoms, the worst first.
const (
	// Loss means that acknowledged records are not stored, or that a consumer skipped them.
	Loss Symptom = evidence.Loss
	// Duplicates means that records arrived more often than the client promises.
	Duplicates Symptom = evidence.Duplicates
	// Order means that records arrived out of order.
	Order Symptom = evidence.Order
	// Phantom means that records are visible that were never sent, or were aborted.
	Phantom Symptom = evidence.Phantom
	// Panic means that the client or the probe panicked.
	Panic Symptom = evidence.Panic
	// Incompatible means that the broker rejects the client's requests as unsupported. It needs no fault.
	Incompatible Symptom = evidence.Incompatible
	// Stall means that a wait used up its budget, or that a call timed out.
	Stall Symptom = evidence.Stall
	// Violation is any other error, such as a failed send or an acknowledgement that came too early.
	Violation Symptom = evidence.Violation
)

// WithSymptom marks a probe's error with a symptom, which replaces the derived one. It returns nil
// if err is nil.
func WithSymptom(s Symptom, err error) error { return judge.WithSymptom(s, err) }

package testenv

import (
	"context"
	"errors"
	"net"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/fault"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/pulsar"
	"github.com/brokerfault/brokerfault/testenv/internal/rocketmq"
)

var found = fault.Found

// notProven ends the test after a fault whose proof has not succeeded.
func (e *Env) notProven(fault string, err error) {
	e.t.Helper()
	if kind := e.interrupted(err); kind != "" {
		e.endUnproven(kind, "the fault %q: %v", fault, err)
	}
	if couldNotLook(err) {
		e.endUnproven(evidence.ProofFailed,
			"the proof (Bites) of the fault %q returned an error of its own, so whether the fault took effect is unknown: %v", fault, err)
	}
	e.endUnproven(evidence.FaultFailed, "the fault %q did not take effect, so it proves nothing: %v", fault, err)
}

// couldNotLook reports whether a proof ended with an error of its own: it did not return, it had no
// connection, or the broker refused its call.
func couldNotLook(err error) bool {
	var panicked *poll.Panicked
	if errors.Is(err, poll.ErrHung) || errors.Is(err, poll.ErrGoexit) || errors.As(err, &panicked) {
		return true
	}
	var seen fault.Finding
	if errors.As(err, &seen) {
		return false
	}
	var connection net.Error // also the error of a context whose time is over
	var refused *pulsar.AdminError
	return errors.As(err, &connection) || errors.As(err, &refused) || errors.As(err, new(*rocketmq.Rejection)) || errors.As(err, new(*kerr.Error)) ||
		evidence.IsOfHarness(err) || errors.Is(err, context.Canceled)
}

package lease

import (
	"context"
	"errors"
	"regexp"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// errReadiness begins the error of a start whose processes have run, and have not passed the readiness probe.
var errReadiness = errors.New("wait until it is ready")

// notBackError is the error of nodes that have worked before, and do not become ready again.
type notBackError struct{ error }

func (e notBackError) Unwrap() error { return e.error }

// FailedRestart returns the part of err which shows that a broker has worked and cannot start again, or nil. It also returns
// nil if the cause may lie outside the broker: in the machine, or in a version or a setting that the node has never run with.
func FailedRestart(err error) error {
	if exit, is := errors.AsType[*ExitError](err); is {
		lacksMemory := errors.Is(exit.err, runtime.ErrOutOfMemory) || evidence.ExitReason(exit.err, exit.log) != ""
		if !exit.failsRestart || exit.abortedStart || lacksMemory {
			return nil
		}
		return exit
	}
	if notBack, is := errors.AsType[notBackError](err); is {
		return notBack
	}
	return nil
}

// classifyStart marks the error of a start for [FailedRestart], if the nodes have used up their time limit.
func (s *Selection) classifyStart(ctx context.Context, err error) error {
	hasTimedOut := errors.Is(err, errReadiness) && errors.As(err, new(*poll.NotWithin))
	// The harness cannot read the log of an attached broker, so it cannot rule out the machine.
	if !hasTimedOut || s.IsAttached() || !s.state.isRestarting() {
		return err
	}
	if slices.ContainsFunc(s.nodes, s.state.logsOutsideCause) || isStarved(ctx, s.nodes...) {
		return err
	}
	return notBackError{err}
}

// outsideCause matches what a JVM logs if its machine lacks a resource, or if it cannot use its settings or its Java.
var outsideCause = regexp.MustCompile(`Address already in use|BindException|Too many open files|Cannot allocate memory|` +
	`java\.lang\.OutOfMemoryError|Could not create the Java Virtual Machine|Error occurred during initialization of VM|` +
	`Could not find or load main class|UnsupportedClassVersionError|\bConfigException\b`)

// logsOutsideCause reports whether a node's log since its latest start shows a cause of failure outside the broker.
func (s *state) logsOutsideCause(n runtime.Node) bool {
	return outsideCause.MatchString(readLog(n, s.logAtStart(n.Name())))
}

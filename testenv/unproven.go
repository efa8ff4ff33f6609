package testenv

import (
	"context"
	"errors"
	"fmt"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/panicking"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
)

// recordEnding keeps the first reason for which the test has ended early.
func (e *Env) recordEnding(r verdict.Result) {
	if e.ending.Verdict == "" && !e.failures.stopped {
		e.ending = r
	}
}

// endUnproven ends the test because nothing can be proven. The verdict is environment, unless a check has failed.
func (e *Env) endUnproven(kind evidence.ReasonKind, format string, args ...any) {
	e.t.Helper()
	reason := fmt.Sprintf(format, args...)
	for _, a := range args {
		if err, is := a.(error); is {
			e.logStack(err)
		}
	}
	if toldFull(args) {
		kind = evidence.DiskFull
	} else if full := e.fullDisk(); full != nil {
		kind, reason = evidence.DiskFull, fmt.Sprintf("%v; %s", full, reason)
	}
	// The proof of a further fault often needs a client that works.
	injecting := e.faults.IsInjecting() && e.interrupted(nil) == ""
	if e.failures.continued() && (injecting || e.outcome().Fails) {
		e.failScenario(Violation, "the remaining checks did not run: "+reason)
		e.stop()
	}
	e.recordEnding(verdict.Unproven(kind, reason))
	e.failures.stopped = true
	e.timeline.Add("verdict", "environment: %s", reason)
	e.preserve()
	e.t.Fatalf("%s", e.explanation())
}

// judging reports whether a failed wait counts: after the first fault, and throughout a case without one.
func (e *Env) judging() bool { return e.faults.Proven() > 0 || e.c.NoFault }

// endIfUnproven ends the test if a failed wait says nothing about client or broker.
func (e *Env) endIfUnproven(claim string, err error) {
	e.t.Helper()
	switch kind := e.interrupted(err); {
	case kind != "":
		e.endUnproven(kind, "%s: %v", claim, err)
	case errors.As(err, new(*panicking.Client)), isIncompatibility(err):
	case errors.As(err, new(toDo)):
		e.endUnproven(evidence.BadScenario, "%s: %v", claim, err)
	case e.fullDisk() != nil:
		e.endUnproven(evidence.DiskFull, "%s: %v", claim, err)
	case e.faults.Proven() == 0 && evidence.IsOfHarness(err):
		e.endUnproven(evidence.HarnessFailed, "%s: %v; no fault had been injected yet", claim, err)
	case !e.judging() && errors.As(err, new(*poll.NotWithin)):
		e.endUnproven(evidence.BeforeFault, "%s: %v; no fault had been injected yet; on a slow machine, set BROKERFAULT_SCALE=2", claim, err)
	case !e.judging():
		e.endUnproven(evidence.BeforeFault, "%s: %v; no fault had been injected yet", claim, err)
	}
}

// interrupted returns the kind of what ended the whole test while something was awaited, or "" if
// nothing did. err is the error of the wait.
func (e *Env) interrupted(err error) evidence.ReasonKind {
	var died *brokerExited
	var late *outOfTime
	switch cause := context.Cause(e.ctx); {
	case errors.As(err, &died), errors.As(cause, &died):
		return evidence.BrokerExited
	case errors.As(cause, &late):
		return evidence.OutOfTime
	}
	return ""
}

package judge

import (
	"context"
	"errors"
	"fmt"
	"net"
	"runtime/debug"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/pulsar"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/rocketmq"
	"github.com/brokerfault/brokerfault/testenv/internal/fault"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/scope"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/panicking"
)

// ErrStop ends a test because of the checks that have failed.
var ErrStop = errors.New("a check has failed")

// End records that the test ends now, and returns its last message. The test is skipped unless it fails.
// Any reason other than [ErrStop] means that nothing can be proven: the verdict is inconclusive, unless a check has failed.
func (j *Judge) End(why error) (message string, fails bool) {
	j.t.Helper()
	if why != ErrStop { //nolint:errorlint // An error that wraps it has another reason.
		j.record.LogStack(why)
		kind, reason := j.leases.Diagnose(why)
		if j.Interrupted(why) == evidence.OutOfTime { // Whatever was under way, such as a wait for a cluster, is not to blame.
			kind = evidence.OutOfTime
		}
		// Verifying a fault often needs a working client, so an earlier failed check explains a failed injection.
		injecting := j.faults.IsInjecting() && j.Interrupted(nil) == ""
		failureDecides := j.Continues() && (injecting || j.Outcome().Fails)
		if !failureDecides {
			j.recordEnding(verdict.Environment(kind, reason))
			j.failures.stopped = true
			j.record.Timeline().Add("verdict", "%v: %s", evidence.Environment, reason)
			j.preserve()
			j.diagnoseEnding(kind)
			return j.explanation(), true
		}
		j.failScenario(evidence.Violation, "the remaining checks did not run: "+reason)
	}
	j.addStacks()
	j.warnBesideFailure()
	j.failures.stopped = true
	return j.explanation(), j.Outcome().Fails
}

// NotRun records that the test ends without having run.
func (j *Judge) NotRun(reason string) { j.recordEnding(verdict.NotRun(reason)) }

func (j *Judge) recordEnding(r verdict.Result) {
	if j.ending.Verdict == "" && !j.failures.stopped {
		j.ending = r
	}
}

// noteEnding sets the verdict environment during the clean-up, unless why is nil.
func (j *Judge) noteEnding(why error) {
	if why != nil {
		j.recordEnding(verdict.Environment(j.leases.Diagnose(why)))
	}
}

// IsFaultless reports whether the case declares NoFault.
func (j *Judge) IsFaultless() bool { return j.c.NoFault }

// judging reports whether a failed wait counts: after the first fault, and throughout a case with NoFault.
func (j *Judge) judging() bool { return j.faults.Proven() > 0 || j.c.NoFault }

// asEnvironment returns an error that ends the test if a failed wait proves nothing about the client or the broker, for
// example because no fault was injected yet.
func (j *Judge) asEnvironment(claim string, err error) (end error) {
	const tooEarly = "; no fault had been injected yet"
	kind := j.Interrupted(err)
	suffix := ""
	switch {
	case kind != "":
	case errors.As(err, new(*panicking.Client)), isIncompatibility(err):
		return nil
	case errors.As(err, new(ToDo)):
		kind = evidence.BadScenario
	case j.leases.FullDisk() != nil:
		kind = evidence.DiskFull
	case j.faults.Proven() == 0 && evidence.IsOfHarness(err):
		kind = evidence.HarnessFailed
		suffix = tooEarly + harnessAdvice(err)
	case j.judging():
		return j.asOutage(claim, err)
	case errors.As(err, new(*poll.NotWithin)):
		kind = evidence.BeforeFault
		suffix = tooEarly + "; on a slow machine, set BROKERFAULT_SCALE=2"
	default:
		kind = evidence.BeforeFault
		suffix = tooEarly
	}
	return evidence.Environmentf(kind, "%s: %v%s", claim, err, suffix)
}

// ToDo is the error of a probe that is still to be written, which is nobody's fault.
type ToDo string

func (t ToDo) Error() string { return "to do: " + string(t) }

// Interrupted returns the kind of event that ended the whole test during a wait, or "". err is the wait's error.
func (j *Judge) Interrupted(err error) evidence.ReasonKind {
	switch cause := context.Cause(j.scope.Context()); {
	case errors.As(err, new(*lease.ExitError)), errors.As(cause, new(*lease.ExitError)):
		return evidence.BrokerExited
	case errors.As(cause, new(*scope.OutOfTime)):
		return evidence.OutOfTime
	}
	return ""
}

// FaultFailed returns the reason to end a test after an error in a step of a fault, "inject" or "heal".
func (j *Judge) FaultFailed(step, fault string, err error) (end error) {
	j.t.Helper()
	if end := j.judgeFailedRestart(fault, err); end != nil {
		return end
	}
	if proof, is := errors.AsType[lifecycle.ProofError](err); is {
		return j.NotProven(fault, proof.Err)
	}
	kind := evidence.FaultFailed
	if errors.As(err, new(*scope.OutOfTime)) {
		kind = evidence.OutOfTime
	}
	return evidence.Environmentf(kind, "%s %q: %v", step, fault, err)
}

// NotProven returns the reason to end a test whose fault was not seen to take effect.
func (j *Judge) NotProven(fault string, err error) (end error) {
	if kind := j.Interrupted(err); kind != "" {
		return evidence.Environmentf(kind, "the fault %q: %v", fault, err)
	}
	if proofCouldNotRun(err) {
		return evidence.Environmentf(evidence.ProofFailed,
			"the proof (Bites) of the fault %q returned an error of its own, so whether the fault took effect is unknown: %v", fault, err)
	}
	reason := fmt.Sprintf("the fault %q did not take effect, so it proves nothing: %v", fault, err)
	for _, describe := range j.obstacles {
		if obstacle := describe(); obstacle != "" {
			reason = obstacle + "; " + reason
		}
	}
	return evidence.Environmentf(evidence.FaultFailed, "%s", reason)
}

// proofCouldNotRun reports whether the probe that verifies a fault hung, had no connection, or was rejected by the
// broker.
func proofCouldNotRun(err error) bool {
	if errors.Is(err, poll.ErrHung) || errors.Is(err, poll.ErrGoexit) || poll.IsPanic(err) {
		return true
	}
	if errors.As(err, new(fault.ProofError)) {
		return false
	}
	wasRejected := errors.As(err, new(*pulsar.AdminError)) || errors.As(err, new(*rocketmq.Rejection)) || errors.As(err, new(*kerr.Error))
	// The error of an expired context is a net.Error too.
	return wasRejected || errors.As(err, new(net.Error)) || evidence.IsOfHarness(err) || errors.Is(err, context.Canceled)
}

// NotePanic fails the test if its goroutine is panicking. It reports whether the caller must stop the panic.
func (j *Judge) NotePanic() (mustEnd bool) {
	j.t.Helper()
	where, is := panicking.Where()
	if !is || j.hasPanicked {
		return j.mustStopPanic
	}
	j.hasPanicked = true
	j.t.Fail()
	j.recordEnding(verdict.Unblamed(evidence.Panicked, "the test panicked at "+where))
	if !j.Continues() {
		return false
	}
	// The test's code may have relied on the wait that failed. The panic is stopped, because it would abort the package's
	// other cases.
	j.failScenario(evidence.Panic, "the test panicked at "+where)
	j.record.Append(string(debug.Stack()))
	j.mustStopPanic = true
	return true
}

// NoteCleanup records a step of the clean-up. A panic in the step fails the test, because it would have crashed a real
// program.
func (j *Judge) NoteCleanup(step string, took time.Duration, err error) {
	j.t.Helper()
	if err == nil {
		j.record.Timeline().Add("cleanup", "%s: done in %v", step, took.Round(time.Millisecond))
		return
	}
	leftovers := ""
	if errors.Is(err, poll.ErrHung) {
		leftovers = j.describeLeftovers()
	}
	j.record.Say("cleanup", "%s: %v%s", step, err, leftovers)
	if !poll.IsPanic(err) {
		return
	}
	j.record.LogStack(err)
	j.t.Fail()
	r := verdict.Unblamed(evidence.Panicked, fmt.Sprintf("%s: %v", step, err))
	if own, is := errors.AsType[*panicking.Client](err); is {
		r.AtFault = evidence.Client
		r.Reason = fmt.Sprintf("%s: %v: the client is at fault", step, own)
	}
	j.recordEnding(r)
	if j.HasFailures() { // The panic gets its own failure, so that an accepted known bug cannot hide it.
		var f failure
		f.Check = evidence.CheckID(step)
		f.Symptom = evidence.Panic
		f.Kind = r.Kind
		f.AtFault = r.AtFault
		f.Reason = r.Reason
		j.add(f)
	}
}

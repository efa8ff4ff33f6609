package judge

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/kafka"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/client/program"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/observed"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/ledger"
)

// explanation returns the message with which the test fails.
func (j *Judge) explanation() string { return j.record.Format(j.explain()) }

func (j *Judge) explain() evidence.Explanation {
	r := j.explainable()
	r.Fault = j.record.Timeline().Details().FaultNames()
	r.Replay = j.record.Replay()
	r.Log = j.quotePrograms(program.Focus{})
	r.Program = j.diagnosis.states
	r.Calls = j.diagnosis.stacks
	j.failures.explained = true
	return r.Explain()
}

func (j *Judge) explainable() evidence.Result {
	o := j.Outcome()
	r := evidence.Result{Verdict: o.Verdict, Kind: o.Kind, AtFault: o.AtFault, Reason: o.Reason}
	r.Checks = slices.Concat(j.failures.checks(), j.warnings)
	r.NoFault = j.c.NoFault
	if o.Known == nil && o.Verdict == evidence.NotRecovered {
		r.Next = j.tryUpgrades(o.AtFault)
	}
	if o.Known != nil && o.Verdict == evidence.NotRecovered {
		r.Known = *o.Known
		r.FixedIn = j.fixedIn(*o.Known)
	}
	return r
}

func (j *Judge) describe(f *evidence.FailedCheck, c Check, err error) {
	names, times := j.describeFaults()
	f.Fault = names
	if times != "" {
		f.When = times + "; the check failed at " + j.now()
	}
	f.Expected = f.Claim
	f.Observed = err.Error()
	switch wait := err.(type) { //nolint:errorlint // A wrapped error is that of a wait inside the probe.
	case *poll.NotWithin:
		f.Expected = fmt.Sprintf("%s, within %v", f.Claim, wait.Budget.Round(time.Millisecond))
		f.Observed = fmt.Sprint(wait.Last)
	case *poll.NotHeld:
		f.Expected = fmt.Sprintf("%s, for %v", f.Claim, wait.Budget)
		f.Observed = fmt.Sprintf("%v (after %v)", wait.Last, wait.Took.Round(time.Millisecond))
	case *poll.Ended:
		f.Observed = wait.Why.Error()
	}
	if f.Symptom == evidence.Stall {
		f.Observed = asBehind(f.Observed, err)
	}
	if traced, ok := errors.AsType[*evidence.TracedError](err); ok {
		f.Trace = traced.Trace()
	}
	f.Observed += j.describeHungCall(err)
	// The first error of a wait in a suite, or of a wait for a ledger, only describes progress, so it is left out.
	if c.First != nil && !j.c.OfSuite && !errors.As(err, new(*ledger.Error)) {
		first := c.First()
		if first != nil && !strings.Contains(lifecycle.WithoutNumbers(f.Observed), lifecycle.WithoutNumbers(first.Error())) {
			f.Observed += "; the first error was: " + first.Error()
		}
	}
	if why := j.leases.Standstill(); why != "" {
		f.Observed += "; " + why
	}
	if stopped := poll.Stopped(j.record.Timeline().Started(), time.Now()); stopped > 0 {
		f.Observed += fmt.Sprintf("; the test process was stopped for %v, which counts against no budget, "+
			"but the timeouts of the client and the broker have kept running", stopped.Round(time.Second))
	}
}

// asBehind rewords a text that quotes err, so that it does not call the missing messages of a ledger lost. Their reader
// may still get them.
func asBehind(text string, err error) string {
	if records, is := errors.AsType[*ledger.Error](err); is {
		return strings.Replace(text, records.Error(), records.Behind(), 1)
	}
	return text
}

// nextStep returns the fix from a listed failure's finding. For an unlisted failure, it returns the command that looks
// for a fixing upgrade.
func (j *Judge) nextStep(f failure) (command, fix string) {
	if !f.Listed {
		return cmp.Or(j.acceptance(f), j.tryUpgrades(f.AtFault)), ""
	}
	if b, found := j.findingOf(f); found && b.Side() == j.listedSide(f) {
		return "", b.Remedy()
	}
	return "", ""
}

// hint returns advice on what to try next, and never a guess at the cause. A known bug gets no hint, because advice on
// settings would mislead.
func (j *Judge) hint(f failure) string {
	if f.Listed || f.Symptom == evidence.Incompatible {
		return ""
	}
	hints := j.rowHints(f)
	// A suite's hint suggests accepting duplicates, but duplicates from an idempotent producer are a bug.
	isIdempotent := slices.Contains(j.leases.Observed().Values(observed.Idempotence), "on")
	promisesOnce := j.c.OfSuite && f.Symptom == evidence.Duplicates && isIdempotent
	if hinted, is := errors.AsType[*evidence.HintedError](f.err); is && !promisesOnce && f.AtFault != evidence.Broker {
		hints = append(hints, hinted.Hint)
	}
	// A wrapper does not list the bugs of its library, but the suites give a hint where a setting explains loss.
	isUnexplainedLoss := f.Symptom == evidence.Loss && f.component != "" && len(hints) == 0
	suggestsBug := f.Symptom == evidence.Panic || isUnexplainedLoss
	command := j.libraryCommand()
	// Named checks are excluded: their probe may belong to a workload, such as package numbered, so the case cannot try it.
	isUntried := j.faults.Unprepared() && f.component == ""
	isClientStall := f.AtFault == evidence.Client && f.Symptom == evidence.Stall
	switch {
	case isClientStall && isUntried && j.c.Help == "":
		hints = append(hints, "no wait had passed before the fault: try the same function there with Within, to see that it can succeed")
	case f.AtFault != evidence.Client || j.c.Help == "" || j.isLibraryAlone():
	case j.c.Tested().IsProgram:
		hints = append(hints, "usual causes: "+j.c.Help)
	case hasSameVersions() && (command != "" || suggestsBug):
	case command != "":
		hints = append(hints, "test the library alone; if it passes, the cause is in the wrapper or its settings: "+command)
	case suggestsBug:
		hints = append(hints, "faultgate audit lists the known bugs of the client library")
	default:
		hints = append(hints, "workarounds: "+j.c.Help)
	}
	return strings.Join(hints, "; ")
}

// harnessAdvice returns what may have made the harness's own client fail, as a suffix for the reason, or "".
func harnessAdvice(err error) string {
	if errors.Is(err, kerr.NotEnoughReplicas) { // The retries end with a timeout.
		return "; the topic's min.insync.replicas exceeds its in-sync replicas, so lower that setting or keep more brokers running"
	}
	timeout, isTimeout := errors.AsType[net.Error](err)
	if errors.Is(err, poll.ErrHung) || isTimeout && timeout.Timeout() || kafka.MayComeFromLoad(err) {
		return "; an overloaded machine can cause this, so run the test again with fewer others at a time"
	}
	return ""
}

// attribute names the client setting that explains a failure, as seen in the client's requests, and replaces the general
// hints with its fix. It does so only in a suite, because in other cases the requests may come from other clients.
func (j *Judge) attribute(f *failure) {
	f.AdoptCause(f.err)
	if cause := j.observedCause(*f); cause.Setting != "" && j.c.OfSuite && !f.Listed {
		f.Cause = cause.Setting
		f.Hint = cause.Fix
	}
}

func (j *Judge) observedCause(f failure) observed.Cause {
	// A fault that hits neither the links nor the service is assumed to move leaders. If the client is a program, such a
	// fault hits the program instead, so only the faults of the broker count.
	movesLeaders := func(i *lifecycle.Injection) bool {
		return i.OfBroker || (!i.OfLinks && !i.OfClient && !j.c.Tested().IsProgram)
	}
	failover := slices.ContainsFunc(j.leases.All(), hasFollowers) && j.faults.Any(movesLeaders)
	return j.leases.Observed().Explain(observed.Failure{
		Check: f.Check, Symptom: f.Symptom, Failover: failover, OfOutput: j.c.OfSuite && j.c.Tested().IsProgram,
	})
}

// hasFollowers reports whether a cluster is a Kafka with several brokers. With one broker, acks=1 is as good as acks=all.
func hasFollowers(l *lease.Lease) bool {
	return slices.ContainsFunc(l.Whole().Processes(), func(n runtime.Node) bool { return n.Name() == kafka.NodeName(2) })
}

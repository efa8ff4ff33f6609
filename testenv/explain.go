package testenv

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
	"github.com/brokerfault/brokerfault/testenv/ledger"
)

// explanation returns the failure message of the test.
func (e *Env) explanation() string {
	r := e.explainable()
	r.Fault, r.Replay = e.timeline.Details().FaultNames(), e.replay()
	e.failures.explained = true
	return r.Explain().String()
}

func (e *Env) explainable() evidence.Result {
	o := e.outcome()
	r := evidence.Result{Verdict: o.Verdict, Kind: o.Kind, AtFault: o.AtFault, Reason: o.Reason, Checks: e.failures.checks()}
	r.NoFault = e.c.NoFault
	if o.Known != nil && o.Verdict == evidence.NotRecovered {
		r.Known, r.FixedIn = *o.Known, e.fixedIn(*o.Known)
	}
	return r
}

// describe fills in the fault, the expectation and the observation of a failed wait.
func (e *Env) describe(f *evidence.FailedCheck, err error) {
	f.Fault = e.timeline.Details().FaultNames()
	if e.faults.AnyActive() {
		f.Fault += " (still active)"
	}
	f.Expected, f.Observed = f.Claim, err.Error()
	switch wait := err.(type) { //nolint:errorlint // A wrapped error is that of a wait inside the probe.
	case *poll.NotWithin:
		f.Expected, f.Observed = fmt.Sprintf("%s, within %v", f.Claim, wait.Budget.Round(time.Millisecond)), fmt.Sprint(wait.Last)
	case *poll.NotHeld:
		f.Expected = fmt.Sprintf("%s, for %v", f.Claim, wait.Budget)
		f.Observed = fmt.Sprintf("%v (after %v)", wait.Last, wait.Took.Round(time.Millisecond))
	case *poll.Ended:
		f.Observed = wait.Why.Error()
	}
	if records := new(ledger.Error); errors.As(err, &records) && f.Symptom == Stall {
		f.Observed = strings.Replace(f.Observed, records.Error(), records.Behind(), 1)
	}
	if traced, ok := errors.AsType[*evidence.TracedError](err); ok {
		f.Trace = traced.Trace()
	}
	f.Observed += e.describeHungCall(err)
	if why := e.standstill(); why != "" {
		f.Observed += "; " + why
	}
}

// hint returns what to try next. Advice on settings would mislead for a known bug.
func (e *Env) hint(f failure) string {
	if f.Listed || f.Symptom == Incompatible {
		return ""
	}
	var hints []string
	if e.ofSuite && f.AtFault != evidence.Broker {
		module, version := e.library()
		hints = libraryFix(e.c.Name, module, cmp.Or(e.baseRelease(), version), f.FailedCheck)
	}
	if !e.ofSuite && f.AtFault != evidence.Broker {
		hints = e.recognizedBug(f)
	}
	if bad, found := e.listedElsewhere(f); found {
		return strings.Join(append(hints, fmt.Sprintf("this check is known to fail with %v: %s", bad, bad.Evidence)), "; ")
	}
	if hinted := new(evidence.HintedError); errors.As(f.err, &hinted) {
		hints = append(hints, hinted.Hint)
	}
	// A wrapper does not list the bugs of its library, but the suites give a hint where a setting explains loss.
	bug := f.Symptom == Panic || f.Symptom == Loss && f.component != "" && len(hints) == 0
	alone := e.libraryCommand()
	switch {
	case f.AtFault == evidence.Broker:
		hints = append(hints, "read the broker's log, which -artifacts keeps")
	case f.AtFault == evidence.Client && f.Symptom == Stall && e.faults.Unprepared() && e.c.Help == "":
		hints = append(hints, "no wait had passed before the fault, so the probe may never have worked: try it there with Within")
	case f.AtFault != evidence.Client || e.c.Help == "":
	case e.c.Client.program:
		hints = append(hints, "usual causes: "+e.c.Help)
	case alone != "":
		hints = append(hints, "test the library alone; if it passes, the cause is in the wrapper or its settings: "+alone)
	case bug:
		hints = append(hints, "faultgate audit lists the known bugs of the client library")
	default:
		hints = append(hints, "workarounds: "+e.c.Help)
	}
	return strings.Join(hints, "; ")
}

package testenv

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/panicking"
)

// result is what the test will be reported with.
type result struct {
	verdict evidence.Verdict
	atFault evidence.Blame
	kind    evidence.ReasonKind
	wait    string // the claim of the wait that failed
	reason  string
	took    time.Duration
	budget  time.Duration
	// responsible names who is to blame, and how that is known.
	responsible string
}

// decide keeps the first verdict.
func (e *Env) decide(r result) {
	if e.result.verdict == "" {
		e.result = r
	}
}

// endUnproven ends the test with the verdict environment: nothing was proven.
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
	if e.failures.continued() {
		e.endEarly(reason)
	}
	e.decide(result{verdict: evidence.Environment, kind: kind, reason: reason})
	e.timeline.Add("verdict", "environment: %s", reason)
	e.preserve()
	e.t.Fatalf("%s", e.explanation())
}

// endEarly handles a scenario that cannot continue after a failed check. It ends the test with the
// failed checks as its verdict, unless the environment is the cause and they are all accepted:
// the checks that did not run must not count as passed then.
func (e *Env) endEarly(reason string) {
	e.t.Helper()
	// The proof of a further fault often needs a client that works.
	injecting := len(e.faults) > e.injected && e.interrupted(nil) == ""
	if injecting || !e.failures.decisive().accepted() {
		e.failScenario(Violation, "the remaining checks did not run: "+reason)
		e.stop()
	}
	e.result, e.failures.stopped = result{}, true
}

// judging reports whether a failed wait counts: after the first fault, and throughout a case without one.
func (e *Env) judging() bool { return e.injected > 0 || e.c.NoFault }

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
	case e.injected == 0 && evidence.IsOfHarness(err):
		e.endUnproven(evidence.HarnessFailed, "%s: %v; no fault had been injected yet", claim, err)
	case !e.judging():
		e.endUnproven(evidence.BeforeFault, "%s: %v; no fault had been injected yet", claim, err)
	}
}

// blame returns the result of a failed wait, for which it asks the witness.
func (e *Env) blame(claim string, err error) result {
	e.t.Helper()
	reason := fmt.Sprintf("%s: %v", claim, err)
	if errors.As(err, new(*panicking.Client)) {
		return result{
			verdict: evidence.NotRecovered, atFault: evidence.Client, kind: evidence.Panicked, wait: claim,
			reason: reason + ": the client is at fault", responsible: e.suspect() + ": the panic came from a call into it",
		}
	}
	if isIncompatibility(err) {
		return blameIncompatibility(claim, err)
	}
	panicked := e.logStack(err)
	if why := e.standstill(); why != "" {
		reason += "; " + why
	}
	at, why := evidence.Unknown, ""
	switch {
	case e.c.Client.none:
		at, why = evidence.Broker, "no client under test takes part"
	case e.underFault() && (e.witness == nil || !e.witness.underFault):
		why = "the fault is still active, so no witness was asked"
	case e.witness != nil || e.hasDefaultWitness() && !panicked:
		at, why = e.ask()
		if kind := e.interrupted(nil); kind != "" {
			e.endUnproven(kind, "%s: %v", claim, context.Cause(e.ctx))
		}
	case !panicked:
		why = "without a witness (env.Witness) nobody is blamed"
	}
	if at != evidence.Broker && evidence.IsOfHarness(err) {
		e.endUnproven(evidence.HarnessFailed, "%s: %v", claim, err)
	}
	if why != "" {
		reason += "; " + why
	}
	responsible := "unknown: " + cmp.Or(why, "the probe panicked; see its stack in the log")
	if at != evidence.Unknown {
		reason += fmt.Sprintf(": the %s is at fault", at)
		responsible = fmt.Sprintf("the %s: %s", at, why)
	}
	if at == evidence.Client {
		responsible = e.suspect() + ": on the same broker, " + why
	}
	counts := e.logCounts()
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		reason += fmt.Sprintf("; %s: %d", name, counts[name])
	}
	return result{verdict: evidence.NotRecovered, atFault: at, kind: evidence.WaitFailed, wait: claim, reason: reason, responsible: responsible}
}

// standstill returns what a broker of the test cannot do while a fault is active on some of its nodes, or "".
func (e *Env) standstill() string {
	for _, b := range e.brokers {
		if b.plan.standstill == nil {
			continue
		}
		if why := b.plan.standstill(); why != "" {
			return why
		}
	}
	return ""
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

// underFault reports whether a fault is active that is to be healed before the client
// is judged.
func (e *Env) underFault() bool {
	for _, f := range e.faults {
		if !f.healed && !f.fault.lasting {
			return true
		}
	}
	return false
}

// conclude reaches the verdict where none was reached on the way, and reports it.
func (e *Env) conclude() {
	e.t.Helper()
	switch {
	case len(e.failures.all) > 0:
		e.concludeFailures()
	case e.result.verdict != "":
	case e.t.Failed() && e.c.NoFault && !e.judged:
		e.result.verdict, e.result.kind = evidence.Environment, evidence.Asserted
		e.result.reason = "an assertion failed before the first wait"
	case e.t.Failed() && !e.judging():
		e.result.verdict, e.result.kind = evidence.Environment, evidence.Asserted
		e.result.reason = "an assertion failed before any fault was injected"
	case e.t.Failed() && e.fullDisk() != nil:
		e.result.verdict, e.result.kind = evidence.Environment, evidence.DiskFull
		e.result.reason = fmt.Sprintf("an assertion of the test failed, and %v", e.fullDisk())
	case e.t.Failed():
		e.result.verdict, e.result.atFault, e.result.kind = evidence.NotRecovered, evidence.Unknown, evidence.Asserted
		e.result.reason = "an assertion of the test failed"
	case e.t.Skipped():
		e.result.verdict, e.result.kind, e.result.reason = evidence.NotRun, evidence.Skipped, "the test skipped itself"
	case !e.judging():
		e.provesNothing("the test injected no fault, so it proves nothing; if it needs none, set Case.NoFault")
	case !e.judged && e.c.NoFault:
		e.provesNothing("the test waited for nothing, so it proves nothing")
	case !e.judged:
		e.provesNothing("the test waited for nothing after its latest fault, so it proves nothing")
	default:
		e.result.verdict = evidence.Recovered
		e.checkHeld()
	}
	e.report()
}

// provesNothing is the verdict on a test that is not written as a scenario has to be.
func (e *Env) provesNothing(reason string) {
	e.t.Helper()
	e.result.verdict, e.result.kind, e.result.reason = evidence.Environment, evidence.BadScenario, reason
	e.t.Error(reason)
}

func (e *Env) report() {
	e.t.Helper()
	counts := e.logCounts()
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		e.RecordCount(name, counts[name])
	}
	e.reportUpgrade()
	e.attrChecks("warnings", e.warnings)
	if d := e.timeline.Details(); d.Series != nil || len(d.Faults) > 0 {
		d.Settings = e.clients.Settings()
		e.attrJSON("details", d)
	}
	e.attr("verdict", string(e.result.verdict))
	for key, value := range map[string]string{
		"at_fault": string(e.result.atFault), "reason_kind": string(e.result.kind), "failed_wait": e.result.wait, "reason": e.result.reason,
	} {
		if value != "" {
			e.attr(key, value)
		}
	}
	if e.result.budget > 0 {
		if e.result.verdict == evidence.Recovered {
			e.attrJSON("recoveries", e.recoveries)
			e.attr("recovery_ms", strconv.FormatInt(e.result.took.Milliseconds(), 10))
		}
		e.attr("budget_ms", strconv.FormatInt(e.result.budget.Milliseconds(), 10))
	}
	for name, n := range e.counts {
		e.attr("evidence."+strings.ReplaceAll(name, " ", "_"), strconv.Itoa(n))
	}
	e.say("verdict", "%s", e.summary())
}

func (e *Env) summary() string {
	s := e.facts().What()
	if e.result.verdict == evidence.Recovered && e.result.budget > 0 {
		s += fmt.Sprintf(" in %v of %v", e.result.took.Round(time.Millisecond), e.result.budget)
	}
	if e.result.atFault != "" {
		s += fmt.Sprintf(" (at fault: %s)", e.result.atFault)
	}
	return s
}

// CountLogLines registers texts to be counted in a log of a client when the test
// ends or fails: from the name of the count to the text.
func (e *Env) CountLogLines(log string, texts map[string]string) {
	e.counted = append(e.counted, counted{log, texts})
}

type counted struct {
	log   string
	texts map[string]string
}

func (e *Env) logCounts() map[string]int {
	all := map[string]int{}
	for _, c := range e.counted {
		for name, text := range c.texts {
			all[name] = e.Log(c.log).Count(text)
		}
	}
	return all
}

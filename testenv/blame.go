package testenv

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/packagename"
	"github.com/brokerfault/brokerfault/testenv/internal/panicking"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
)

// blame gathers the evidence about a failed wait, and returns who is at fault and the reason for the verdict.
func (e *Env) blame(claim string, err error, obstacle string) (found verdict.Finding, reason string) {
	e.t.Helper()
	reason = fmt.Sprintf("%s: %v", claim, err)
	q := verdict.Inquiry{Suspect: e.suspect(), FaultActive: e.faults.AwaitsHealing(), Obstacle: obstacle}
	switch {
	case errors.As(err, new(*panicking.Client)):
		q.Cause = verdict.ClientPanicked
	case isIncompatibility(err):
		q.Cause = verdict.Incompatible
	case isPanic(err):
		q.Cause = verdict.ProbePanicked
		e.logStack(err)
	}
	if q.Cause == verdict.ClientPanicked || q.Cause == verdict.Incompatible {
		found = verdict.Blame(q)
		return found, reason + found.Suffix
	}
	if why := e.standstill(); why != "" {
		reason += "; " + why
	}
	if q.Suspect != "" && obstacle == "" {
		q.Hung = e.hungCall(err)
		q.Witness = e.ask(e.witnessFor(q))
	}
	if kind := e.interrupted(nil); kind != "" && q.Witness.Outcome != verdict.NotAsked {
		e.endUnproven(kind, "%s: %v", claim, context.Cause(e.ctx))
	}
	found = verdict.Blame(q)
	if found.AtFault != evidence.Broker && evidence.IsOfHarness(err) {
		e.endUnproven(evidence.HarnessFailed, "%s: %v", claim, err)
	}
	reason += found.Suffix
	counts := e.logCounts()
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		reason += fmt.Sprintf("; %s: %d", name, counts[name])
	}
	return found, reason
}

// obstacle returns why even a correct client may have failed a wait, or "". ofRecovery says that it has waited for one.
func (e *Env) obstacle(s Symptom, ofRecovery bool) string {
	bypassing := e.witness != nil && e.witness.bypasses
	needsBroker := bypassing || (ofRecovery && e.faults.Strict)
	switch {
	case e.control.lockedOut:
		return "the control keeps the client from its broker"
	case !e.judgesClient() || s != Stall || e.faults.AwaitsHealing():
	case e.isCutOff() && needsBroker:
		return "the lasting fault leaves the client no broker to connect to; heal it before the wait, or give it a duration with For"
	case e.faults.Obstructed() && bypassing:
		return "the lasting fault may stop any client, and does not hit the reference client; give it a duration with For"
	}
	return ""
}

// suspect names the code under test, or is empty. A witness cannot distinguish a wrapper from its library.
func (e *Env) suspect() string {
	switch {
	case e.c.Client.none:
		return ""
	case e.c.Client.program:
		return "the service"
	}
	module, _ := e.library()
	namesLibrary := !e.ofSuite && (e.faults.Strict || packagename.IsUsers())
	switch wrapper := e.c.Client.built().Path; {
	case namesLibrary && module != wrapper:
		return fmt.Sprintf("the client, which is %s, its library %s, or the code that calls it", wrapper, evidence.LibraryName(module))
	case namesLibrary && module != "":
		return fmt.Sprintf("the client, which is %s or the code that calls it", evidence.LibraryName(module))
	case e.libraryCommand() == "":
		return "the client"
	}
	return fmt.Sprintf("the wrapper or its library (%s)", evidence.LibraryName(module))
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

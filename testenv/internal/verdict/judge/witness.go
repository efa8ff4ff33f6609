package judge

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/panicking"
)

// trafficAtFailure is what the links have seen when a check fails. Blame reads only this and the witness's result, because
// requests continue while the stacks are saved, and would change the side by chance.
type trafficAtFailure struct {
	requests tally.Reading
	window   tally.Window
	// hasUnacknowledged is [tally.Tally.HasUnacknowledged].
	hasUnacknowledged bool
	// hasStoppedDialing is [Judge.hasStoppedDialing].
	hasStoppedDialing bool
}

func (j *Judge) readTraffic() trafficAtFailure {
	return trafficAtFailure{j.leases.Tally().Read(), j.window(), j.leases.Tally().HasUnacknowledged(), j.hasStoppedDialing()}
}

// blame gathers the evidence about a failed wait, and returns who is at fault and the reason for the verdict.
func (j *Judge) blame(f failure, seen trafficAtFailure, obstacle string) (found verdict.Attribution, reason string, end error) {
	j.t.Helper()
	claim, err := f.Claim, f.err
	reason = fmt.Sprintf("%s: %v", claim, err)
	if f.Symptom == evidence.Stall {
		reason = asBehind(reason, err)
	}
	facts := verdict.FailedWait{
		Suspect:        j.suspect(),
		FaultActive:    j.faults.AwaitsHealing(),
		Obstacle:       obstacle,
		Listed:         j.listedSide(f),
		Signs:          j.signs(f, seen),
		ClientPanicked: errors.As(err, new(*panicking.Client)),
		Incompatible:   isIncompatibility(err),
		ProbePanicked:  poll.IsPanic(err),
	}
	if facts.ClientPanicked || facts.Incompatible {
		found = verdict.Blame(facts)
		return found, reason + found.Suffix, nil
	}
	if facts.ProbePanicked {
		j.record.LogStack(err)
	}
	if why := j.leases.Standstill(); why != "" {
		reason += "; " + why
	}
	if facts.Suspect != "" && obstacle == "" {
		facts.Hung = j.hungCall(err)
		facts.Witness = j.askAbout(f, j.witnessFor(f))
		afterWitness := j.leases.Tally().Read()
		request, clause := j.finalRejection(f, seen.requests, seen.window)
		if request != "" && !afterWitness.HasSucceeded(request, seen.window.Now) {
			facts.Unexplained = cmp.Or(facts.Unexplained, clause)
		}
	}
	if kind := j.Interrupted(nil); kind != "" && facts.Witness.Outcome != verdict.NotAsked {
		return found, "", evidence.Environmentf(kind, "%s: %v", claim, context.Cause(j.scope.Context()))
	}
	found = verdict.Blame(facts)
	if found.AtFault != evidence.Broker && evidence.IsOfHarness(err) {
		return found, "", evidence.Environmentf(evidence.HarnessFailed, "%s: %v%s", claim, err, harnessAdvice(err))
	}
	return found, reason + found.Suffix + j.record.DescribeCounters(), nil
}

// askAbout runs a witness, which may be nil, to learn whether it can do what has failed. The reference client can only
// show that the broker is at fault. If it succeeds after a stall, the case's own witness therefore runs too.
func (j *Judge) askAbout(f failure, w *Witness) verdict.WitnessResult {
	j.t.Helper()
	before := j.leases.Tally().Read()
	began := time.Now()
	said := j.Ask(w)
	if said.Outcome != verdict.Succeeded {
		return said
	}
	if w.repeats(f, j.c.OfSuite, before, j.leases.Tally().Read()) {
		ofCase, ofWitness := j.leases.Tally().Uses(began)
		if len(j.requests.skippedGroups) > 0 {
			ofCase.Groups = slices.Compact(slices.Sorted(slices.Values(j.requests.skippedGroups)))
		}
		if !j.c.OfSuite && !usesSameGroup(ofCase, ofWitness, f.component == "consumer") {
			said.Outcome = verdict.SucceededElsewhere
			said.Claim += " (the links have not seen it use the case's group)"
		}
		return said
	}
	if j.mayAsk(w.ofCase) && f.Symptom == evidence.Stall {
		defer func() { w.closed = w.ofCase.closed }()
		return j.askAbout(f, w.ofCase)
	}
	said.Outcome = verdict.SucceededElsewhere
	return said
}

// usesSameGroup reports whether a witness has consumed with the case's groups and no others. It also returns true if
// the witness has not consumed and the failure is not known to be a consumer's, or if only the witness has consumed.
func usesSameGroup(ofCase, ofWitness tally.Use, isOfConsumer bool) bool {
	if !ofWitness.Consumes {
		return !isOfConsumer
	}
	return !ofCase.Consumes || slices.Equal(ofCase.Groups, ofWitness.Groups)
}

func (j *Judge) mayAsk(w *Witness) bool {
	return w != nil && (w.UnderFault || !j.faults.AwaitsHealing())
}

// obstacle returns why even a correct client may have failed a wait, or "". ofRecovery says that the wait was for a
// recovery.
func (j *Judge) obstacle(s evidence.Symptom, ofRecovery bool) string {
	bypassing := j.witness != nil && j.witness.bypasses
	needsBroker := bypassing || ofRecovery
	switch {
	case j.control.lockedOut:
		return "the control keeps the client from its broker"
	case !j.JudgesClient() || s != evidence.Stall || j.faults.AwaitsHealing():
	case j.IsCutOff() && needsBroker:
		return "the lasting fault leaves the client no broker to connect to; heal it before the wait, or give it a duration with For"
	case j.faults.Obstructed() && bypassing:
		return "the lasting fault may stop any client, and does not hit the reference client; give it a duration with For"
	}
	return ""
}

// listedSide returns who is to blame for a known bug, the client or the broker, according to the bug's finding, or "".
// A KnownBad entry alone says only with which versions the failure was seen.
func (j *Judge) listedSide(f failure) evidence.Blame {
	if !f.Listed || evidence.IsOfHarness(f.err) {
		return ""
	}
	if b, found := j.findingOf(f); found {
		return b.Side()
	}
	return ""
}

// suspect names the code under test for the verdict, or returns "". It may name both a wrapper and its library, because
// a witness cannot distinguish them.
func (j *Judge) suspect() string {
	switch {
	case j.c.Client.IsNone:
		return ""
	case j.c.Tested().IsProgram:
		return "the service"
	}
	module, _ := j.c.Library()
	namesLibrary := !j.c.OfSuite
	switch wrapper := j.c.Tested().Built().Path; {
	case namesLibrary && module != wrapper:
		return fmt.Sprintf("the client, which is %s, its library %s, or the code that calls it", wrapper, evidence.LibraryName(module))
	case namesLibrary && module != "":
		return fmt.Sprintf("the client, which is %s or the code that calls it", evidence.LibraryName(module))
	case j.isLibraryAlone():
		return evidence.LibraryName(module)
	case j.libraryCommand() == "":
		return "the client"
	}
	return fmt.Sprintf("the wrapper or its library (%s)", evidence.LibraryName(module))
}

// Witness is a probe with a fresh client. It runs after the client under test fails a wait, to help assign blame.
type Witness struct {
	Claim string
	Probe poll.Probe
	// Closing says that the clients under test are closed first.
	Closing bool
	// UnderFault says that the witness may run while a fault is active.
	UnderFault bool
	// Only limits the witness to the checks of one component, such as "client". Empty means any check.
	Only string

	// bypasses says that the witness does not use the fault proxies.
	bypasses bool
	// ofCase is the case's own witness, which this one replaces temporarily, or nil.
	ofCase *Witness
	// isDefault says that the harness supplied the witness, not the case.
	isDefault bool
	// asked says that the witness has been tried. closed says that the clients under test were closed before it ran.
	asked, closed bool
}

// repeats reports whether a successful witness repeated the operation that failed. The readings are from before and
// after its run.
func (w *Witness) repeats(f failure, ofSuite bool, before, after tally.Reading) bool {
	switch {
	case w.bypasses: // The reference client shares neither settings, nor a group, nor any state with the client.
		return false
	case f.Check == check.ClientNeverFails.ID: // The call has failed during a fault, and the witness runs afterward.
		return false
	case w.Only != "":
		// The witness of a busy client makes the same calls, so it also repeats that client's requests.
		repeatsRequests := f.Check == evidence.RequestsCheck && w.isDefault
		return f.component == w.Only || repeatsRequests
	case ofSuite: // The reference client has written and read the same partitions.
		return true
	}
	// A client that has only sent says nothing about stored messages, or about a consumer.
	hasOnlySent := after.Sends.Count() > before.Sends.Count() && !after.Delivered.After(before.Delivered)
	needsRead := f.Symptom.Conclusive() || f.component == "consumer"
	return !hasOnlySent || !needsRead
}

// WasAsked reports whether the witness has been tried.
func (w *Witness) WasAsked() bool { return w.asked }

// SetWitness replaces the witness.
func (j *Judge) SetWitness(w *Witness) { j.witness = w }

// OfferWitness replaces the witness, unless the case has registered its own.
func (j *Judge) OfferWitness(w *Witness) {
	w.isDefault = true
	if j.witness == nil || j.witness.isDefault {
		j.witness = w
	}
}

// WithWitness makes the reference client the witness until restore is called. If that witness fails, the broker is
// blamed, but its success does not put the blame on the client. While no fault is active, the brokers must also pass
// their readiness probes. A nil probe means no witness.
func (j *Judge) WithWitness(claim string, probe poll.Probe) (restore func()) {
	former := j.witness
	restore = func() { j.witness = former }
	j.witness = nil
	if probe == nil {
		return restore
	}
	if !j.faults.AnyActive() {
		probe = poll.InOrder(probe, j.leases.Ready)
	}
	j.witness = &Witness{Claim: claim, bypasses: true, Probe: Independent(probe)}
	if former != nil && !former.isDefault {
		j.witness.ofCase = cmp.Or(former.ofCase, former)
	}
	return restore
}

// Independent marks the probe of a witness that shares no code with the client under test.
func Independent(witness poll.Probe) poll.Probe {
	return func(ctx context.Context) error {
		if err := witness(ctx); err != nil {
			return independentError{err}
		}
		return nil
	}
}

type independentError struct{ error }

func (e independentError) Unwrap() error { return e.error }

// witnessBudget is how long a witness gets to succeed. It is ample for a new client.
const witnessBudget = 15 * time.Second

// witnessFor returns the witness for a failed wait, or nil. If there is no usable witness, the readiness probe can show
// that the broker caused a stall.
func (j *Judge) witnessFor(f failure) *Witness {
	switch {
	case j.mayAsk(j.witness):
		return j.witness
	case len(j.leases.All()) == 0 || j.faults.AnyActive() || f.Symptom != evidence.Stall:
		return nil
	case j.scope.Context().Err() != nil && j.Interrupted(nil) == "": // The test has ended.
		return nil
	}
	return &Witness{Claim: "the readiness probe passes", Probe: Independent(j.leases.Ready), Only: "readiness"}
}

// Ask runs a witness, which may be nil, and returns its result.
func (j *Judge) Ask(w *Witness) verdict.WitnessResult {
	j.t.Helper()
	if w == nil {
		return verdict.WitnessResult{}
	}
	w.asked = true
	for _, l := range j.leases.Links() {
		l.SetWitnessing(!w.bypasses)
		defer l.SetWitnessing(false)
	}
	if w.Closing {
		j.scope.CloseClients()
		w.closed = true
	}
	budget := j.settings.Scaled(witnessBudget)
	wait := evidence.Begun(w.Claim, budget)
	j.record.Trace(wait, "witness", "%s?", w.Claim)
	r, err := poll.Until(j.scope.Context(), poll.Options{Budget: budget, Every: time.Second}, w.Probe)
	j.record.LogStack(err)
	said := verdict.WitnessResult{Claim: w.Claim, Err: err}
	switch {
	case poll.IsPanic(err) || r.Hung || errors.Is(err, poll.ErrGoexit):
		said.Outcome = verdict.Unfinished
	case signsIn(err).Unexplained != "":
		said.Outcome = verdict.SucceededElsewhere
		said.Claim = signsIn(err).Unexplained
	case errors.As(err, new(independentError)):
		said.Outcome = verdict.FailedIndependently
	case err != nil:
		said.Outcome = verdict.FailedToo
		said.Upgrade = j.afterUpgrade()
	default:
		said.Outcome = verdict.Succeeded
		j.record.SayWait(wait.After(r.Took), "witness", "%s after %v", w.Claim, r.Took.Round(time.Millisecond))
	}
	return said
}

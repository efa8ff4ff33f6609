package judge

import (
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// furtherWork are the checks that a case does not claim by making a fault lasting. It claims that the client keeps working,
// but the fault may hit just the requests that these checks need.
var furtherWork = []string{check.ConsumerCommits.ID, check.ConsumerDeadLetter.ID, check.ProducerResumes.ID}

// rejectStallUnderFault returns an error if an active fault explains why the work that the harness requires has stalled. A
// wait of the case's own is judged as it is, unless it is a recovery, because it may claim anything about the time during a
// fault. So is a known bug.
func (j *Judge) rejectStallUnderFault(found []failure, ofRecovery bool) (end error) {
	isNewStall := func(f failure) bool { return f.Symptom == evidence.Stall && !f.Listed && f.Follows == "" }
	if !j.JudgesClient() || len(found) == 0 || !seq.All(found, isNewStall) {
		return nil
	}
	f := found[0]
	isOfTopic := j.witness != nil && j.witness.bypasses
	var active *lifecycle.Injection
	switch {
	case slices.Contains(furtherWork, f.Check):
		active = j.faults.Blocker()
	case ofRecovery, isOfTopic:
		active = j.faults.Unhealed()
	}
	if active == nil {
		return nil
	}
	return evidence.Environmentf(evidence.BadScenario, "%s (%s: %s)", active.LeftActive(), f.Claim, evidence.OneLine(f.Observed))
}

// rejectRestartInSilence returns an error for a restart of the service while its connections are silent. The new instance
// would hide a stall, and the old one would get no messages to be stopped at work with.
func (j *Judge) rejectRestartInSilence(next lifecycle.Fault) (end error) {
	active := j.faults.Blocker()
	if !next.RestartsClient || !j.JudgesClient() || active == nil || !active.Avoidable {
		return nil
	}
	return evidence.Environmentf(evidence.BadScenario, "inject %q: the fault %q is still active, and the new connections would hide "+
		"its effect: give it a duration with For, or heal it first", next.Name, active.Name)
}

// describeFaults returns the names of the faults, with a mark after each active one, and their times.
func (j *Judge) describeFaults() (names, times string) {
	details := j.record.Timeline().Details()
	times = details.FaultTimes(j.faults.AnyActive())
	spans := details.Faults
	var active []evidence.Span
	var marked []string
	next := 0
	for _, i := range j.faults.All() { // The spans are in the same order, and also have the faults of a workload.
		skipped := slices.IndexFunc(spans[next:], func(s evidence.Span) bool { return s.Name == i.Name })
		if skipped < 0 {
			continue
		}
		n := next + skipped
		next = n + 1
		if i.IsActive() {
			active = append(active, spans[n])
			spans[n].Name += " (still active" + seq.When(n > 0, " since "+evidence.Seconds(spans[n].FromMS)) + ")"
			marked = append(marked, spans[n].Name)
		}
	}
	names = details.FaultNames()
	for n, s := range active {
		if !strings.Contains(names, marked[n]) { // A long list has lost its beginning.
			names += "; " + s.Name + " is still active"
		}
	}
	return names, times
}

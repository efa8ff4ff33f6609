package numbered

import (
	"fmt"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/commits"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/check"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/history"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

// coverage says how much of a case its checks have seen. RequireHandled covers only the consumer, RequireStored only the
// producer, and neither covers a later fault. It belongs to the test's goroutine.
type coverage struct {
	// handled and stored are the ends of the latest calls of RequireHandled and RequireStored, or nil.
	handled, stored *milestone
	// handledAt and storedAt have the times at which all calls of those methods ended.
	handledAt, storedAt []time.Time
	// unjudged has what the producer's checks would have found in the read of the latest RequireHandled.
	unjudged []finding
}

// milestone is how far a case has come.
type milestone struct{ faults, activeFaults, messages int }

// finding is the number of messages that violate a check.
type finding struct {
	check    string
	messages int
}

func (t *Topic) milestone() *milestone {
	faults := hooks.Of(t.env).Faults.All()
	return &milestone{faults: len(faults), activeFaults: seq.Count(faults, (*lifecycle.Injection).IsActive), messages: t.history.Len()}
}

// whyUncovered returns why the latest call of a method does not cover the case so far, or "".
func (t *Topic) whyUncovered(method string, latest *milestone) string {
	switch now := t.milestone(); {
	case latest == nil:
		return "the case does not call " + method
	case now.faults > latest.faults:
		return "no " + method + " follows the last fault"
	case now.activeFaults < latest.activeFaults && now.messages > latest.messages:
		return "no " + method + " follows the end of the last fault"
	}
	return ""
}

// coverProducer records the end of RequireStored.
func (t *Topic) coverProducer() {
	t.coverage.stored = t.milestone()
	t.coverage.storedAt = append(t.coverage.storedAt, time.Now())
}

// coverConsumer records the end of RequireHandled, whose last read is topic. It applies the producer's rules to that read
// without a verdict, because the producer may only be the case's way to fill the topic.
func (t *Topic) coverConsumer(topic *check.Topic) {
	t.coverage.handled = t.milestone()
	t.coverage.handledAt = append(t.coverage.handledAt, time.Now())
	t.coverage.unjudged = nil
	if t.sends.read().queued == 0 || t.whyUncovered("RequireStored", t.coverage.stored) == "" {
		return
	}
	for _, c := range t.checksOfStored() {
		t.coverage.note(c, len(topic.Evaluate(c).Violations))
	}
	t.coverage.note(check.ProducerReturns, len(t.findUnreported(topic).overtaken))
}

func (c *coverage) note(violated check.Check, messages int) {
	if messages > 0 {
		c.unjudged = append(c.unjudged, finding{violated.ID, messages})
	}
}

// checksOfStored returns the checks of the producer's stored messages that the Spec leaves on.
func (t *Topic) checksOfStored() (checks []check.Check) {
	if !t.spec.Repeats {
		checks = append(checks, check.TopicNoDuplicates)
	}
	if t.spec.AnyOrder {
		return checks
	}
	if t.spec.Ordered || !t.backend.anyOrder {
		checks = append(checks, check.TopicOrder)
	}
	if t.spec.Keys > 0 && t.backend.kind == onKafka {
		checks = append(checks, check.TopicKeyAffinity)
	}
	return checks
}

// noteUncovered names in the result the checks of a consumer or a producer that the case has used, and has not checked
// after its last fault or before a restart.
func (t *Topic) noteUncovered() {
	t.report.T.Helper()
	owners := hooks.Of(t.env)
	t.noteRestart("RequireHandled", t.coverage.handledAt, check.ConsumerResumes.ID, commits.ID)
	t.noteRestart("RequireStored", t.coverage.storedAt, check.ProducerResumes.ID)
	ofConsumer := t.whyUncovered("RequireHandled", t.coverage.handled)
	if ofConsumer != "" && history.Query(t.history, hasDeliveries) {
		owners.Judge.NotChecked(check.ConsumerComplete.ID, ofConsumer)
		if !t.spec.AnyOrder {
			owners.Judge.NotChecked(check.ConsumerOrder.ID, ofConsumer)
		}
	}
	ofProducer := t.whyUncovered("RequireStored", t.coverage.stored)
	switch {
	case ofProducer == "" || t.sends.read().queued == 0:
	case ofConsumer == "":
		t.noteUnjudged(ofProducer)
	default:
		owners.Judge.NotChecked(check.TopicNoLoss.ID, ofProducer)
		for _, c := range t.checksOfStored() {
			owners.Judge.NotChecked(c.ID, ofProducer)
		}
	}
}

// noteRestart names the checks of a method if a restart of the service may have repaired what an earlier fault had broken.
// calls has the times at which the method's calls ended.
func (t *Topic) noteRestart(method string, calls []time.Time, checks ...string) {
	t.report.T.Helper()
	owners := hooks.Of(t.env)
	faults := owners.Faults.All()
	i := slices.IndexFunc(faults, func(f *lifecycle.Injection) bool { return isHiddenByRestart(f, faults, calls) })
	if i < 0 || len(calls) == 0 {
		return
	}
	why := fmt.Sprintf("the service was redeployed before %s had seen it recover from %q", method, faults[i].Name)
	for _, id := range checks {
		owners.Judge.NotChecked(id, why)
	}
}

// isHiddenByRestart reports whether one of faults restarted the service when it had to recover from f, and no call had
// checked that yet.
func isHiddenByRestart(f *lifecycle.Injection, faults []*lifecycle.Injection, calls []time.Time) bool {
	due := f.Ended
	if f.Lasting {
		due = f.Began
	}
	if due.IsZero() || f.RestartsClient {
		return false
	}
	i := slices.IndexFunc(faults, func(r *lifecycle.Injection) bool { return r.RestartsClient && !r.Began.Before(due) })
	if i < 0 {
		return false
	}
	isBetween := func(call time.Time) bool { return !call.Before(due) && !call.After(faults[i].Began) }
	return !slices.ContainsFunc(calls, isBetween)
}

// noteUnjudged names the producer's checks that might fail, in a case that ends with RequireHandled. consumer/complete has
// counted the acknowledged messages that are missing.
func (t *Topic) noteUnjudged(why string) {
	t.report.T.Helper()
	owners := hooks.Of(t.env)
	for _, f := range t.coverage.unjudged {
		owners.Judge.NotChecked(f.check, fmt.Sprintf("%s, and the check may fail for %s", why, evidence.Plural(f.messages, "message")))
	}
	s := t.sends.read()
	since := owners.Faults.Clock.Start
	switch {
	case !owners.Judge.JudgesClient() || s.hasResumed(since):
	case !s.acknowledgedAt.Before(since):
		owners.Judge.NotChecked(check.ProducerResumes.ID, why+"; "+onlyBuffered)
	case s.endsWithFailure(since) || s.isStuck(since):
		owners.Judge.NotChecked(check.ProducerResumes.ID, why+", and no message was acknowledged since the fault")
	}
}

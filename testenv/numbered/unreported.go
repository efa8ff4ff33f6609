package numbered

import (
	"fmt"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/engine/check"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/report"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/history"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/judge"
	"github.com/brokerfault/brokerfault/testenv/internal/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

// overtakenAfter is how much later an acknowledged message must have been sent to show that the producer has moved on. The
// last messages of a producer that the case has closed are closer together.
const overtakenAfter = time.Second

// unreported has the messages of Next that were sent before a read, are missing from it, and have had no call of done.
type unreported struct {
	all []history.ID
	// overtaken has those after which the producer has moved on.
	overtaken []history.ID
}

func (t *Topic) findUnreported(topic *check.Topic) (u unreported) {
	results := make([]history.Kind, t.history.Len()+1)
	for e := range t.history.EventsOf(history.Acknowledged, history.Failed) {
		for id := range e.IDs() {
			if int(id) < len(results) {
				results[id] = e.Kind
			}
		}
	}
	var sentAt []time.Duration
	var movedOnAt time.Duration
	for e := range t.history.EventsOf(history.Sent) {
		switch id := e.First; {
		case e.Actor != queuing || int(id) >= len(results):
		case results[id] == history.Acknowledged:
			movedOnAt = e.At
		case results[id] != history.Failed && e.Seq <= topic.Read.AsOf && topic.Copies(id) == 0:
			u.all = append(u.all, id)
			sentAt = append(sentAt, e.At)
		}
	}
	overtaken, _ := slices.BinarySearch(sentAt, movedOnAt-overtakenAfter)
	u.overtaken = u.all[:overtaken]
	return u
}

// owesResults reports whether the producer must still report results for its earlier sends. It need not if an active
// fault may block a partition, or if a fault of the service or a custom fault may have ended the producer.
func (t *Topic) owesResults() bool {
	faults := hooks.Of(t.env).Faults
	return faults.AreKnown() && !faults.Any(func(i *lifecycle.Injection) bool { return i.IsActive() || i.OfClient })
}

// judgeUnreported warns about the messages that a producer has neither stored nor reported, although it has moved on.
// The result counts the other messages without a result, since topic/no-loss requires only acknowledged ones.
func (t *Topic) judgeUnreported(topic *check.Topic) {
	t.report.T.Helper()
	owners := hooks.Of(t.env)
	if s := t.sends.read(); s.results == s.queued || owners.Judge.HasFailures() {
		return
	}
	began := time.Now()
	u := t.findUnreported(topic)
	for len(u.all) > 0 && time.Since(began) < owners.Settings.Scaled(t.limitOfResults(u)) {
		if !poll.Sleep(t.env.Context(), time.Second) {
			return
		}
		topic = check.Peek(t.history, topic.Read.AsOf, t.reread(topic).Read.Partitions)
		u = t.findUnreported(topic)
	}
	if len(u.overtaken) == 0 || !t.owesResults() {
		t.countExcused(check.TopicNoLoss, withoutResult, u.all)
		return
	}
	c := check.ProducerReturns.At(check.Advisory).Saying("each message of Next is stored, or gets a result")
	c.Symptom = evidence.Loss
	c.Hint = "call done for each message, also if its send has failed"
	listed := check.Listing("neither stored nor reported, although later messages were acknowledged", seq.Map(u.overtaken, report.NumberOf))
	err := fmt.Errorf("after %v, %w", time.Since(began).Round(time.Second), listed)
	t.report.Conclude(c, judge.Unexplained("the producer may have dropped them, or the case may have ignored their errors", err))
}

// limitOfResults returns how long to wait for results. Before a warning, the wait must outlast the retries for a single
// partition.
func (t *Topic) limitOfResults(u unreported) time.Duration {
	if len(u.overtaken) > 0 && t.owesResults() {
		return check.ProducerLimit
	}
	return settleFor
}

package numbered

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/conformance/workload"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/store"
)

const (
	// bestEffortLimit is the timeout of the reference client's best-effort reads and appends.
	bestEffortLimit = 5 * time.Second
	// settleFor is the wait for acknowledgements and duplicates that are in flight.
	settleFor = 2 * time.Second
	// pausePerMessage spaces the attempts of a wait, each of which may look at all messages. With a fixed pause, the CPU time of
	// waiting for a backlog would grow with its square.
	pausePerMessage = time.Microsecond
)

// scaled returns a time limit as BROKERFAULT_SCALE extends it.
func (t *Topic) scaled(limit time.Duration) time.Duration { return t.owners.Settings.Scaled(limit) }

// limited returns the context for a request of the reference client.
func (t *Topic) limited(limit time.Duration) (context.Context, context.CancelFunc) {
	return poll.WithTimeout(t.env.Context(), t.scaled(limit))
}

// pause returns the time between two attempts of a wait.
func (t *Topic) pause() time.Duration {
	return max(workload.PollInterval, time.Duration(t.history.Len())*pausePerMessage)
}

// await returns when a condition holds or the limit has passed. A timeout is not a failure.
func (t *Topic) await(limit time.Duration, holds func() bool) {
	t.report.T.Helper()
	isCalm := !t.hasFault // A fault may make the broker reject messages for a time.
	isRejected := func() bool { return t.limit.isExceeded() || isCalm && t.appends.rejection() != nil }
	isOver := poll.That("not yet", func() bool { return isRejected() || t.owners.Judge.HasProgramFailed() || holds() })
	_, _ = poll.Until(t.env.Context(), poll.Options{Budget: limit, Every: t.pause()}, isOver)
	if t.owners.Judge.HasProgramFailed() {
		t.owners.EndIf(t.owners.Judge.RequireRunningService())
	}
	t.rejectExcess()
	if isCalm {
		t.rejectUnfit(t.appends.rejection())
	}
}

// noteWrite puts into the timeline what the reference client does to the topic. The format takes the topic's name.
func (t *Topic) noteWrite(format string) {
	t.report.T.Helper()
	t.env.Note("the reference client "+format, t.Name)
}

// appendAndRead is readBack for a read that first appends a message to each partition.
func (t *Topic) appendAndRead(read func(context.Context) (*check.Topic, error)) *check.Topic {
	t.report.T.Helper()
	t.noteWrite("appends a message to each partition of %q, and reads up to it")
	return t.readBack(read)
}

// readBack retries read until it succeeds. It returns nil if the reference client has failed and the case continues.
func (t *Topic) readBack(read func(context.Context) (*check.Topic, error)) *check.Topic {
	t.report.T.Helper()
	var topic atomic.Pointer[check.Topic]
	t.withReferenceFor(t.messages.timeToRead(), func(ctx context.Context) error {
		result, err := read(ctx)
		topic.Store(result)
		return err
	})
	t.rejectExcess()
	return topic.Load()
}

// readWithoutAppending reads all partitions. It may miss the latest messages, so its result marks no message as required.
func (t *Topic) readWithoutAppending(limit time.Duration) (*check.Topic, error) {
	partitions, err := t.messages.readVisible(t.env.Context(), t.scaled(limit+t.messages.timeToRead()))
	if err != nil {
		return nil, fmt.Errorf("%q: %w", t.Name, err)
	}
	return check.Peek(t.history, 0, partitions), nil
}

// readNow is readBack for a read that appends nothing. It is kept in the history, so that it can decide a check.
func (t *Topic) readNow() *check.Topic {
	t.report.T.Helper()
	return t.readBack(func(context.Context) (*check.Topic, error) {
		topic, err := t.readWithoutAppending(check.ConsumerLimit)
		if err != nil {
			return nil, err
		}
		return check.Record(t.history, 0, topic.Read.Partitions), nil
	})
}

// reread returns a new read without appending, or the earlier one if that fails.
func (t *Topic) reread(earlier *check.Topic) *check.Topic {
	topic, _ := t.readWithoutAppending(bestEffortLimit)
	return cmp.Or(topic, earlier)
}

// withReference retries a step of the reference client until it succeeds. A failure says nothing about the client under
// test.
func (t *Topic) withReference(step func(context.Context) error) {
	t.report.T.Helper()
	t.withReferenceFor(0, step)
}

// withReferenceFor is withReference for a step that may need more time while it makes progress.
func (t *Topic) withReferenceFor(more time.Duration, step func(context.Context) error) {
	t.report.T.Helper()
	limit := t.scaled(check.ConsumerLimit)
	finalFrom := time.Now()
	if t.hasFault { // A limit that a fault has lowered may take a moment to return.
		finalFrom = finalFrom.Add(t.scaled(settleFor))
	}
	var failingSince time.Time
	wait := poll.Options{Budget: limit + t.scaled(more), Every: workload.PollInterval}
	_, err := poll.Until(t.env.Context(), wait, func(ctx context.Context) error {
		err := step(ctx)
		failingSince = cmp.Or(failingSince, time.Now())
		isFinal := errors.As(err, new(*store.RejectionError)) && !time.Now().Before(finalFrom)
		if isFinal || poll.Since(failingSince) > limit {
			return poll.Stop(err)
		}
		return err
	})
	if err != nil {
		t.rejectUnfit(err)
		defer t.owners.Judge.WithWitness("", nil)()
		t.report.Conclude(check.ReferenceWorks, evidence.OfHarness(err))
	}
}

// rejectUnfit ends the case if an error says that the broker does not take the messages of its Spec.
func (t *Topic) rejectUnfit(err error) {
	if rejection, is := errors.AsType[*store.RejectionError](err); is {
		t.report.T.Helper()
		t.owners.Reject("the broker rejects the reference client's message to %q: %v", t.Name, rejection)
	}
}

// takeWitness makes the reference client the witness until restore is called. Its failure blames the broker, but its
// success says nothing about the client under test. While a fault prevents writes, there is no witness.
func (t *Topic) takeWitness() (restore func()) {
	if t.isReadOnly() {
		return t.owners.Judge.WithWitness("", nil)
	}
	return t.owners.Judge.WithWitness("the reference client writes and reads every partition", func(ctx context.Context) error {
		t.owners.Record.Timeline().Add("note",
			"the reference client appends a message to each partition of %q, to see whether the broker works", t.Name)
		if _, err := t.messages.Peek(ctx); err != nil {
			return err
		}
		_, err := t.Committed(ctx)
		return err
	})
}

// countStored returns how many stored messages meet a condition. Unlike a rule, it does not describe each of them.
func countStored(topic *check.Topic, meets func(check.Placed) bool) int {
	return topic.Query(func(v *check.View) (n int) {
		for p := range v.Deliverable() {
			if meets(p) {
				n++
			}
		}
		return n
	})
}

func isUnhandled(p check.Placed) bool { return p.NeedsHandling() }

func hasDeliveries(s *history.State) bool {
	for id := range s.All().IDs() {
		if len(s.Record(id).Deliveries) > 0 {
			return true
		}
	}
	return false
}

// placedWhere returns the stored messages that meet a condition.
func placedWhere(topic *check.Topic, meets func(*check.View, check.Placed) bool) []check.Placed {
	return topic.Query(func(v *check.View) (found []check.Placed) {
		for p := range v.Deliverable() {
			if meets(v, p) {
				found = append(found, p)
			}
		}
		return found
	})
}

func idsOf(messages []check.Violation) []history.ID {
	return seq.Map(messages, func(m check.Violation) history.ID { return m.ID })
}

func setOf(messages []history.ID) map[history.ID]bool {
	set := map[history.ID]bool{}
	for _, id := range messages {
		set[id] = true
	}
	return set
}

package numbered

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/conformance/workload"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/store"
)

// reader reads the topic back with the reference client, and reports that client's failures.
type reader struct {
	*base
	limit      *limit
	phase      *phase
	brokerView *brokerView
	waiter     *waiter

	messages *referenceTopic
	// backlog is the topic as read before the active faults. It is nil unless that read found unhandled messages.
	backlog    *check.Topic
	backlogErr error
}

// appendAndRead is readBack for a read that first appends a message to each partition.
func (r *reader) appendAndRead(read func(context.Context) (*check.Topic, error)) *check.Topic {
	r.report.T.Helper()
	r.noteWrite("appends a message to each partition of %q, and reads up to it")
	return r.readBack(read)
}

// readBack retries read until it succeeds. It returns nil if the reference client has failed and the case continues.
func (r *reader) readBack(read func(context.Context) (*check.Topic, error)) *check.Topic {
	r.report.T.Helper()
	var topic atomic.Pointer[check.Topic]
	r.withReferenceFor(r.messages.timeToRead(), func(ctx context.Context) error {
		result, err := read(ctx)
		topic.Store(result)
		return err
	})
	r.limit.rejectExcess()
	return topic.Load()
}

// readWithoutAppending reads all partitions. It may miss the latest messages, so its result marks no message as required.
func (r *reader) readWithoutAppending(limit time.Duration) (*check.Topic, error) {
	partitions, err := r.messages.readVisible(r.env.Context(), r.scaled(limit+r.messages.timeToRead()))
	if err != nil {
		return nil, fmt.Errorf("%q: %w", r.name, err)
	}
	return check.Peek(r.history, 0, partitions), nil
}

// readNow is readBack for a read that appends nothing. It is kept in the history, so that it can decide a check.
func (r *reader) readNow() *check.Topic {
	r.report.T.Helper()
	return r.readBack(func(context.Context) (*check.Topic, error) {
		topic, err := r.readWithoutAppending(check.ConsumerLimit)
		if err != nil {
			return nil, err
		}
		return check.Record(r.history, 0, topic.Read.Partitions), nil
	})
}

// reread returns a new read without appending, or the earlier one if that fails.
func (r *reader) reread(earlier *check.Topic) *check.Topic {
	topic, _ := r.readWithoutAppending(bestEffortLimit)
	return cmp.Or(topic, earlier)
}

// withReference retries a step of the reference client until it succeeds. A failure says nothing about the client under
// test.
func (r *reader) withReference(step func(context.Context) error) {
	r.report.T.Helper()
	r.withReferenceFor(0, step)
}

// withReferenceFor is withReference for a step that may need more time while it makes progress.
func (r *reader) withReferenceFor(more time.Duration, step func(context.Context) error) {
	r.report.T.Helper()
	limit := r.scaled(check.ConsumerLimit)
	finalFrom := time.Now()
	if r.phase.hasFault { // A limit that a fault has lowered may take a moment to return.
		finalFrom = finalFrom.Add(r.scaled(settleFor))
	}
	var failingSince time.Time
	wait := poll.Options{Budget: limit + r.scaled(more), Every: workload.PollInterval}
	_, err := poll.Until(r.env.Context(), wait, func(ctx context.Context) error {
		err := step(ctx)
		failingSince = cmp.Or(failingSince, time.Now())
		isFinal := errors.As(err, new(*store.RejectionError)) && !time.Now().Before(finalFrom)
		if isFinal || poll.Since(failingSince) > limit {
			return poll.Stop(err)
		}
		return err
	})
	if err != nil {
		r.waiter.rejectUnfit(err)
		defer r.owners.Judge.WithWitness("", nil)()
		r.report.Conclude(check.ReferenceWorks, evidence.OfHarness(err))
	}
}

// takeWitness makes the reference client the witness until restore is called. Its failure blames the broker, but its
// success says nothing about the client under test. While a fault prevents writes, there is no witness.
func (r *reader) takeWitness() (restore func()) {
	if r.phase.isReadOnly() {
		return r.owners.Judge.WithWitness("", nil)
	}
	return r.owners.Judge.WithWitness("the reference client writes and reads every partition", func(ctx context.Context) error {
		r.owners.Record.Timeline().Add("note",
			"the reference client appends a message to each partition of %q, to see whether the broker works", r.name)
		if _, err := r.messages.Peek(ctx); err != nil {
			return err
		}
		_, err := r.brokerView.committed(ctx)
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

// readForConsumer returns the messages that the consumer has to handle. If an active fault prevents writes, those are
// the messages from before that fault.
func (r *reader) readForConsumer() *check.Topic {
	r.report.T.Helper()
	owners := r.owners
	faults := owners.Faults.All()
	i := slices.IndexFunc(faults, func(f *lifecycle.Injection) bool { return f.IsActive() && f.OfBroker })
	r.phase.preventsWrites = nil
	if i < 0 {
		return r.appendAndRead(r.messages.Read)
	}
	limit := bestEffortLimit
	if r.backend.promises.FailsOver && (faults[i].SparesNodes || !faults[i].HitsNodes) {
		limit = check.ConsumerLimit
	}
	r.noteWrite("appends a message to each partition of %q, to see whether the fault prevents writes")
	wait := poll.Options{Budget: owners.Settings.Scaled(limit), Every: time.Second}
	_, err := poll.Until(r.env.Context(), wait, func(ctx context.Context) error {
		_, err := r.messages.AppendToAll(ctx, 1)
		return err
	})
	if err == nil || r.env.Context().Err() != nil {
		return r.appendAndRead(r.messages.Read)
	}
	r.phase.preventsWrites = faults[i]
	if r.backlogErr != nil {
		defer owners.Judge.WithWitness("", nil)()
		r.report.Conclude(check.ReferenceWorks, evidence.OfHarness(fmt.Errorf("read the backlog before the fault: %w", r.backlogErr)))
		return nil
	}
	if r.backlog == nil {
		owners.Reject("the active fault %q prevents writes to %q, and the consumer had no backlog: "+
			"heal the fault before RequireHandled, or call Append before the fault; %v", faults[i].Name, r.name, err)
	}
	r.env.Note("%s: that prevents writes, so only the messages from before the fault are required", faults[i].Name)
	return check.Record(r.history, 0, r.backlog.Read.Partitions)
}

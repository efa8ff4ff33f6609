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
	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/conformance/workload"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/store"
)

// reader has the reference client, and what it has read before a fault.
type reader struct {
	reference *referenceTopic
	// backlog is the topic as read before the active faults. It is nil unless that read found unhandled messages.
	backlog    *check.Topic
	backlogErr error
}

// appendAndRead is readBack for a read that first appends a message to each partition.
func (fd *feeder) appendAndRead(read func(context.Context) (*check.Topic, error)) *check.Topic {
	fd.report.T.Helper()
	fd.noteWrite("appends a message to each partition of %q, and reads up to it")
	return fd.readBack(read)
}

// readBack retries read until it succeeds. It returns nil if the reference client has failed and the case continues.
func (fd *feeder) readBack(read func(context.Context) (*check.Topic, error)) *check.Topic {
	fd.report.T.Helper()
	var topic atomic.Pointer[check.Topic]
	fd.withReferenceFor(fd.reference.timeToRead(), func(ctx context.Context) error {
		result, err := read(ctx)
		topic.Store(result)
		return err
	})
	fd.rejectExcess()
	return topic.Load()
}

// readWithoutAppending reads all partitions. It may miss the latest messages, so its result marks no message as required.
func (fd *feeder) readWithoutAppending[D ~int64](limit D) (*check.Topic, error) {
	partitions, err := fd.reference.readVisible(fd.env.Context(), fd.scaled(limit)+fd.scaled(fd.reference.timeToRead()))
	if err != nil {
		return nil, fmt.Errorf("%q: %w", fd.name, err)
	}
	return check.Peek(fd.history, 0, partitions), nil
}

// readNow is readBack for a read that appends nothing. It is kept in the history, so that it can decide a check.
func (fd *feeder) readNow() *check.Topic {
	fd.report.T.Helper()
	return fd.readBack(func(context.Context) (*check.Topic, error) {
		topic, err := fd.readWithoutAppending(check.ConsumerLimit)
		if err != nil {
			return nil, err
		}
		return check.Record(fd.history, 0, topic.Read.Partitions), nil
	})
}

// reread returns a new read without appending, or the earlier one if that fails.
func (fd *feeder) reread(earlier *check.Topic) *check.Topic {
	topic, _ := fd.readWithoutAppending(waits.BestEffort)
	return cmp.Or(topic, earlier)
}

// withReference retries a step of the reference client until it succeeds. A failure says nothing about the client under
// test.
func (fd *feeder) withReference(step func(context.Context) error) {
	fd.report.T.Helper()
	fd.withReferenceFor(0, step)
}

// withReferenceFor is withReference for a step that may need more time while it makes progress.
func (fd *feeder) withReferenceFor(more time.Duration, step func(context.Context) error) {
	fd.report.T.Helper()
	limit := fd.scaled(check.ConsumerLimit)
	finalFrom := time.Now()
	if fd.hasFault { // A limit that a fault has lowered may take a moment to return.
		finalFrom = finalFrom.Add(fd.scaled(waits.Settle))
	}
	var failingSince time.Time
	wait := poll.Options{Budget: limit + fd.scaled(more), Every: workload.PollInterval}
	_, err := poll.Until(fd.env.Context(), wait, func(ctx context.Context) error {
		err := step(ctx)
		failingSince = cmp.Or(failingSince, time.Now())
		isFinal := errors.As(err, new(*store.RejectionError)) && !time.Now().Before(finalFrom)
		if isFinal || poll.Since(failingSince) > limit {
			return poll.Stop(err)
		}
		return err
	})
	if err != nil {
		fd.rejectUnfit(err)
		defer fd.owners.Judge.WithWitness("", nil)()
		fd.report.Conclude(check.ReferenceWorks, evidence.OfHarness(err))
	}
}

// takeWitness makes the reference client the witness until restore is called. Its failure blames the broker, but its
// success says nothing about the client under test. While a fault prevents writes, there is no witness.
func (fd *feeder) takeWitness() (restore func()) {
	if fd.isReadOnly() {
		return fd.owners.Judge.WithWitness("", nil)
	}
	return fd.owners.Judge.WithWitness("the reference client writes and reads every partition", func(ctx context.Context) error {
		fd.owners.Record.Timeline().Add("note",
			"the reference client appends a message to each partition of %q, to see whether the broker works", fd.name)
		if _, err := fd.reference.Peek(ctx); err != nil {
			return err
		}
		_, err := fd.committed(ctx)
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

func hasDeliveries(s *history.State) bool {
	for id := range s.All().IDs() {
		if isDelivered, _, _ := s.Progress(id); isDelivered {
			return true
		}
	}
	return false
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
func (fd *feeder) readForConsumer() *check.Topic {
	fd.report.T.Helper()
	owners := fd.owners
	faults := owners.Faults.All()
	i := slices.IndexFunc(faults, func(f *lifecycle.Injection) bool { return f.IsActive() && f.OfBroker })
	fd.preventsWrites = nil
	if i < 0 {
		return fd.appendAndRead(fd.reference.Read)
	}
	limit := time.Duration(waits.BestEffort)
	if fd.traits.FailsOver && (faults[i].SparesNodes || !faults[i].HitsNodes) {
		limit = check.ConsumerLimit
	}
	fd.noteWrite("appends a message to each partition of %q, to see whether the fault prevents writes")
	wait := poll.Options{Budget: owners.Settings.Scaled(limit), Every: waits.AtTopic}
	_, err := poll.Until(fd.env.Context(), wait, func(ctx context.Context) error {
		_, err := fd.reference.AppendToAll(ctx, 1)
		return err
	})
	if err == nil || fd.env.Context().Err() != nil {
		return fd.appendAndRead(fd.reference.Read)
	}
	fd.preventsWrites = faults[i]
	if fd.backlogErr != nil {
		defer owners.Judge.WithWitness("", nil)()
		fd.report.Conclude(check.ReferenceWorks, evidence.OfHarness(fmt.Errorf("read the backlog before the fault: %w", fd.backlogErr)))
		return nil
	}
	if fd.backlog == nil {
		owners.Reject("the active fault %q prevents writes to %q, and the consumer had no backlog: "+
			"heal the fault before RequireHandled, or call Append before the fault; %v", faults[i].Name, fd.name, err)
	}
	fd.env.Note("%s: that prevents writes, so only the messages from before the fault are required", faults[i].Name)
	return check.Record(fd.history, 0, fd.backlog.Read.Partitions)
}

// rejectUnfit ends the case if an error says that the broker does not take the messages of its Spec.
func (fd *feeder) rejectUnfit(err error) {
	if rejection, is := errors.AsType[*store.RejectionError](err); is {
		fd.report.T.Helper()
		fd.owners.Reject("the broker rejects the reference client's message to %q: %v", fd.name, rejection)
	}
}

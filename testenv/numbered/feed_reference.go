package numbered

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/conformance/workload"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/store"
)

const (
	// The reference client's time limits allow for so few messages and bytes in a second.
	minMessageRate, minByteRate = 1000, 1 << 20
	// appendStep is how many messages Append numbers at a time, and so the most that it replaces after a failure.
	appendStep = store.Backlog
)

// referenceTopic is the topic as the reference client writes and reads it. Unlike those of a claim, its reads fetch only what is
// new. It is safe for concurrent use.
type referenceTopic struct {
	*workload.Topic
	mirror *mirror
	// mayCompact reports whether the broker may remove messages between others.
	mayCompact func() bool
	// isAtRisk says that a fault has begun which may change what the broker stores.
	isAtRisk atomic.Bool
	// valueBytes is the size of a usual value.
	valueBytes int
}

// newReferenceTopic returns the topic of a store. healthy is the number of a message that is not poison.
func newReferenceTopic(s pacedStore, healthy string) *referenceTopic {
	r := &referenceTopic{
		Topic:      &workload.Topic{Store: s, History: s.history, Base: s.numberBase},
		mirror:     newMirror(s.backend, s.history, s.traits.Partitions, s.keyOfID),
		mayCompact: s.mayCompact, valueBytes: len(s.form.Stored(healthy)),
	}
	r.SetPartitions(s.traits.Partitions)
	return r
}

// Read appends a message to each partition, reads up to it, and keeps the result in the history.
func (r *referenceTopic) Read(ctx context.Context) (*check.Topic, error) {
	return r.readToEnd(ctx, check.Record)
}

// Peek is like Read, but its result is not kept for the checks.
func (r *referenceTopic) Peek(ctx context.Context) (*check.Topic, error) {
	return r.readToEnd(ctx, check.Peek)
}

func (r *referenceTopic) readToEnd(
	ctx context.Context, result func(*history.History, int, [][]history.Stored) *check.Topic,
) (*check.Topic, error) {
	asOf := r.History.Now()
	last, err := r.AppendToAll(ctx, 1)
	if err != nil {
		return nil, err
	}
	now := r.era()
	partitions, err := store.ReadEach(ctx, len(last), func(ctx context.Context, p int) ([]history.Stored, error) {
		return r.readPartition(ctx, p, r.History.Promises().Value(last[p]), now)
	})
	if err != nil {
		return nil, evidence.OfHarness(err)
	}
	return result(r.History, asOf, partitions), nil
}

// readVisible returns the records that the partitions show now. The time limit applies to each partition.
func (r *referenceTopic) readVisible(ctx context.Context, limit time.Duration) ([][]history.Stored, error) {
	now := r.era()
	return store.ReadEach(ctx, r.Partitions(), func(ctx context.Context, p int) ([]history.Stored, error) {
		ctx, cancel := poll.WithTimeout(ctx, limit)
		defer cancel()
		return r.readPartition(ctx, p, "", now)
	})
}

func (r *referenceTopic) readPartition(ctx context.Context, partition int, last string, now era) ([]history.Stored, error) {
	records, err := r.mirror.read(ctx, partition, last, now)
	if err != nil {
		return nil, fmt.Errorf("read partition %d: %w", partition, err)
	}
	return records, nil
}

// era changes at the beginning and the end of each fault, from the first one on that may change what the broker stores.
func (r *referenceTopic) era() era {
	switch {
	case r.mayCompact():
		return noEra
	case r.isAtRisk.Load():
		return era(r.History.Query(func(s *history.State) int { return s.FaultAt }))
	}
	return 0
}

// timeFor returns how much longer a step may take because it writes or reads that many messages.
func (r *referenceTopic) timeFor(messages int) time.Duration {
	return time.Duration(messages/minMessageRate+messages*r.valueBytes/minByteRate) * time.Second
}

// timeToRead is timeFor all messages.
func (r *referenceTopic) timeToRead() time.Duration { return r.timeFor(r.History.Len()) }

// appending returns a step that appends n messages to each partition. After a failure, it appends only those that are missing.
func (r *referenceTopic) appending(n int) func(context.Context) error {
	appended := make([]int, r.Partitions())
	return func(ctx context.Context) error {
		return store.EachPartition(len(appended), func(p int) error {
			for appended[p] < n {
				messages := r.Issue(history.Reference, min(appendStep, n-appended[p]))
				if err := r.AppendTo(ctx, p, messages); err != nil {
					return err
				}
				appended[p] += messages.N
			}
			return nil
		})
	}
}

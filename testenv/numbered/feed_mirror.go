package numbered

import (
	"context"
	"errors"
	"slices"
	"sort"

	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/store"
)

// mirror keeps what the reference client has read of a topic, so that a further read fetches only what is new. It is safe for
// concurrent use.
//
// A read must also show the messages that have left the topic. A partition is therefore read anew if its start has moved, if
// it no longer has the last message that was read, or if the caller knows a reason for other changes.
type mirror struct {
	log     store.Log
	history *history.History
	// keyOf returns the key within which a message is ordered.
	keyOf func(history.ID) string
	// partitions has a channel for each partition, which holds its copy while no read uses it.
	partitions []chan partitionCopy
}

// partitionCopy is the result of the latest read of a partition. Its records are shared with earlier reads, and never change.
type partitionCopy struct {
	records []history.Stored
	texts   history.SharedTexts
	// start is the result of [store.Log.Start] before the read, and settled that of [store.Log.ScanFrom].
	start, settled int64
	era            era
}

// era identifies a period in which messages can leave a partition only at its start or its end.
type era int

// noEra is the era of a topic from which any message may leave at any time.
const noEra era = -1

func newMirror(log store.Log, h *history.History, partitions int, keyOf func(history.ID) string) *mirror {
	m := &mirror{log: log, history: h, keyOf: keyOf, partitions: make([]chan partitionCopy, partitions)}
	for p := range m.partitions {
		m.partitions[p] = make(chan partitionCopy, 1)
		m.partitions[p] <- partitionCopy{}
	}
	return m
}

// read returns the records of a partition, at least up to the value last, which may be empty.
func (m *mirror) read(ctx context.Context, partition int, last string, now era) ([]history.Stored, error) {
	var known partitionCopy
	select {
	case <-ctx.Done():
		return nil, ctx.Err()
	case known = <-m.partitions[partition]:
	}
	defer func() { m.partitions[partition] <- known }()
	start, err := m.log.Start(ctx, partition)
	if err != nil && ctx.Err() != nil {
		return nil, err
	}
	if err != nil { // Pulsar reports the start through its admin API, which a read does not need.
		now = noEra
	}
	next := partitionCopy{start: start, era: now}
	if now != noEra && now == known.era && start == known.start {
		next.records = known.records
		next.texts = known.texts
		next.settled = known.settled
	}
	if err := m.update(ctx, partition, last, &next); err != nil {
		return nil, err
	}
	known = next
	return slices.Clip(known.records), nil
}

// update brings a copy up to date. It reads from the last settled offset on, whose records show that the partition is the same.
func (m *mirror) update(ctx context.Context, partition int, last string, c *partitionCopy) error {
	if from := c.resumption(); from > 0 {
		known := m.withRoom(c.records)
		c.records = known[len(known):]                            // No earlier read has this part.
		isAhead := !slices.ContainsFunc(known[:from], m.is(last)) // A concurrent read may have passed it.
		switch err := m.scan(ctx, partition, known[from].Offset, seq.When(isAhead, last), c); {
		case err == nil && len(c.records) > 0 && isSame(c.records[0], known[from]):
			c.records = continued(known, from, c.records)
			return nil
		case err != nil && !errors.Is(err, store.ErrShortened):
			return err
		}
	}
	c.records = m.withRoom([]history.Stored{})
	c.texts = history.SharedTexts{}
	return m.scan(ctx, partition, 0, last, c)
}

// withRoom returns records with the capacity for an even share of all messages, because growing a slice of millions step by step
// would double its memory.
func (m *mirror) withRoom(records []history.Stored) []history.Stored {
	share := m.history.Len() / len(m.partitions)
	if cap(records) >= share {
		return records
	}
	return append(make([]history.Stored, 0, share*21/20), records...)
}

func (m *mirror) is(value string) func(history.Stored) bool {
	id := m.history.Stored(0, value).ID
	return func(r history.Stored) bool { return id != 0 && r.ID == id }
}

// resumption returns the index of the first record with the last settled offset, or zero.
func (c *partitionCopy) resumption() int {
	settled := sort.Search(len(c.records), func(i int) bool { return c.records[i].Offset >= c.settled })
	from := max(0, settled-1)
	for from > 0 && c.records[from-1].Offset == c.records[from].Offset { // The messages of a Pulsar batch share an offset.
		from--
	}
	return from
}

func (m *mirror) scan(ctx context.Context, partition int, from int64, last string, c *partitionCopy) (err error) {
	c.settled, err = m.log.ScanFrom(ctx, partition, from, last, func(r store.Record) {
		record := m.history.Stored(r.Offset, r.Value)
		texts := record.Texts()
		texts.Key = r.Key
		texts.OrderKey = m.keyOf(record.ID)
		c.records = append(c.records, c.texts.Add(record, texts))
	})
	m.history.Promises().Sort(c.records)
	return err
}

func isSame(a, b history.Stored) bool {
	return a.Offset == b.Offset && a.ID == b.ID && a.Texts() == b.Texts()
}

// continued returns the known records, with the fresh ones in place of those from an index on.
func continued(known []history.Stored, from int, fresh []history.Stored) []history.Stored {
	overlap := known[from:]
	if len(fresh) >= len(overlap) && slices.EqualFunc(overlap, fresh[:len(overlap)], isSame) {
		return append(known, fresh[len(overlap):]...)
	}
	return slices.Concat(known[:from], fresh) // A transaction has been committed between the known records.
}

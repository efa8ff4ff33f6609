package numbered

import (
	"context"
	"errors"
	"math"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/store"
)

// memoryLog is one partition.
type memoryLog struct {
	store.Topic
	history *history.History
	records []store.Record
	start   int64
	// open has the records of an open transaction.
	open     []store.Record
	startErr error
	// scanned counts the records that were read.
	scanned int
}

func (l *memoryLog) newRecord(offset int64) store.Record {
	return store.Record{Offset: offset, Value: l.history.Send(history.Reference, 1).First.String()}
}

func (l *memoryLog) add(offsets ...int64) {
	for _, offset := range offsets {
		l.records = append(l.records, l.newRecord(offset))
	}
}

func (l *memoryLog) Start(context.Context, int) (int64, error) { return l.start, l.startErr }

func (l *memoryLog) ScanFrom(_ context.Context, _ int, from int64, _ string, read func(store.Record)) (int64, error) {
	if from > 0 && !slices.ContainsFunc(l.records, func(r store.Record) bool { return r.Offset >= from }) {
		return 0, store.ErrShortened
	}
	for _, r := range l.records {
		if r.Offset >= from {
			l.scanned++
			read(r)
		}
	}
	if len(l.open) > 0 {
		return l.open[0].Offset, nil
	}
	return math.MaxInt64, nil
}

func TestMirrorReturnsWhatAWholeReadWould(t *testing.T) {
	removeOne := func(l *memoryLog) { l.records = slices.Delete(l.records, 1, 2) }
	for name, tt := range map[string]struct {
		// The partition has the offsets 0 to 4 before prepare. The first read follows prepare, and the second follows change.
		prepare, change func(*memoryLog)
		first, second   era
		// scanned is how many records the second read fetches.
		scanned int
	}{
		"nothing new": {change: func(*memoryLog) {}, scanned: 1},
		"new records": {change: func(l *memoryLog) { l.add(5, 6) }, scanned: 3},
		"a batch at the end": {
			prepare: func(l *memoryLog) { l.add(5, 5, 5) }, change: func(l *memoryLog) { l.add(6) }, scanned: 4,
		},
		"a transaction between known records": {
			prepare: func(l *memoryLog) {
				l.open = []store.Record{l.newRecord(5)}
				l.add(6, 7)
			},
			change: func(l *memoryLog) {
				l.records = append(l.records, l.open...)
				l.open = nil
			},
			scanned: 4,
		},
		"retention": {scanned: 3, change: func(l *memoryLog) {
			l.records = l.records[2:]
			l.start = 2
		}},
		"an unknown start": {scanned: 3, change: func(l *memoryLog) {
			l.records = l.records[2:]
			l.startErr = errors.New("no admin API")
		}},
		"a truncation": {change: func(l *memoryLog) { l.records = l.records[:3] }, scanned: 3},
		"a new topic with the same offsets": {scanned: 2 + 6, change: func(l *memoryLog) {
			l.records = nil
			l.add(0, 1, 2, 3, 4, 5)
		}},
		"a loss in a fault": {change: removeOne, second: 7, scanned: 4},
		"a compaction":      {change: removeOne, first: noEra, second: noEra, scanned: 4},
	} {
		t.Run(name, func(t *testing.T) {
			l := &memoryLog{history: history.New(history.Promises{})}
			read := func(m *mirror, now era) []history.Stored {
				records, err := m.read(t.Context(), 0, "", now)
				require.NoError(t, err)
				return records
			}
			noKey := func(history.ID) string { return "" }
			m := newMirror(l, l.history, 1, noKey)
			l.add(0, 1, 2, 3, 4)
			if tt.prepare != nil {
				tt.prepare(l)
			}
			first := read(m, tt.first)
			saved := slices.Clone(first)
			tt.change(l)
			l.scanned = 0
			second := read(m, tt.second)
			assert.Equal(t, tt.scanned, l.scanned)
			assert.Equal(t, read(newMirror(l, l.history, 1, noKey), 0), second)
			assert.Equal(t, saved, first, "an earlier read does not change")
		})
	}
}

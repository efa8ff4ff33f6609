// Package store accesses one topic and one group through each broker's reference client. The suites' drivers and package
// numbered share it. No connection passes through the links.
package store

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/clientcall"
	"github.com/brokerfault/brokerfault/testenv/internal/kafka/reference"
)

// KafkaClient returns a reference client that is closed when the test ends. It is idempotent where the brokers allow
// that, because a duplicate could hide that a consumer has skipped one of the copies.
func KafkaClient(env *testenv.Env, k *testenv.Kafka) *reference.Client {
	client := &reference.Client{Brokers: k.AdminAddresses, Legacy: k.Before(0, 10), Idempotent: !k.Before(0, 11)}
	env.CloseAtEnd("the reference client", client.Close)
	return client
}

// Keys returns the key with which a value is appended. A nil Keys or an empty result means no key.
type Keys func(value string) string

func (k Keys) of(value string) string {
	if k == nil {
		return ""
	}
	return k(value)
}

// Headers returns the headers or properties with which a value is appended. A nil Headers means none.
type Headers func(value string) map[string]string

// of returns pairs of a name and a value, sorted by name.
func (h Headers) of(value string) (pairs [][2]string) {
	if h == nil {
		return nil
	}
	all := h(value)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		pairs = append(pairs, [2]string{name, all[name]})
	}
	return pairs
}

// Kafka is a topic and a consumer group.
type Kafka struct {
	Client       *reference.Client
	Topic, Group string
	Form         clientcall.Form
	Keys         Keys
	Headers      Headers
}

func (s Kafka) String() string { return fmt.Sprintf("topic %q, group %q", s.Topic, s.Group) }

// Append implements workload.Store.
func (s Kafka) Append(ctx context.Context, partition int, values []string) error {
	_, err := s.AppendAt(ctx, partition, values)
	return err
}

// AppendAt is like Append, and returns the offsets of the values that it has stored. An offset is negative if the
// broker has not reported it.
func (s Kafka) AppendAt(ctx context.Context, partition int, values []string) (offsets []int64, err error) {
	records := make([]reference.Record, len(values))
	for i, v := range values {
		records[i].Value = s.Form.Stored(v)
		if key := s.Keys.of(v); key != "" {
			records[i].Key = []byte(key)
		}
		for _, h := range s.Headers.of(v) {
			records[i].Headers = append(records[i].Headers, kmsg.Header{Key: h[0], Value: []byte(h[1])})
		}
	}
	return s.appendBatches(ctx, partition, records)
}

// AppendRecords stores records in batches that stay below the broker's size limit, however the client encodes values.
func (s Kafka) AppendRecords(ctx context.Context, partition int, records []reference.Record) error {
	_, err := s.appendBatches(ctx, partition, records)
	return err
}

func (s Kafka) appendBatches(ctx context.Context, partition int, records []reference.Record) (offsets []int64, _ error) {
	for batch := range slices.Chunk(records, 500) {
		receipt, err := s.Client.AppendAt(ctx, s.Topic, partition, batch)
		if err != nil {
			return offsets, err
		}
		for i := range int64(len(batch)) {
			if receipt.Offset < 0 {
				offsets = append(offsets, receipt.Offset)
			} else {
				offsets = append(offsets, receipt.Offset+i)
			}
		}
	}
	return offsets, nil
}

// Read implements workload.Store.
func (s Kafka) Read(ctx context.Context, partition int, last string) (records []Record, err error) {
	err = s.Scan(ctx, partition, last, func(r Record) { records = append(records, r) })
	slices.SortFunc(records, func(a, b Record) int { return cmp.Compare(a.Offset, b.Offset) })
	return records, err
}

// Scan is a [ScanFunc].
func (s Kafka) Scan(ctx context.Context, partition int, last string, read func(Record)) error {
	hasLast := last == ""
	_, err := s.Survey(ctx, partition, func(r Record) {
		hasLast = hasLast || r.Value == last
		read(r)
	})
	if err == nil && !hasLast { // The high watermark of a new leader may lag.
		return fmt.Errorf("record %.20s is not readable", last)
	}
	return err
}

// Survey is like Scan, and returns the offsets that have no record.
func (s Kafka) Survey(ctx context.Context, partition int, read func(Record)) (reference.Layout, error) {
	markerWait := 15 * time.Second
	if deadline, ok := ctx.Deadline(); ok {
		markerWait = min(markerWait, time.Until(deadline)/4)
	}
	return s.Client.Scan(ctx, s.Topic, partition, markerWait, func(r reference.Record) {
		read(Record{Offset: r.Offset, Value: s.Form.Value(r.Value), Key: string(r.Key)})
	})
}

// Committed returns the group's committed offset of each partition, or -1 where it has none.
func (s Kafka) Committed(ctx context.Context, partitions int) ([]int64, error) {
	return s.Client.Committed(ctx, s.Group, s.Topic, partitions)
}

// ScanFunc calls read for each record that a store's Read would return, and does not keep them. The records of a Kafka
// transaction arrive when it commits, so offsets may decrease.
type ScanFunc func(ctx context.Context, partition int, last string, read func(Record)) error

// Record is a stored value. Offsets do not decrease within a partition.
type Record struct {
	Offset int64
	Value  string
	// Key is empty if the record has none, or if keys do not choose partitions.
	Key string
}

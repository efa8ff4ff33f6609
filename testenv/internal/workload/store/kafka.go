package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/kafka"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/kafka/reference"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// KafkaClient returns a reference client that is closed when the test ends. It is idempotent where the brokers allow
// that, because a duplicate could hide that a consumer has skipped one of the copies.
func KafkaClient(env *testenv.Env, k *testenv.Kafka) *reference.Client {
	client := &reference.Client{Brokers: k.AdminAddresses, Legacy: k.Before(0, 10), Idempotent: !k.Before(0, 11)}
	env.CloseAtEnd("the reference client", client.Close)
	return client
}

// Kafka is a [Topic] with a consumer group or a share group.
type Kafka struct {
	Broker       *testenv.Kafka
	Client       *reference.Client
	Topic, Group string
	Encoding
	// Batch is the most records in one request. Zero means 500.
	Batch int
	// Age is how far in the past the timestamps of new records are.
	Age time.Duration
	// GroupType caches the group's protocol type once the group has had a member. It is nil if the group cannot be a
	// share group.
	GroupType *atomic.Value
}

func (s Kafka) String() string { return fmt.Sprintf("topic %q, group %q", s.Topic, s.Group) }

// Append implements [Topic].
func (s Kafka) Append(ctx context.Context, partition int, values []string) error {
	_, err := s.AppendAt(ctx, partition, values)
	return err
}

// AppendAt is like Append, and returns the offsets of the values that it has stored. An offset is negative if the
// broker has not reported it.
func (s Kafka) AppendAt(ctx context.Context, partition int, values []string) (offsets []int64, err error) {
	err = appendBatches(s.Encoding, values, cmp.Or(s.Batch, 500), s.recordOf, func(batch []reference.Record) error {
		receipt, err := s.Client.AppendAt(ctx, s.Topic, partition, batch)
		if err != nil {
			return kafkaRejection(err)
		}
		for i := range int64(len(batch)) {
			if receipt.Offset < 0 {
				offsets = append(offsets, receipt.Offset)
			} else {
				offsets = append(offsets, receipt.Offset+i)
			}
		}
		return nil
	})
	return offsets, err
}

// kafkaRejection adds the remedy to the error of a batch that Kafka does not take, and returns any other error unchanged.
func kafkaRejection(err error) error {
	switch {
	case errors.Is(err, kerr.MessageTooLarge):
		return tooLarge(err, "message.max.bytes")
	case errors.Is(err, kerr.RecordListTooLarge):
		return tooLarge(err, "log.segment.bytes")
	case errors.Is(err, kerr.InvalidRecord):
		return &RejectionError{Cause: err, Remedy: "set Keys if the topic is compacted, and Encode if the broker validates values"}
	case errors.Is(err, kerr.InvalidTimestamp):
		return &RejectionError{Cause: err, Remedy: "compare the broker's clock with this machine's, and see its message.timestamp limits"}
	}
	return err
}

// Records returns the records that are stored for values.
func (s Kafka) Records(values []string) []reference.Record {
	return seq.Map(values, func(value string) reference.Record { return s.recordOf(s.encode(value)) })
}

func (s Kafka) recordOf(m message) reference.Record {
	r := reference.Record{Value: m.value, Age: s.Age}
	if m.key != "" {
		r.Key = []byte(m.key)
	}
	for _, h := range m.headers {
		r.Headers = append(r.Headers, kmsg.Header{Key: h[0], Value: []byte(h[1])})
	}
	return r
}

// Start implements [Log].
func (s Kafka) Start(ctx context.Context, partition int) (int64, error) {
	return s.Client.Start(ctx, s.Topic, partition)
}

// Scan implements [Topic].
func (s Kafka) Scan(ctx context.Context, partition int, last string, read func(Record)) error {
	_, err := s.ScanFrom(ctx, partition, 0, last, read)
	return err
}

// ScanFrom implements [Log].
func (s Kafka) ScanFrom(ctx context.Context, partition int, from int64, last string, read func(Record)) (int64, error) {
	hasLast := last == ""
	layout, err := s.survey(ctx, partition, from, func(r Record) {
		hasLast = hasLast || r.Value == last
		read(r)
	})
	switch {
	case err != nil || hasLast:
		return layout.Unsettled, err
	case from > 0:
		return 0, ErrShortened
	}
	return 0, fmt.Errorf("record %.20s is not readable", last) // The high watermark of a new leader may lag.
}

// Survey is like Scan, and returns the offsets that have no record.
func (s Kafka) Survey(ctx context.Context, partition int, read func(Record)) (reference.Layout, error) {
	return s.survey(ctx, partition, 0, read)
}

func (s Kafka) survey(ctx context.Context, partition int, from int64, read func(Record)) (reference.Layout, error) {
	markerWait := 15 * time.Second
	if deadline, ok := ctx.Deadline(); ok {
		markerWait = min(markerWait, time.Until(deadline)/4)
	}
	return s.Client.Scan(ctx, s.Topic, partition, from, markerWait, s.decoding(read))
}

// Follow implements [Topic].
func (s Kafka) Follow(ctx context.Context, partition int, at *Cursor, read func(Record)) error {
	return s.Client.Follow(ctx, s.Topic, partition, &at.kafka, s.decoding(read))
}

func (s Kafka) decoding(read func(Record)) func(reference.Record) {
	return func(r reference.Record) { read(s.record(r.Offset, string(r.Key), r.Value)) }
}

// Committed returns the group's committed offsets, or the start offsets of a share group.
func (s Kafka) Committed(ctx context.Context, partitions int) ([]int64, error) {
	if s.GroupType != nil && s.GroupType.Load() == nil {
		if kind, _ := s.Client.ProtocolType(ctx, s.Group); kind != "" { // After an error, the next call retries.
			s.GroupType.Store(kind)
		}
	}
	if s.HidesDelivered() {
		return s.Client.ShareStarts(ctx, s.Group, s.Topic, partitions)
	}
	return s.Client.Committed(ctx, s.Group, s.Topic, partitions)
}

// Members implements [Topic]. It asks through the cluster, whose faults need the group's assignor once the group is empty.
func (s Kafka) Members(ctx context.Context) ([]string, error) {
	g, err := hooks.OfKafka(s.Broker).Describe(ctx, s.Group)
	return g.Members, err
}

// Withholds describes a broker that computes the assignments, and gives the consumer no partition.
func (s Kafka) Withholds(ctx context.Context, _ int) (string, error) {
	g, err := s.Client.Describe(ctx, s.Group)
	isSubscribed := slices.Contains(g.Topics, s.Topic) && g.Clients > 0
	if g.ServerSide && isSubscribed && g.Owned == 0 {
		return "the consumer is a member of its group, and the broker has assigned it no partition", nil
	}
	return "", err
}

// Promises implements [Topic].
func (s Kafka) Promises() Promises {
	return Promises{Deduplicates: !s.Broker.Before(0, 11), KeepsCommits: true, FailsOver: true}
}

// HidesDelivered reports whether Committed has found the group to be a share group.
func (s Kafka) HidesDelivered() bool { return s.GroupType != nil && s.GroupType.Load() == "share" }

// Retention returns the topic's clean-up policy with its limits, or nil if no broker reports them.
func (s Kafka) Retention(ctx context.Context) map[string]string {
	for _, address := range s.Broker.AdminAddresses() {
		if config, err := kafka.DescribeTopicConfigs(ctx, address, s.Broker.Version(), s.Topic); err == nil {
			deletes := strings.Contains(config["cleanup.policy"], "delete")
			maps.DeleteFunc(config, func(name, _ string) bool {
				isLimit := name == "retention.ms" || name == "retention.bytes"
				isRelevant := name == "cleanup.policy" || deletes && isLimit
				return !isRelevant
			})
			return config
		}
	}
	return nil
}

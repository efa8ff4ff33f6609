package kafkatest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/conformance"
	"github.com/brokerfault/brokerfault/testenv/internal/kafka/reference"
)

// driver is the reference client for one topic and one group.
type driver struct {
	*fixture
	topic, group string
	offered      offeredTopic
	reference    *reference.Client
	// pinned has the replicas of every partition. Nil spreads the leaders, shifted by moves.
	pinned []int
	moves  int
	// unreplicated gives the partitions that are not pinned no followers.
	unreplicated bool
	// consumerSeed is the broker whose address the consumer gets first. With oneSeed, the producer gets only that of broker 1.
	consumerSeed int
	oneSeed      bool
	// backdated gives new records timestamps of the past.
	backdated atomic.Bool
	// assignor is the latest one that the group was seen to use.
	assignor string
	// send is that of the client's latest producer.
	send atomic.Pointer[Send]
	// requested lists the topics that the client has asked for. It is nil unless the client is slow to start.
	requested    func() []string
	watchedSince time.Time
}

func (d *driver) Links() *testenv.Broker { return d.kafka.Broker }

func (d *driver) String() string { return fmt.Sprintf("topic %q, group %q", d.topic, d.group) }

// Size has bursts that exceed the default queues of most clients. The claim "buffers-full" is for the others.
func (d *driver) Size() (partitions, burst int) { return 3, 12288 }

// placement returns the replicas of a partition, its leader first.
func (d *driver) placement(partition int) []int {
	if d.pinned != nil {
		return d.pinned
	}
	replicas := d.replicas(d.next(partition + d.moves))
	if d.unreplicated {
		return replicas[:1]
	}
	return replicas
}

func (d *driver) placements(partitions int) [][]int {
	all := make([][]int, partitions)
	for p := range all {
		all[p] = d.placement(p)
	}
	return all
}

func (d *driver) CreateTopic(ctx context.Context, partitions int) error {
	return d.kafka.CreateTopicOn(ctx, d.topic, d.placements(partitions)...)
}

// records returns values as the client under test would store them.
func (d *driver) records(values []string) []reference.Record {
	records := make([]reference.Record, len(values))
	for i, v := range values {
		if records[i].Value = d.client.form().Stored(v); d.client.Key != nil {
			records[i].Key = []byte(d.client.Key(v))
		}
		if d.backdated.Load() {
			records[i].Age = time.Hour
		}
	}
	return records
}

func (d *driver) Append(ctx context.Context, partition int, values []string) error {
	// A batch must stay below the broker's size limit, however the client encodes values.
	for batch := range slices.Chunk(d.records(values), 500) {
		if _, err := d.reference.Append(ctx, d.topic, partition, batch); err != nil {
			return err
		}
	}
	return nil
}

func (d *driver) Read(ctx context.Context, partition int, last string) (records []conformance.Record, err error) {
	markerWait := 15 * time.Second
	if deadline, ok := ctx.Deadline(); ok {
		markerWait = min(markerWait, time.Until(deadline)/4)
	}
	all, err := d.reference.Read(ctx, d.topic, partition, markerWait)
	for _, r := range all {
		records = append(records, conformance.Record{Offset: r.Offset, Value: d.client.form().Value(r.Value), Key: string(r.Key)})
	}
	// The high watermark of a new leader may lag.
	if err == nil && !slices.ContainsFunc(records, func(r conformance.Record) bool { return r.Value == last }) {
		err = fmt.Errorf("record %.20s is not readable", last)
	}
	return records, err
}

func (d *driver) Committed(ctx context.Context, partitions int) ([]int64, error) {
	return d.reference.Committed(ctx, d.group, d.topic, partitions)
}

// requireAcks ends a claim about produce responses as not run if the running producer has had none.
func (d *driver) requireAcks() {
	if d.kafka.Answers(kmsg.Produce.Int16()) == 0 {
		d.env.Unsupported("the producer asks for no acknowledgements (acks=0), so it gets no responses")
	}
}

func (d *driver) Lose(kind conformance.Frames) testenv.Fault {
	if kind == conformance.Acks {
		d.requireAcks()
	}
	return d.kafka.Lose(map[conformance.Frames]testenv.KafkaFrames{
		conformance.Acks:       testenv.KafkaResponses(kmsg.Produce.Int16()),
		conformance.Deliveries: testenv.KafkaResponses(kmsg.Fetch.Int16()),
		conformance.Commits:    testenv.KafkaRequests(d.commitKey().Int16()),
	}[kind])
}

// commitKey returns the request with which the client has committed so far.
func (d *driver) commitKey() kmsg.Key {
	if d.kafka.Requests(kmsg.TxnOffsetCommit.Int16()) > 0 {
		return kmsg.TxnOffsetCommit
	}
	return kmsg.OffsetCommit
}

func (d *driver) Lookups() int {
	n := 0
	for _, key := range []kmsg.Key{kmsg.Metadata, kmsg.FindCoordinator, kmsg.JoinGroup, kmsg.OffsetFetch, kmsg.InitProducerID} {
		n += d.kafka.Requests(key.Int16())
	}
	return n
}

func (d *driver) Ping(ctx context.Context) { d.reference.Ping(ctx) }

func (d *driver) MoveLeaders(partitions int) testenv.Fault {
	d.moves++
	return d.lead(d.topic, d.placements(partitions))
}

// lead reorders the replicas of each partition (KIP-455) and elects the preferred leaders.
func (d *driver) lead(topic string, placements [][]int) testenv.Fault {
	return testenv.Fault{
		Name: "every partition gets another leader",
		Apply: func(ctx context.Context) error {
			return d.reference.Reassign(ctx, topic, 0, placements...)
		},
		// An election has no effect until the reassignment is complete, so it is repeated.
		Bites: func(ctx context.Context) error {
			rejected := d.reference.Elect(ctx, topic, reference.UpTo(len(placements))...)
			for p, replicas := range placements {
				if leader, err := d.kafka.Leader(ctx, topic, p); err != nil {
					return err
				} else if leader != replicas[0] {
					return errors.Join(fmt.Errorf("broker %d still leads partition %d", leader, p), rejected)
				}
			}
			return nil
		},
	}
}

func (d *driver) Grow(ctx context.Context, partitions int) error {
	return d.reference.Grow(ctx, d.topic, partitions)
}

func (d *driver) FailRefreshes() testenv.Fault {
	return d.kafka.Lose(testenv.KafkaRequests(kmsg.Metadata.Int16()))
}

func (d *driver) Transact(ctx context.Context, byPartition [][]string, commit bool) error {
	records := make([][]reference.Record, len(byPartition))
	for p, values := range byPartition {
		records[p] = d.records(values)
	}
	return d.reference.Transact(ctx, d.topic, records, commit)
}

package kafkatest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/conformance"
)

// driver is the reference client of the shared claims.
type driver struct {
	*scene
	topic, group string
	reference    *kgo.Client
	transactor   *kgo.Client // made on first use
	moves        int
}

func (d *driver) Links() *testenv.Broker { return d.kafka.Broker }

func (d *driver) String() string { return fmt.Sprintf("topic %q, group %q", d.topic, d.group) }

// Size has bursts that exceed the default queues of most clients, such as franz-go's 10,000 records.
func (d *driver) Size() (partitions, burst int) { return 3, 12288 }

// placement returns the replicas of a partition, its leader first.
func (d *driver) placement(partition int) []int { return d.replicas(d.next(partition + d.moves)) }

func (d *driver) CreateTopic(ctx context.Context, partitions int) error {
	all := make([][]int, partitions)
	for p := range all {
		all[p] = d.placement(p)
	}
	return d.kafka.CreateTopicOn(ctx, d.topic, all...)
}

func (d *driver) Append(ctx context.Context, partition int, values []string) error {
	return d.reference.ProduceSync(ctx, d.records(d.topic, partition, values)...).FirstErr()
}

func (d *driver) Read(ctx context.Context, partition int, last string) (records []conformance.Record, err error) {
	c, err := d.other(kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{d.topic: {int32(partition): kgo.NewOffset().AtStart()}}), kgo.FetchMaxWait(100*time.Millisecond))
	if err != nil {
		return nil, err
	}
	defer c.Close()
	for !slices.ContainsFunc(records, func(r conformance.Record) bool { return r.Value == last }) {
		fetches := c.PollFetches(ctx)
		if err := errors.Join(fetches.Err(), ctx.Err()); err != nil {
			return nil, err
		}
		fetches.EachRecord(func(r *kgo.Record) {
			records = append(records, conformance.Record{Offset: r.Offset, Value: d.client.form().Value(r.Value)})
		})
	}
	return records, nil
}

func upTo(n int) []int32 {
	all := make([]int32, n)
	for i := range all {
		all[i] = int32(i)
	}
	return all
}

func (d *driver) Committed(ctx context.Context, partitions int) ([]int64, error) {
	return committedOffsets(ctx, d.reference, d.group, d.topic, partitions)
}

func (d *driver) Members(ctx context.Context) (int, error) {
	ids, err := memberIDs(ctx, d.reference, d.group)
	return len(ids), err
}

func (d *driver) Evict(ctx context.Context) error {
	ids, err := memberIDs(ctx, d.reference, d.group)
	for _, id := range ids {
		request := kmsg.NewPtrLeaveGroupRequest()
		request.Group, request.MemberID, request.Members = d.group, id, []kmsg.LeaveGroupRequestMember{{MemberID: id}}
		// If the coordinator rejects it, the member has left already or will time out.
		if _, err := request.RequestWith(ctx, d.reference); err != nil {
			return err
		}
	}
	if errors.Is(err, kerr.GroupIDNotFound) { // a group of KIP-848
		return nil
	}
	return err
}

func (d *driver) Lose(kind conformance.Frames) testenv.Fault {
	return d.kafka.Lose(map[conformance.Frames]testenv.KafkaFrames{
		conformance.Acks:       testenv.KafkaResponses(kmsg.Produce.Int16()),
		conformance.Deliveries: testenv.KafkaResponses(kmsg.Fetch.Int16()),
		conformance.Commits:    testenv.KafkaRequests(kmsg.OffsetCommit.Int16()),
	}[kind])
}

func (d *driver) Lookups() int {
	n := 0
	for _, key := range []kmsg.Key{kmsg.Metadata, kmsg.FindCoordinator, kmsg.JoinGroup, kmsg.OffsetFetch, kmsg.InitProducerID} {
		n += d.kafka.Requests(key.Int16())
	}
	return n
}

// MoveLeaders reorders the replicas (KIP-455) and elects the preferred leaders.
func (d *driver) MoveLeaders(partitions int) testenv.Fault {
	d.moves++
	reorder := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	reorder.Topics = []kmsg.AlterPartitionAssignmentsRequestTopic{{Topic: d.topic}}
	for p := range partitions {
		one := kmsg.AlterPartitionAssignmentsRequestTopicPartition{Partition: int32(p)}
		for _, id := range d.placement(p) {
			one.Replicas = append(one.Replicas, int32(id))
		}
		reorder.Topics[0].Partitions = append(reorder.Topics[0].Partitions, one)
	}
	return testenv.Fault{
		Name: "every partition gets another leader",
		Apply: func(ctx context.Context) error {
			response, err := reorder.RequestWith(ctx, d.reference)
			if err != nil {
				return err
			}
			return kerr.ErrorForCode(response.ErrorCode)
		},
		// An election has no effect until the reassignment is complete, so it is repeated.
		Bites: func(ctx context.Context) error {
			elect := kmsg.NewPtrElectLeadersRequest()
			elect.Topics = []kmsg.ElectLeadersRequestTopic{{Topic: d.topic, Partitions: upTo(partitions)}}
			if _, err := elect.RequestWith(ctx, d.reference); err != nil {
				return err
			}
			for p := range partitions {
				if leader, err := d.kafka.Leader(ctx, d.topic, p); err != nil {
					return err
				} else if leader != d.placement(p)[0] {
					return fmt.Errorf("broker %d still leads partition %d", leader, p)
				}
			}
			return nil
		},
	}
}

func (d *driver) Grow(ctx context.Context, partitions int) error {
	request := kmsg.NewPtrCreatePartitionsRequest()
	request.Topics = []kmsg.CreatePartitionsRequestTopic{{Topic: d.topic, Count: int32(partitions)}}
	response, err := request.RequestWith(ctx, d.reference)
	if err != nil {
		return err
	}
	for _, t := range response.Topics {
		err = errors.Join(err, kerr.ErrorForCode(t.ErrorCode))
	}
	return err
}

func (d *driver) Transact(ctx context.Context, byPartition [][]string, commit bool) (err error) {
	if d.transactor == nil {
		if d.transactor, err = d.other(kgo.TransactionalID(d.topic)); err != nil {
			return err
		}
		d.env.CloseAtEnd("the transactional reference client", d.transactor.Close)
	}
	if err := d.transactor.BeginTransaction(); err != nil {
		return err
	}
	var records []*kgo.Record
	for p, values := range byPartition {
		records = append(records, d.records(d.topic, p, values)...)
	}
	if err := d.transactor.ProduceSync(ctx, records...).FirstErr(); err != nil {
		return err
	}
	return d.transactor.EndTransaction(ctx, kgo.TransactionEndTry(commit))
}

package reference

import (
	"context"
	"errors"
	"math"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

var errNoPartition = errors.New("the response lacks the partition")

// produceRequest encodes its records once the version is known.
type produceRequest struct {
	kmsg.ProduceRequest
	header  kmsg.RecordBatch
	records []Record
}

func (r *produceRequest) SetVersion(version int16) {
	r.Version = version
	if p := &r.Topics[0].Partitions[0]; version < 3 {
		p.Records = encodeMessages(r.records)
	} else {
		p.Records = encodeBatch(r.header, r.records)
	}
}

// Append stores records with acks=all, and returns the broker's throttle time. Unless the client is
// idempotent, a retry may store them twice.
func (c *Client) Append(ctx context.Context, topic string, partition int, records []Record) (throttle time.Duration, err error) {
	if !c.Idempotent {
		return c.produce(ctx, topic, partition, nil, kmsg.RecordBatch{ProducerID: -1, ProducerEpoch: -1, FirstSequence: -1}, records)
	}
	header, err := c.acquireProducer(ctx, target{leader, topic, partition})
	if err != nil {
		return 0, err
	}
	defer c.releaseProducer(header)
	return c.produce(ctx, topic, partition, nil, header, records)
}

// acquireProducer returns a producer that no other call uses. Each use has a new epoch, which starts at sequence
// number zero, so a partition that was truncated or recreated accepts it too.
func (c *Client) acquireProducer(ctx context.Context, at target) (header kmsg.RecordBatch, err error) {
	c.mu.Lock()
	if len(c.producers) > 0 {
		defer c.mu.Unlock()
		header, c.producers = c.producers[0], c.producers[1:]
		return header, nil
	}
	c.mu.Unlock()
	err = retry(ctx, c, at, kmsg.NewPtrInitProducerIDRequest(), func(r *kmsg.InitProducerIDResponse) error {
		header.ProducerID, header.ProducerEpoch = r.ProducerID, r.ProducerEpoch
		return kerr.ErrorForCode(r.ErrorCode)
	})
	return header, err
}

func (c *Client) releaseProducer(header kmsg.RecordBatch) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if header.ProducerEpoch++; header.ProducerEpoch < math.MaxInt16 {
		c.producers = append(c.producers, header)
	}
}

func (c *Client) produce(ctx context.Context, topic string, partition int, id *string, header kmsg.RecordBatch, records []Record) (throttle time.Duration, err error) {
	request := &produceRequest{header: header, records: records, ProduceRequest: kmsg.ProduceRequest{
		TransactionID: id, Acks: -1, TimeoutMillis: int32(requestLimit.Milliseconds()),
		Topics: []kmsg.ProduceRequestTopic{{Topic: topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: int32(partition)}}}},
	}}
	err = retry(ctx, c, target{leader, topic, partition}, request, func(r *kmsg.ProduceResponse) error {
		results := first(r.Topics).Partitions
		if len(results) == 0 {
			return errNoPartition
		}
		throttle = time.Duration(r.ThrottleMillis) * time.Millisecond
		return kerr.ErrorForCode(results[0].ErrorCode)
	})
	return throttle, err
}

// Fence takes over a transactional ID, which aborts its open transaction. It returns the header of the new epoch's batches.
func (c *Client) Fence(ctx context.Context, id string) (kmsg.RecordBatch, error) {
	header := kmsg.RecordBatch{Attributes: transactional}
	begin := &kmsg.InitProducerIDRequest{TransactionalID: &id, TransactionTimeoutMillis: 60_000, ProducerID: -1, ProducerEpoch: -1}
	err := retry(ctx, c, target{role: transactionCoordinator, name: id}, begin, func(r *kmsg.InitProducerIDResponse) error {
		header.ProducerID, header.ProducerEpoch = r.ProducerID, r.ProducerEpoch
		return kerr.ErrorForCode(r.ErrorCode)
	})
	return header, err
}

// Transact appends records to each partition in one transaction. Calls for one topic share a producer
// ID, and must not overlap.
func (c *Client) Transact(ctx context.Context, topic string, byPartition [][]Record, commit bool) error {
	id := "reference-" + topic
	to := target{role: transactionCoordinator, name: id}
	header, err := c.Fence(ctx, id) // A new epoch restarts the sequence numbers.
	if err != nil {
		return err
	}
	add := &kmsg.AddPartitionsToTxnRequest{
		TransactionalID: id, ProducerID: header.ProducerID, ProducerEpoch: header.ProducerEpoch,
		Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: topic, Partitions: UpTo(len(byPartition))}},
	}
	if err := retry(ctx, c, to, add, func(r *kmsg.AddPartitionsToTxnResponse) error {
		return kerr.ErrorForCode(first(first(r.Topics).Partitions).ErrorCode) // all fail if one does
	}); err != nil {
		return err
	}
	for p, records := range byPartition {
		if _, err := c.produce(ctx, topic, p, &id, header, records); err != nil {
			return err
		}
	}
	end := &kmsg.EndTxnRequest{TransactionalID: id, ProducerID: header.ProducerID, ProducerEpoch: header.ProducerEpoch, Commit: commit}
	return retry(ctx, c, to, end, func(r *kmsg.EndTxnResponse) error { return kerr.ErrorForCode(r.ErrorCode) })
}

// UpTo returns the numbers of the first n partitions.
func UpTo(n int) []int32 {
	all := make([]int32, n)
	for i := range all {
		all[i] = int32(i)
	}
	return all
}

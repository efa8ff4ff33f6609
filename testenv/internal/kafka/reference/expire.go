package reference

import (
	"context"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Expire deletes all records of a partition, as retention does. Later reads begin after them.
func (c *Client) Expire(ctx context.Context, topic string, partition int) error {
	const highWatermark = -1
	to := target{leader, topic, partition}
	request := &kmsg.DeleteRecordsRequest{TimeoutMillis: int32(requestLimit.Milliseconds()), Topics: []kmsg.DeleteRecordsRequestTopic{{
		Topic: topic, Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Partition: int32(partition), Offset: highWatermark}},
	}}}
	return retry(ctx, c, to, request, func(r *kmsg.DeleteRecordsResponse) error {
		results := first(r.Topics).Partitions
		if len(results) == 0 {
			return errNoPartition
		}
		if results[0].ErrorCode == 0 {
			c.starts.Store(to, results[0].LowWatermark)
		}
		return kerr.ErrorForCode(results[0].ErrorCode)
	})
}

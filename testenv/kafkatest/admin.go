package kafkatest

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// These requests do not use kadm: each kadm release needs a recent franz-go, and a tests module may pin an old one.

// endOffset returns the high watermark of a topic's partition 0.
func endOffset(ctx context.Context, c *kgo.Client, topic string) (int64, error) {
	latest := kmsg.NewListOffsetsRequestTopicPartition()
	latest.Timestamp = -1
	request := kmsg.NewPtrListOffsetsRequest()
	request.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{latest}}}
	response, err := request.RequestWith(ctx, c)
	if err != nil {
		return 0, err
	}
	if len(response.Topics) == 0 || len(response.Topics[0].Partitions) == 0 {
		return 0, fmt.Errorf("the response has no partition of %q", topic)
	}
	p := response.Topics[0].Partitions[0]
	if len(p.OldStyleOffsets) > 0 { // Kafka before 0.10.1
		p.Offset = p.OldStyleOffsets[0]
	}
	return p.Offset, kerr.ErrorForCode(p.ErrorCode)
}

// committedOffset returns a group's committed offset of a topic's partition 0.
func committedOffset(ctx context.Context, c *kgo.Client, group, topic string) (int64, error) {
	request := kmsg.NewPtrOffsetFetchRequest()
	request.Group = group
	request.Topics = []kmsg.OffsetFetchRequestTopic{{Topic: topic, Partitions: []int32{0}}}
	response, err := request.RequestWith(ctx, c)
	if err == nil {
		err = kerr.ErrorForCode(response.ErrorCode)
	}
	if err != nil {
		return 0, fmt.Errorf("fetch the offsets of the group: %w", err)
	}
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			if p.Offset >= 0 || p.ErrorCode != 0 {
				return p.Offset, kerr.ErrorForCode(p.ErrorCode)
			}
		}
	}
	return 0, errors.New("the group has committed nothing")
}

// hasMembers returns an error unless a group has the given number of members.
func hasMembers(ctx context.Context, c *kgo.Client, name string, want int) error {
	request := kmsg.NewPtrDescribeGroupsRequest()
	request.Groups = []string{name}
	response, err := request.RequestWith(ctx, c)
	if err != nil {
		return err
	}
	members := 0
	for _, g := range response.Groups {
		if err := kerr.ErrorForCode(g.ErrorCode); err != nil {
			return err
		}
		members += len(g.Members)
	}
	if members != want {
		return fmt.Errorf("the group has %d members, not %d", members, want)
	}
	return nil
}

package kafkatest

import (
	"context"
	"errors"
	"fmt"
	"slices"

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
	offsets, err := committedOffsets(ctx, c, group, topic, 1)
	if err != nil {
		return 0, err
	}
	if offsets[0] < 0 {
		return 0, errors.New("the group has committed nothing")
	}
	return offsets[0], nil
}

// committedOffsets returns a group's committed offset of each partition, or -1 where it has none.
func committedOffsets(ctx context.Context, c *kgo.Client, group, topic string, partitions int) ([]int64, error) {
	request := kmsg.NewPtrOffsetFetchRequest()
	request.Group = group
	request.Topics = []kmsg.OffsetFetchRequestTopic{{Topic: topic, Partitions: upTo(partitions)}}
	response, err := request.RequestWith(ctx, c)
	if err == nil {
		err = kerr.ErrorForCode(response.ErrorCode)
	}
	if err != nil {
		return nil, fmt.Errorf("fetch the offsets of group %q: %w", group, err)
	}
	offsets := slices.Repeat([]int64{-1}, partitions)
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			offsets[p.Partition] = p.Offset
			err = errors.Join(err, kerr.ErrorForCode(p.ErrorCode))
		}
	}
	return offsets, err
}

func memberIDs(ctx context.Context, c *kgo.Client, group string) ([]string, error) {
	request := kmsg.NewPtrDescribeGroupsRequest()
	request.Groups = []string{group}
	response, err := request.RequestWith(ctx, c)
	if err != nil {
		return nil, err
	}
	var ids []string
	for _, g := range response.Groups {
		if err := kerr.ErrorForCode(g.ErrorCode); err != nil {
			return nil, err
		}
		for _, m := range g.Members {
			ids = append(ids, m.MemberID)
		}
	}
	return ids, nil
}

// hasMembers returns an error unless a group has the given number of members.
func hasMembers(ctx context.Context, c *kgo.Client, name string, want int) error {
	ids, err := memberIDs(ctx, c, name)
	if err == nil && len(ids) != want {
		err = fmt.Errorf("the group has %d members, not %d", len(ids), want)
	}
	return err
}

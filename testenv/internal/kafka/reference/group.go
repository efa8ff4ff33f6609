package reference

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func coordinatorOf(group string) target { return target{role: groupCoordinator, name: group} }

// Committed returns a group's committed offset of each partition, or -1 where it has none.
func (c *Client) Committed(ctx context.Context, group, topic string, partitions int) ([]int64, error) {
	offsets := slices.Repeat([]int64{-1}, partitions)
	request := &kmsg.OffsetFetchRequest{Group: group, Topics: []kmsg.OffsetFetchRequestTopic{{Topic: topic, Partitions: UpTo(partitions)}}}
	return offsets, retry(ctx, c, coordinatorOf(group), request, func(r *kmsg.OffsetFetchResponse) error {
		code := r.ErrorCode
		for _, p := range first(r.Topics).Partitions {
			offsets[p.Partition], code = p.Offset, cmp.Or(code, p.ErrorCode)
		}
		return kerr.ErrorForCode(code)
	})
}

// Commit stores the offsets of a topic's first partitions for a group without members.
func (c *Client) Commit(ctx context.Context, group, topic string, offsets ...int64) error {
	request := kmsg.NewPtrOffsetCommitRequest()
	request.Group, request.Topics = group, []kmsg.OffsetCommitRequestTopic{{Topic: topic}}
	for i, offset := range offsets {
		p := kmsg.NewOffsetCommitRequestTopicPartition()
		p.Partition, p.Offset = int32(i), offset
		request.Topics[0].Partitions = append(request.Topics[0].Partitions, p)
	}
	return retry(ctx, c, coordinatorOf(group), request, func(r *kmsg.OffsetCommitResponse) error {
		var code int16
		for _, p := range first(r.Topics).Partitions {
			code = cmp.Or(code, p.ErrorCode)
		}
		return kerr.ErrorForCode(code)
	})
}

// Group describes a consumer group.
type Group struct {
	// Assignor is empty during a rebalance, and in a group of KIP-848.
	Assignor string
	// Members has the member IDs, and Topics their subscriptions.
	Members, Topics []string
}

// Describe returns the zero Group if there is none of this name.
func (c *Client) Describe(ctx context.Context, group string) (g Group, err error) {
	classic := true
	err = retry(ctx, c, coordinatorOf(group), &kmsg.DescribeGroupsRequest{Groups: []string{group}}, func(r *kmsg.DescribeGroupsResponse) error {
		described := first(r.Groups)
		g, classic = Group{Assignor: described.Protocol}, described.State != "Dead"
		for _, m := range described.Members {
			var subscription kmsg.ConsumerMemberMetadata
			_ = subscription.ReadFrom(m.ProtocolMetadata) // it is empty during a rebalance
			g.Members, g.Topics = append(g.Members, m.MemberID), append(g.Topics, subscription.Topics...)
		}
		return kerr.ErrorForCode(described.ErrorCode)
	})
	if err == nil && !classic {
		g = c.describeConsumerGroup(ctx, group)
	}
	return g, err
}

// describeConsumerGroup describes a group of KIP-848. Old releases of kmsg lack the types, so their
// fields are reached by name, through JSON.
func (c *Client) describeConsumerGroup(ctx context.Context, group string) (g Group) {
	const consumerGroupDescribe = 69
	convert := func(from, to any) error {
		text, err := json.Marshal(from)
		return errors.Join(err, json.Unmarshal(text, to))
	}
	request := kmsg.RequestForKey(consumerGroupDescribe)
	if request == nil || convert(map[string][]string{"Groups": {group}}, request) != nil {
		return g
	}
	var response struct {
		Groups []struct {
			Members []struct {
				MemberID         string
				SubscribedTopics []string
			}
		}
	}
	// Older brokers reject the request, and have no such groups.
	_ = once(ctx, c, coordinatorOf(group), request, func(r kmsg.Response) error { return convert(r, &response) })
	for _, m := range first(response.Groups).Members {
		g.Members, g.Topics = append(g.Members, m.MemberID), append(g.Topics, m.SubscribedTopics...)
	}
	return g
}

// Groups returns the names of all groups.
func (c *Client) Groups(ctx context.Context) (names []string, err error) {
	for id := range c.Brokers() {
		response, err := c.send(ctx, id, new(kmsg.ListGroupsRequest))
		if err != nil {
			return nil, err
		}
		for _, g := range response.(*kmsg.ListGroupsResponse).Groups {
			names = append(names, g.Group)
		}
	}
	return names, nil
}

// Remove takes a member out of its group. If the coordinator rejects that, the member has left or will time out.
func (c *Client) Remove(ctx context.Context, group, member string) error {
	return retry(ctx, c, coordinatorOf(group), &kmsg.LeaveGroupRequest{Group: group, MemberID: member}, func(kmsg.Response) error { return nil })
}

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
	return offsets, c.retry(ctx, coordinatorOf(group), request, func(r *kmsg.OffsetFetchResponse) error {
		code := r.ErrorCode
		if code == kerr.GroupIDNotFound.Code { // For an unknown group, kfake returns this error and Apache Kafka none.
			return nil
		}
		for _, p := range first(r.Topics).Partitions {
			offsets[p.Partition] = p.Offset
			code = cmp.Or(code, p.ErrorCode)
		}
		return kerr.ErrorForCode(code)
	})
}

// Position is a group's committed offset of one partition.
type Position struct {
	Topic     string
	Partition int
	Offset    int64
}

// Positions returns all committed offsets of a group. It needs Kafka 0.10.2.
func (c *Client) Positions(ctx context.Context, group string) (all []Position, err error) {
	err = c.retry(ctx, coordinatorOf(group), &kmsg.OffsetFetchRequest{Group: group}, func(r *kmsg.OffsetFetchResponse) error {
		all = nil
		code := r.ErrorCode
		if code == kerr.GroupIDNotFound.Code {
			return nil
		}
		for _, t := range r.Topics {
			for _, p := range t.Partitions {
				code = cmp.Or(code, p.ErrorCode)
				if p.Offset >= 0 {
					all = append(all, Position{t.Topic, int(p.Partition), p.Offset})
				}
			}
		}
		return kerr.ErrorForCode(code)
	})
	return all, err
}

// Uncommitted returns how many records follow a group's committed offsets. It counts at most one fetch per partition.
func (c *Client) Uncommitted(ctx context.Context, group string) (records int, err error) {
	positions, err := c.Positions(ctx, group)
	for _, p := range positions {
		l := log{next: p.Offset, open: map[int64][]Record{}}
		count := func(r Record) {
			if r.Offset >= p.Offset {
				records++
			}
		}
		if _, err := c.fetch(ctx, p.Topic, p.Partition, &l, 0, count); err != nil {
			return 0, err
		}
	}
	return records, err
}

// Commit stores the offsets of a topic's first partitions for a group without members.
func (c *Client) Commit(ctx context.Context, group, topic string, offsets ...int64) error {
	request := kmsg.NewPtrOffsetCommitRequest()
	request.Group = group
	request.Topics = []kmsg.OffsetCommitRequestTopic{{Topic: topic}}
	for i, offset := range offsets {
		p := kmsg.NewOffsetCommitRequestTopicPartition()
		p.Partition = int32(i)
		p.Offset = offset
		request.Topics[0].Partitions = append(request.Topics[0].Partitions, p)
	}
	return c.retry(ctx, coordinatorOf(group), request, func(r *kmsg.OffsetCommitResponse) error {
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
	// Clients is the number of members that are not the harness's.
	Clients int
	// Stable says that no rebalance is pending: every member has its latest assignment.
	Stable bool
	// ServerSide means that the broker assigns the partitions (KIP-848). The fields below are set only then.
	ServerSide bool
	// Share says that it is a share group (KIP-932), and Streams that it is a streams group (KIP-1071). Both are ServerSide too.
	Share, Streams bool
	// Owned is the number of partitions assigned to members other than the harness's, except partitions that are being
	// revoked.
	Owned int
}

// Describe returns the state of a group, or the zero Group if it does not exist.
func (c *Client) Describe(ctx context.Context, group string) (g Group, err error) {
	classic := true
	err = c.retry(ctx, coordinatorOf(group), &kmsg.DescribeGroupsRequest{Groups: []string{group}},
		func(r *kmsg.DescribeGroupsResponse) error {
			described := first(r.Groups)
			g = Group{Assignor: described.Protocol, Stable: described.State == "Stable"}
			// Kafka calls a group of another kind dead, whereas kfake gives its state without its members.
			classic = len(described.Members) > 0 || described.State == "Empty"
			for _, m := range described.Members {
				var subscription kmsg.ConsumerMemberMetadata
				_ = subscription.ReadFrom(m.ProtocolMetadata) // it is empty during a rebalance
				g.Members = append(g.Members, m.MemberID)
				g.Topics = append(g.Topics, subscription.Topics...)
				if m.ClientID != ID {
					g.Clients++
				}
			}
			return kerr.ErrorForCode(described.ErrorCode)
		})
	if err == nil && !classic {
		g = c.describeServerSide(ctx, consumerGroupDescribe, group)
	}
	if err == nil && !classic && !g.ServerSide {
		g = c.describeServerSide(ctx, shareGroupDescribe, group)
		g.Share = g.ServerSide
	}
	if err == nil && !classic && !g.ServerSide {
		g = c.describeServerSide(ctx, streamsGroupDescribe, group)
		g.Streams = g.ServerSide
	}
	return g, err
}

// Old releases of kmsg lack the types of these requests.
const consumerGroupDescribe, shareGroupDescribe, streamsGroupDescribe, describeShareGroupOffsets = 69, 77, 89, 90

// askByName sends a request to a group's coordinator once. It copies fields into the request and out of the response by
// name, through JSON.
func (c *Client) askByName(ctx context.Context, key int16, group string, fields, response any) error {
	convert := func(from, to any) error {
		text, err := json.Marshal(from)
		return errors.Join(err, json.Unmarshal(text, to))
	}
	request := kmsg.RequestForKey(key)
	if request == nil {
		return kerr.UnsupportedVersion
	}
	if err := convert(fields, request); err != nil {
		return err
	}
	return c.once(ctx, coordinatorOf(group), request, func(r kmsg.Response) error { return convert(r, response) })
}

// ShareStarts returns a share group's start offset in each partition, or -1 where it has none. All records below that
// offset are settled.
func (c *Client) ShareStarts(ctx context.Context, group, topic string, partitions int) ([]int64, error) {
	type fields = map[string]any
	var response struct {
		Groups []struct {
			ErrorCode int16
			Topics    []struct {
				Partitions []struct {
					Partition   int
					StartOffset int64
					ErrorCode   int16
				}
			}
		}
	}
	request := fields{"Groups": []fields{{"GroupID": group, "Topics": []fields{{"Topic": topic, "Partitions": UpTo(partitions)}}}}}
	err := c.askByName(ctx, describeShareGroupOffsets, group, request, &response)
	offsets := slices.Repeat([]int64{-1}, partitions)
	code := first(response.Groups).ErrorCode
	for _, p := range first(first(response.Groups).Topics).Partitions {
		offsets[p.Partition] = p.StartOffset
		code = cmp.Or(code, p.ErrorCode)
	}
	if code != 0 {
		c.routes.Delete(coordinatorOf(group))
	}
	return offsets, cmp.Or(err, kerr.ErrorForCode(code))
}

// describeServerSide describes a group of KIP-848, a share group or a streams group, whose messages name some fields differently.
func (c *Client) describeServerSide(ctx context.Context, key int16, group string) (g Group) {
	var response struct {
		Groups []struct {
			State, GroupState string
			Topology          struct {
				Subtopologies []struct{ SourceTopics []string }
			}
			Members []struct {
				MemberID, ClientID string
				Assignment         struct {
					TopicPartitions []struct {
						Topic      string
						Partitions []int32
					}
					ActiveTasks []struct{ Partitions []int32 }
				}
				SubscribedTopics, SubscribedTopicNames []string
			}
		}
	}
	// Older brokers reject the request, and have no such groups.
	_ = c.askByName(ctx, key, group, map[string][]string{"Groups": {group}, "GroupIDs": {group}}, &response)
	described := first(response.Groups)
	g.ServerSide = len(described.Members) > 0
	g.Stable = cmp.Or(described.State, described.GroupState) == "Stable"
	for _, m := range described.Members {
		g.Members = append(g.Members, m.MemberID)
		if m.ClientID == ID {
			continue
		}
		g.Clients++
		g.Topics = slices.Concat(g.Topics, m.SubscribedTopics, m.SubscribedTopicNames)
		for _, part := range described.Topology.Subtopologies {
			g.Topics = append(g.Topics, part.SourceTopics...)
		}
		for _, tasks := range m.Assignment.ActiveTasks {
			g.Owned += len(tasks.Partitions)
		}
		for _, assigned := range m.Assignment.TopicPartitions {
			g.Owned += len(assigned.Partitions)
			if !slices.Contains(g.Topics, assigned.Topic) { // The member has subscribed to a regular expression.
				g.Topics = append(g.Topics, assigned.Topic)
			}
		}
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

// ProtocolType returns the kind of a group, such as "consumer", "share", "streams" or "connect". It is empty if the
// group does not exist, or has never had a member.
func (c *Client) ProtocolType(ctx context.Context, group string) (kind string, err error) {
	err = c.retry(ctx, coordinatorOf(group), new(kmsg.ListGroupsRequest), func(r *kmsg.ListGroupsResponse) error {
		for _, g := range r.Groups {
			if g.Group == group {
				kind = g.ProtocolType
			}
		}
		return kerr.ErrorForCode(r.ErrorCode)
	})
	return kind, err
}

// Remove takes a member out of its group. If the coordinator rejects that, the member has left or will time out.
func (c *Client) Remove(ctx context.Context, group, member string) error {
	return c.retry(ctx, coordinatorOf(group), &kmsg.LeaveGroupRequest{Group: group, MemberID: member},
		func(kmsg.Response) error { return nil })
}

// Evict is like [Client.Remove] for a member of any kind of group. g is the result of [Client.Describe].
func (c *Client) Evict(ctx context.Context, group string, g Group, member string) error {
	if !g.ServerSide {
		return c.Remove(ctx, group, member)
	}
	const consumerGroupHeartbeat, shareGroupHeartbeat, streamsGroupHeartbeat, leavingEpoch = 68, 76, 88, -1
	key := int16(consumerGroupHeartbeat)
	switch {
	case g.Share:
		key = shareGroupHeartbeat
	case g.Streams:
		key = streamsGroupHeartbeat
	}
	request := map[string]any{"Group": group, "GroupID": group, "MemberID": member, "MemberEpoch": leavingEpoch}
	var response struct{ ErrorCode int16 }
	if err := c.askByName(ctx, key, group, request, &response); err != nil || response.ErrorCode == kerr.UnknownMemberID.Code {
		return err
	}
	return kerr.ErrorForCode(response.ErrorCode)
}

package frames

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/testenv/internal/framing"
)

// OmitNewestPartition edits Metadata requests. Their response lacks the last of each topic's several partitions, as that
// of a broker does whose cache lags behind the controller.
func OmitNewestPartition(frame []byte, take func() bool) *framing.Outcome {
	return editMetadata(frame, take, func(response *kmsg.MetadataResponse) (omitted bool) {
		for i, t := range response.Topics {
			if newest := int32(len(t.Partitions) - 1); newest > 0 {
				omitted = true
				response.Topics[i].Partitions = slices.DeleteFunc(t.Partitions, func(p kmsg.MetadataResponseTopicPartition) bool { return p.Partition == newest })
			}
		}
		return omitted
	})
}

// OmitBroker returns an editor of Metadata requests. Their response lacks one of several brokers, whose partitions
// have no leader, as while the controller has fenced that broker.
func OmitBroker(id int32) framing.Editor {
	return func(frame []byte, take func() bool) *framing.Outcome {
		return editMetadata(frame, take, func(response *kmsg.MetadataResponse) bool {
			before := len(response.Brokers)
			response.Brokers = slices.DeleteFunc(response.Brokers, func(b kmsg.MetadataResponseBroker) bool { return b.NodeID == id })
			if len(response.Brokers) == before || len(response.Brokers) == 0 {
				return false
			}
			if response.ControllerID == id {
				response.ControllerID = response.Brokers[0].NodeID
			}
			for _, t := range response.Topics {
				for i := range t.Partitions {
					if p := &t.Partitions[i]; p.Leader == id {
						p.Leader, p.ErrorCode, p.OfflineReplicas = -1, leaderNotAvailable, []int32{id}
					}
				}
			}
			return true
		})
	}
}

// OmitCluster edits Metadata requests. Their response has no broker and knows no topic, as that of a broker with
// ZooKeeper does until its controller has sent it the first update.
func OmitCluster(frame []byte, take func() bool) *framing.Outcome {
	x := decodeRequest(frame)
	return editMetadata(frame, take, func(response *kmsg.MetadataResponse) bool {
		if response.Brokers, response.ControllerID = nil, -1; len(x.request.(*kmsg.MetadataRequest).Topics) == 0 {
			response.Topics = nil
		}
		for i := range response.Topics {
			response.Topics[i].ErrorCode, response.Topics[i].Partitions = unknownTopic, nil
			response.Topics[i].TopicID = [16]byte{}
		}
		return true
	})
}

// editMetadata replaces the response to a request if change reports that it has changed it.
func editMetadata(frame []byte, take func() bool, change func(*kmsg.MetadataResponse) bool) *framing.Outcome {
	x := decodeRequest(frame)
	if x == nil {
		return nil
	}
	return &framing.Outcome{Undecided: true, Opposite: x.onResponse(func(frame []byte) kmsg.Response {
		if response, is := x.decodeResponse(frame).(*kmsg.MetadataResponse); is && change(response) && take() {
			return response
		}
		return nil
	})}
}

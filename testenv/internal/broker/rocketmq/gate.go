package rocketmq

import (
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/rawgrpc"
	"github.com/brokerfault/brokerfault/testenv/internal/support/valve"
)

// Gate returns the gate of the SendMessage calls to a topic.
func Gate(topic string, v *valve.Valve) *framing.Gate {
	return rawgrpc.Gate(func(request []byte) bool { return topicOfSend(request) == topic }, v)
}

// topicOfSend returns the topic in the beginning of a SendMessage request, or "" for another request. Only that request begins
// with a message that begins with a resource.
func topicOfSend(request []byte) string {
	number, kind, n := protowire.ConsumeTag(request)
	if number != 1 || kind != protowire.BytesType {
		return ""
	}
	size, m := protowire.ConsumeVarint(request[n:])
	if m < 0 {
		return ""
	}
	message := request[n+m:]
	message = message[:min(size, uint64(len(message)))]
	_, _, topicBytes := protowire.ConsumeField(message)
	return FirstResource(message[:max(0, topicBytes)])
}

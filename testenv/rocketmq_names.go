package testenv

import (
	"slices"
	"sync"

	"github.com/brokerfault/brokerfault/testenv/internal/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/rocketmq"
	"github.com/brokerfault/brokerfault/testenv/internal/rocketmq/frames"
)

// Requested returns the topics that the test's clients have looked up, and the groups that they have
// tried to consume in. It sees gRPC clients only after [RocketMQ.Intercept], and remoting clients only
// with JSON headers, which are the default.
func (r *RocketMQ) Requested() (topics, groups []string) {
	return r.requested(r.topics, "QueryRoute"), r.requested(r.groups, rocketmq.ReceiveMessage)
}

func (r *RocketMQ) requested(remoting *sync.Map, method string) (names []string) {
	for name := range remoting.Range {
		names = append(names, name.(string))
	}
	if r.intercepted != nil {
		for _, c := range r.intercepted.Calls(method) {
			names = append(names, rocketmq.FirstResource(c.Request))
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// watchNames records the names in remoting requests.
func (r *RocketMQ) watchNames() {
	watch := func(request, field string, names *sync.Map) {
		frameType, _, _ := frames.Type(request)
		r.wire.Add(framing.Match{Type: frameType}, framing.Edit(func(frame []byte, _ func() bool) *framing.Outcome {
			if name := frames.Fields(frame)[field]; name != "" {
				names.Store(name, true)
			}
			return nil
		}))
	}
	watch("GET_ROUTEINFO_BY_TOPIC", "topic", r.topics)
	watch("GET_CONSUMER_LIST_BY_GROUP", "consumerGroup", r.groups)
}

package rocketmqtest

import (
	"strconv"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
)

// invisibleTime is how long the proxy hides a delivered message from the rest of its group.
const invisibleTime = 10 * time.Second

// spec returns the RocketMQ of all claims and trials. Its settings avoid the broker's own bugs and
// long waits.
func (c Client) spec() testenv.RocketMQSpec {
	return testenv.RocketMQSpec{
		ACL: c.Security.ACL,
		Config: map[string]string{
			// Without this store, a repeated receive may return nothing (apache/rocketmq#10827).
			"popConsumerKVServiceInit":   "true",
			"popConsumerKVServiceEnable": "true",
			"timerFlushIntervalMs":       "600000",
			// The delays before a remoting consumer's redeliveries begin at 10 s by default.
			"messageDelayLevel": "1s 1s 1s",
			// A heartbeat that races with the end of its connection registers a dead member, whose queues
			// nobody reads until it expires: after two minutes by default. Heartbeats come every 30 s.
			"channelExpiredTimeout": "40000",
			// Otherwise each new topic makes the broker register all of its topics.
			"enableSingleTopicRegister": "true",
		},
		ProxyConfig: map[string]string{
			"grpcClientConsumerMinLongPollingTimeoutMillis": "1000",
			"grpcClientConsumerMaxLongPollingTimeoutMillis": "2000",
			"minInvisibleTimeMillsForRecv":                  "1000",
			// A proxy that looks up a group while the broker is down forgets that it is ordered.
			"subscriptionGroupConfigCacheRefreshSeconds": "3600",
			"topicConfigCacheRefreshSeconds":             "3600",
			// A killed broker forgets recent acknowledgements, and waits for the invisible time: a minute by default.
			"defaultInvisibleTimeMills": strconv.FormatInt(invisibleTime.Milliseconds(), 10),
			"renewAheadTimeMillis":      "6000",
		},
	}
}

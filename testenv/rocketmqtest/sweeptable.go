package rocketmqtest

import (
	"slices"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/conformance"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/sweep"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/trial"
	"github.com/brokerfault/brokerfault/testenv/internal/rocketmq"
)

type (
	request = trial.Request[*driver]
	variant = trial.Fault[*driver]
)

// routeInterval is how often the clients of both protocols refresh their routes.
const routeInterval = 30 * time.Second

func grpcRequests() []request {
	const c, p = conformance.Consumer, conformance.Producer
	return []request{
		every(routeInterval, swept("consumer-route", "QueryRoute", c, sweep.Start, sweep.Run)),
		every(10*time.Second, swept("heartbeat", "Heartbeat", c, sweep.Run)),
		swept("consumer-telemetry", rocketmq.Telemetry, c, sweep.Start),
		swept("assignment", "QueryAssignment", c, sweep.Start, sweep.Run),
		swept("receive", rocketmq.ReceiveMessage, c, sweep.Run),
		swept("ack", rocketmq.AckMessage, c, sweep.Run),
		swept("change-invisible-duration", "ChangeInvisibleDuration", c, sweep.Redeliver),
		swept("consumer-termination", "NotifyClientTermination", c, sweep.Close),
		every(routeInterval, swept("producer-route", "QueryRoute", p, sweep.Start, sweep.Run)),
		swept("producer-telemetry", rocketmq.Telemetry, p, sweep.Start),
		swept("send", rocketmq.SendMessage, p, sweep.Run),
		swept("producer-termination", "NotifyClientTermination", p, sweep.Close),
	}
}

func remotingRequests() []request {
	const c, p = conformance.Consumer, conformance.Producer
	return []request{
		every(routeInterval, swept("consumer-route", "GET_ROUTEINFO_BY_TOPIC", c, sweep.Start, sweep.Run)),
		swept("heartbeat", "HEART_BEAT", c, sweep.Start),
		swept("consumer-list", "GET_CONSUMER_LIST_BY_GROUP", c, sweep.Start, sweep.Rebalance),
		swept("query-offset", "QUERY_CONSUMER_OFFSET", c, sweep.Start, sweep.Restart),
		swept("lock", "LOCK_BATCH_MQ", c, sweep.Start),
		swept("unlock", "UNLOCK_BATCH_MQ", c, sweep.Close),
		swept("pull", "PULL_MESSAGE", c, sweep.Run),
		every(10*time.Second, swept("update-offset", "UPDATE_CONSUMER_OFFSET", c, sweep.Run, sweep.Close)),
		swept("send-back", "CONSUMER_SEND_MSG_BACK", c, sweep.Redeliver),
		swept("unregister", "UNREGISTER_CLIENT", c, sweep.Close),
		every(routeInterval, swept("producer-route", "GET_ROUTEINFO_BY_TOPIC", p, sweep.Start, sweep.Run)),
		swept("send", "SEND_MESSAGE", p, sweep.Run, sweep.Reconnect),
	}
}

var once = []sweep.Extent{sweep.Once}

var events = []variant{{
	Name: "broker-killed", Extents: once, Exclusive: true,
	New: func(d *driver, _ sweep.Extent) testenv.Fault { return d.broker.BrokerNode().Kill() },
}}

// every marks a request that a timer sends.
func every(interval time.Duration, q request) request {
	q.Every = interval
	return q
}

// swept returns a request with all ways in which it can fail.
func swept(name, wireName string, of conformance.Part, phases ...sweep.Phase) request {
	requests, responses := testenv.RocketMQRequests(wireName), testenv.RocketMQResponses(wireName)
	q := request{Name: name, Of: of, Phases: phases, Count: func(d *driver) int { return d.broker.Seen(requests) }}
	// Each message is acknowledged separately, so the rate of these requests depends on the backlog.
	q.Polls = wireName == rocketmq.AckMessage
	add := func(name string, frames testenv.RocketMQFrames, extents []sweep.Extent, fault func(*testenv.RocketMQ, testenv.RocketMQFrames) testenv.Fault) {
		q.Faults = append(q.Faults, variant{Name: name, Extents: extents, New: func(d *driver, extent sweep.Extent) testenv.Fault {
			if extent.Lasts() {
				return fault(d.broker, frames)
			}
			return fault(d.broker, frames.Only(1))
		}})
	}
	addErrors := func(prefix string, frames testenv.RocketMQFrames) {
		for _, code := range frames.Errors() {
			if code != "MESSAGE_NOT_FOUND" { // an ordinary empty poll, which needs no back-off
				add(prefix+strings.ReplaceAll(strings.ToLower(code), "_", "-"), frames, nil,
					func(r *testenv.RocketMQ, f testenv.RocketMQFrames) testenv.Fault { return r.Fail(f, code) })
			}
		}
	}
	add("request-lost", requests, once, (*testenv.RocketMQ).Lose)
	addErrors("", requests)
	if !slices.Contains([]string{rocketmq.Telemetry, "UPDATE_CONSUMER_OFFSET"}, wireName) { // a stream, and a one-way request
		add("response-lost", responses, once, (*testenv.RocketMQ).Lose)
		add("response-truncated", responses, once, (*testenv.RocketMQ).Truncate)
		add("response-dropped", responses, once, (*testenv.RocketMQ).Drop)
		addErrors("applied-", responses)
	}
	return q
}

package rocketmqtest

import (
	"slices"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/explore"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/requests"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/trial"
	"github.com/brokerfault/brokerfault/testenv/internal/rocketmq"
	"github.com/brokerfault/brokerfault/testenv/internal/sweep"
)

type (
	request = trial.Request[*driver]
	variant = trial.Fault[*driver]
)

func grpcRequests() []request { return requests.Swept(grpcTable(), addSweepFaults) }

func remotingRequests() []request {
	return requests.Swept(remotingTable(), addSweepFaults,
		"consumer-route", "heartbeat", "consumer-list", "query-offset", "lock", "unlock")
}

var once = []sweep.Extent{sweep.Once}

var events = []variant{{
	Name: "broker-killed", Extents: once, Exclusive: true,
	New: func(d *driver, _ sweep.Extent) testenv.Fault { return d.broker.BrokerNode().Kill() },
}}

func addSweepFaults(q *request, wire call) {
	sent, responses := testenv.RocketMQRequests(wire.name), testenv.RocketMQResponses(wire.name)
	q.Every, q.Count = wire.every, func(d *driver) int { return d.broker.Seen(sent) }
	// Each message is acknowledged separately, so the rate of these requests depends on the backlog.
	q.Polls = wire.name == rocketmq.AckMessage
	add := func(name string, frames testenv.RocketMQFrames, extents []sweep.Extent, fault func(*testenv.RocketMQ, testenv.RocketMQFrames) testenv.Fault) {
		q.Faults = append(q.Faults, variant{Name: name, Extents: extents, New: func(d *driver, extent sweep.Extent) testenv.Fault {
			return fault(d.broker, trial.Hits(extent, frames))
		}})
	}
	addErrors := func(frames testenv.RocketMQFrames, applied bool) {
		for _, code := range frames.Errors() {
			if code != "MESSAGE_NOT_FOUND" { // an ordinary empty poll, which needs no back-off
				add(explore.ErrorName(code, applied), frames, nil,
					func(r *testenv.RocketMQ, f testenv.RocketMQFrames) testenv.Fault { return r.Fail(f, code) })
			}
		}
	}
	add("request-lost", sent, once, (*testenv.RocketMQ).Lose)
	addErrors(sent, false)
	if !slices.Contains([]string{rocketmq.Telemetry, "UPDATE_CONSUMER_OFFSET"}, wire.name) { // a stream, and a one-way request
		add("response-lost", responses, once, (*testenv.RocketMQ).Lose)
		add("response-truncated", responses, once, (*testenv.RocketMQ).Truncate)
		add("response-dropped", responses, once, (*testenv.RocketMQ).Drop)
		addErrors(responses, true)
	}
}

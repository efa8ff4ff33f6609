package rocketmqtest

import (
	"slices"
	"testing"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/rocketmq"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/sweep"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/conformance"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/explore"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/requesttable"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/trial"
)

// Sweep makes each request of a client fail in each way that a broker can. A fault-free run finds the requests. Each
// combination, called a trial, is a subtest with a name such as "run.send.applied-proxy-timeout.once", and runs the
// checks of [Test]. A trial whose fault hit nothing has the verdict "not run".
//
// trials are names, or patterns with "*". Without any, all trials run. BROKERFAULT_TRIALS overrides the argument. The
// same names and patterns can be keys of [Client.KnownBad]. The name of the test function should end in "Sweep". A
// client with Remoting should set [Client.Instances], or its trials run one at a time.
func Sweep(t *testing.T, c Client, trials ...string) {
	t.Helper()
	c.sweep().Test(t, c.subject(), trials)
}

// Trial runs one trial of [Sweep] as a regression case.
func Trial(t testing.TB, c Client, name string) {
	t.Helper()
	c.sweep().Trial(t, c.subject(), name)
}

func (c Client) sweep() trial.Sweep[*driver] {
	// Each message costs the broker several requests, and clients time out after 3 s.
	s := trial.Sweep[*driver]{Broker: "rocketmq", Requests: grpcRequests(), Events: events, Start: c.guarded().startTrial, Limit: 30}
	if c.Remoting {
		s.Requests = remotingRequests()
	}
	if c.sharesInstance() {
		s.Limit = 1
	}
	return s
}

func (c Client) startTrial(t testing.TB, env *testenv.Env, _ sweep.Trial) func() (*driver, conformance.Client) {
	t.Helper()
	c.check(t, env)
	broker := env.StartRocketMQ(c.spec())
	return func() (*driver, conformance.Client) {
		d := newDriver(env, broker, c, 2)
		d.watchAcks()
		d.withoutRenewal()
		return d, d.bind(t)
	}
}

type (
	request = trial.Request[*driver]
	variant = trial.Fault[*driver]
)

func grpcRequests() []request { return requesttable.Swept(grpcTable(), addSweepFaults) }

func remotingRequests() []request {
	return requesttable.Swept(remotingTable(), addSweepFaults,
		"consumer-route", "heartbeat", "consumer-list", "query-offset", "lock", "unlock")
}

var once = []sweep.Extent{sweep.Once}

var events = []variant{{
	Name: "broker-killed", Extents: once, Exclusive: true,
	New: func(d *driver, _ sweep.Extent) testenv.Fault { return d.broker.BrokerNode().Kill() },
}}

func addSweepFaults(q *request, wire call) {
	sent := testenv.RocketMQRequests(wire.name)
	responses := testenv.RocketMQResponses(wire.name)
	q.Every = wire.every
	q.Count = func(d *driver) int { return hooks.OfRocketMQ(d.broker).Seen(rocketmq.Frames(sent)) }
	// Each message is acknowledged separately, so the rate of these requests depends on the backlog.
	q.Polls = wire.name == rocketmq.AckMessage
	add := func(name string, frames testenv.RocketMQFrames, extents []sweep.Extent,
		fault func(*testenv.RocketMQ, testenv.RocketMQFrames) testenv.Fault) {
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

package rocketmqtest

import (
	"testing"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/conformance"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/trial"
	"github.com/brokerfault/brokerfault/testenv/internal/sweep"
)

// Sweep fails each request of a client in each way that a broker can. A fault-free run finds the
// requests. Each trial is then a subtest with a name such as "run.send.applied-proxy-timeout.once", and
// has all checks of the claims. A trial whose fault hit nothing has the verdict "not run".
//
// trials are names, or patterns with "*". None is all, and BROKERFAULT_TRIALS overrides them.
// [Client.KnownBad] takes the same as keys. The name of the test function should end in "Sweep".
// A client with Remoting should set [Client.Instances], or its trials run one at a time.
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

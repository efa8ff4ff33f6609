package kafkatest

import (
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/conformance"
)

func sharedClaims() []claim {
	return conformance.Shared((*driver)(nil), func(c *claim) bool {
		c.Setup.spec, c.Steps = threeBrokers, append(steps{since(1, 0)}, c.Steps...)
		return true
	}, nil)
}

// Withstand tests the client against a fault of your own, with the workload and all checks of the claims that [Test]
// shares with the suites of the other brokers. fault is called with the name of the topic, which has three partitions.
// The fault stays active for the given duration, and is then healed. Client.Security must match the broker's. Only the
// client's functions and guarantees, such as AnyOrder, are used; the name and the known failures come from env's
// [testenv.Case].
func Withstand(t testing.TB, env *testenv.Env, k *testenv.Kafka, c Client, lasts time.Duration, fault func(topic string) testenv.Fault) {
	t.Helper()
	c.form().Check(env)
	d := (&fixture{t: t, env: env, kafka: k, client: c.guarded()}).newDriver(0)
	conformance.Around(func() testenv.Fault { return fault(d.topic) }, lasts).Test(t, env, d, d.bind(0))
}

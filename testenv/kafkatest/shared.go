package kafkatest

import (
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/conformance"
)

// sharedClaims returns the claims of the conformance engine.
func sharedClaims() []claim {
	return conformance.Shared((*driver)(nil), func(c *claim) bool {
		c.Setup.spec, c.Steps = threeBrokers, append(steps{since(1, 0)}, c.Steps...)
		return true
	}, nil)
}

// Withstand runs the workload and all checks of the shared claims around a fault of your own, in a case of your own.
// fault is called with the name of the topic, which has three partitions. The fault stays active for the given
// duration, and is then healed. Client.Security must match the broker's. Only the client's functions and promises are
// used; the [testenv.Case] provides the name and the known failures.
func Withstand(t testing.TB, env *testenv.Env, k *testenv.Kafka, c Client, lasts time.Duration, fault func(topic string) testenv.Fault) {
	t.Helper()
	c.form().Check(env)
	d := (&fixture{t: t, env: env, kafka: k, client: c.guarded()}).newDriver(0)
	conformance.Around(func() testenv.Fault { return fault(d.topic) }, lasts).Test(t, env, d, d.bind(0))
}

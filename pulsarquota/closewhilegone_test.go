package pulsarquota

import (
	"sync"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/pulsarkit"
	"github.com/brokerfault/brokerfault/testenv"
)

// A service shuts down while its producer is blocked by a backlog quota and its broker is down, so no request gets a
// response. Flush and Close may return errors, but they must not wait for the broker, and every pending send must get a
// result.
func TestFlushAndCloseReturnWhileBrokerIsDown(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/apache/pulsar-client-go/issues/1190", pulsar.NewClient, closesWhileGone)

	// Setup: a producer sends to a topic that nobody reads, with a quota of 50 KB.
	f := newFixture(t, env, "producer_exception", preciseAge)
	client, err := pulsarkit.Open(env, f.Broker, "client", clientOptions)
	require.NoError(t, err)
	closeClient := sync.OnceFunc(client.Close)
	env.CloseAtEnd("the client", closeClient)
	producer := f.NewProducer(client, withShortBackoff(producerOptions(f.Name)))

	env.Within("the producer sends before the fault", 10*time.Second, sends(producer))

	// Fault: the producer exceeds the quota, and the broker is killed.
	quota := env.Inject(f.fillBacklog(sends(producer)))
	killed := env.Inject(f.Broker.Kill())

	// Expectation: with sends pending, Flush, the producer's Close and the client's Close each return within 10 s.
	flushAndClose(env, producer)
	env.Within("the client's Close returns", closeBudget, testenv.NoRetry(returns(closeClient)))
	killed.Heal()
	quota.Heal()
	env.Recovers("a fresh producer sends", 30*time.Second, f.freshProducerSends)
}

var closesWhileGone = testenv.Case{
	Name:   "pulsarquota/close-while-gone",
	Claim:  "Flush and Close return within a bound while a blocked producer's broker is down",
	Shares: true,
	Cohort: "killed",
}

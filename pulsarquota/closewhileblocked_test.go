package pulsarquota

import (
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"

	"github.com/brokerfault/brokerfault/testenv"
)

// A service shuts down while a backlog quota blocks its producer. Flush and Close may return errors, but they must not
// wait for the backlog to be cleared, and every pending send must get a result.
func TestFlushAndCloseReturnWhileBlocked(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "", pulsar.NewClient, closesWhileBlocked)

	// Setup: a producer sends to a topic that nobody reads, with a quota of 50 KB.
	f := newFixture(t, env, "producer_exception", nil)
	producer := f.newProducer(withShortBackoff(producerOptions(f.Name)))

	env.Within("the producer sends before the fault", 10*time.Second, sends(producer))

	// Fault: the producer exceeds the quota.
	quota := env.Inject(f.fillBacklog(sends(producer)))

	// Expectation: with sends pending, Flush and Close each return within 10 s. A fresh producer sends once the backlog
	// is cleared.
	flushAndClose(env, producer)
	quota.Heal()
	env.Recovers("a fresh producer sends", 30*time.Second, f.freshProducerSends)
}

var closesWhileBlocked = testenv.Case{
	Name:       "pulsarquota/close-while-blocked",
	Claim:      "Flush and Close return within a bound while the producer is blocked",
	Concurrent: true,
}

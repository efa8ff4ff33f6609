package pulsarquota

import (
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"

	"github.com/brokerfault/brokerfault/testenv"
)

// A producer is blocked by a backlog quota, and its broker is killed and restarted meanwhile. The producer has to keep
// reconnecting through both failures. From v0.12.0 to v0.18.0, pulsar-client-go stops at the first rejection, and never
// sends again.
func TestBlockedProducerSendsAgainAfterBrokerWasKilled(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/apache/pulsar-client-go/pull/1457", pulsar.NewClient, killedWhileBlocked)

	// Setup: a producer sends to a topic that nobody reads, with a quota of 50 KB.
	f := newFixture(t, env, "producer_exception", preciseAge)
	producer := f.newProducer(withShortBackoff(producerOptions(f.Name)))
	env.CountLogLines("client", countsOfIncident)

	env.Within("the producer sends before the fault", 10*time.Second, sends(producer))

	// Fault: the producer exceeds the quota, and the broker is killed and restarted. The quota still blocks the
	// producer.
	quota := env.Inject(f.fillBacklog(sends(producer)))
	killed := env.Inject(f.Broker.Kill())
	killed.Heal()
	env.Within("the broker is back and still over its quota", 10*time.Second, f.rejectedByBroker(quotaSize, 0))
	env.Holds("sends still fail", env.ByProfile(3*time.Second, 30*time.Second), sendFails(env, producer))

	// Expectation: the same producer sends again within 30 s after the backlog was cleared.
	quota.Heal()
	env.Recovers("the same producer sends again", 30*time.Second, sends(producer))
	f.requireSteadySends(producer)
}

var killedWhileBlocked = testenv.Case{
	Name:   "pulsarquota/killed-while-blocked",
	Claim:  "a producer that is blocked while the broker is killed and restarted sends again after the backlog is cleared",
	Shares: true,
	Cohort: "killed",
	KnownBad: []testenv.Combination{
		{
			Client:   "v0.18.0",
			Evidence: neverReconnects,
			Fails:    "the same producer sends again", Symptom: testenv.Stall, Versions: quotaBug,
		},
	},
}

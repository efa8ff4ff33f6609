package pulsarquota

import (
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"

	"github.com/brokerfault/brokerfault/testenv"
)

// A producer is blocked by a backlog quota, and its topic moves to another broker meanwhile. The producer has to keep
// reconnecting, and to find the new owner. From v0.12.0 to v0.18.0, pulsar-client-go stops at the first rejection, and
// never sends again.
func TestBlockedProducerFollowsItsTopicToAnotherBroker(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/apache/pulsar-client-go/pull/1457", pulsar.NewClient, selfHealMoved)

	// Setup: on two brokers, a producer sends to a topic that nobody reads, with a quota of 50 KB.
	f := newFixtureOn(t, env, "producer_exception", testenv.PulsarSpec{Brokers: 2, Config: brokerConfig(env)})
	producer := f.newProducer(producerOptions(f.Name))
	env.CountLogLines("client", countsOfIncident)

	env.Within("the producer sends before the fault", 10*time.Second, testenv.InARow(2, sends(producer)))

	// Fault: the producer exceeds the quota, and the topic moves to the other broker.
	quota := env.Inject(f.fillBacklog(sends(producer)))
	env.Inject(f.Broker.MoveTopic(f.Name))
	quota.Last(env.ByProfile(3*time.Second, 60*time.Second))

	// Expectation: the same producer sends again after the backlog was cleared.
	quota.Heal()
	env.Named("producer/resumes").Recovers("the same producer sends again", env.ByProfile(30*time.Second, 90*time.Second), sends(producer))
	f.requireSteadySends(producer)
}

var selfHealMoved = testenv.Case{
	Name:   "pulsarquota/self-heal-moved",
	Claim:  "on a cluster, the same producer sends again after its blocked topic has moved to another broker and the backlog is cleared",
	Shares: true,
	KnownBad: []testenv.Combination{{
		Client: "v0.18.0", Versions: quotaBug, Check: "producer/resumes", Symptom: testenv.Stall,
		Evidence: "the producer stops reconnecting at the first rejection, and never reaches the new owner; a fresh producer sends",
	}},
	KnownGood: []testenv.Combination{{Client: "v0.21.0"}},
}

package pulsarquota

import (
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv"
)

// A backlog quota can limit the age of the oldest message instead of the backlog's size. The broker then rejects the
// producer in the same way. From v0.12.0 to v0.18.0, pulsar-client-go treats the rejection as final, and never sends
// again.
func TestSameProducerSendsAgainAfterAgedBacklogIsCleared(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/apache/pulsar-client-go/pull/1457", pulsar.NewClient, messageAge)

	// Setup: a topic that nobody reads has a quota of 2 s on the age of its messages.
	f := newFixture(t, env, "", preciseAge)
	const oldest = 2 // seconds
	require.NoError(t, f.Broker.SetBacklogQuota(env.Context(), f.Namespace,
		testenv.PulsarQuota{Type: "message_age", LimitTime: oldest, Policy: "producer_exception"}))
	producer := f.newProducer(withShortBackoff(producerOptions(f.Name)))
	env.CountLogLines("client", countsOfIncident)

	env.Within("the producer sends before the fault", 10*time.Second, sends(producer))

	// Fault: a message stays in the backlog until the broker rejects the producer.
	quota := env.Inject(testenv.Fault{
		Name:  "the oldest message is older than the quota allows",
		Apply: withSendTimeout(env, sends(producer)),
		Bites: f.rejectedByBroker(0, f.rejections()),
		Heal:  f.clear,
	})
	env.Holds("sends fail while the backlog is too old", env.ByProfile(3*time.Second, 60*time.Second), sendFails(env, producer))

	// Expectation: the same producer sends again within 30 s after the backlog was cleared.
	quota.Heal()
	env.Recovers("the same producer sends again", 30*time.Second, sends(producer))
}

var messageAge = testenv.Case{
	Name:   "pulsarquota/message-age",
	Claim:  "a producer that was stopped by a quota on the age of messages sends again after the backlog is cleared",
	Shares: true,
	KnownBad: []testenv.Combination{
		{
			Client:   "v0.18.0",
			Evidence: neverReconnects,
			Fails:    "the same producer sends again", Symptom: testenv.Stall, Versions: quotaBug,
		},
	},
}

// preciseAge makes the broker use the age of the oldest message instead of the age of its ledger. All cases with one
// broker that are not Concurrent have it, so that they can reuse each other's brokers.
var preciseAge = map[string]string{"preciseTimeBasedBacklogQuotaCheck": "true"}

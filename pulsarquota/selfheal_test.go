package pulsarquota

import (
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
)

// quotaBug is the range of clients that stop reconnecting when a backlog quota rejects the producer.
const quotaBug = ">=v0.12.0 <v0.19.0"

// countsOfIncident are the log lines that distinguished the bad client from the good one.
var countsOfIncident = map[string]string{
	"stop_reconnecting":       "stop reconnecting",
	"reconnecting_to_broker":  "Reconnecting to broker",
	"will_retry_reconnecting": "will retry reconnecting",
}

var selfHeal = testenv.Case{
	Name:       "pulsarquota/self-heal",
	Claim:      "the same producer sends again after the backlog is cleared",
	Issue:      "https://github.com/apache/pulsar-client-go/pull/1457",
	Client:     underTest,
	Concurrent: true,
	KnownBad: []testenv.Combination{
		{
			Client: "v0.12.0", Evidence: "the producer stopped reconnecting, and did not send within 30 s after the backlog was cleared; a fresh producer sends",
			Fails: "the same producer sends again", Symptom: testenv.Stall, Versions: quotaBug,
		},
		{
			Client: "v0.17.0", Evidence: "the producer stopped reconnecting, and did not send within 30 s after the backlog was cleared; a fresh producer sends",
			Fails: "the same producer sends again", Symptom: testenv.Stall,
		},
		{
			Client: "v0.18.0", Evidence: "the producer stopped reconnecting, and did not send within 30 s after the backlog was cleared; a fresh producer sends",
			Fails: "the same producer sends again", Symptom: testenv.Stall,
		},
	},
	KnownGood: []testenv.Combination{{Client: "v0.11.1"}, {Client: "v0.19.0"}, {Client: "v0.20.0"}, {Client: "v0.21.0"}},
}

func TestSameProducerSendsAgainAfterBacklogIsCleared(t *testing.T) {
	t.Parallel()
	env := testenv.New(t, selfHeal)
	f := newFixture(t, env, "producer_exception", nil)
	producer := f.newProducer(t, producerOptions(f.topic))
	env.CountLogLines("client", countsOfIncident)

	env.Within("the producer sends before the fault", 10*time.Second, testenv.InARow(2, sends(producer)))
	quota := env.Inject(f.fillBacklog(sends(producer)))
	env.Holds("no send succeeds while the quota is exceeded", env.ByProfile(5*time.Second, 60*time.Second), sendFails(env, producer))
	quota.Heal()
	env.Recovers("the same producer sends again", env.ByProfile(30*time.Second, 90*time.Second), sends(producer))
	f.requireSteadySends(producer)
}

package pulsarconsumer

import (
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// A broker that is killed forgets the acknowledgements that it has not stored, and delivers those messages again. The
// client drops them as duplicates, and has to give their flow permits back to the broker. pulsar-client-go before
// v0.12.1 does not. Once the duplicates equal the size of its queue, Receive blocks forever without an error.
func TestConsumerResumesAfterKilledBrokerLostItsAcknowledgements(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/apache/pulsar-client-go/issues/1180", pulsar.NewClient, acksLost)

	// Setup: a consumer with a queue of 100 messages acknowledges cumulatively.
	broker := env.StartPulsar(testenv.PulsarSpec{})
	orders := numbered.NewTopic(env, broker, numbered.Spec{})
	env.RunService(consumerOf(env, broker, orders))
	env.Witness("a fresh consumer gets a message", freshReceives(t, env, broker, orders))
	orders.Feed()

	// Fault: the acknowledgements of 100 messages are dropped, and the broker is killed and restarted. The broker will
	// redeliver those messages, and they use up all of the consumer's permits.
	dropped := env.Inject(broker.Drop(testenv.PulsarFromClients("ACK")))
	orders.Append(permits)
	orders.RequireHandled(30 * time.Second)
	env.Inject(broker.Kill()).Heal()
	dropped.Heal()

	// Expectation: the same consumer gets new messages within 30 s.
	orders.RequireHandled(30 * time.Second)
}

var acksLost = testenv.Case{
	Name:   "pulsarconsumer/acks-lost",
	Claim:  "a consumer whose acknowledgements were lost when its broker was killed gets the next message",
	Shares: true,
	Cohort: "killed",
	KnownBad: []testenv.Combination{
		{Client: "v0.11.1", Check: "consumer/complete", Symptom: testenv.Stall, Evidence: runsOutOfPermits, Versions: ">=v0.11.1 <v0.12.1"},
		{Client: "v0.12.0", Check: "consumer/complete", Symptom: testenv.Stall, Evidence: runsOutOfPermits},
	},
	KnownGood: []testenv.Combination{{Client: "v0.12.1"}, {Client: "v0.21.0"}},
}

const runsOutOfPermits = "no message arrives within 30 s, because the duplicates have used up the consumer's permits"

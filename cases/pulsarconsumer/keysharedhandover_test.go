package pulsarconsumer

import (
	"context"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"

	"github.com/brokerfault/brokerfault/internal/pulsarkit"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// When a key moves to another Key_Shared consumer, the broker counts the key's unacknowledged messages, and blocks the key
// until they are acknowledged or their consumer leaves. With the bug, it counts them twice if the key moves away, back, and
// away again. The count then never reaches zero, and the key stays blocked after the old consumer has left.
func TestKeySharedConsumerGetsAllKeysAfterItsRestartDuringAHandover(t *testing.T) {
	t.Parallel()
	const keys = 50
	env := testenv.Incident(t, "https://github.com/apache/pulsar/pull/24736", pulsar.NewClient, keySharedHandover)

	// Setup: one consumer holds an unacknowledged message for each of 50 keys.
	broker := env.StartPulsar(testenv.PulsarSpec{})
	orders := numbered.NewTopic(env, broker, numbered.Spec{Keys: keys})
	topic := pulsarkit.TopicNamed(t, env, broker, orders.Name)
	client := topic.NewClient("client", pulsar.ClientOptions{})
	// The broker derives a consumer's keys from its name, so a consumer that joins again gets the same keys.
	join := func(name string) pulsar.Consumer {
		return topic.NewConsumer(client, pulsar.ConsumerOptions{SubscriptionName: orders.Group, Type: pulsar.KeyShared, Name: name})
	}
	old := join("old")
	orders.Append(keys)
	env.Within("the old consumer gets every key, and acknowledges none", 10*time.Second,
		testenv.NoRetry(testenv.InARow(keys, func(ctx context.Context) error {
			_, err := old.Receive(ctx)
			return err
		})))

	// Trigger: a new consumer joins, leaves and joins again. Then the old consumer leaves.
	join("new").Close()
	restarted := join("new")
	old.Close()

	// Expectation: the new consumer gets the messages of all 50 keys within 10 s.
	env.Go(func(ctx context.Context) { handleAll(ctx, restarted, orders) })
	orders.RequireHandled(10 * time.Second)
}

var keySharedHandover = testenv.Case{
	Name:       "pulsarconsumer/key-shared-handover",
	Claim:      "a Key_Shared consumer that has joined twice gets all messages that the previous consumer has left",
	About:      testenv.AboutBroker,
	NoFault:    true,
	Concurrent: true,
	KnownBad: []testenv.Combination{{
		Broker: "4.0.0", Check: "consumer/complete", Symptom: testenv.Stall,
		Evidence: "the keys that moved to the new consumer twice stay blocked, although it is the only consumer",
	}},
	KnownGood: []testenv.Combination{{Broker: "3.0.2"}, {Broker: "4.2.4"}},
}

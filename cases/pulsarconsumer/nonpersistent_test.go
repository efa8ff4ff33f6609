package pulsarconsumer

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/pulsarkit"
	"github.com/brokerfault/brokerfault/testenv"
)

// All messages of a non-persistent topic have the ID 0:0. pulsar-client-go collects acknowledgements for 100 ms, and drops
// a message whose ID is among them as a duplicate. A consumer that acknowledges therefore loses most messages.
func TestConsumerOfANonPersistentTopicGetsEveryMessage(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, nonPersistentIssue, pulsar.NewClient, nonPersistent)

	// Setup: a consumer acknowledges each message. It has received one, so the broker has its permits and drops nothing.
	name := "non-persistent://public/default/" + env.UniqueName("ticks")
	ticks := pulsarkit.TopicNamed(t, env, env.StartPulsar(testenv.PulsarSpec{}), name)
	client := ticks.NewClient("client", pulsar.ClientOptions{})
	consumer := ticks.NewConsumer(client, pulsar.ConsumerOptions{SubscriptionName: "billing"})
	billing := pulsarkit.Consume(env, consumer, consumer.Ack)
	producer := ticks.NewProducer(client, pulsar.ProducerOptions{DisableBatching: true})
	delivers := func(payload string) testenv.Probe {
		return func(ctx context.Context) error {
			if err := pulsarkit.Send(ctx, producer, payload); err != nil {
				return err
			}
			ctx, cancel := context.WithTimeout(ctx, time.Second)
			defer cancel()
			return billing.HasRead(payload)(ctx)
		}
	}
	env.Within("the consumer gets a first message", 30*time.Second, delivers("first"))

	// Trigger: messages follow each other without a pause.
	var sent []string
	for i := range 100 {
		sent = append(sent, fmt.Sprint("tick ", i))
		require.NoError(t, pulsarkit.Send(env.Context(), producer, sent[i]))
	}

	// Expectation: the consumer has all of them once it has got a later one.
	env.Within("the consumer gets a last message", 30*time.Second, delivers("last"))
	env.Check(getsEveryMessage, func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		return testenv.WithSymptom(testenv.Loss, billing.HasRead(sent...)(ctx))
	})
}

var nonPersistent = testenv.Case{
	Name:    "pulsarconsumer/non-persistent",
	Claim:   "a consumer that acknowledges gets every message of a non-persistent topic",
	NoFault: true, Concurrent: true,
	KnownBad: []testenv.Combination{{
		Client: "v0.21.0", Versions: ">=v0.10.0 <v0.22.0", Fails: getsEveryMessage, Symptom: testenv.Loss,
		Evidence: "the client drops each message that arrives while an acknowledgement is pending",
		Helps:    "set AckGroupingOptions.MaxSize to 1",
	}},
	KnownGood: []testenv.Combination{{Client: "v0.22.0"}},
}

const (
	getsEveryMessage   = "the consumer has got every message"
	nonPersistentIssue = "https://github.com/apache/pulsar-client-go/issues/1519"
)

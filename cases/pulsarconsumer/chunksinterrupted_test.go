package pulsarconsumer

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"

	"github.com/brokerfault/brokerfault/internal/pulsarkit"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// A producer with EnableChunking sends a large message in chunks. If the consumer's connection is lost between two of
// them, the broker delivers the first chunks again. pulsar-client-go before v0.19.0 then discards all chunks, and never
// delivers the message. The only sign is "Received unexpected chunk" in its log.
func TestConsumerGetsChunkedMessageAfterReconnectBetweenChunks(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/apache/pulsar-client-go/issues/1446", pulsar.NewClient, chunksInterrupted)

	// Setup: a consumer is running, and a producer splits a message of 10,000 bytes into ten chunks.
	broker := env.StartPulsar(testenv.PulsarSpec{})
	padding := strings.Repeat(".", 9990)
	orders := numbered.NewTopic(env, broker, numbered.Spec{
		Encode: func(number string) []byte { return []byte(number + padding) },
		Decode: func(value []byte) (string, error) { return strings.TrimSuffix(string(value), padding), nil },
	})
	env.RunService(consumerOf(env, broker, orders))
	topic := pulsarkit.TopicNamed(t, env, broker, orders.Name)
	producer := topic.NewProducer(topic.NewClient("producer", pulsar.ClientOptions{}),
		pulsar.ProducerOptions{DisableBatching: true, EnableChunking: true, ChunkMaxMessageSize: 1000})

	// Fault: the fifth chunk is held on its way to the consumer, and the connections are reset.
	held := env.Inject(broker.Hold(testenv.PulsarFromBroker("MESSAGE").Only(5)).Then(func(ctx context.Context) error {
		return orders.Send(func(value []byte) error { return pulsarkit.Send(ctx, producer, string(value)) })
	}))
	env.Inject(broker.ResetConnections())
	held.Heal()

	// Expectation: the same consumer gets that message within 30 s.
	orders.RequireHandled(30 * time.Second)
}

var chunksInterrupted = testenv.Case{
	Name:  "pulsarconsumer/chunks-interrupted",
	Claim: "a consumer gets a message that is sent in chunks although its connection was lost between two of them",
	KnownBad: []testenv.Combination{
		{Client: "v0.11.1", Check: "consumer/complete", Symptom: testenv.Loss, Evidence: discardsChunks, Versions: ">=v0.11.1 <v0.19.0"},
		{Client: "v0.18.0", Check: "consumer/complete", Symptom: testenv.Loss, Evidence: discardsChunks},
	},
	KnownGood:  []testenv.Combination{{Client: "v0.19.0"}, {Client: "v0.21.0"}},
	Concurrent: true,
}

const discardsChunks = "the message never arrives, although later ones do: the client discards its chunks when they are redelivered"

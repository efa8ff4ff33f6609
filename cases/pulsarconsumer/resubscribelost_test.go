package pulsarconsumer

import (
	"context"
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/pulsarkit"
	"github.com/brokerfault/brokerfault/testenv"
)

// A consumer loses its connection a second time, while it waits for the response to SUBSCRIBE. pulsar-client-go from
// v0.20.0 on then reconnects twice, and the second reconnect clears the queue of a consumer that is already connected.
// The broker has no reason to deliver those messages again, so they stay in the backlog until the next reconnect.
func TestConsumerSkipsNothingWhenItsReconnectIsInterrupted(t *testing.T) {
	t.Parallel()
	const backlog = permits / 2
	env := testenv.Incident(t, "", pulsar.NewClient, resubscribeLost)

	// Setup: a topic has 50 messages. Its consumer takes none during the faults, so they wait in the client's queue.
	orders := pulsarkit.NewTopic(t, env, env.StartPulsar(testenv.PulsarSpec{}))
	client := orders.NewClient("client", pulsar.ClientOptions{})
	newConsumer := func(name string) (pulsar.Consumer, error) {
		return client.Subscribe(pulsar.ConsumerOptions{
			Topic: orders.Name, SubscriptionName: name, SubscriptionInitialPosition: pulsar.SubscriptionPositionEarliest,
			MessageChannel: make(chan pulsar.ConsumerMessage, 1),
		})
	}
	producer := orders.NewProducer(client, pulsar.ProducerOptions{DisableBatching: true})
	for i := range backlog {
		require.NoError(t, pulsarkit.Send(env.Context(), producer, strconv.Itoa(i)))
	}
	producer.Close()
	env.MaySkip("fault/recovery-seen") // The links expect the producer to resume, but the claim is about the consumer.
	env.Witness("a fresh consumer gets all messages", func(ctx context.Context) error {
		fresh, err := newConsumer(env.UniqueName("witness"))
		if err != nil {
			return err
		}
		return receivesAll(ctx, fresh, backlog)
	})

	var billing pulsar.Consumer

	// Fault: each lookup is delayed by 1 s, which lets the queue fill between two reconnects. The connections are
	// reset, and the next SUBSCRIBE is lost with its connection.
	slow := env.Inject(orders.Broker.Delay(testenv.PulsarFromClients("LOOKUP"), time.Second).Then(func(context.Context) (err error) {
		billing, err = newConsumer("billing")
		return err
	}))
	env.Inject(orders.Broker.Lose(testenv.PulsarFromClients("SUBSCRIBE").Only(1)).Then(orders.Broker.ResetConnections().Apply)).Heal()
	slow.Last(6 * time.Second)
	slow.Heal()

	// Expectation: the same consumer gets all 50 messages within 15 s.
	env.Named("consumer/complete").Recovers("the same consumer gets all messages", 15*time.Second, func(ctx context.Context) error {
		return receivesAll(ctx, billing, backlog)
	})
}

var resubscribeLost = testenv.Case{
	Name:       "pulsarconsumer/resubscribe-lost",
	Claim:      "a busy consumer that loses its connection again while it resubscribes gets all messages",
	Concurrent: true,
	KnownBad: []testenv.Combination{{
		Client: "v0.21.0", Versions: ">=v0.20.0 <v0.22.0", Check: "consumer/complete", Symptom: testenv.Stall,
		Evidence: "the client subscribes twice on one connection and clears its queue in between; " +
			"the broker does not resend those messages",
	}},
	KnownGood: []testenv.Combination{{Client: "v0.18.0"}, {Client: "v0.22.0"}},
}

func receivesAll(ctx context.Context, consumer pulsar.Consumer, n int) error {
	for got := map[string]bool{}; len(got) < n; {
		m, err := consumer.Receive(ctx)
		if err != nil {
			return fmt.Errorf("%d of %d messages received: %w", len(got), n, err)
		}
		got[string(m.Payload())] = true
	}
	return nil
}

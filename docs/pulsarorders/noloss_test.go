// Package pulsarorders has the manual's example for Pulsar: a case of one's own, as it stands in any repository.
package pulsarorders

import (
	"context"
	"testing"

	"github.com/apache/pulsar-client-go/pulsar"
	"github.com/apache/pulsar-client-go/pulsar/log"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// runConsumer stands for your service. It consumes until ctx ends, and acknowledges a message only after it has handled it.
func runConsumer(ctx context.Context, url, subscription, topic string, handle func(value []byte)) error {
	client, err := pulsar.NewClient(pulsar.ClientOptions{URL: url, Logger: log.DefaultNopLogger()})
	if err != nil {
		return err
	}
	defer client.Close()
	consumer, err := client.Subscribe(pulsar.ConsumerOptions{
		Topic: topic, SubscriptionName: subscription, SubscriptionInitialPosition: pulsar.SubscriptionPositionEarliest,
	})
	if err != nil {
		return err
	}
	defer consumer.Close()
	for {
		select {
		case <-ctx.Done():
			return nil
		case message := <-consumer.Chan():
			handle(message.Payload())
			_ = consumer.Ack(message) // After an error, the message is delivered again.
		}
	}
}

func TestNoLoss(t *testing.T) {
	t.Parallel()
	env := testenv.Begin(t, testenv.Case{Concurrent: true})
	broker := env.StartPulsar(testenv.PulsarSpec{})
	orders := numbered.NewTopic(env, broker, numbered.Spec{})
	service := env.RunService(func(ctx context.Context) error {
		return runConsumer(ctx, broker.ServiceURL(), orders.Group, orders.Name, func(value []byte) { orders.Handled(value) })
	})
	orders.RequireNoLoss(service)
}

package pulsartest_test

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/apache/pulsar-client-go/pulsar"

	"github.com/brokerfault/brokerfault/testenv/pulsartest"
)

// Cumulative acknowledgements have their own code for tracking and for discarding redeliveries.
func TestPulsarClientGoCumulative(t *testing.T) {
	startsBrokers(t)
	pulsartest.Test(t, pulsartest.Client{
		Client: clientGo.Client, Name: "pulsar-client-go-cumulative", Strict: true, Consume: consumeCumulatively,
		Claims: []string{"window-redelivered", "unloaded"},
	})
}

func consumeCumulatively(ctx context.Context, at pulsartest.Cluster, topic, subscription string, handle func(string)) error {
	c, err := connect(at)
	if err != nil {
		return err
	}
	consumer, err := c.Subscribe(pulsar.ConsumerOptions{
		Topic: topic, SubscriptionName: subscription, SubscriptionInitialPosition: pulsar.SubscriptionPositionEarliest,
		ReceiverQueueSize: at.BufferLimit(1000),
	})
	if err != nil {
		return err
	}
	defer consumer.Close()
	cumulative, exists := consumer.(interface{ AckCumulative(pulsar.Message) error })
	if !exists {
		return fmt.Errorf("this release has no cumulative acknowledgements: %w", errors.ErrUnsupported)
	}
	for {
		m, err := consumer.Receive(ctx)
		if err != nil {
			return err
		}
		handle(string(m.Payload()))
		if err := cumulative.AckCumulative(m); err != nil {
			return err
		}
	}
}

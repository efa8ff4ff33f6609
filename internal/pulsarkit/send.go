package pulsarkit

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/apache/pulsar-client-go/pulsar"

	"github.com/brokerfault/brokerfault/testenv"
)

// Send sends one message with this payload, and waits for its acknowledgement.
func Send(ctx context.Context, producer pulsar.Producer, payload string) error {
	_, err := producer.Send(ctx, &pulsar.ProducerMessage{Payload: []byte(payload)})
	return err
}

// Sends returns the probe "a send succeeds".
func Sends(producer pulsar.Producer) testenv.Probe {
	return func(ctx context.Context) error { return Send(ctx, producer, "order") }
}

// SendFails inverts a probe that sends. A send that succeeds ends the wait.
func SendFails(sends testenv.Probe) testenv.Probe {
	return func(ctx context.Context) error {
		if sends(ctx) == nil {
			return testenv.Permanent(errors.New("a send succeeded"))
		}
		return nil
	}
}

// SendsOnce returns a probe that creates a producer as [Topic.NewProducer] does, sends one message, and closes the
// producer.
func (o *Topic) SendsOnce(client pulsar.Client, options pulsar.ProducerOptions) testenv.Probe {
	options.Topic = cmp.Or(options.Topic, o.Name)
	return func(ctx context.Context) error {
		producer, err := client.CreateProducer(options)
		if err != nil {
			return fmt.Errorf("create a producer: %w", err)
		}
		defer producer.Close()
		return Sends(producer)(ctx)
	}
}

// FreshProducerSends returns the usual witness, which is [Topic.SendsOnce] with a [Topic.Fresh] client.
func (o *Topic) FreshProducerSends(logName string, client pulsar.ClientOptions, producer pulsar.ProducerOptions) testenv.Probe {
	return o.Fresh(logName, client, func(ctx context.Context, fresh pulsar.Client) error {
		return o.SendsOnce(fresh, producer)(ctx)
	})
}

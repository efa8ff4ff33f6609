package rocketmqkit

import (
	"context"
	"testing"

	rmq "github.com/apache/rocketmq-clients/golang/v5"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv"
)

// NewProducer starts a producer of the topic, and stops it at the end of the test.
func (topic *Topic) NewProducer(t *testing.T, options ...rmq.ProducerOption) rmq.Producer {
	t.Helper()
	producer, err := rmq.NewProducer(topic.Config(""), append([]rmq.ProducerOption{rmq.WithTopics(topic.Name)}, options...)...)
	require.NoError(t, err)
	Start(topic.env, "the producer", producer)
	return producer
}

// Connect starts a producer that the caller has to stop. It does not fail the test, so a probe may call it. If only the
// start fails, it returns the producer together with the error.
func (topic *Topic) Connect() (rmq.Producer, error) {
	producer, err := rmq.NewProducer(topic.Config(""), rmq.WithTopics(topic.Name))
	if err != nil {
		return nil, err
	}
	return producer, producer.Start()
}

// Send sends one message, and waits for its acknowledgement.
func (topic *Topic) Send(ctx context.Context, producer rmq.Producer, body string) error {
	_, err := producer.Send(ctx, &rmq.Message{Topic: topic.Name, Body: []byte(body)})
	return err
}

// Sends returns the probe "a send of this producer succeeds".
func (topic *Topic) Sends(producer rmq.Producer) testenv.Probe {
	return func(ctx context.Context) error { return topic.Send(ctx, producer, "order") }
}

// FreshProducerSends is the probe "a new producer sends", for [testenv.Env.Witness].
func (topic *Topic) FreshProducerSends(ctx context.Context) error {
	producer, err := topic.Connect()
	if err != nil {
		return err
	}
	defer func() { _ = producer.GracefulStop() }()
	return topic.Sends(producer)(ctx)
}

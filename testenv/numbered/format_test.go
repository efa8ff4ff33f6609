package numbered_test

import (
	"context"
	"io"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"
	"github.com/apache/pulsar-client-go/pulsar/log"
	rmq "github.com/apache/rocketmq-clients/golang/v5"
	"github.com/apache/rocketmq-clients/golang/v5/credentials"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

func eventHeaders(number string) map[string]string {
	return map[string]string{"ce_id": "event-" + number, "ce_type": "order"}
}

// sendsEvents is a case that sends all its messages itself, to a consumer that drops those without the right ce_id.
func sendsEvents(t *testing.T, spec numbered.Spec, keepsSending bool) func(*testenv.Env) {
	return func(env *testenv.Env) {
		kafka := env.StartKafka(testenv.KafkaSpec{})
		orders := numbered.NewTopic(env, kafka, spec)
		require.NoError(t, consumeKafka(env, kafka, orders, func(r *kgo.Record) {
			isID := func(h kgo.RecordHeader) bool { return h.Key == "ce_id" && string(h.Value) == "event-"+string(r.Value) }
			if slices.ContainsFunc(r.Headers, isID) {
				orders.Handled(r.Value)
			}
		}))
		var stopped atomic.Bool
		env.Busy(func() (testenv.Probe, io.Closer, error) {
			client, err := kgo.NewClient(kgo.SeedBrokers(kafka.Addresses()...), kgo.DefaultProduceTopic(orders.Name))
			return func(ctx context.Context) error {
				if stopped.Load() {
					return nil
				}
				return orders.Send(func(value []byte) error {
					id := kgo.RecordHeader{Key: "ce_id", Value: []byte("event-" + string(value))}
					return client.ProduceSync(ctx, &kgo.Record{Value: value, Headers: []kgo.RecordHeader{id}}).FirstErr()
				})
			}, testenv.Closer(client.Close), err
		}).Rounds(1).Survives(30*time.Second, kafka.CloseConnections())
		if stopped.Store(!keepsSending); !keepsSending {
			time.Sleep(time.Second) // The last send ends.
		}
		orders.RequireHandled(15 * time.Second)
	}
}

func TestConsumerThatNeedsHeadersLosesNothing(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	expectation{}.run(t, "with Headers", kgo.NewClient, concurrent, sendsEvents(t, numbered.Spec{Headers: eventHeaders}, true))
	rejected(t, "without Headers", "set Headers", concurrent, sendsEvents(t, numbered.Spec{}, true))
	rejected(t, "without Headers or later messages", "set Headers", concurrent, sendsEvents(t, numbered.Spec{}, false))
}

func TestHeadersArePropertiesOnPulsar(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	env := testenv.Incident(t, "", pulsar.NewClient, testenv.Case{Concurrent: true, NoFault: true})
	broker := env.StartPulsar(testenv.PulsarSpec{})
	orders := numbered.NewTopic(env, broker, numbered.Spec{Keys: 2, Headers: eventHeaders})
	client, err := pulsar.NewClient(pulsar.ClientOptions{URL: broker.ServiceURL(), Logger: log.DefaultNopLogger()})
	require.NoError(t, err)
	env.CloseAtEnd("the client", client.Close)
	consumer, err := client.Subscribe(pulsar.ConsumerOptions{Topic: orders.Name, SubscriptionName: orders.Group})
	require.NoError(t, err)
	env.Go(func(ctx context.Context) {
		for m, err := consumer.Receive(ctx); err == nil; m, err = consumer.Receive(ctx) {
			assert.Equal(t, eventHeaders(string(m.Payload())), m.Properties())
			assert.Equal(t, orders.Key(m.Payload()), m.Key())
			orders.Handled(m.Payload())
			_ = consumer.Ack(m) // If this fails, the message is redelivered.
		}
	})
	orders.Append(3)
	orders.RequireHandled(time.Minute)
}

func TestHeadersArePropertiesAndTheTagOnRocketMQ(t *testing.T) {
	tier.Harness(t)
	t.Setenv("rocketmq.client.logRoot", t.TempDir())
	rmq.ResetLogger()
	env := testenv.Incident(t, "", rmq.NewSimpleConsumer, testenv.Case{Concurrent: true, NoFault: true})
	broker := env.StartRocketMQ(testenv.RocketMQSpec{})
	orders := numbered.NewTopic(env, broker, numbered.Spec{Keys: 2, Headers: func(number string) map[string]string {
		return map[string]string{"ce_id": number, "TAGS": "paid"}
	}})
	filters := map[string]*rmq.FilterExpression{orders.Name: rmq.NewFilterExpression("paid")}
	consumer, err := rmq.NewSimpleConsumer(
		&rmq.Config{Endpoint: broker.Endpoint(), ConsumerGroup: orders.Group, Credentials: &credentials.SessionCredentials{}},
		rmq.WithSimpleAwaitDuration(5*time.Second), rmq.WithSimpleSubscriptionExpressions(filters))
	require.NoError(t, err)
	require.NoError(t, consumer.Start())
	env.CloseAtEnd("the consumer", func() { _ = consumer.GracefulStop() })
	env.Go(func(ctx context.Context) {
		for ; ctx.Err() == nil; <-time.After(20 * time.Millisecond) {
			messages, _ := consumer.Receive(ctx, 32, 10*time.Second) // An empty poll is an error.
			for _, m := range messages {
				assert.Equal(t, string(m.GetBody()), m.GetProperties()["ce_id"])
				assert.Equal(t, []string{orders.Key(m.GetBody())}, m.GetKeys())
				orders.Handled(m.GetBody())
				_ = consumer.Ack(ctx, m) // If this fails, the message is redelivered.
			}
		}
	})
	orders.Append(3)
	orders.RequireHandled(time.Minute)
}

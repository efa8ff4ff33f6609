package pulsarconsumer

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/pulsarkit"
	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

func TestMain(m *testing.M) {
	testenv.SetBrokers(2)
	os.Exit(tier.Cases(m, secondTier...))
}

// permits is the size of a consumer's queue, and so the number of messages that the broker may send after a reconnect.
const permits = 100

// compact compacts the topic, and returns when the broker has finished.
func compact(t *testing.T, topic *pulsarkit.Topic) {
	t.Helper()
	require.NoError(t, topic.Admin(topic.Env.Context(), http.MethodPut, "compaction", nil, nil))
	topic.Env.Within("the topic is compacted", 30*time.Second, func(ctx context.Context) error {
		var run struct{ Status, LastError string }
		if err := topic.Admin(ctx, http.MethodGet, "compaction", nil, &run); err != nil || run.Status == "SUCCESS" {
			return err
		}
		return fmt.Errorf("the compaction has the status %s, and the error %q", run.Status, run.LastError)
	})
}

// hasBacklog returns the probe "the subscription has exactly this many unacknowledged messages".
func hasBacklog(topic *pulsarkit.Topic, subscription string, want int64) testenv.Probe {
	return func(ctx context.Context) error {
		stats, err := topic.Stats(ctx)
		if got := stats.Subscriptions[subscription].MsgBacklog; err == nil && got != want {
			return fmt.Errorf("the backlog has %d messages, not %d", got, want)
		}
		return err
	}
}

// handleNext receives a message, passes it to the numbered topic, and acknowledges it.
func handleNext(ctx context.Context, consumer pulsar.Consumer, orders *numbered.Topic) error {
	m, err := consumer.Receive(ctx)
	if err != nil {
		return err
	}
	orders.Handled(m.Payload())
	_ = consumer.Ack(m) // The broker delivers the message again if this fails.
	return nil
}

// handleAll handles messages until the context ends or the consumer is closed.
func handleAll(ctx context.Context, consumer pulsar.Consumer, orders *numbered.Topic) {
	for {
		if err := handleNext(ctx, consumer, orders); err != nil {
			return
		}
	}
}

// consumerOf returns the main function of a service that reports each message to its topic, and acknowledges it cumulatively.
func consumerOf(env *testenv.Env, broker *testenv.Pulsar, orders *numbered.Topic) func(context.Context) error {
	return func(ctx context.Context) error {
		client, err := pulsarkit.Open(env, broker, "client", pulsar.ClientOptions{})
		if err != nil {
			return err
		}
		defer client.Close()
		consumer, err := client.Subscribe(pulsar.ConsumerOptions{
			Topic: orders.Name, SubscriptionName: orders.Group, ReceiverQueueSize: permits,
			SubscriptionInitialPosition: pulsar.SubscriptionPositionEarliest,
		})
		if err != nil {
			return err
		}
		for {
			m, err := consumer.Receive(ctx)
			if err != nil {
				return err
			}
			orders.Handled(m.Payload())
			_ = consumer.AckCumulative(m) // The broker delivers the message again if this fails.
		}
	}
}

// freshReceives returns the witness "a new client gets a message of the topic, in a new subscription".
func freshReceives(t *testing.T, env *testenv.Env, broker *testenv.Pulsar, orders *numbered.Topic) testenv.Probe {
	receives := func(ctx context.Context, client pulsar.Client) error {
		consumer, err := client.Subscribe(pulsar.ConsumerOptions{
			Topic: orders.Name, SubscriptionName: env.UniqueName("witness"),
			SubscriptionInitialPosition: pulsar.SubscriptionPositionEarliest,
		})
		if err != nil {
			return err
		}
		_, err = consumer.Receive(ctx)
		return err
	}
	return pulsarkit.TopicNamed(t, env, broker, orders.Name).Fresh("witness", pulsar.ClientOptions{}, receives)
}

// subscriber is a consumer with a dedicated client, which also sends the messages that the consumer has to get.
type subscriber struct {
	*pulsarkit.Consumer
	topic  *pulsarkit.Topic
	client pulsar.Client
}

// subscribe starts a consumer that acknowledges each message cumulatively.
func subscribe(topic *pulsarkit.Topic, logName, subscription string) (*subscriber, error) {
	client, err := pulsarkit.Connect(topic.Env, topic.Broker, logName, pulsar.ClientOptions{})
	if err != nil {
		return nil, err
	}
	consumer, err := client.Subscribe(pulsar.ConsumerOptions{Topic: topic.Name, SubscriptionName: subscription, ReceiverQueueSize: permits})
	if err != nil {
		return nil, err
	}
	return &subscriber{pulsarkit.Consume(topic.Env, consumer, consumer.AckCumulative), topic, client}, nil
}

// gets returns a probe that sends n messages without batching, and waits until the last one is received.
func (s *subscriber) gets(n int) testenv.Probe {
	options := pulsar.ProducerOptions{Topic: s.topic.Name, DisableBatching: true, SendTimeout: 3 * time.Second}
	return func(ctx context.Context) error {
		producer, err := s.client.CreateProducer(options)
		if err != nil {
			return err
		}
		defer producer.Close()
		var last string
		for range n {
			last = s.topic.Env.UniqueName("order")
			if err := pulsarkit.Send(ctx, producer, last); err != nil {
				return err
			}
		}
		ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
		defer cancel()
		return s.HasRead(last)(ctx)
	}
}

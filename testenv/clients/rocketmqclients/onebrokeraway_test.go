package rocketmqclients

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	rocketmq "github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv"
)

// One of a topic's brokers is down for a minute. Meanwhile a service sends its first message to that topic, which it
// also consumes. Its consumer and producer share one client instance, as they do by default. With rocketmq-client-go
// v2.1.1, the consumer gets nothing more from that broker after its return, although a fresh consumer does.
func TestConsumerResumesWithBrokerThatWasDown(t *testing.T) {
	env := testenv.Incident(t, "https://github.com/apache/rocketmq-client-go/issues/1071", underTest, oneBroker)

	// Setup: a service consumes a topic on two brokers, and has a producer that has not sent yet.
	keepLog(env)
	broker := env.StartRocketMQ(testenv.RocketMQSpec{Brokers: 2})
	s := orders{env, broker, env.UniqueName("orders")}
	require.NoError(t, broker.CreateTopic(env.Context(), testenv.RocketMQTopic{Name: s.topic, Queues: queues}))
	instance := env.UniqueName("service")
	p, err := startProducer(env, broker, producer.WithInstanceName(instance))
	require.NoError(t, err)
	env.CloseAtEnd("the service's producer", func() { _ = p.Shutdown() })
	service, err := s.consume(instance)
	require.NoError(t, err)
	env.Witness("a fresh consumer gets the messages of each broker", func(ctx context.Context) error {
		fresh, err := s.consume(env.UniqueName("witness"))
		if err != nil {
			return err
		}
		return s.arriveFrom(2, fresh)(ctx)
	})

	env.Within("the consumer gets the messages of each broker", 30*time.Second, s.arriveFrom(2, service))

	// Fault: one broker is stopped for 55 s, and the service sends its first message before that broker is back.
	stopped := env.Inject(broker.Node(2).Stop())
	// The client refreshes the route every 30 s and rebalances every 20 s.
	env.Named("it-gets-those-of-the-other-broker").Holds("the consumer gets the messages of the other broker", 55*time.Second,
		s.arriveFrom(1, service))
	env.Check("the service sends its first message", sends(p, s.topic))
	stopped.Heal()

	// Expectation: the same consumer gets the messages of both brokers within 90 s.
	env.Recovers(getsAllAgain, 90*time.Second, s.arriveFrom(2, service))
}

var oneBroker = testenv.Case{
	Name:  "rocketmqclients/one-broker-away",
	Claim: "a consumer gets the messages of each broker again after one of several was stopped for a minute",
	KnownBad: []testenv.Combination{{
		Client: "v2.1.1", Symptom: testenv.Stall, Fails: getsAllAgain,
		Evidence: "the consumer gets nothing from the restarted broker within 90 s; a fresh consumer gets that broker's messages",
	}},
	KnownGood: []testenv.Combination{{Client: "v2.1.2"}, {Client: unreleased}},
}

const getsAllAgain = "the same consumer gets the messages of each broker again"

type orders struct {
	env    *testenv.Env
	broker *testenv.RocketMQ
	topic  string
}

type received struct{ sync.Map }

// consume starts a consumer in a new group.
func (o orders) consume(instance string) (*received, error) {
	group := o.env.UniqueName("billing")
	if err := o.broker.CreateGroup(o.env.Context(), testenv.RocketMQGroup{Name: group}); err != nil {
		return nil, err
	}
	c, err := rocketmq.NewPushConsumer(
		consumer.WithNsResolver(primitive.NewPassthroughResolver([]string{o.broker.NameServerAddress()})),
		consumer.WithGroupName(group), consumer.WithInstance(instance), consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset))
	if err != nil {
		return nil, err
	}
	var all received
	err = c.Subscribe(o.topic, consumer.MessageSelector{},
		func(_ context.Context, messages ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
			for _, m := range messages {
				all.Store(string(m.Body), true)
			}
			return consumer.ConsumeSuccess, nil
		})
	if err != nil {
		return nil, err
	}
	if err := c.Start(); err != nil {
		return nil, err
	}
	o.env.CloseAtEnd("the consumer of "+group, func() { _ = c.Shutdown() })
	return &all, nil
}

// arriveFrom returns a probe that sends a message to each queue and waits until the consumer has received them all. It
// uses a fresh producer, whose route is current.
func (o orders) arriveFrom(brokers int, by *received) testenv.Probe {
	return func(ctx context.Context) error {
		p, err := startProducer(o.env, o.broker)
		if err != nil {
			return err
		}
		defer func() { _ = p.Shutdown() }()
		sentTo := map[string][]string{} // messages by broker
		for range brokers * queues {
			id := o.env.UniqueName("order")
			r, err := sendSync(ctx, p, o.topic, id)
			if err != nil {
				return err
			}
			sentTo[r.MessageQueue.BrokerName] = append(sentTo[r.MessageQueue.BrokerName], id)
		}
		if len(sentTo) != brokers {
			return fmt.Errorf("the route has %d of %d brokers", len(sentTo), brokers)
		}
		late := time.After(5 * time.Second)
		for name, ids := range sentTo {
			for _, id := range ids {
				for _, came := by.Load(id); !came; _, came = by.Load(id) {
					select {
					case <-late:
						return fmt.Errorf("a message to %s did not arrive within 5s", name)
					case <-ctx.Done():
						return ctx.Err()
					case <-time.After(20 * time.Millisecond):
					}
				}
			}
		}
		return nil
	}
}

package rocketmqclients

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/producer"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv"
)

// One of a topic's brokers is down for a minute. Meanwhile a service sends its first message to that topic, which it
// also consumes. Its consumer and producer share one client instance, as they do by default. With rocketmq-client-go
// v2.1.1, the consumer gets nothing more from that broker after its return, although a fresh consumer does.
func TestConsumerResumesWithBrokerThatWasDown(t *testing.T) {
	env := testenv.Incident(t, "https://github.com/apache/rocketmq-client-go/issues/1071", underTest, oneBrokerAway)

	// Setup: a service consumes a topic on two brokers, and has a producer that has not sent yet.
	f := newFixture(t, env, env.StartRocketMQ(testenv.RocketMQSpec{Brokers: 2}), testenv.RocketMQTopic{Queues: queues})
	instance := env.UniqueName("service")
	p := f.newProducer("the service's producer", producer.WithInstanceName(instance))
	service, err := f.consumeInNewGroup(instance)
	require.NoError(t, err)
	env.Witness("a fresh consumer gets the messages of each broker", func(ctx context.Context) error {
		fresh, err := f.consumeInNewGroup(env.UniqueName("witness"))
		if err != nil {
			return err
		}
		return f.arriveFrom(2, fresh)(ctx)
	})

	env.Within("the consumer gets the messages of each broker", 30*time.Second, f.arriveFrom(2, service))

	// Fault: one broker is stopped for 55 s, and the service sends its first message before that broker is back.
	stopped := env.Inject(f.broker.Node(2).Stop())
	// The client refreshes the route every 30 s and rebalances every 20 s.
	env.Holds("the consumer gets the messages of the other broker", 55*time.Second,
		f.arriveFrom(1, service))
	env.Check("the service sends its first message", f.sends(p))
	stopped.Heal()

	// Expectation: the same consumer gets the messages of both brokers within 90 s.
	env.Recovers(getsAllAgain, 90*time.Second, f.arriveFrom(2, service))
}

var oneBrokerAway = testenv.Case{
	Name:  "rocketmqclients/one-broker-away",
	Claim: "a consumer gets the messages of each broker again after one of several was stopped for a minute",
	KnownBad: []testenv.Combination{{
		Client: "v2.1.1", Symptom: testenv.Stall, Fails: getsAllAgain,
		Evidence: "the consumer gets nothing from the restarted broker within 90 s; a fresh consumer gets that broker's messages",
	}},
	KnownGood: []testenv.Combination{{Client: "v2.1.2"}, {Client: unreleased}},
}

const getsAllAgain = "the same consumer gets the messages of each broker again"

// received has the bodies of a consumer's messages as its keys.
type received struct{ sync.Map }

// consumeInNewGroup starts a consumer that reads the topic from its start.
func (f *fixture) consumeInNewGroup(instance string) (*received, error) {
	group := f.env.UniqueName("billing")
	if err := f.broker.CreateGroup(f.env.Context(), testenv.RocketMQGroup{Name: group}); err != nil {
		return nil, err
	}
	all := new(received)
	remember := func(body []byte) bool {
		all.Store(string(body), true)
		return true
	}
	_, err := f.consume(group, remember, consumer.WithInstance(instance), consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset))
	return all, err
}

// arriveFrom returns a probe that sends a message to each queue and waits until the consumer has received them all. It
// uses a fresh producer, whose route is current.
func (f *fixture) arriveFrom(brokers int, by *received) testenv.Probe {
	return func(ctx context.Context) error {
		p, err := f.connect()
		if err != nil {
			return err
		}
		defer func() { _ = p.Shutdown() }()
		sentTo := map[string][]string{} // messages by broker
		for range brokers * queues {
			id := f.env.UniqueName("order")
			r, err := sendSync(ctx, p, f.topic, id)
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

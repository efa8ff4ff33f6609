package numbered_test

import (
	"context"
	"fmt"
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

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// forgetter chooses the first message after a fault to stay unacknowledged.
type forgetter struct {
	isArmed atomic.Bool
	number  atomic.Int64
}

func (f *forgetter) forgets(number int) bool {
	if f.isArmed.Load() {
		f.number.CompareAndSwap(0, int64(number))
	}
	return f.number.Load() == int64(number)
}

func (f *forgetter) fault() testenv.Fault {
	return ownFault(func(context.Context) error {
		f.isArmed.Store(true)
		return nil
	})
}

func (f *forgetter) isNamed(t *testing.T, reported map[string]string) {
	assert.Contains(t, reported["warnings"], "consumer/acknowledges")
	assert.Contains(t, reported["warnings"], fmt.Sprintf("the oldest is #%d (", f.number.Load()))
}

func TestPulsarMessageMustNotStayUnacknowledged(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	forgets := func(f *forgetter, spec numbered.Spec) func(*testenv.Env) {
		return func(env *testenv.Env) {
			broker := env.StartPulsar(testenv.PulsarSpec{})
			orders := numbered.NewTopic(env, broker, spec)
			options := pulsar.ConsumerOptions{Topic: orders.Name, SubscriptionName: orders.Group, Type: pulsar.Shared}
			require.NoError(t, consumePulsar(env, broker, options, func(m pulsar.Message) bool {
				return !f.forgets(orders.Handled(m.Payload()))
			}))
			orders.Feed()
			env.Inject(f.fault())
			orders.RequireHandled(10 * time.Second)
		}
	}
	f := new(forgetter)
	passes(t, "at least once", pulsar.NewClient, forgets(f, numbered.Spec{Partitions: 2}), f.isNamed)
	fails := expectation{"consumer/acknowledges", testenv.Violation, "the oldest is"}
	fails.run(t, "exactly once", pulsar.NewClient, concurrent, forgets(new(forgetter), numbered.Spec{ExactlyOnce: true}))

	expectation{}.run(t, "some are acknowledged late", pulsar.NewClient, concurrent, func(env *testenv.Env) {
		broker := env.StartPulsar(testenv.PulsarSpec{})
		orders := numbered.NewTopic(env, broker, numbered.Spec{ExactlyOnce: true})
		var batch []pulsar.Message
		options := pulsar.ConsumerOptions{Topic: orders.Name, SubscriptionName: orders.Group}
		client, err := pulsar.NewClient(pulsar.ClientOptions{URL: broker.ServiceURL(), Logger: log.DefaultNopLogger()})
		require.NoError(t, err)
		env.CloseAtEnd("the client", client.Close)
		consumer, err := client.Subscribe(options)
		require.NoError(t, err)
		env.Go(func(ctx context.Context) {
			for m, err := consumer.Receive(ctx); err == nil; m, err = consumer.Receive(ctx) {
				if orders.Handled(m.Payload())%2 == 0 {
					_ = consumer.Ack(m) // A failure shows as a warning.
					continue
				}
				batch = append(batch, m)
				if len(batch) == 20 {
					for _, m := range slices.Backward(batch) {
						_ = consumer.Ack(m)
					}
					batch = nil
				}
			}
		})
		orders.Feed()
		env.Inject(new(forgetter).fault())
		orders.RequireHandled(30 * time.Second)
	})
}

func TestNeitherAnotherInstanceNorAFaultHidesAMissingAcknowledgement(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	// start runs a consumer on a connection of its own for each function, which says whether it acknowledges a message.
	start := func(env *testenv.Env, instances ...func(number int) bool) (*testenv.Pulsar, *numbered.Topic) {
		broker := env.StartPulsar(testenv.PulsarSpec{})
		orders := numbered.NewTopic(env, broker, numbered.Spec{AnyOrder: true})
		options := pulsar.ConsumerOptions{Topic: orders.Name, SubscriptionName: orders.Group, Type: pulsar.Shared}
		for _, acknowledges := range instances {
			require.NoError(t, consumePulsar(env, broker, options, func(m pulsar.Message) bool {
				return acknowledges(orders.Handled(m.Payload()))
			}))
		}
		orders.Feed()
		return broker, orders
	}
	second := new(forgetter)
	passes(t, "one instance stops acknowledging", pulsar.NewClient, func(env *testenv.Env) {
		_, orders := start(env, func(int) bool { return true }, func(n int) bool { return !second.forgets(n) && !second.isArmed.Load() })
		env.Inject(second.fault())
		orders.RequireHandled(15 * time.Second)
	}, second.isNamed)

	// The consumer acknowledges the message when it comes again.
	forgetsOnce := func(f *forgetter, wait, budget time.Duration) func(*testenv.Env) {
		return func(env *testenv.Env) {
			var hasForgotten atomic.Bool
			broker, orders := start(env, func(n int) bool { return !f.forgets(n) || hasForgotten.Swap(true) })
			env.Inject(f.fault())
			env.Within("a message is left out", budget, poll.That("none is", hasForgotten.Load))
			poll.Sleep(env.Context(), wait)
			env.Inject(broker.ResetConnections())
			orders.RequireHandled(budget)
		}
	}
	f := new(forgetter)
	passes(t, "a fault follows after the budget", pulsar.NewClient, forgetsOnce(f, 11*time.Second, 10*time.Second), f.isNamed)
	passes(t, "a fault follows within the budget", pulsar.NewClient, forgetsOnce(new(forgetter), 3*time.Second, 30*time.Second),
		func(t *testing.T, reported map[string]string) {
			assert.Contains(t, reported[evidence.OmissionsAttr], "unacknowledged behind later ones when a fault began")
			assert.Empty(t, reported["warnings"])
		})
}

func TestRocketMQMessageMustNotStayUnacknowledged(t *testing.T) {
	tier.Harness(t)
	t.Setenv("rocketmq.client.logRoot", t.TempDir())
	rmq.ResetLogger()
	f := new(forgetter)
	reported := map[string]string{}
	t.Run("case", func(t *testing.T) {
		env := testenv.Incident(attributes{t, reported}, "", rmq.NewSimpleConsumer)
		broker := env.StartRocketMQ(testenv.RocketMQSpec{})
		orders := numbered.NewTopic(env, broker, numbered.Spec{})
		config := &rmq.Config{Endpoint: broker.Endpoint(), ConsumerGroup: orders.Group, Credentials: &credentials.SessionCredentials{}}
		consumer, err := rmq.NewSimpleConsumer(config, rmq.WithSimpleAwaitDuration(5*time.Second),
			rmq.WithSimpleSubscriptionExpressions(map[string]*rmq.FilterExpression{orders.Name: rmq.SUB_ALL}))
		require.NoError(t, err)
		require.NoError(t, consumer.Start())
		env.CloseAtEnd("the consumer", func() { _ = consumer.GracefulStop() })
		env.Go(func(ctx context.Context) {
			for ; ctx.Err() == nil; poll.Sleep(ctx, 20*time.Millisecond) {
				messages, _ := consumer.Receive(ctx, 32, time.Minute) // Receive fails if there is no message.
				for _, m := range messages {
					if !f.forgets(orders.Handled(m.GetBody())) {
						_ = consumer.Ack(ctx, m) // If this fails, the message is redelivered.
					}
				}
			}
		})
		orders.Feed()
		env.Inject(f.fault())
		orders.RequireHandled(15 * time.Second)
	})
	f.isNamed(t, reported)
}

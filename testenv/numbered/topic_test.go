package numbered_test

import (
	"context"
	"errors"
	"io"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"
	"github.com/apache/pulsar-client-go/pulsar/log"
	rmq "github.com/apache/rocketmq-clients/golang/v5"
	"github.com/apache/rocketmq-clients/golang/v5/credentials"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/rocketmq"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

func consumeKafka(env *testenv.Env, kafka *testenv.Kafka, topic *numbered.Topic, handle func(*kgo.Record), options ...kgo.Opt) error {
	defaults := []kgo.Opt{
		kgo.SeedBrokers(kafka.Addresses()...), kgo.ConsumerGroup(topic.Group), kgo.ConsumeTopics(topic.Name),
		kgo.HeartbeatInterval(time.Second), kgo.AutoCommitInterval(time.Second),
	}
	client, err := kgo.NewClient(append(defaults, options...)...)
	if err != nil {
		return err
	}
	env.CloseAtEnd("the consumer", client.Close)
	env.Go(func(ctx context.Context) {
		for ctx.Err() == nil {
			client.PollFetches(ctx).EachRecord(handle)
		}
	})
	return nil
}

// feedLateConsumer feeds a topic whose consumer starts at the latest offset, and so misses the first messages.
func feedLateConsumer(t *testing.T, env *testenv.Env, kafka *testenv.Kafka) *numbered.Topic {
	orders := numbered.NewTopic(env, kafka, numbered.Spec{Partitions: 2})
	handle := func(r *kgo.Record) { orders.Handled(r.Value) }
	require.NoError(t, consumeKafka(env, kafka, orders, handle, kgo.ConsumeResetOffset(kgo.NewOffset().AtEnd())))
	orders.Feed()
	return orders
}

func TestKafkaConsumerMeetsEachFault(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	for name, fault := range map[string]func(*testenv.Kafka, *numbered.Topic) testenv.Fault{
		"rebalance": func(k *testenv.Kafka, topic *numbered.Topic) testenv.Fault {
			return k.Rebalance(topic.Group).For(time.Second)
		},
		"eviction": func(k *testenv.Kafka, topic *numbered.Topic) testenv.Fault { return k.EvictMembers(topic.Group) },
		"one topic": func(k *testenv.Kafka, topic *numbered.Topic) testenv.Fault {
			return k.Lose(testenv.KafkaResponses(kmsg.Fetch.Int16()).Of(topic.Name).Only(1)).For(time.Second)
		},
		"reset": func(k *testenv.Kafka, _ *numbered.Topic) testenv.Fault { return k.ResetConnections() },
		"latency": func(k *testenv.Kafka, _ *numbered.Topic) testenv.Fault {
			return k.Latency(10 * time.Millisecond).Lasting()
		},
	} {
		expectation{}.run(t, name, kgo.NewClient, concurrent, func(env *testenv.Env) {
			kafka := env.StartKafka(testenv.KafkaSpec{})
			orders := feedLateConsumer(t, env, kafka)
			env.Inject(fault(kafka, orders))
			orders.RequireHandled(time.Minute)
		})
	}
	// These faults need a cluster, which is expensive to start, so one case has both.
	expectation{}.run(t, "leaders and coordinator", kgo.NewClient, testenv.Case{}, func(env *testenv.Env) {
		kafka := env.StartKafka(testenv.KafkaSpec{Brokers: 2})
		orders := feedLateConsumer(t, env, kafka)
		env.Inject(kafka.MoveLeaders(orders.Name))
		orders.RequireHandled(time.Minute)
		env.Inject(kafka.MoveCoordinator(orders.Group))
		orders.RequireHandled(time.Minute)
	})
}

func TestKafkaProducerMeetsEachFault(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	for name, tt := range map[string]struct {
		fault   func(*testenv.Kafka, *numbered.Topic) testenv.Fault
		options []kgo.Opt
	}{
		"cut":   {fault: func(k *testenv.Kafka, _ *numbered.Topic) testenv.Fault { return k.Cut() }},
		"close": {fault: func(k *testenv.Kafka, _ *numbered.Topic) testenv.Fault { return k.CloseConnections() }},
		"rejection": {
			fault: func(k *testenv.Kafka, topic *numbered.Topic) testenv.Fault {
				return k.Fail(testenv.KafkaRequests(kmsg.Produce.Int16()).Of(topic.Name), kerr.NotEnoughReplicas.Code)
			},
			options: []kgo.Opt{kgo.RecordRetries(0), kgo.DisableIdempotentWrite(), kgo.MetadataMinAge(100 * time.Millisecond)},
		},
	} {
		expectation{}.run(t, name, kgo.NewClient, concurrent, func(env *testenv.Env) {
			kafka := env.StartKafka(testenv.KafkaSpec{})
			orders := numbered.NewTopic(env, kafka, numbered.Spec{})
			env.Busy(func() (testenv.Probe, io.Closer, error) {
				client, err := kgo.NewClient(append(tt.options,
					kgo.SeedBrokers(kafka.Addresses()...), kgo.DefaultProduceTopic(orders.Name))...)
				return func(ctx context.Context) error {
					return orders.Send(func(value []byte) error { return client.ProduceSync(ctx, kgo.SliceRecord(value)).FirstErr() })
				}, testenv.Closer(client.Close), err
			}).Rounds(1).Survives(time.Minute, tt.fault(kafka, orders))
			orders.RequireStored()
		})
	}
}

func TestPulsarConsumerHasToAcknowledgeWhatItHandles(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	for name, tt := range map[string]struct {
		expectation
		ack func(pulsar.Consumer, pulsar.MessageID) error
	}{
		"cumulative":      {expectation{}, pulsar.Consumer.AckIDCumulative},
		"only watermarks": {passesOver, pulsar.Consumer.AckID},
	} {
		tt.run(t, name, pulsar.NewClient, concurrent, func(env *testenv.Env) {
			broker := env.StartPulsar(testenv.PulsarSpec{})
			rows := numbered.NewTopic(env, broker, numbered.Spec{})
			client, err := pulsar.NewClient(pulsar.ClientOptions{URL: broker.ServiceURL(), Logger: log.DefaultNopLogger()})
			require.NoError(t, err)
			env.CloseAtEnd("the client", client.Close)
			consumer, err := client.Subscribe(pulsar.ConsumerOptions{Topic: rows.Name, SubscriptionName: rows.Group})
			require.NoError(t, err)
			env.Go(func(ctx context.Context) {
				for m, err := consumer.Receive(ctx); err == nil; m, err = consumer.Receive(ctx) {
					if rows.Handled(m.Payload())%10 == 0 {
						_ = tt.ack(consumer, m.ID()) // A later acknowledgment makes up for a failed one.
					}
				}
			})
			rows.Feed()
			env.Inject(broker.Unreachable().For(2 * time.Second))
			rows.RequireHandled(30 * time.Second)
		})
	}
}

func TestRocketMQConsumerHandlesTheMessagesOfEveryMaster(t *testing.T) {
	tier.Harness(t)
	redirectRocketMQLog()
	t.Parallel()
	env := testenv.Incident(t, "", rmq.NewSimpleConsumer)
	broker := env.StartRocketMQ(testenv.RocketMQSpec{Brokers: 2})
	orders := numbered.NewTopic(env, broker, numbered.Spec{Keys: 2})
	consumer, err := rmq.NewSimpleConsumer(
		&rmq.Config{Endpoint: broker.Endpoint(), ConsumerGroup: orders.Group, Credentials: &credentials.SessionCredentials{}},
		rmq.WithSimpleAwaitDuration(5*time.Second),
		rmq.WithSimpleSubscriptionExpressions(map[string]*rmq.FilterExpression{orders.Name: rmq.SUB_ALL}))
	require.NoError(t, err)
	require.NoError(t, consumer.Start())
	env.CloseAtEnd("the consumer", func() { _ = consumer.GracefulStop() })
	env.Go(func(ctx context.Context) {
		for ; ctx.Err() == nil; <-time.After(20 * time.Millisecond) {
			messages, _ := consumer.Receive(ctx, 32, 10*time.Second) // Receive fails during the fault.
			for _, m := range messages {
				assert.Equal(t, []string{orders.Key(m.GetBody())}, m.GetKeys())
				time.Sleep(100 * time.Millisecond) // The feed must adapt to this pace.
				orders.Handled(m.GetBody())
				_ = consumer.Ack(ctx, m) // If this fails, the message is redelivered.
			}
		}
	})
	orders.Feed()
	env.Inject(broker.Proxy().Cut().For(2 * time.Second))
	orders.RequireHandled(time.Minute)
	values, err := orders.Read(env.Context())
	require.NoError(t, err)
	require.Len(t, values, 2)
	assert.NotEmpty(t, values[1])

	former := hooks.OfRocketMQ(broker).NodeAddress(2)
	env.Inject(broker.MoveBroker(2))
	require.NotEqual(t, former, hooks.OfRocketMQ(broker).NodeAddress(2))
	env.Recovers("the name server leads to the new address", time.Minute, func(ctx context.Context) error {
		masters, err := rocketmq.Server{Address: broker.NameServerAddress(), Limit: 5 * time.Second}.Route(ctx, orders.Name)
		if got := masters[rocketmq.BrokerName(2)]; err == nil && got != hooks.OfRocketMQ(broker).NodeAddress(2) {
			err = errors.New("it leads to " + got)
		}
		return err
	})
}

func TestPulsarConsumerHasToCloseTheGapThatAFaultLeaves(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	for name, want := range map[string]expectation{"correct": {}, "ignores repeats": passesOver} {
		want.run(t, name, pulsar.NewClient, concurrent, func(env *testenv.Env) {
			broker := env.StartPulsar(testenv.PulsarSpec{})
			rows := numbered.NewTopic(env, broker, numbered.Spec{})
			client, err := pulsar.NewClient(pulsar.ClientOptions{URL: broker.ServiceURL(), Logger: log.DefaultNopLogger()})
			require.NoError(t, err)
			env.CloseAtEnd("the client", client.Close)
			consumer, err := client.Subscribe(pulsar.ConsumerOptions{Topic: rows.Name, SubscriptionName: rows.Group, Type: pulsar.Shared})
			require.NoError(t, err)
			env.Go(func(ctx context.Context) {
				seen := map[int]bool{}
				for m, err := consumer.Receive(ctx); err == nil; m, err = consumer.Receive(ctx) {
					if n := rows.Handled(m.Payload()); !seen[n] || want.check == "" {
						seen[n] = true
						_ = consumer.Ack(m) // If this fails, the message is redelivered.
					}
				}
			})
			rows.Feed()
			env.Inject(broker.CutToBroker().For(3 * time.Second))
			rows.RequireHandled(30 * time.Second)
		})
	}
}

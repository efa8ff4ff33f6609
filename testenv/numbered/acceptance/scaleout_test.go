package acceptance

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/apache/pulsar-client-go/pulsar"
	"github.com/apache/pulsar-client-go/pulsar/log"
	rmq "github.com/apache/rocketmq-clients/golang/v5"
	"github.com/apache/rocketmq-clients/golang/v5/credentials"
	kafkago "github.com/segmentio/kafka-go"
	"github.com/stretchr/testify/assert"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// consumeFunc runs one session of a consumer, which passes each value to handle before it commits.
type consumeFunc func(ctx context.Context, handle func([]byte)) error

// scalesOut gives a service a second instance, resets its connections, and gives it a third one. Each instance opens a new
// session a second after an error. If drops is true, only the first instance handles its messages.
func scalesOut(env *testenv.Env, orders *numbered.Topic, reset testenv.Fault, drops bool, consume consumeFunc) {
	var starts atomic.Int64
	service := env.RunService(func(ctx context.Context) error {
		handle := func(value []byte) { orders.Handled(value) }
		if starts.Add(1) > 1 && drops {
			handle = func([]byte) {}
		}
		for consume(ctx, handle) != nil && poll.Sleep(ctx, time.Second) {
		}
		return nil
	})
	orders.Feed()
	env.Inject(service.ScaleOut())
	if drops {
		orders.RequireHandled(2 * short)
		return
	}
	orders.RequireHandled(budget)
	env.Inject(reset)
	env.Inject(service.ScaleOut())
	orders.RequireHandled(budget)
}

type saramaHandler func([]byte)

func (saramaHandler) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (saramaHandler) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (h saramaHandler) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for m := range claim.Messages() {
		h(m.Value)
		session.MarkMessage(m, "")
	}
	return nil
}

func withSarama(kafka *testenv.Kafka, orders *numbered.Topic) consumeFunc {
	return func(ctx context.Context, handle func([]byte)) error {
		config := sarama.NewConfig()
		config.Consumer.Offsets.Initial = sarama.OffsetOldest
		group, err := sarama.NewConsumerGroup(kafka.Addresses(), orders.Group, config)
		if err != nil {
			return err
		}
		defer group.Close()
		for ctx.Err() == nil {
			if group.Consume(ctx, []string{orders.Name}, saramaHandler(handle)) != nil {
				poll.Sleep(ctx, time.Second)
			}
		}
		return nil
	}
}

func withKafkaGo(kafka *testenv.Kafka, orders *numbered.Topic) consumeFunc {
	return func(ctx context.Context, handle func([]byte)) error {
		config := kafkago.ReaderConfig{Brokers: kafka.Addresses(), GroupID: orders.Group, Topic: orders.Name, MaxWait: time.Second}
		reader := kafkago.NewReader(config)
		defer reader.Close()
		for ctx.Err() == nil {
			if m, err := reader.FetchMessage(ctx); err == nil {
				handle(m.Value)
				_ = reader.CommitMessages(ctx, m) // The next commit covers it too.
			}
		}
		return nil
	}
}

func TestScaleOutOnRealKafka(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	steps := func(with func(*testenv.Kafka, *numbered.Topic) consumeFunc, drops bool) func(*testing.T, *testenv.Env) {
		return func(_ *testing.T, env *testenv.Env) {
			kafka := env.StartKafka(testenv.KafkaSpec{})
			orders := numbered.NewTopic(env, kafka, numbered.Spec{Partitions: 2})
			scalesOut(env, orders, kafka.ResetConnections(), drops, with(kafka, orders))
		}
	}
	runRealCases(t, sarama.NewConsumerGroup, map[string]realCase{
		"sarama":                   {steps: steps(withSarama, false)},
		"sarama, and it drops all": {"not handled", testenv.Loss, steps(withSarama, true)},
	})
	runRealCases(t, kafkago.NewReader, map[string]realCase{"kafka-go": {steps: steps(withKafkaGo, false)}})
}

func withPulsar(broker *testenv.Pulsar, orders *numbered.Topic, kind pulsar.SubscriptionType) consumeFunc {
	return func(ctx context.Context, handle func([]byte)) error {
		client, err := pulsar.NewClient(pulsar.ClientOptions{URL: broker.ServiceURL(), Logger: log.DefaultNopLogger()})
		if err != nil {
			return err
		}
		defer client.Close()
		c, err := client.Subscribe(pulsar.ConsumerOptions{Topic: orders.Name, SubscriptionName: orders.Group, Type: kind})
		if err != nil {
			return err
		}
		defer c.Close()
		for {
			m, err := c.Receive(ctx)
			if err != nil {
				return err
			}
			handle(m.Payload())
			_ = c.Ack(m) // If this fails, the message is redelivered.
		}
	}
}

func TestScaleOutOnPulsar(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	steps := func(kind pulsar.SubscriptionType, partitions int, drops bool) func(*testing.T, *testenv.Env) {
		return func(_ *testing.T, env *testenv.Env) {
			broker := env.StartPulsar(testenv.PulsarSpec{})
			orders := numbered.NewTopic(env, broker, numbered.Spec{Partitions: partitions})
			scalesOut(env, orders, broker.ResetConnections(), drops, withPulsar(broker, orders, kind))
		}
	}
	keepsSubscribing := func(_ *testing.T, env *testenv.Env) {
		broker := env.StartPulsar(testenv.PulsarSpec{})
		orders := numbered.NewTopic(env, broker, numbered.Spec{WatchFor: 5 * time.Second})
		var isAfterFault atomic.Bool
		env.RunService(func(ctx context.Context) error {
			for ctx.Err() == nil {
				session, _ := every(2*time.Second, isAfterFault.Load)(ctx)
				_ = withPulsar(broker, orders, pulsar.Shared)(session, func(value []byte) { orders.Handled(value) })
			}
			return nil
		})
		orders.Feed()
		env.Inject(broker.ResetConnections())
		isAfterFault.Store(true)
		orders.RequireHandled(15 * time.Second)
	}
	runRealCases(t, pulsar.NewClient, map[string]realCase{
		"Exclusive":                {steps: steps(pulsar.Exclusive, 0, false)},
		"Failover":                 {steps: steps(pulsar.Failover, 2, false)},
		"Shared":                   {steps: steps(pulsar.Shared, 0, false)},
		"Shared, and it drops all": {"not handled", testenv.Loss, steps(pulsar.Shared, 0, true)},
		"it keeps subscribing":     {"keep leaving and joining", testenv.Violation, keepsSubscribing},
	})
}

func withProxy(broker *testenv.RocketMQ, orders *numbered.Topic) consumeFunc {
	return func(ctx context.Context, handle func([]byte)) error {
		consume := func(m *rmq.MessageView) rmq.ConsumerResult {
			handle(m.GetBody())
			return rmq.SUCCESS
		}
		config := &rmq.Config{Endpoint: broker.Endpoint(), ConsumerGroup: orders.Group, Credentials: &credentials.SessionCredentials{}}
		c, err := rmq.NewPushConsumer(config, rmq.WithPushMessageListener(&rmq.FuncMessageListener{Consume: consume}),
			rmq.WithPushSubscriptionExpressions(map[string]*rmq.FilterExpression{orders.Name: rmq.SUB_ALL}))
		if err != nil {
			return err
		}
		if err := c.Start(); err != nil {
			return err
		}
		<-ctx.Done()
		return c.GracefulStop()
	}
}

func TestScaleOutOnRocketMQ(t *testing.T) {
	tier.Harness(t)
	t.Setenv("rocketmq.client.logRoot", t.TempDir())
	rmq.ResetLogger()
	steps := func(drops bool) func(*testing.T, *testenv.Env) {
		return func(_ *testing.T, env *testenv.Env) {
			broker := env.StartRocketMQ(testenv.RocketMQSpec{})
			orders := numbered.NewTopic(env, broker, numbered.Spec{Partitions: 2})
			scalesOut(env, orders, broker.Latency(moment).For(time.Second), drops, withProxy(broker, orders))
		}
	}
	standby := func(_ *testing.T, env *testenv.Env) {
		broker := env.StartRocketMQ(testenv.RocketMQSpec{})
		orders := numbered.NewTopic(env, broker, numbered.Spec{Repeats: true})
		service := runPushConsumer(env, broker.NameServerAddress(), orders)
		orders.Feed()
		env.Inject(service.ScaleOut())
		orders.RequireHandled(budget)
	}
	closes := func(reopens bool) func(*testing.T, *testenv.Env) {
		return func(_ *testing.T, env *testenv.Env) {
			broker := env.StartRocketMQ(testenv.RocketMQSpec{})
			orders := numbered.NewTopic(env, broker, numbered.Spec{Partitions: 2})
			consume := func(ctx context.Context) error {
				return withProxy(broker, orders)(ctx, func(value []byte) { orders.Handled(value) })
			}
			var isOver atomic.Bool
			env.RunService(consume)
			env.RunService(func(ctx context.Context) error {
				session, _ := every(moment, isOver.Load)(ctx)
				_ = consume(session) // The fault may keep it from closing cleanly.
				if reopens {
					return consume(ctx)
				}
				<-ctx.Done()
				return nil
			})
			orders.Feed()
			env.Inject(broker.Latency(moment).For(time.Second))
			isOver.Store(true)
			poll.Sleep(env.Context(), 5*time.Second)
			orders.RequireHandled(budget)
		}
	}
	runRealCases(t, rmq.NewPushConsumer, map[string]realCase{
		"gRPC, and one instance reopens": {steps: closes(true)},
		"gRPC, and one never returns":    {"1 of the 2 members", testenv.Stall, closes(false)},
		"gRPC":                           {steps: steps(false)},
		"gRPC, and it drops all":         {"not handled", testenv.Loss, steps(true)},
		"remoting, with a standby":       {steps: standby},
	})
}

func TestProgramScalesOut(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	o := runProgramCase(t, func(c *programCase) {
		billing := c.consume("")
		self, _ := os.Executable() // start has checked it.
		added := c.env.Log(filepath.Base(self) + "-2")
		c.env.Inject(billing.ScaleOut())
		c.orders.RequireHandled(budget)
		assert.Greater(t, strings.Count(added.String(), "\n"), 10, "the new process has had its share")
		c.env.Inject(billing.Kill())
		c.orders.RequireHandled(budget)
	})
	o.RequireVerdict("recovered", "")
}

package numbered_test

import (
	"context"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"
	"github.com/apache/pulsar-client-go/pulsar/log"
	rmq "github.com/apache/rocketmq-clients/golang/v5"
	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/internal/rocketmqkit"
	"github.com/brokerfault/brokerfault/internal/testdouble"
	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// survivesEveryFault runs a case on a cluster, which has the restart and the failover that the in-memory broker lacks.
func survivesEveryFault(t *testing.T, client any, steps func(*testenv.Env)) {
	t.Parallel()
	reported := testdouble.Subtest(t, "case", func(d *testdouble.T) { steps(testenv.Incident(d, "", client)) })
	log := strings.Join(reported.Messages(), "\n")
	assert.Contains(t, log, "a lost response; latency with a burst of sends; a restart of the broker; silent connections; a failover")
}

func TestRequireDeliveryOnKafka(t *testing.T) {
	tier.Harness(t)
	survivesEveryFault(t, kgo.NewClient, func(env *testenv.Env) {
		broker := env.StartKafka(testenv.KafkaSpec{Brokers: 3})
		orders := numbered.NewTopic(env, broker, numbered.Spec{})
		orders.RequireDelivery(func() (numbered.SendFunc, io.Closer, error) {
			client, err := kgo.NewClient(kgo.SeedBrokers(broker.Addresses()...), kgo.DefaultProduceTopic(orders.Name))
			return func(ctx context.Context, value []byte) error {
				return client.ProduceSync(ctx, kgo.SliceRecord(value)).FirstErr()
			}, testenv.Closer(client.Close), err
		})
	})
}

func TestRequireDeliveryOnPulsar(t *testing.T) {
	tier.Harness(t)
	survivesEveryFault(t, pulsar.NewClient, func(env *testenv.Env) {
		broker := env.StartPulsar(testenv.PulsarSpec{Brokers: 2})
		orders := numbered.NewTopic(env, broker, numbered.Spec{Partitions: 2})
		orders.RequireDelivery(func() (numbered.SendFunc, io.Closer, error) {
			// The default interval makes the silence last a minute and a half.
			options := pulsar.ClientOptions{URL: broker.ServiceURL(), Logger: log.DefaultNopLogger(), KeepAliveInterval: 5 * time.Second}
			client, err := pulsar.NewClient(options)
			if err != nil {
				return nil, nil, err
			}
			producer, err := client.CreateProducer(pulsar.ProducerOptions{Topic: orders.Name})
			if err != nil {
				client.Close()
				return nil, nil, err
			}
			return func(ctx context.Context, value []byte) error {
				_, err := producer.Send(ctx, &pulsar.ProducerMessage{Payload: value})
				return err
			}, testenv.Closer(client.Close), nil
		})
	})
}

func TestRequireDeliveryOnRocketMQ(t *testing.T) {
	tier.Harness(t)
	redirectRocketMQLog()
	survivesEveryFault(t, rmq.NewProducer, func(env *testenv.Env) {
		broker := env.StartRocketMQ(testenv.RocketMQSpec{Brokers: 2})
		orders := numbered.NewTopic(env, broker, numbered.Spec{})
		orders.RequireDelivery(func() (numbered.SendFunc, io.Closer, error) {
			topic := rocketmqkit.ExistingTopic(env, broker, orders.Name)
			producer, err := topic.Connect()
			if err != nil {
				return nil, nil, err
			}
			return func(ctx context.Context, value []byte) error {
				return topic.Send(ctx, producer, string(value))
			}, testenv.Closer(producer.GracefulStop), nil
		})
	})
}

package numbered_test

import (
	"context"
	"errors"
	"io"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"
	"github.com/apache/pulsar-client-go/pulsar/log"
	rmq "github.com/apache/rocketmq-clients/golang/v5"
	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kgo"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/brokerfault/brokerfault/internal/rocketmqkit"
	"github.com/brokerfault/brokerfault/internal/testdouble"
	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// survivesEveryFault runs a case on a cluster, which has the restart and the failover that the in-memory broker lacks.
// It is not parallel: on two CPUs, the other cases starve the JVMs that it starts.
func survivesEveryFault(t *testing.T, client any, steps func(*testenv.Env)) {
	t.Helper()
	reported := testdouble.Subtest(t, "case", func(d *testdouble.T) { steps(testenv.Incident(d, "", client)) })
	log := strings.Join(reported.Messages(), "\n")
	assert.Contains(t, log, "a lost response; latency with a burst of sends; a restart of the broker; a failover; silent connections")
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
			p := &replacedProducer{env: env, topic: rocketmqkit.ExistingTopic(env, broker, orders.Name)}
			return p.send, p, p.replace(nil)
		})
	})
}

// replacedProducer works around rocketmqproxy/silent-connection: it opens a new producer after a timeout.
type replacedProducer struct {
	env   *testenv.Env
	topic *rocketmqkit.Topic

	mu      sync.Mutex
	current rmq.Producer
}

func (p *replacedProducer) send(ctx context.Context, value []byte) error {
	p.mu.Lock()
	producer := p.current
	p.mu.Unlock()
	err := p.topic.Send(ctx, producer, string(value))
	if status.Code(err) == codes.DeadlineExceeded {
		return errors.Join(err, p.replace(producer))
	}
	return err
}

// replace opens a producer in place of old, unless another caller has done that.
func (p *replacedProducer) replace(old rmq.Producer) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.current != old {
		return nil
	}
	fresh, err := p.topic.Connect()
	if err != nil {
		return err
	}
	p.current = fresh
	if old != nil {
		p.env.Go(func(context.Context) { _ = old.GracefulStop() }) // Its last request times out too.
	}
	return nil
}

func (p *replacedProducer) Close() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.current == nil {
		return nil
	}
	return p.current.GracefulStop()
}

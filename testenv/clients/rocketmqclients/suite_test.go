package rocketmqclients

import (
	"context"
	"testing"

	rocketmq "github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/rocketmqtest"
)

func clientGo() rocketmqtest.Client {
	return rocketmqtest.Client{
		Client:    underTest,
		Remoting:  true, // the client connects to the name server and the brokers, not to a proxy
		Instances: true,
		Produce:   produce,
		Consume:   consume,
		KnownBad: map[string][]testenv.Combination{
			"repeated-restarts":                   keepsConnection,
			"redeliver.send-back.system-*.*":      ignoresRejection,
			"redeliver.send-back.no-permission.*": ignoresRejection,
		},
		Strict: true,
	}
}

func TestRocketMQClientGo(t *testing.T) {
	t.Parallel()
	c := clientGo()
	c.Features, c.API = clientGoFeatures, clientGoWithAPI().API
	rocketmqtest.Test(t, c)
}

func TestRocketMQClientGoSweep(t *testing.T) {
	rocketmqtest.Sweep(t, clientGo(), "run.send.applied-flush-disk-timeout.once", "run.pull.subscription-not-exist.once")
}

func TestRocketMQClientGoOrdered(t *testing.T) {
	t.Parallel()
	c := clientGo()
	c.Name, c.Ordered, c.Consume = "rocketmq-client-go-fifo", true, consumeInOrder
	rocketmqtest.Test(t, c)
}

func TestRocketMQClientGoTrial(t *testing.T) {
	t.Parallel()
	const loses = "redeliver.send-back.system-busy.once"
	c := clientGo()
	c.KnownBad = map[string][]testenv.Combination{loses: ignoresRejection}
	rocketmqtest.Trial(t, c, loses)
}

var ignoresRejection = []testenv.Combination{{
	Client: "v2.1.2", Versions: ">=v2.1.0 <=v2.1.2", Check: "consumer/complete", Symptom: testenv.Stall,
	Open:     "https://github.com/apache/rocketmq-client-go/issues/1106",
	Evidence: "a message whose handler failed is not redelivered: the consumer ignores that the broker rejected it, and commits past it",
	Helps:    "retry inside the handler instead of returning ConsumeRetryLater",
}}

var keepsConnection = []testenv.Combination{{
	Client: "v2.1.2", Versions: ">=v2.1.0", Check: "connections/released", Symptom: testenv.Violation,
	Fails: "the closed clients leave no connections open", Open: notReported,
	Evidence: "each producer leaves a connection open for at least 45 s: " +
		"Shutdown closes the connections to brokers, but not the one to the name server",
	Helps: "keep one producer for the life of the process",
}}

func resolver(at rocketmqtest.Cluster) primitive.NsResolver {
	return primitive.NewPassthroughResolver([]string{at.NameServer})
}

func credentials(at rocketmqtest.Cluster) primitive.Credentials {
	return primitive.Credentials{AccessKey: at.AccessKey, SecretKey: at.SecretKey}
}

func produce(at rocketmqtest.Cluster, topic string) (rocketmqtest.Send, func(), error) {
	saveLog := copyLog(at.Log)
	p, err := rocketmq.NewProducer(producer.WithNsResolver(resolver(at)), producer.WithGroupName(topic),
		producer.WithInstanceName(at.Instance), producer.WithCredentials(credentials(at)))
	if err != nil {
		return nil, nil, err
	}
	return func(ctx context.Context, values ...string) error {
			for _, value := range values {
				if _, err := sendSync(ctx, p, topic, value); err != nil {
					return err
				}
			}
			return nil
		}, func() {
			_ = p.Shutdown()
			saveLog()
		}, p.Start()
}

func consume(ctx context.Context, at rocketmqtest.Cluster, topic, group string, handle func(string) error) error {
	return consumeWith(ctx, at, topic, group, handle, consumer.ConsumeRetryLater)
}

func consumeInOrder(ctx context.Context, at rocketmqtest.Cluster, topic, group string, handle func(string) error) error {
	return consumeWith(ctx, at, topic, group, handle, consumer.SuspendCurrentQueueAMoment, consumer.WithConsumerOrder(true))
}

// consumeWith runs a push consumer whose callback returns refused when handle fails.
func consumeWith(ctx context.Context, at rocketmqtest.Cluster, topic, group string, handle func(string) error, refused consumer.ConsumeResult, more ...consumer.Option) error {
	defer copyLog(at.Log)()
	c, err := rocketmq.NewPushConsumer(append([]consumer.Option{
		consumer.WithNsResolver(resolver(at)), consumer.WithGroupName(group),
		consumer.WithInstance(at.Instance), consumer.WithCredentials(credentials(at)),
		consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset), consumer.WithMaxReconsumeTimes(int32(at.Retries)),
	}, more...)...)
	if err != nil {
		return err
	}
	err = c.Subscribe(topic, consumer.MessageSelector{}, func(_ context.Context, messages ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		for _, m := range messages {
			if err := handle(string(m.Body)); err != nil {
				return refused, err
			}
		}
		return consumer.ConsumeSuccess, nil
	})
	if err != nil {
		return err
	}
	if err := c.Start(); err != nil {
		return err
	}
	<-ctx.Done()
	return c.Shutdown()
}

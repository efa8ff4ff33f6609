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

func TestRocketMQClientGo(t *testing.T) {
	rocketmqtest.Test(t, rocketmqtest.Client{
		Client:   underTest,
		Remoting: true, // it connects to the name server and the brokers, not to a proxy
		Produce:  produce,
		Consume:  consume,
		KnownBad: knownBad,
		Strict:   true,
	})
}

func TestRocketMQClientGoOrdered(t *testing.T) {
	rocketmqtest.Test(t, rocketmqtest.Client{
		Client: underTest, Name: "rocketmq-client-go-fifo", Remoting: true, Ordered: true, Produce: produce, Consume: consumeInOrder,
		Strict: true, KnownBad: knownBad,
	})
}

var knownBad = map[string][]testenv.Combination{"repeated-restarts": {{
	Client: "v2.1.2", Versions: ">=v2.1.0", Check: "connections/released", Symptom: testenv.Violation,
	Fails: "the closed clients leave no connections open", Open: "no public report was found",
	Evidence: "each producer leaves a connection open for the 45 s that are watched: Shutdown closes the connections to brokers, but not the one to the name server",
	Helps:    "keep one producer for the life of the process",
}}}

func resolver(at rocketmqtest.Cluster) primitive.NsResolver {
	return primitive.NewPassthroughResolver([]string{at.NameServer})
}

// produce makes a producer. The topics have one queue, so that its messages are stored in order.
func produce(at rocketmqtest.Cluster, topic string) (rocketmqtest.Send, func(), error) {
	saveLog := copyLog(at.Log)
	p, err := rocketmq.NewProducer(producer.WithNsResolver(resolver(at)), producer.WithGroupName(topic))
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

// consumeWith returns refused to the client for a message that was not handled.
func consumeWith(ctx context.Context, at rocketmqtest.Cluster, topic, group string, handle func(string) error, refused consumer.ConsumeResult, more ...consumer.Option) error {
	c, err := rocketmq.NewPushConsumer(append([]consumer.Option{
		consumer.WithNsResolver(resolver(at)), consumer.WithGroupName(group),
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

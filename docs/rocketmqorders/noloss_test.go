// Package rocketmqorders has the manual's example for RocketMQ: a case of one's own, as it stands in any repository.
package rocketmqorders

import (
	"context"
	"testing"
	"time"

	rmq "github.com/apache/rocketmq-clients/golang/v5"
	"github.com/apache/rocketmq-clients/golang/v5/credentials"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// runConsumer stands for your service. It consumes until ctx ends, and acknowledges a message only after it has handled it.
func runConsumer(ctx context.Context, endpoint, group, topic string, handle func(value []byte)) error {
	const batch, invisible = 16, 10 * time.Second
	consumer, err := rmq.NewSimpleConsumer(
		&rmq.Config{Endpoint: endpoint, ConsumerGroup: group, Credentials: &credentials.SessionCredentials{}},
		rmq.WithSimpleSubscriptionExpressions(map[string]*rmq.FilterExpression{topic: rmq.SUB_ALL}),
		rmq.WithSimpleAwaitDuration(5*time.Second))
	if err != nil {
		return err
	}
	if err := consumer.Start(); err != nil {
		return err
	}
	for ctx.Err() == nil {
		messages, err := consumer.Receive(ctx, batch, invisible)
		if err != nil { // An empty poll is an error too.
			time.Sleep(200 * time.Millisecond)
		}
		for _, message := range messages {
			if ctx.Err() != nil {
				break
			}
			handle(message.GetBody())
			_ = consumer.Ack(ctx, message) // After an error, the message is delivered again.
		}
	}
	return consumer.GracefulStop()
}

func TestNoLoss(t *testing.T) {
	t.Parallel()
	env := testenv.Begin(t, testenv.Case{Concurrent: true})
	broker := env.StartRocketMQ(testenv.RocketMQSpec{})
	orders := numbered.NewTopic(env, broker, numbered.Spec{})
	service := env.RunService(func(ctx context.Context) error {
		return runConsumer(ctx, broker.Endpoint(), orders.Group, orders.Name, func(value []byte) { orders.Handled(value) })
	})
	orders.RequireNoLoss(service)
}

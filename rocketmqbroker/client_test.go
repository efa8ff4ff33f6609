package rocketmqbroker

import (
	"context"
	"errors"
	"os"
	"testing"
	"time"

	rmq "github.com/apache/rocketmq-clients/golang/v5"
	"github.com/apache/rocketmq-clients/golang/v5/credentials"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv"
)

// TestMain keeps the client's log out of the home directory.
func TestMain(m *testing.M) {
	dir, err := testenv.ProcessDir()
	if err := errors.Join(err, os.Setenv("rocketmq.client.logRoot", dir)); err != nil {
		panic(err)
	}
	rmq.ResetLogger()
	os.Exit(tier.Cases(m, secondTier...))
}

func startProducer(t *testing.T, env *testenv.Env, broker *testenv.RocketMQ, topic string) rmq.Producer {
	t.Helper()
	config := rmq.Config{Endpoint: broker.Endpoint(), Credentials: &credentials.SessionCredentials{}}
	producer, err := rmq.NewProducer(&config, rmq.WithTopics(topic))
	require.NoError(t, err)
	env.Within("the producer starts", 20*time.Second, testenv.NoRetry(func(context.Context) error { return producer.Start() }))
	env.CloseAtEnd("the producer", func() { _ = producer.GracefulStop() })
	return producer
}

// startConsumer returns a consumer that polls for 5 s, which is the proxy's minimum. An empty poll returns an error.
func startConsumer(t *testing.T, env *testenv.Env, broker *testenv.RocketMQ, topic, group string) rmq.SimpleConsumer {
	t.Helper()
	config := rmq.Config{Endpoint: broker.Endpoint(), ConsumerGroup: group, Credentials: &credentials.SessionCredentials{}}
	consumer, err := rmq.NewSimpleConsumer(&config, rmq.WithSimpleAwaitDuration(5*time.Second),
		rmq.WithSimpleSubscriptionExpressions(map[string]*rmq.FilterExpression{topic: rmq.SUB_ALL}))
	require.NoError(t, err)
	env.Within("the consumer starts", 20*time.Second, testenv.NoRetry(func(context.Context) error { return consumer.Start() }))
	env.CloseAtEnd("the consumer", func() { _ = consumer.GracefulStop() })
	return consumer
}

// consume handles and acknowledges messages until the test ends.
func consume(env *testenv.Env, consumer rmq.SimpleConsumer, handle func(body []byte)) {
	env.Go(func(ctx context.Context) {
		for pace := time.Tick(100 * time.Millisecond); ctx.Err() == nil; <-pace {
			messages, _ := consumer.Receive(ctx, 32, time.Minute)
			for _, m := range messages {
				handle(m.GetBody())
				_ = consumer.Ack(ctx, m)
			}
		}
	})
}

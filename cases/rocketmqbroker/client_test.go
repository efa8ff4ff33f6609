package rocketmqbroker

import (
	"context"
	"errors"
	"fmt"
	"os"
	"testing"
	"time"

	rmq "github.com/apache/rocketmq-clients/golang/v5"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/rocketmqkit"
	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

func TestMain(m *testing.M) {
	rocketmqkit.RedirectLog()
	os.Exit(tier.Cases(m, secondTier...))
}

// startConsumer returns a consumer that polls for 5 s, which is the proxy's minimum. An empty poll returns an error.
func startConsumer(t *testing.T, env *testenv.Env, topic *rocketmqkit.Topic, group string) rmq.SimpleConsumer {
	t.Helper()
	consumer, err := rmq.NewSimpleConsumer(topic.Config(group),
		rmq.WithSimpleAwaitDuration(5*time.Second), rmq.WithSimpleSubscriptionExpressions(topic.Subscription()))
	require.NoError(t, err)
	rocketmqkit.Start(env, "the consumer", consumer)
	return consumer
}

// fails returns the probe "a send fails".
func fails(send testenv.Probe) testenv.Probe {
	return func(ctx context.Context) error {
		if send(ctx) == nil {
			return errors.New("the send has succeeded")
		}
		return nil
	}
}

// handleAll starts a consumer of a numbered topic, which reports and acknowledges each message until the test ends.
func handleAll(t *testing.T, env *testenv.Env, broker *testenv.RocketMQ, orders *numbered.Topic) {
	t.Helper()
	consumer := startConsumer(t, env, rocketmqkit.ExistingTopic(env, broker, orders.Name), orders.Group)
	rocketmqkit.Consume(env, consumer, 32, 10*time.Second, func(m *rmq.MessageView) { orders.Handled(m.GetBody()) })
}

// resetsTo returns the probe "the topic's group is reset to this offset". It can fail directly after an append, because the
// broker acknowledges a message before it adds it to the queue.
func resetsTo(env *testenv.Env, broker *testenv.RocketMQ, orders *numbered.Topic, offset int) testenv.Probe {
	return func(ctx context.Context) error {
		if err := rocketmqkit.ExistingTopic(env, broker, orders.Name).ResetOffset(ctx, orders.Group, offset); err != nil {
			return err
		}
		at, err := broker.ConsumerOffset(ctx, orders.Group, orders.Name, 0)
		if err == nil && at != int64(offset) {
			return fmt.Errorf("the group is at offset %d", at)
		}
		return err
	}
}

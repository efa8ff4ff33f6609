package acceptance

import (
	"context"
	"testing"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/rlog"
	"github.com/stretchr/testify/assert"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/clients/casetest"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

func runPushConsumer(env *testenv.Env, nameServer string, orders *numbered.Topic) *testenv.Service {
	return env.RunService(func(ctx context.Context) error {
		c, err := consumer.NewPushConsumer(
			consumer.WithNsResolver(primitive.NewPassthroughResolver([]string{nameServer})), consumer.WithGroupName(orders.Group),
			consumer.WithInstance(env.UniqueName("billing")), consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset))
		if err != nil {
			return err
		}
		handle := func(_ context.Context, messages ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
			for _, m := range messages {
				orders.Handled(m.Body)
			}
			return consumer.ConsumeSuccess, nil
		}
		if err := c.Subscribe(orders.Name, consumer.MessageSelector{}, handle); err != nil {
			return err
		}
		if err := c.Start(); err != nil {
			return err
		}
		<-ctx.Done()
		return c.Shutdown()
	})
}

// The remoting protocol accepts a commit from any client, and this consumer keeps its queues while it is cut off.
func TestRealRocketMQTakesTheStaleCommitOfAZombie(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	rlog.SetLogLevel("fatal")
	o := casetest.Run(t, consumer.NewPushConsumer, func(env *testenv.Env) {
		broker := env.StartRocketMQ(testenv.RocketMQSpec{})
		orders := numbered.NewTopic(env, broker, numbered.Spec{Partitions: 2, AnyOrder: true})
		first, second := broker.NewInstance(), broker.NewInstance()
		runPushConsumer(env, first.NameServerAddress(), orders)
		runPushConsumer(env, second.NameServerAddress(), orders)
		orders.Feed()
		cut := env.Inject(first.Cut().Lasting())
		orders.RequireHandled(budget)
		cut.Heal()
		orders.RequireHandled(budget)
	}, testenv.Case{Concurrent: true})
	o.RequireVerdict("not recovered", "by instance 1")
	assert.Equal(t, "client", o.Attrs["at_fault"])
}

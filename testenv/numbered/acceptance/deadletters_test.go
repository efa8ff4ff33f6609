package acceptance

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	rmq "github.com/apache/rocketmq-clients/golang/v5"
	"github.com/apache/rocketmq-clients/golang/v5/credentials"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/clients/casetest"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// realCase is a case on a real broker. It passes unless fails is set.
type realCase struct {
	// fails is a part of the reason, and symptom that of the failure.
	fails   string
	symptom testenv.Symptom
	steps   func(*testing.T, *testenv.Env)
}

func runRealCases(t *testing.T, client any, cases map[string]realCase) {
	for name, tt := range cases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := casetest.Run(t, client, func(env *testenv.Env) { tt.steps(t, env) }, testenv.Case{Concurrent: true})
			t.Log(o.Attrs["verdict"], o.Attrs["reason"])
			if tt.fails == "" {
				o.RequireVerdict("recovered", "")
				require.Empty(t, o.Attrs["warnings"])
				return
			}
			o.RequireVerdict("not recovered", tt.fails)
			require.Contains(t, o.Attrs["failed_checks"], `"symptom":"`+string(tt.symptom))
		})
	}
}

func TestDeadLettersOnRealKafka(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	steps := func(p poisoned) func(*testing.T, *testenv.Env) {
		return func(t *testing.T, env *testenv.Env) {
			kafka := env.StartKafka(testenv.KafkaSpec{})
			c := &plantedConsumer{env: env, orders: numbered.NewTopic(env, kafka, numbered.Spec{Poison: isPoison})}
			p.fed(rejectDeadLetters)(compactedCase{plantedConsumer: c, t: t, kafka: kafka})
		}
	}
	runRealCases(t, kgo.NewClient, map[string]realCase{
		"a failed move is retried": {steps: steps(poisoned{onPoison: movesPoison, limit: budget})},
		"a failed move is ignored": {"not in the dead-letter topic", testenv.Loss, steps(poisoned{onPoison: ignoresFailedMove})},
	})
}

func TestDeadLettersOnPulsar(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	type reaction func(context.Context, pulsar.Consumer, pulsar.Message)
	rejects := func(_ context.Context, c pulsar.Consumer, m pulsar.Message) { c.Nack(m) }
	drops := func(_ context.Context, c pulsar.Consumer, m pulsar.Message) { _ = c.Ack(m) }
	blocks := func(ctx context.Context, _ pulsar.Consumer, _ pulsar.Message) { poll.Sleep(ctx, time.Hour) }
	steps := func(spec numbered.Spec, hasPolicy bool, limit time.Duration, onPoison reaction) func(*testing.T, *testenv.Env) {
		return func(t *testing.T, env *testenv.Env) {
			p := newPulsarCase(t, &plantedConsumer{env: env}, spec)
			options := pulsar.ConsumerOptions{
				Topic: p.orders.Name, SubscriptionName: p.orders.Group, Type: pulsar.Shared, NackRedeliveryDelay: moment,
			}
			if hasPolicy {
				options.DLQ = &pulsar.DLQPolicy{MaxDeliveries: 3, DeadLetterTopic: p.orders.DeadLetters}
			}
			c, err := p.client.Subscribe(options)
			require.NoError(t, err)
			env.Go(func(ctx context.Context) {
				for m, err := c.Receive(ctx); err == nil; m, err = c.Receive(ctx) {
					if isPoison(string(m.Payload())) {
						onPoison(ctx, c, m)
						continue
					}
					p.finish(delivery{m.Payload(), func() { _ = c.Ack(m) }}) // If this fails, the message is redelivered.
				}
			})
			p.orders.Feed()
			env.Inject(p.broker.ResetConnections())
			p.orders.RequireHandled(limit)
		}
	}
	marked := numbered.Spec{Poison: isPoison}
	nowhere := numbered.Spec{Poison: isPoison, NoDeadLetters: true}
	const missing = "not in the dead-letter topic"
	runRealCases(t, pulsar.NewClient, map[string]realCase{
		"the policy moves it":       {steps: steps(numbered.Spec{Poison: isPoison, Partitions: 2}, true, budget, rejects)},
		"it may be retried forever": {steps: steps(nowhere, false, budget, rejects)},
		"it is retried forever":     {missing, testenv.Stall, steps(marked, false, 2*short, rejects)},
		"it is acknowledged":        {missing, testenv.Loss, steps(marked, true, 2*short, drops)},
		"it blocks":                 {"#11 directly follows the poison message #10", testenv.Stall, steps(nowhere, false, short, blocks)},
	})
}

func TestDeadLettersOnRocketMQ(t *testing.T) {
	tier.Harness(t)
	t.Setenv("rocketmq.client.logRoot", t.TempDir())
	rmq.ResetLogger()
	push := func(spec numbered.Spec, onPoison rmq.ConsumerResult, limit time.Duration) func(*testing.T, *testenv.Env) {
		return func(t *testing.T, env *testenv.Env) {
			r := env.StartRocketMQ(testenv.RocketMQSpec{})
			orders := numbered.NewTopic(env, r, spec)
			handle := func(m *rmq.MessageView) rmq.ConsumerResult {
				if isPoison(string(m.GetBody())) {
					return onPoison
				}
				orders.Handled(m.GetBody())
				return rmq.SUCCESS
			}
			config := &rmq.Config{Endpoint: r.Endpoint(), ConsumerGroup: orders.Group, Credentials: &credentials.SessionCredentials{}}
			c, err := rmq.NewPushConsumer(config, rmq.WithPushMessageListener(&rmq.FuncMessageListener{Consume: handle}),
				rmq.WithPushSubscriptionExpressions(map[string]*rmq.FilterExpression{orders.Name: rmq.SUB_ALL}))
			require.NoError(t, err)
			require.NoError(t, c.Start())
			env.CloseAtEnd("the consumer", func() { _ = c.GracefulStop() })
			orders.Feed()
			env.Inject(ownFault())
			orders.RequireHandled(limit)
		}
	}
	remoting := func(t *testing.T, env *testenv.Env) {
		r := env.StartRocketMQ(testenv.RocketMQSpec{})
		orders := numbered.NewTopic(env, r, numbered.Spec{Poison: isPoison})
		c, err := consumer.NewPushConsumer(consumer.WithNameServer([]string{r.NameServerAddress()}), consumer.WithGroupName(orders.Group),
			consumer.WithInstance(orders.Group), consumer.WithMaxReconsumeTimes(0))
		require.NoError(t, err)
		require.NoError(t, c.Subscribe(orders.Name, consumer.MessageSelector{},
			func(_ context.Context, messages ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
				if isPoison(string(messages[0].Body)) {
					return consumer.ConsumeRetryLater, nil
				}
				orders.Handled(messages[0].Body)
				return consumer.ConsumeSuccess, nil
			}))
		require.NoError(t, c.Start())
		env.CloseAtEnd("the consumer", func() { _ = c.Shutdown() })
		orders.Feed()
		env.Inject(ownFault())
		orders.RequireHandled(budget)
	}
	marked := numbered.Spec{Poison: isPoison}
	runRealCases(t, rmq.NewPushConsumer, map[string]realCase{
		"two topics share the queue":  {steps: twoTopicsOfAGroup("5", rmq.FAILURE, budget)},
		"one of them drops it":        {"not in the dead-letter topic", testenv.Loss, twoTopicsOfAGroup("0", rmq.SUCCESS, 2*short)},
		"the proxy moves it":          {steps: push(marked, rmq.FAILURE, budget)},
		"a FIFO consumer forwards it": {steps: push(numbered.Spec{Poison: isPoison, FIFO: true}, rmq.FAILURE, budget)},
		"it is acknowledged":          {"not in the dead-letter topic", testenv.Loss, push(marked, rmq.SUCCESS, 2*short)},
		"it is sent back":             {steps: remoting},
	})
}

// twoTopicsOfAGroup returns a case whose consumer reads a busy topic correctly. In a second topic, the numbers that end in a
// digit are poison, and get the result onPoison.
func twoTopicsOfAGroup(digit string, onPoison rmq.ConsumerResult, limit time.Duration) func(*testing.T, *testenv.Env) {
	return func(t *testing.T, env *testenv.Env) {
		r := env.StartRocketMQ(testenv.RocketMQSpec{})
		endsInDigit := func(number string) bool { return strings.HasSuffix(number, digit) }
		busy := numbered.NewTopic(env, r, numbered.Spec{Poison: isPoison})
		second := numbered.NewTopic(env, r, numbered.Spec{Poison: endsInDigit, Group: busy.Group})
		handle := func(m *rmq.MessageView) rmq.ConsumerResult {
			switch isBusy, number := m.GetTopic() == busy.Name, string(m.GetBody()); {
			case isBusy && isPoison(number):
				return rmq.FAILURE
			case isBusy:
				busy.Handled(m.GetBody())
			case endsInDigit(number):
				return onPoison
			default:
				second.Handled(m.GetBody())
			}
			return rmq.SUCCESS
		}
		config := &rmq.Config{Endpoint: r.Endpoint(), ConsumerGroup: busy.Group, Credentials: &credentials.SessionCredentials{}}
		c, err := rmq.NewPushConsumer(config, rmq.WithPushMessageListener(&rmq.FuncMessageListener{Consume: handle}),
			rmq.WithPushSubscriptionExpressions(map[string]*rmq.FilterExpression{busy.Name: rmq.SUB_ALL, second.Name: rmq.SUB_ALL}))
		require.NoError(t, err)
		require.NoError(t, c.Start())
		env.CloseAtEnd("the consumer", func() { _ = c.GracefulStop() })
		busy.Append(200)
		busy.Feed()
		second.Feed()
		env.Inject(ownFault())
		busy.RequireHandled(budget)
		second.RequireHandled(limit)
	}
}

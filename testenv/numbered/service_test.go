package numbered_test

import (
	"context"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"
	"github.com/apache/pulsar-client-go/pulsar/log"
	rmq "github.com/apache/rocketmq-clients/golang/v5"
	"github.com/apache/rocketmq-clients/golang/v5/credentials"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// application is a service whose handler writes to a database, with at most one bug.
type application struct {
	orders *numbered.Topic
	db     *testenv.Dependency
	bug    string
}

const (
	dropsOnError = "drops a message whose write fails"
	unsubscribes = "deletes its subscription when it stops"
)

// handle retries the write until it succeeds, and returns an error if the service has to stop first.
func (a *application) handle(ctx context.Context, value []byte) error {
	for err := a.db.Call(); err != nil; err = a.db.Call() {
		if a.bug == dropsOnError {
			return nil
		}
		if !poll.Sleep(ctx, 50*time.Millisecond) {
			return err
		}
	}
	a.orders.Handled(value)
	return nil
}

// survivesBothFaults injects the fault that reveals the bug, or both faults if there is none.
func (a *application) survivesBothFaults(env *testenv.Env, budget time.Duration, run func(context.Context) error) {
	a.db = env.Dependency("the database")
	service := env.RunService(run)
	a.orders.Feed()
	if a.bug != dropsOnError {
		env.Inject(service.Redeploy())
	}
	if a.bug != unsubscribes {
		env.Inject(a.db.Down().For(time.Second))
	}
	a.orders.RequireHandled(budget)
}

func (a *application) runOnKafka(ctx context.Context, kafka *testenv.Kafka) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(kafka.Addresses()...),
		kgo.ConsumerGroup(a.orders.Group), kgo.ConsumeTopics(a.orders.Name), kgo.DisableAutoCommit())
	if err != nil {
		return err
	}
	defer client.Close()
	for ctx.Err() == nil {
		for _, r := range client.PollRecords(ctx, 1).Records() {
			if err := a.handle(ctx, r.Value); err != nil {
				return err
			}
			_ = client.CommitRecords(ctx, r) // The next commit covers it too.
		}
	}
	return nil
}

func TestServiceOnKafkaSurvivesItsFaults(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	expectation{}.run(t, "correct", kgo.NewClient, concurrent, func(env *testenv.Env) {
		kafka := env.StartKafka(testenv.KafkaSpec{})
		a := &application{orders: numbered.NewTopic(env, kafka, numbered.Spec{})}
		a.survivesBothFaults(env, 10*time.Second, func(ctx context.Context) error { return a.runOnKafka(ctx, kafka) })
	})
}

func (a *application) runOnPulsar(ctx context.Context, client pulsar.Client) error {
	consumer, err := client.Subscribe(pulsar.ConsumerOptions{Topic: a.orders.Name, SubscriptionName: a.orders.Group})
	if err != nil {
		return err
	}
	defer consumer.Close()
	for {
		m, err := consumer.Receive(ctx)
		if err != nil && a.bug == unsubscribes {
			return consumer.Unsubscribe()
		}
		if err != nil {
			return err
		}
		if err := a.handle(ctx, m.Payload()); err != nil {
			return err
		}
		if err := consumer.Ack(m); err != nil {
			return err
		}
	}
}

// The instances share their connection, so only the new subscription shows the restart.
func TestFaultsOfAServiceOnPulsarExcuseNothing(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	for bug, want := range map[string]expectation{
		"correct":    {},
		dropsOnError: {"consumer/complete", testenv.Loss, "has not handled it"},
		unsubscribes: {"consumer/complete", testenv.Loss, "deleted its subscription"},
	} {
		if bug == dropsOnError && skipsRepeat(t, bug) {
			continue
		}
		want.run(t, bug, pulsar.NewClient, concurrent, func(env *testenv.Env) {
			broker := env.StartPulsar(testenv.PulsarSpec{})
			client, err := pulsar.NewClient(pulsar.ClientOptions{URL: broker.ServiceURL(), Logger: log.DefaultNopLogger()})
			require.NoError(t, err)
			env.CloseAtEnd("the client", client.Close)
			a := &application{orders: numbered.NewTopic(env, broker, numbered.Spec{}), bug: bug}
			a.survivesBothFaults(env, 10*time.Second, func(ctx context.Context) error { return a.runOnPulsar(ctx, client) })
		})
	}
}

func (a *application) runOnRocketMQ(ctx context.Context, endpoint string) error {
	consumer, err := rmq.NewSimpleConsumer(
		&rmq.Config{Endpoint: endpoint, ConsumerGroup: a.orders.Group, Credentials: &credentials.SessionCredentials{}},
		rmq.WithSimpleAwaitDuration(5*time.Second),
		rmq.WithSimpleSubscriptionExpressions(map[string]*rmq.FilterExpression{a.orders.Name: rmq.SUB_ALL}))
	if err != nil {
		return err
	}
	if err := consumer.Start(); err != nil {
		return err
	}
	defer func() { _ = consumer.GracefulStop() }()
	for poll.Sleep(ctx, 20*time.Millisecond) {
		messages, _ := consumer.Receive(ctx, 32, 10*time.Second) // An empty poll is an error too.
		for _, m := range messages {
			if err := a.handle(ctx, m.GetBody()); err != nil {
				return err
			}
			_ = consumer.Ack(ctx, m) // If this fails, the message is redelivered.
		}
	}
	return nil
}

func TestFaultsOfAServiceOnRocketMQExcuseNothing(t *testing.T) {
	tier.Harness(t)
	redirectRocketMQLog()
	t.Parallel()
	for bug, want := range map[string]expectation{
		"correct":    {},
		dropsOnError: {"consumer/complete", testenv.Loss, "has not handled it"},
	} {
		if bug == dropsOnError && skipsRepeat(t, bug) {
			continue
		}
		budget := time.Minute // A message that the old instance has received stays invisible for a while.
		if bug == dropsOnError {
			budget = 10 * time.Second
		}
		want.run(t, bug, rmq.NewSimpleConsumer, concurrent, func(env *testenv.Env) {
			broker := env.StartRocketMQ(testenv.RocketMQSpec{})
			a := &application{orders: numbered.NewTopic(env, broker, numbered.Spec{AnyOrder: true}), bug: bug}
			a.survivesBothFaults(env, budget, func(ctx context.Context) error { return a.runOnRocketMQ(ctx, broker.Endpoint()) })
		})
	}
}

package rocketmqclients

import (
	"context"
	"errors"
	"testing"

	rocketmq "github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv"
)

// fixture is the setup that the incident cases share: a topic, and the constructors of its clients. It is not a package
// like internal/rocketmqkit, because an installed faultgate builds this directory without the rest of its module.
type fixture struct {
	t      *testing.T
	env    *testenv.Env
	broker *testenv.RocketMQ
	topic  string
}

// newFixture creates a topic with a unique name, in place of spec.Name.
func newFixture(t *testing.T, env *testenv.Env, broker *testenv.RocketMQ, spec testenv.RocketMQTopic) *fixture {
	t.Helper()
	spec.Name = env.UniqueName("orders")
	require.NoError(t, broker.CreateTopic(env.Context(), spec))
	return fixtureOf(t, env, broker, spec.Name)
}

// fixtureOf returns the fixture of an existing topic, and adds the client's further log to the test's evidence.
func fixtureOf(t *testing.T, env *testenv.Env, broker *testenv.RocketMQ, topic string) *fixture {
	t.Helper()
	env.CloseAtEnd("the client's log", copyLog(env.Log("client")))
	return &fixture{t: t, env: env, broker: broker, topic: topic}
}

// newProducer starts a producer, and stops it at the end of the test. name is its name in the output.
func (f *fixture) newProducer(name string, options ...producer.Option) rocketmq.Producer {
	f.t.Helper()
	p, err := f.connect(options...)
	require.NoError(f.t, err)
	f.env.CloseAtEnd(name, func() { _ = p.Shutdown() })
	return p
}

// connect starts a producer that the caller has to stop. The producer has the client's default settings, and a copy of
// the credentials that the broker currently accepts, which are empty without an ACL.
func (f *fixture) connect(options ...producer.Option) (rocketmq.Producer, error) {
	accessKey, secretKey := f.broker.Credentials()
	p, err := rocketmq.NewProducer(append([]producer.Option{
		producer.WithNameServer([]string{f.broker.NameServerAddress()}),
		producer.WithCredentials(primitive.Credentials{AccessKey: accessKey, SecretKey: secretKey}),
		producer.WithGroupName(f.env.UniqueName("shop")),
		// Clients of one instance share their connections and the first client's name server.
		producer.WithInstanceName(f.env.UniqueName("instance")),
	}, options...)...)
	if err != nil {
		return nil, err
	}
	return p, p.Start()
}

// sends returns the probe "a send of this producer succeeds".
func (f *fixture) sends(p rocketmq.Producer) testenv.Probe {
	return func(ctx context.Context) error {
		_, err := sendSync(ctx, p, f.topic, "order")
		return err
	}
}

// freshProducerSends is the witness "a producer of a new instance sends".
func (f *fixture) freshProducerSends(ctx context.Context) error {
	p, err := f.connect()
	if err != nil {
		return err
	}
	defer func() { _ = p.Shutdown() }()
	return f.sends(p)(ctx)
}

// sendFails inverts a probe that sends. The send has the test's context, so that the end of a wait cannot make it fail.
func (f *fixture) sendFails(sends testenv.Probe) testenv.Probe {
	return func(context.Context) error {
		if sends(f.env.Context()) == nil {
			return errors.New("a send succeeded")
		}
		return nil
	}
}

// consume starts a push consumer, and stops it at the end of the test. handle reports whether it has handled a message.
// If it has not, the consumer asks for a redelivery.
func (f *fixture) consume(group string, handle func(body []byte) bool, options ...consumer.Option) (rocketmq.PushConsumer, error) {
	c, err := rocketmq.NewPushConsumer(append([]consumer.Option{
		consumer.WithNameServer([]string{f.broker.NameServerAddress()}),
		consumer.WithGroupName(group),
		consumer.WithInstance(f.env.UniqueName("instance")),
	}, options...)...)
	if err != nil {
		return nil, err
	}
	handleAll := func(_ context.Context, messages ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		for _, m := range messages {
			if !handle(m.Body) {
				return consumer.ConsumeRetryLater, nil
			}
		}
		return consumer.ConsumeSuccess, nil
	}
	if err := c.Subscribe(f.topic, consumer.MessageSelector{}, handleAll); err != nil {
		return nil, err
	}
	if err := c.Start(); err != nil {
		return nil, err
	}
	f.env.CloseAtEnd("a consumer of "+group, func() { _ = c.Shutdown() })
	return c, nil
}

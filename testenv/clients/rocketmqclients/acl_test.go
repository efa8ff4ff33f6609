package rocketmqclients

import (
	"context"
	"testing"
	"time"

	rocketmq "github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv"
)

// startWithACL starts RocketMQ with an ACL and a producer in the named instance, and checks that the producer can send.
func startWithACL(t *testing.T, env *testenv.Env, instance string) (broker *testenv.RocketMQ, topic string, p rocketmq.Producer) {
	t.Helper()
	keepLog(env)
	broker = env.StartRocketMQ(testenv.RocketMQSpec{ACL: true})
	topic = env.UniqueName("orders")
	require.NoError(t, broker.CreateTopic(env.Context(), testenv.RocketMQTopic{Name: topic}))
	p, err := startProducer(env, broker, producer.WithInstanceName(instance), withCredentials(broker))
	require.NoError(t, err)
	env.CloseAtEnd("the producer", func() { _ = p.Shutdown() })
	env.Witness("a producer of a separate instance sends", func(ctx context.Context) error {
		p, err := startProducer(env, broker, withCredentials(broker))
		if err != nil {
			return err
		}
		defer func() { _ = p.Shutdown() }()
		return sends(p, topic)(ctx)
	})
	env.Within("the producer sends", 10*time.Second, sends(p, topic))
	return broker, topic, p
}

// withCredentials returns an option with the broker's current credentials. The client copies them, so a running producer
// cannot change its credentials.
func withCredentials(broker *testenv.RocketMQ) producer.Option {
	accessKey, secretKey := broker.Credentials()
	return producer.WithCredentials(primitive.Credentials{AccessKey: accessKey, SecretKey: secretKey})
}

// notReported marks a bug that these tests found.
const notReported = "no public report was found"

package rocketmqkit

import (
	"cmp"
	"context"
	"strconv"
	"testing"

	rmq "github.com/apache/rocketmq-clients/golang/v5"
	"github.com/apache/rocketmq-clients/golang/v5/credentials"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv"
)

// Topic is a topic of one test, and the address through which its clients connect.
type Topic struct {
	Name string

	env      *testenv.Env
	broker   *testenv.RocketMQ
	endpoint string
}

// NewTopic creates a topic with a unique name. spec.Name is the beginning of that name; empty means "orders".
func NewTopic(t *testing.T, env *testenv.Env, broker *testenv.RocketMQ, spec testenv.RocketMQTopic) *Topic {
	t.Helper()
	spec.Name = env.UniqueName(cmp.Or(spec.Name, "orders"))
	require.NoError(t, broker.CreateTopic(env.Context(), spec))
	return ExistingTopic(env, broker, spec.Name)
}

// ExistingTopic returns a topic that the test has created in another way, such as with package numbered.
func ExistingTopic(env *testenv.Env, broker *testenv.RocketMQ, name string) *Topic {
	return &Topic{Name: name, env: env, broker: broker, endpoint: broker.Endpoint()}
}

// Via returns the same topic for clients that connect to another endpoint than the first proxy, such as a relay.
func (topic *Topic) Via(endpoint string) *Topic {
	other := *topic
	other.endpoint = endpoint
	return &other
}

// NewGroup creates a group with a unique name, and returns that name. spec.Name is its beginning; empty means "billing".
func (topic *Topic) NewGroup(t *testing.T, spec testenv.RocketMQGroup) string {
	t.Helper()
	spec.Name = topic.env.UniqueName(cmp.Or(spec.Name, "billing"))
	require.NoError(t, topic.broker.CreateGroup(topic.env.Context(), spec))
	return spec.Name
}

// Config returns a new configuration with the credentials that the brokers currently accept, which are empty without an
// ACL. group is empty for a producer.
func (topic *Topic) Config(group string) *rmq.Config {
	accessKey, secretKey := topic.broker.Credentials()
	return &rmq.Config{
		Endpoint:      topic.endpoint,
		ConsumerGroup: group,
		Credentials:   &credentials.SessionCredentials{AccessKey: accessKey, AccessSecret: secretKey},
	}
}

// ResetOffset resets a group to an offset of the topic's first queue, as an operator does with mqadmin.
func (topic *Topic) ResetOffset(ctx context.Context, group string, offset int) error {
	const resetOffset = 222 // INVOKE_BROKER_TO_RESET_OFFSET in RequestCode.java
	_, err := topic.broker.Admin(ctx, resetOffset, testenv.RocketMQCommand{Fields: map[string]string{
		"topic": topic.Name, "group": group, "queueId": "0", "offset": strconv.Itoa(offset), "timestamp": "0", "isForce": "true",
	}})
	return err
}

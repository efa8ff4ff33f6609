package pulsarkit

import (
	"cmp"
	"context"
	"net/http"
	"strings"
	"testing"

	"github.com/apache/pulsar-client-go/pulsar"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv"
)

// Topic is the topic of a case. Its methods whose names begin with New end the test on an error, so a probe must not
// call them.
type Topic struct {
	Env    *testenv.Env
	Broker *testenv.Pulsar
	// Name is a short name, "orders", or a full one, "persistent://public/shop/orders".
	Name string
	// Namespace is the "tenant/name" of the topic's dedicated namespace. It is empty in the default namespace.
	Namespace string

	t testing.TB
}

// NewTopic returns a uniquely named topic of the default namespace. The broker creates the topic at its first use.
func NewTopic(t testing.TB, env *testenv.Env, broker *testenv.Pulsar) *Topic {
	return TopicNamed(t, env, broker, env.UniqueName("orders"))
}

// NewTopicInNamespace is like [NewTopic], but creates a dedicated namespace, whose policies the case may change. The
// namespace retains acknowledged messages.
func NewTopicInNamespace(t testing.TB, env *testenv.Env, broker *testenv.Pulsar) *Topic {
	t.Helper()
	namespace, err := broker.CreateNamespace(env.Context(), env.UniqueName("shop"))
	require.NoError(t, err)
	topic := TopicNamed(t, env, broker, "persistent://"+namespace+"/orders")
	topic.Namespace = namespace
	return topic
}

// TopicNamed is like [NewTopic] for a topic that already has a name, such as a partition or a numbered topic.
func TopicNamed(t testing.TB, env *testenv.Env, broker *testenv.Pulsar, name string) *Topic {
	return &Topic{Env: env, Broker: broker, Name: name, t: t}
}

// NewClient returns a client, as [Connect] does.
func (o *Topic) NewClient(logName string, options pulsar.ClientOptions) pulsar.Client {
	o.t.Helper()
	client, err := Connect(o.Env, o.Broker, logName, options)
	require.NoError(o.t, err)
	return client
}

// NewProducer returns a producer of this topic, unless the options name another. It is closed with its client.
func (o *Topic) NewProducer(client pulsar.Client, options pulsar.ProducerOptions) pulsar.Producer {
	o.t.Helper()
	options.Topic = cmp.Or(options.Topic, o.Name)
	producer, err := client.CreateProducer(options)
	require.NoError(o.t, err)
	return producer
}

// NewConsumer returns a consumer of this topic, unless the options name others. It is closed with its client.
func (o *Topic) NewConsumer(client pulsar.Client, options pulsar.ConsumerOptions) pulsar.Consumer {
	o.t.Helper()
	if len(options.Topics) == 0 {
		options.Topic = cmp.Or(options.Topic, o.Name)
	}
	consumer, err := client.Subscribe(options)
	require.NoError(o.t, err)
	return consumer
}

// Stats returns the topic's statistics.
func (o *Topic) Stats(ctx context.Context) (testenv.PulsarTopicStats, error) {
	return o.Broker.TopicStats(ctx, o.Name)
}

// Admin calls [testenv.Pulsar.Admin] for one of the topic's resources, such as "compaction".
func (o *Topic) Admin(ctx context.Context, method, resource string, body, response any) error {
	path, isFull := strings.CutPrefix(o.Name, "persistent://")
	if !isFull {
		path = "public/default/" + o.Name
	}
	return o.Broker.Admin(ctx, method, "/admin/v2/persistent/"+path+"/"+resource, body, response)
}

// SetPolicy sets a policy of the topic's dedicated namespace, such as "deduplication".
func (o *Topic) SetPolicy(ctx context.Context, policy string, value any) error {
	return o.Broker.Admin(ctx, http.MethodPost, "/admin/v2/namespaces/"+o.Namespace+"/"+policy, value, nil)
}

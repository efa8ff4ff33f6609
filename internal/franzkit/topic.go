package franzkit

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
)

// Topic is a topic with one partition that only one test uses. It is the default topic of the clients that it creates.
type Topic struct {
	Env   *testenv.Env
	Kafka *testenv.Kafka
	Name  string

	t *testing.T
}

// NewTopic creates a topic with a unique name. replicas are the IDs of its brokers, with the leader first. Without
// them, the cluster places the topic.
func NewTopic(t *testing.T, env *testenv.Env, kafka *testenv.Kafka, replicas ...int) *Topic {
	t.Helper()
	topic := &Topic{Env: env, Kafka: kafka, Name: env.UniqueName("orders"), t: t}
	if len(replicas) == 0 {
		require.NoError(t, kafka.CreateTopic(env.Context(), topic.Name, 1))
	} else {
		require.NoError(t, kafka.CreateTopicOn(env.Context(), topic.Name, replicas))
	}
	return topic
}

// Options is like the function [Options] for a client of the topic.
func (tp *Topic) Options(logName string, options ...kgo.Opt) []kgo.Opt {
	return Options(tp.Env, tp.Kafka, logName, tp.asDefault(options)...)
}

// NewClient is like the function [NewClient] for a client of the topic.
func (tp *Topic) NewClient(logName string, options ...kgo.Opt) *kgo.Client {
	tp.t.Helper()
	return NewClient(tp.t, tp.Env, tp.Kafka, logName, tp.asDefault(options)...)
}

// NewConsumer starts a consumer that polls the topic until the test ends.
func (tp *Topic) NewConsumer(logName string, options ...kgo.Opt) *Consumer {
	tp.t.Helper()
	return Consume(tp.Env, tp.NewClient(logName, append([]kgo.Opt{kgo.ConsumeTopics(tp.Name)}, options...)...))
}

// Fresh is like the function [Fresh] for a client of the topic.
func (tp *Topic) Fresh(probeOf func(*kgo.Client) testenv.Probe, options ...kgo.Opt) testenv.Probe {
	return Fresh(tp.Env, tp.Kafka, probeOf, tp.asDefault(options)...)
}

// FreshProducerSends returns the witness "a new client with these options sends a record".
func (tp *Topic) FreshProducerSends(options ...kgo.Opt) testenv.Probe {
	return tp.Fresh(func(client *kgo.Client) testenv.Probe { return Sends(client, "witness") }, options...)
}

// asDefault puts the topic before the options, so that they can override it.
func (tp *Topic) asDefault(options []kgo.Opt) []kgo.Opt {
	return append([]kgo.Opt{kgo.DefaultProduceTopic(tp.Name)}, options...)
}

package rocketmqpop

import (
	"context"
	"os"
	"testing"

	rmq "github.com/apache/rocketmq-clients/golang/v5"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/rocketmqkit"
	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv"
)

// logFile is the client's log. There is one for the whole process, so it also has lines of tests
// that run at the same time; each line names its client.
var logFile string

func TestMain(m *testing.M) {
	// The cases that restart or pause a node take turns on one cluster, because another costs three JVMs.
	testenv.SetBrokers(1)
	// The client uses TLS by default, which a relay cannot read.
	rmq.EnableSsl = false
	logFile = rocketmqkit.RedirectLog()
	os.Exit(tier.Cases(m, secondTier...))
}

// keepLog adds the client's log, from now on, to the evidence.
func (f *fixture) keepLog() {
	var from int64
	if info, err := os.Stat(logFile); err == nil {
		from = info.Size()
	}
	f.env.CloseAtEnd("the client's log", func() {
		text, err := os.ReadFile(logFile)
		if err != nil || int64(len(text)) < from {
			f.env.Note("there is no log of the client: %v", err)
			return
		}
		_, _ = f.env.Log("client").Write(text[from:])
	})
}

// listener decides whether a message was consumed.
type listener = func(*rmq.MessageView) rmq.ConsumerResult

func newPushConsumer(topic *rocketmqkit.Topic, group string, listen listener) (rmq.PushConsumer, error) {
	return rmq.NewPushConsumer(topic.Config(group), rmq.WithPushSubscriptionExpressions(topic.Subscription()),
		rmq.WithPushMessageListener(&rmq.FuncMessageListener{Consume: listen}))
}

// pushService returns the main function of a service with a push consumer.
func pushService(topic *rocketmqkit.Topic, group string, listen listener) func(context.Context) error {
	return func(ctx context.Context) error {
		consumer, err := newPushConsumer(topic, group, listen)
		if err != nil {
			return err
		}
		if err := consumer.Start(); err != nil {
			return err
		}
		<-ctx.Done()
		return consumer.GracefulStop()
	}
}

// push starts a push consumer.
func (f *fixture) push(t *testing.T, endpoint, group string, listen listener) {
	t.Helper()
	consumer, err := newPushConsumer(f.topic.Via(endpoint), group, listen)
	require.NoError(t, err)
	rocketmqkit.Start(f.env, pushConsumer, consumer)
}

// simple starts a simple consumer, which polls for a second.
func (f *fixture) simple(t *testing.T, endpoint, group string) rmq.SimpleConsumer {
	t.Helper()
	consumer, err := rmq.NewSimpleConsumer(f.topic.Via(endpoint).Config(group),
		rmq.WithSimpleSubscriptionExpressions(f.topic.Subscription()),
		rmq.WithSimpleAwaitDuration(shortPoll))
	require.NoError(t, err)
	rocketmqkit.Start(f.env, simpleConsumer, consumer)
	return consumer
}

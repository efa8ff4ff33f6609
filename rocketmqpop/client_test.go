package rocketmqpop

import (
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

// push starts a push consumer, whose listener decides whether a message was consumed.
func (f *fixture) push(t *testing.T, endpoint, group string, listen func(*rmq.MessageView) rmq.ConsumerResult) {
	t.Helper()
	consumer, err := rmq.NewPushConsumer(f.topic.Via(endpoint).Config(group),
		rmq.WithPushSubscriptionExpressions(f.topic.Subscription()),
		rmq.WithPushMessageListener(&rmq.FuncMessageListener{Consume: listen}))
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

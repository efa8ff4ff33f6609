package rocketmqtest_test

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	rmq "github.com/apache/rocketmq-clients/golang/v5"
	"github.com/apache/rocketmq-clients/golang/v5/credentials"
	v2 "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/rocketmqtest"
)

func TestMain(m *testing.M) {
	testenv.SetParallel(4)
	tier.Second(
		TestRocketMQClients, TestRocketMQClientsOrdered, TestRocketMQClientsSimple, TestRocketMQClientsSweep, TestRocketMQClientsExplore,
	)
	os.Exit(m.Run())
}

// logFile redirects the log that all clients of the process share, and returns its path.
var logFile = sync.OnceValue(func() string {
	dir, err := testenv.ProcessDir()
	err = errors.Join(err, os.Setenv("rocketmq.client.logRoot", dir), os.Setenv("rocketmq.client.logFileName", "client.log"))
	if err != nil {
		panic(err)
	}
	rmq.ResetLogger()
	return filepath.Join(dir, "client.log")
})

// copyLog returns a function that copies everything the process's clients have logged since copyLog was called.
func copyLog(to io.Writer) func() {
	from := int64(0)
	if info, err := os.Stat(logFile()); err == nil {
		from = info.Size()
	}
	return func() {
		f, err := os.Open(logFile())
		if err != nil {
			return
		}
		defer f.Close()
		if _, err := f.Seek(from, io.SeekStart); err == nil {
			_, _ = io.Copy(to, f)
		}
	}
}

// startsBrokers skips the test under -short.
func startsBrokers(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("it starts brokers")
	}
}

// official is the client of apache/rocketmq-clients with its default settings.
func official() rocketmqtest.Client {
	return rocketmqtest.Client{
		Module: "github.com/apache/rocketmq-clients/golang/v5", Symbol: rmq.NewProducer,
		Produce: produce,
		Consume: consume,
		Strict:  true,
		KnownBad: map[string][]testenv.Combination{
			"proxy-killed":        {refusedByNewProxy},
			"proxy-restarted":     {refusedByNewProxy},
			"receive-answer-lost": {heldForLostReceive},
			"repeated-outages":    {orphansChannels},
			"repeated-restarts":   {keepsConnections},
		},
	}
}

var heldForLostReceive = testenv.Combination{
	Client: "v5.1.4", Versions: ">=v5.1.3", Check: "consumer/complete", Symptom: testenv.Stall,
	Open: "https://github.com/apache/rocketmq-clients/issues/1321 reports it for the Java client and ordered groups; " +
		"no report of the Go client was found",
	Evidence: "the messages of the lost response, up to 32, do not arrive: the proxy keeps extending their invisible time. " +
		"The simple consumer, for which it does not, gets them after 12 s",
}

var keepsConnections = testenv.Combination{
	Client: "v5.1.4", Versions: ">=v5.1.3 <=v5.1.4", Check: "connections/released", Symptom: testenv.Violation,
	Fails: "the closed clients leave no connections open", Open: "https://github.com/apache/rocketmq-clients/pull/1305",
	Evidence: "each stopped producer keeps its connection and goroutines for at least 45 s: " +
		"GracefulStop does not shut down the client manager that Start created",
	Helps: "keep one producer for the life of the process",
}

var orphansChannels = testenv.Combination{
	Client: "v5.1.4", Versions: ">=v5.1.3", Check: "resources/bounded", Symptom: testenv.Violation, Sometimes: true,
	Open: "no public report was found",
	Evidence: "an outage leaves gRPC channels behind, with three goroutines each: " +
		"a late error of the old channel removes its successor from the table without closing it",
}

// Only the push consumer of an unordered group has enough concurrent acknowledgements for this failure.
var stopsBehindDials = testenv.Combination{
	Client: "v5.1.4", Versions: ">=v5.1.3", Check: "consumer/closes", Symptom: testenv.Stall, Sometimes: true,
	Open: "no public report was found",
	Evidence: "GracefulStop of a busy push consumer does not return within 75 s: " +
		"it waits for a lock that each pending request holds for a dial of 5 s",
	Helps: "call GracefulStop on another goroutine, and wait for it with a time limit",
}

var refusedByNewProxy = testenv.Combination{
	Client: "v5.1.4", Versions: ">=v5.1.3", Check: "consumer/resumes", Symptom: testenv.Stall,
	Open: "https://github.com/apache/rocketmq-clients/issues/1137",
	Evidence: "nothing arrives for 30 s, and a fresh client receives immediately: the new proxy rejects the consumer's calls " +
		"with UNRECOGNIZED_CLIENT_TYPE until the client sends its settings again, which it does every five minutes",
}

func TestRocketMQClients(t *testing.T) {
	startsBrokers(t)
	t.Parallel()
	c := official()
	c.Features, c.API = officialFeatures, officialWithAPI().API
	c.KnownBad["close-during-outage"] = []testenv.Combination{stopsBehindDials}
	rocketmqtest.Test(t, c)
}

func TestRocketMQClientsSweep(t *testing.T) {
	startsBrokers(t)
	rocketmqtest.Sweep(t, official(), "run.send.applied-master-persistence-timeout.once", "run.ack.internal-server-error.once")
}

func TestRocketMQClientsOrdered(t *testing.T) {
	startsBrokers(t)
	t.Parallel()
	c := official()
	c.Name, c.Ordered, c.Produce = "rocketmq-clients-fifo", true, produceOrdered
	c.KnownBad["receive-answer-lost"][0].Check = "consumer/resumes" // the lost messages block their queue
	rocketmqtest.Test(t, c)
}

// With the simple consumer, the service decides when to receive, and the proxy does not extend a message's invisible duration.
func TestRocketMQClientsSimple(t *testing.T) {
	startsBrokers(t)
	t.Parallel()
	c := official()
	c.Name, c.Consume = "rocketmq-clients-simple", consumeSimple
	delete(c.KnownBad, "receive-answer-lost")
	rocketmqtest.Test(t, c)
}

func config(at rocketmqtest.Cluster, group string) *rmq.Config {
	logFile() // before the first client logs
	return &rmq.Config{Endpoint: at.Endpoint, ConsumerGroup: group, Credentials: &credentials.SessionCredentials{AccessKey: at.AccessKey, AccessSecret: at.SecretKey}}
}

func producer(at rocketmqtest.Cluster, topic string) (rmq.Producer, func(), error) {
	keepLog := copyLog(at.Log)
	p, err := rmq.NewProducer(config(at, ""), rmq.WithTopics(topic))
	if err != nil {
		return nil, nil, err
	}
	return p, func() {
		_ = p.GracefulStop()
		keepLog()
	}, p.Start()
}

func produce(at rocketmqtest.Cluster, topic string) (rocketmqtest.Send, func(), error) {
	p, stop, err := producer(at, topic)
	if err != nil {
		return nil, nil, err
	}
	return func(ctx context.Context, values ...string) error {
		outcomes := make(chan error, len(values))
		for _, value := range values {
			p.SendAsync(ctx, &rmq.Message{Topic: topic, Body: []byte(value)}, func(_ context.Context, _ []*rmq.SendReceipt, err error) { outcomes <- err })
		}
		var errs error
		for range values {
			errs = errors.Join(errs, <-outcomes)
		}
		return errs
	}, stop, nil
}

func produceOrdered(at rocketmqtest.Cluster, topic string) (rocketmqtest.Send, func(), error) {
	p, stop, err := producer(at, topic)
	if err != nil {
		return nil, nil, err
	}
	return func(ctx context.Context, values ...string) error {
		for _, value := range values {
			m := &rmq.Message{Topic: topic, Body: []byte(value)}
			m.SetMessageGroup("orders")
			if _, err := p.Send(ctx, m); err != nil {
				return err
			}
		}
		return nil
	}, stop, nil
}

func consume(ctx context.Context, at rocketmqtest.Cluster, topic, group string, handle func(string) error) error {
	c, err := rmq.NewPushConsumer(config(at, group),
		rmq.WithPushSubscriptionExpressions(map[string]*rmq.FilterExpression{topic: rmq.SUB_ALL}),
		rmq.WithPushMessageListener(&rmq.FuncMessageListener{Consume: func(m *rmq.MessageView) rmq.ConsumerResult {
			if handle(string(m.GetBody())) != nil {
				return rmq.FAILURE
			}
			return rmq.SUCCESS
		}}))
	if err != nil {
		return err
	}
	if err := c.Start(); err != nil {
		return err
	}
	<-ctx.Done()
	return c.GracefulStop()
}

func consumeSimple(ctx context.Context, at rocketmqtest.Cluster, topic, group string, handle func(string) error) error {
	c, err := simple(at, topic, group)
	if err != nil {
		return err
	}
	defer func() { _ = c.GracefulStop() }()
	for ctx.Err() == nil {
		messages, err := c.Receive(ctx, 16, 10*time.Second)
		if err != nil && !isEmpty(err) {
			select {
			case <-ctx.Done():
			case <-time.After(100 * time.Millisecond):
			}
		}
		for _, m := range messages {
			if handle(string(m.GetBody())) == nil {
				_ = c.Ack(ctx, m) // a message that is not acknowledged is delivered again
			}
		}
	}
	return ctx.Err()
}

func simple(at rocketmqtest.Cluster, topic, group string) (rmq.SimpleConsumer, error) {
	c, err := rmq.NewSimpleConsumer(config(at, group),
		rmq.WithSimpleSubscriptionExpressions(map[string]*rmq.FilterExpression{topic: rmq.SUB_ALL}),
		rmq.WithSimpleAwaitDuration(time.Second))
	if err != nil {
		return nil, err
	}
	return c, c.Start()
}

// isEmpty reports whether a poll has ended without messages, which the client returns as an error.
func isEmpty(err error) bool {
	status, is := rmq.AsErrRpcStatus(err)
	return is && status.GetCode() == int32(v2.Code_MESSAGE_NOT_FOUND)
}

package rocketmqclients

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	rocketmq "github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"
	"github.com/apache/rocketmq-client-go/v2/rlog"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv"
)

// A broker hangs while an asynchronous send waits for its response. After 3 s, rocketmq-client-go v2.1.2 passes the
// timeout to the callback, and then reads the missing response. That nil dereference panics on one of the client's own
// goroutines, and ends the process.
func TestSendAsyncSurvivesAnOutage(t *testing.T) {
	env := testenv.Incident(t, "https://github.com/apache/rocketmq-client-go/issues/1170", underTest, asyncOutage)

	// Setup: a child process sends with SendAsync.
	f := newFixture(t, env, env.StartRocketMQ(testenv.RocketMQSpec{}), testenv.RocketMQTopic{})
	send, err := startAsyncSender(env, f.broker, f.topic)
	require.NoError(t, err)
	env.Witness("a fresh producer sends", f.freshProducerSends)
	env.Within("the process sends", 15*time.Second, send)

	// Fault: the broker is paused until a send has failed.
	hung := env.Inject(f.broker.BrokerNode().Pause())
	env.Within("a send fails", 15*time.Second, f.sendFails(send))
	hung.Heal()

	// Expectation: the same process sends again within 10 s.
	env.Recovers(processSendsAgain, 10*time.Second, send)
}

var asyncOutage = testenv.Case{
	Name:  "rocketmqclients/async-outage",
	Claim: "SendAsync reports an error, and does not panic, while the broker hangs",
	KnownBad: []testenv.Combination{{
		Client: "v2.1.2", Fails: processSendsAgain, Symptom: testenv.Stall,
		Evidence: "the process panics with a nil dereference in ProcessSendResponse, just after the callback got the timeout",
		Helps:    "call SendSync in a goroutine instead of SendAsync",
		Open:     "https://github.com/apache/rocketmq-client-go/issues/1170",
	}},
	KnownGood: []testenv.Combination{{Client: "v2.1.1"}, {Client: unreleased}},
}

const (
	processSendsAgain = "the same process sends again"
	// senderSetting turns the test binary into an asyncSender. Its value is the name server's address.
	senderSetting = "ROCKETMQCLIENTS_ASYNC_SENDER"
	sent          = "sent"
)

var errSenderExited = errors.New("the sender exited; its log has the reason")

// startAsyncSender returns a probe that sends one message from a child process, so that a panic in the client does not
// end the other tests.
func startAsyncSender(env *testenv.Env, broker *testenv.RocketMQ, topic string) (testenv.Probe, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	cmd := exec.CommandContext(env.Context(), self)
	cmd.Env, cmd.Stderr = append(os.Environ(), senderSetting+"="+broker.NameServerAddress()), env.Log("sender")
	topics, errIn := cmd.StdinPipe()
	out, errOut := cmd.StdoutPipe()
	if err := errors.Join(errIn, errOut, cmd.Start()); err != nil {
		return nil, err
	}
	env.CloseAtEnd("the sender", func() { _, _ = cmd.Process.Kill(), cmd.Wait() })
	results := bufio.NewScanner(out)
	// The client limits each send to 3 s, so the probe needs no context.
	return func(context.Context) error {
		if _, err := fmt.Fprintln(topics, topic); err != nil || !results.Scan() {
			return errSenderExited
		}
		if results.Text() != sent {
			return errors.New(results.Text())
		}
		return nil
	}, nil
}

func init() {
	if nameServer := os.Getenv(senderSetting); nameServer != "" {
		if err := asyncSender(nameServer, os.Stdin, os.Stdout); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		os.Exit(0)
	}
}

// asyncSender sends one message for each topic that it reads, and writes one line with the result. It returns at the
// end of its input, so it does not outlive the test.
func asyncSender(nameServer string, topics io.Reader, results io.Writer) error {
	rlog.SetLogLevel("fatal")
	p, err := rocketmq.NewProducer(producer.WithNsResolver(primitive.NewPassthroughResolver([]string{nameServer})))
	if err == nil {
		err = p.Start()
	}
	for lines := bufio.NewScanner(topics); err == nil && lines.Scan(); {
		done := make(chan error, 2) // some releases call back twice
		failure := p.SendAsync(context.Background(), func(_ context.Context, _ *primitive.SendResult, err error) { done <- err },
			primitive.NewMessage(lines.Text(), []byte("order")))
		if failure == nil {
			failure = <-done
		}
		result := sent
		if failure != nil {
			result = strings.ReplaceAll(failure.Error(), "\n", " ")
		}
		_, err = fmt.Fprintln(results, result)
	}
	return err
}

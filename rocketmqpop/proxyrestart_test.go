package rocketmqpop

import (
	"testing"
	"time"

	rmq "github.com/apache/rocketmq-clients/golang/v5"

	"github.com/brokerfault/brokerfault/testenv"
)

// A restarted proxy does not know the settings of running consumers, and rejects their receives and heartbeats with
// UNRECOGNIZED_CLIENT_TYPE. rocketmq-clients v5.1.3 and v5.1.4 send their settings again only every five minutes, so a
// push consumer gets nothing until then.
func TestPushConsumerResumesAfterProxyRestart(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, settingsReport, rmq.NewPushConsumer, proxyRestartPush)

	// Setup: a push consumer has consumed three messages of a FIFO queue.
	c := newConsumers(t, env, pushConsumer)

	// Fault: the proxy restarts.
	env.Inject(c.broker.Proxy().Restart())

	// Expectation: the consumer gets three new messages within 15 s, in order, and no acknowledged one again.
	c.requireResumed(proxyBudget)
}

// A simple consumer has the same bug as the push consumer: a restarted proxy rejects it with UNRECOGNIZED_CLIENT_TYPE
// until the client sends its settings again, which takes up to five minutes.
func TestSimpleConsumerResumesAfterProxyRestart(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, settingsReport, rmq.NewSimpleConsumer, proxyRestartSimple)

	// Setup: a simple consumer has consumed three messages of a FIFO queue.
	c := newConsumers(t, env, simpleConsumer)

	// Fault: the proxy restarts.
	env.Inject(c.broker.Proxy().Restart())

	// Expectation: the consumer gets three new messages within 15 s, in order, and no acknowledged one again.
	c.requireResumed(proxyBudget)
}

var proxyRestartPush = testenv.Case{
	Name:   "rocketmqpop/proxy-restart-push",
	Claim:  "a push consumer resumes after the proxy was restarted, in order and without redelivery of acknowledged messages",
	Shares: true,
	Cohort: "proxy restarted",
	KnownBad: []testenv.Combination{
		{
			Client: "v5.1.3", Evidence: settingsSentLate,
			Fails: resumeClaim(pushConsumer), Open: settingsReport, Symptom: testenv.Stall, Versions: ">=v5.1.3",
		},
		{Client: "v5.1.4", Evidence: settingsSentLate, Fails: resumeClaim(pushConsumer), Open: settingsReport, Symptom: testenv.Stall},
	},
}

var proxyRestartSimple = testenv.Case{
	Name:   "rocketmqpop/proxy-restart-simple",
	Claim:  "a simple consumer resumes after the proxy was restarted, in order and without redelivery of acknowledged messages",
	Shares: true,
	Cohort: "proxy restarted",
	KnownBad: []testenv.Combination{
		{
			Client: "v5.1.3", Evidence: settingsSentLate,
			Fails: resumeClaim(simpleConsumer), Open: settingsReport, Symptom: testenv.Stall, Versions: ">=v5.1.3",
		},
		{Client: "v5.1.4", Evidence: settingsSentLate, Fails: resumeClaim(simpleConsumer), Open: settingsReport, Symptom: testenv.Stall},
	},
}

// proxyBudget is shorter than resumeBudget, because the proxy reports immediately that it does not know a client, so
// the client has no reason to wait.
const proxyBudget = 15 * time.Second

const settingsReport = "https://github.com/apache/rocketmq-clients/issues/1137"

const settingsSentLate = "the consumer gets nothing within 15 s: the restarted proxy rejects it with UNRECOGNIZED_CLIENT_TYPE, " +
	"because the client sends its settings only every five minutes; a fresh client gets the messages"

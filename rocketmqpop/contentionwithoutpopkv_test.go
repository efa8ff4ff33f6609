package rocketmqpop

import (
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/internal/rocketmqkit"
	"github.com/brokerfault/brokerfault/testenv"
)

// A retry of a FIFO pop has the same attempt ID as the lost pop, and must get the same messages. PopKv is off by
// default. The broker then tries the queue's lock once, and returns an empty response if another pop holds it. The fix
// in 5.5.1 changes only PopKv, so that release fails here too.
func TestConcurrentRetriesNeverGetEmptyResponseWithoutPopKV(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/apache/rocketmq/issues/10827", testenv.NoClient, contentionWithoutKV)

	// Setup and fault: two messages are popped and not acknowledged. That pop is then retried in rounds of 16 and of
	// 200 concurrent calls.
	c := runRetryStorm(t, env, fixtureSpec{withoutKV: true, spec: testenv.RocketMQSpec{ProxyConfig: longPollsFastRenewal}})

	// Expectation: every retry has got both messages, and the queue continues once they are acknowledged.
	env.Named(noneEmptyID).Recovers(noneEmpty, 30*time.Second, testenv.NoRetry(c.check))
	c.finish()
}

var contentionWithoutKV = testenv.Case{
	Name:       "rocketmqpop/contention-without-popkv",
	Claim:      "concurrent retries with one attempt ID never get an empty response, even without PopKv",
	Concurrent: true,
	KnownBad: []testenv.Combination{
		{Broker: "5.5.1", Evidence: triesLockOnce, Fails: noneEmpty, Open: rocketmqkit.NotReported, Symptom: testenv.Violation},
		{Broker: "5.5.0", Evidence: triesLockOnce, Fails: noneEmpty, Open: rocketmqkit.NotReported, Symptom: testenv.Violation},
		{Broker: "5.4.0", Evidence: triesLockOnce, Fails: noneEmpty, Open: rocketmqkit.NotReported, Symptom: testenv.Violation},
		{Broker: "5.3.3", Evidence: triesLockOnce, Fails: noneEmpty, Open: rocketmqkit.NotReported, Symptom: testenv.Violation},
		{Broker: "5.2.0", Evidence: triesLockOnce, Fails: noneEmpty, Open: rocketmqkit.NotReported, Symptom: testenv.Violation},
	},
}

const triesLockOnce = someEmpty + ", because a broker without PopKv tries the queue's lock only once"

package rocketmqpop

import (
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
)

// This test shows the bug of contention_test.go on RocketMQ 5.5.0, and passes if the bug occurs. A retry of a FIFO pop
// must get the messages of its attempt ID, but that broker returns an empty response if another pop holds the lock.
func TestConcurrentRetriesGetEmptyResponsesReproduces(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/apache/rocketmq/issues/10827", testenv.NoClient, contentionReproduces)

	// Setup and fault: two messages are popped and not acknowledged. That pop is then retried in rounds of 16 and of
	// 200 concurrent calls.
	c := runRetryStorm(t, env, fixtureSpec{spec: testenv.RocketMQSpec{Version: knownBadBroker}})

	// Expectation: at least one retry has got an empty response, and a later retry still gets both messages.
	env.Recovers("some retries got an empty response", 30*time.Second, testenv.NoRetry(c.someAreEmpty))
	c.finish()
}

var contentionReproduces = testenv.Case{
	Name:       "rocketmqpop/contention-reproduces",
	Claim:      "broker 5.5.0 returns empty responses to some concurrent retries with one attempt ID",
	About:      testenv.AboutRelease,
	Concurrent: true,
}

// knownBadBroker is the broker of the incident.
const knownBadBroker = "5.5.0"

package pulsartest_test

import (
	"context"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/claims/claimstest"
	"github.com/brokerfault/brokerfault/testenv/pulsartest"
)

// Package kafkatest has a faulty client for each check and claim. These cover the Pulsar driver.
func TestSharedClaimsBlameExactlyTheFaultyClients(t *testing.T) {
	startsBrokers(t)
	type client = pulsartest.Client
	ids := strings.Fields
	neverCloses := client{Produce: func(at pulsartest.Cluster, topic string) (pulsartest.Send, func(), error) {
		at.CloseAtEnd("a client that hangs", func() { <-t.Context().Done() })
		return produce(at, topic)
	}}
	ignoresErrors := client{TryConsume: func(ctx context.Context, at pulsartest.Cluster, topic, subscription string, handle func(string) error) error {
		return consume(ctx, at, topic, subscription, func(value string) { _ = handle(value) })
	}}
	pulsartest.Expect(t, clientGo.Client, []claimstest.Expectation[client]{
		{Claim: "handler-fails", Name: "ignores-errors", Client: ignoresErrors, Fails: ids("consumer/no-early-commit")},
		{Claim: "acks-lost-under-load", Name: "drops-a-call", Client: client{Produce: produceWithGap}, Fails: ids("topic/no-loss")},
		{Claim: "start-during-outage", Name: "never-closes", Client: neverCloses, Warns: ids("client/closes")},
		{Full: true, Claim: "outage-under-load", Name: "slow", Client: slow},
		{Full: true, Claim: "one-record-hangs", Name: "pool", Client: severalAtATime},
	})
}

// produceWithGap acknowledges its third call without sending it.
func produceWithGap(at pulsartest.Cluster, topic string) (pulsartest.Send, func(), error) {
	send, stop, err := produce(at, topic)
	var calls atomic.Int64
	return func(ctx context.Context, values ...string) error {
		if calls.Add(1) == 3 {
			return nil
		}
		return send(ctx, values...)
	}, stop, err
}

func TestSharedWorkloadRunsAroundAUsersFault(t *testing.T) {
	startsBrokers(t)
	if os.Getenv("BROKERFAULT_PROFILE") != "full" || os.Getenv("BROKERFAULT_LIST") == "1" {
		t.Skip("it needs a dedicated broker, and is not a case")
	}
	env := testenv.New(t, testenv.Case{Client: clientGo.Client})
	broker := env.StartPulsar(testenv.PulsarSpec{})
	pulsartest.Withstand(t, env, broker, clientGo, 5*time.Second, func(string) testenv.Fault { return broker.Pause() })
}

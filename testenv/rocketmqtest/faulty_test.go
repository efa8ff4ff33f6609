package rocketmqtest_test

import (
	"context"
	"testing"

	"github.com/brokerfault/brokerfault/testenv/internal/claims/claimstest"
	"github.com/brokerfault/brokerfault/testenv/rocketmqtest"
)

// Package kafkatest has a faulty client for each check and claim. This one covers the RocketMQ driver.
func TestSharedClaimsBlameExactlyTheFaultyClients(t *testing.T) {
	startsBrokers(t)
	type client = rocketmqtest.Client
	producer := client{Produce: func(at rocketmqtest.Cluster, topic string) (rocketmqtest.Send, func(), error) {
		send, stop, err := produce(at, topic)
		return func(ctx context.Context, values ...string) error { return send(ctx, values[1:]...) }, stop, err
	}}
	rocketmqtest.Expect(t, official().Client, []claimstest.Expectation[client]{
		{Full: true, Claim: "outage-under-load", Name: "drops-values", Client: producer, Fails: []string{"topic/no-loss"}},
	})
}

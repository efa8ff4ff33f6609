package kafkatest_test

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/brokerfault/brokerfault/testenv/kafkatest"
)

func TestFranzGoKIP848(t *testing.T) {
	startsBrokers(t)
	t.Parallel()
	kafkatest.Test(t, kip848Adapter())
}

func TestFranzGoKIP848Sweep(t *testing.T) {
	startsBrokers(t)
	kafkatest.Sweep(t, kip848Adapter(), "start.consumer-group-heartbeat.not-coordinator.once")
}

func kip848Adapter() kafkatest.Client {
	return kafkatest.Client{
		Client: franzGo, Name: "franz-go-kip-848", Strict: true,
		Claims: []string{"connections-reset", "member-killed", "members-change", "consumer-replaced", "close-during-outage", "long-outage"},
		Consume: func(ctx context.Context, at kafkatest.Cluster, group, topic string, handle func(string)) error {
			option, exists := newerOption("serverSideBalancer", true)
			if !exists || at.Before(4) {
				return fmt.Errorf("KIP-848 needs Kafka 4 and kgo.ServerSideBalancer: %w", errors.ErrUnsupported)
			}
			return consumeWith(ctx, at, group, topic, func(value string) error { handle(value); return nil }, option)
		},
	}
}

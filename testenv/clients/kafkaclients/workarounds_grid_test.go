//go:build grid && cgo

package kafkaclients

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/kafkatest"
)

func TestWorkaroundReplacingAStalledConsumer(t *testing.T) {
	t.Run("kafka-go", func(t *testing.T) {
		// The workaround exceeds the claim's 30 s limit, but ends a stall that otherwise lasts over 120 s.
		t.Setenv("BROKERFAULT_SCALE", "4")
		c := withWatchdog(kafkaGoAdapter(), "coordinator-hangs")
		c.Claims = []string{"coordinator-hangs"}
		kafkatest.Test(t, c)
	})
	for trial, c := range map[string]kafkatest.Client{
		"start.consumer-metadata.unknown-topic-or-partition.once": kafkaGoAdapter(),
		"start.offset-fetch.not-coordinator.once":                 confluentAdapter(),
	} {
		t.Run(trial, func(t *testing.T) {
			t.Parallel()
			kafkatest.Trial(t, withWatchdog(c, trial), trial)
		})
	}
}

// withWatchdog returns a client that replaces a stalled consumer and rotates the bootstrap addresses. That client must
// pass the named claim or trial, which its library is known to fail.
func withWatchdog(c kafkatest.Client, passes string) kafkatest.Client {
	const limit = 35 * time.Second // The new member must wait for the old member's session to expire.
	consume := c.Consume
	c.KnownBad, c.KnownGood = nil, map[string][]testenv.Combination{passes: {{}}}
	c.Consume = func(ctx context.Context, at kafkatest.Cluster, group, topic string, handle func(string)) error {
		for ; ctx.Err() == nil; at.Addresses = slices.Concat(at.Addresses[1:], at.Addresses[:1]) {
			running, stop := context.WithCancel(ctx)
			watchdog := time.AfterFunc(limit, stop)
			_ = consume(running, at, group, topic, func(value string) { handle(value); watchdog.Reset(limit) })
			<-running.Done()
		}
		return ctx.Err()
	}
	return c
}

package acceptance

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// runWatched runs a case whose consumer is watched after a fault.
func runWatched(t *testing.T, handle func(c *plantedConsumer, n int, d delivery)) *outcome {
	t.Parallel()
	return runCase(t, kgo.NewClient, func(env *testenv.Env) {
		f := startFake(t, &plantedConsumer{bug: bug{handle: handle}, env: env}, numbered.Spec{WatchFor: 5 * time.Second})
		f.consume().suffer(ownFault())
		f.orders.RequireHandled(7 * time.Second)
	})
}

func TestGroupHasToCommitAfterTheWatch(t *testing.T) {
	t.Parallel()
	t.Run("it stops during the watch", func(t *testing.T) {
		o := runWatched(t, func(c *plantedConsumer, n int, d delivery) {
			c.orders.Handled(d.value)
			if n < 50 {
				d.acknowledge()
			}
		})
		o.requireVerdict("not recovered", "")
		assert.True(t, o.hasFailed("consumer/commits"), &o.text)
	})
	t.Run("it commits in batches", func(t *testing.T) {
		o := runWatched(t, func(c *plantedConsumer, n int, d delivery) {
			c.orders.Handled(d.value)
			if n%20 == 0 {
				d.acknowledge()
			}
		})
		o.requireVerdict("recovered", "")
		assert.Empty(t, o.attrs["warnings"])
		assert.Empty(t, o.omissions())
	})
}

func TestRepeatsWithoutADeliveryAreWarnedAboutOrCounted(t *testing.T) {
	t.Parallel()
	repeatsUpTo := func(last int) func(*plantedConsumer, int, delivery) {
		return func(c *plantedConsumer, n int, d delivery) {
			if n <= last {
				c.orders.Handled(d.value)
			}
			c.finish(d)
		}
	}
	t.Run("they last to the end", func(t *testing.T) {
		o := runWatched(t, repeatsUpTo(1_000_000))
		o.requireVerdict("recovered", "")
		assert.Contains(t, o.attrs["warnings"], "handled again without a further delivery")
	})
	t.Run("they end", func(t *testing.T) {
		o := runWatched(t, repeatsUpTo(15))
		o.requireVerdict("recovered", "")
		assert.Empty(t, o.attrs["warnings"])
		assert.Contains(t, o.omissions().String(), "15 messages")
	})
}

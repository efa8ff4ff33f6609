package acceptance

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

const watchFor = 5 * time.Second

// runWatched runs a case whose consumer is watched after a fault.
func runWatched(t *testing.T, b bug) *outcome {
	t.Parallel()
	return runCase(t, kgo.NewClient, func(env *testenv.Env) {
		f := startFake(t, &plantedConsumer{bug: b, env: env}, numbered.Spec{WatchFor: watchFor})
		f.consume().suffer(ownFault())
		f.orders.RequireHandled(b.budget)
	})
}

func TestGroupHasToCommitAfterTheWatch(t *testing.T) {
	t.Parallel()
	t.Run("it stops during the watch", func(t *testing.T) {
		// A number of messages would not do, because a busy machine feeds fewer of them during the watch.
		stops := func(c *plantedConsumer, _ int, d delivery) {
			c.orders.Handled(d.value)
			if time.Since(c.armed) < watchFor/2 {
				d.acknowledge()
			}
		}
		o := runWatched(t, bug{budget: 7 * time.Second, handle: stops})
		o.requireVerdict("not recovered", "")
		assert.True(t, o.hasFailed("consumer/commits"), &o.text)
	})
	t.Run("it commits in batches", func(t *testing.T) {
		batches := func(c *plantedConsumer, n int, d delivery) {
			c.orders.Handled(d.value)
			if n%20 == 0 {
				d.acknowledge()
			}
		}
		o := runWatched(t, bug{budget: budget, handle: batches})
		o.requireVerdict("recovered", "")
		assert.Empty(t, o.attrs["warnings"])
		assert.Empty(t, o.omissions())
	})
}

func TestRepeatsWithoutADeliveryAreWarnedAboutOrCounted(t *testing.T) {
	t.Parallel()
	repeatsUpTo := func(last int) bug {
		repeats := func(c *plantedConsumer, n int, d delivery) {
			if n <= last {
				c.orders.Handled(d.value)
			}
			c.finish(d)
		}
		return bug{budget: budget, handle: repeats}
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

package acceptance

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

func TestMessagesOfTheWaitForCommitsAreJudged(t *testing.T) {
	tier.Harness(t) // Each case takes 15 to 35 seconds.
	t.Parallel()
	// RequireHandled makes its second read after seven seconds without a commit, and then waits for one.
	const deviatesAfter, commitsAfter = 9 * time.Second, 11 * time.Second
	// late returns the steps for a consumer that passes its first message of that wait to deviate.
	late := func(deviate func(c compactedCase, value []byte)) func(compactedCase) {
		return func(c compactedCase) {
			hasDeviated := false
			c.bug.handle = func(_ *plantedConsumer, _ int, d delivery) {
				if time.Since(c.armed) > deviatesAfter && !hasDeviated {
					hasDeviated = true
					deviate(c, d.value)
					return
				}
				c.orders.Handled(d.value)
				if time.Since(c.armed) > commitsAfter {
					d.acknowledge()
				}
			}
			c.consume().suffer(ownFault())
			c.orders.RequireHandled(15 * time.Second)
		}
	}
	drop := late(func(compactedCase, []byte) {})
	delay := func(d time.Duration) func(compactedCase) {
		return late(func(c compactedCase, value []byte) { time.AfterFunc(d, func() { c.orders.Handled(value) }) })
	}
	// compacting lets the cleaner run throughout the steps.
	compacting := func(steps func(compactedCase)) func(compactedCase) {
		return func(c compactedCase) {
			c.configure("cleanup.policy", "compact")
			c.env.Go(func(ctx context.Context) {
				for poll.Sleep(ctx, time.Second) {
					c.fake.Compact()
				}
			})
			steps(c)
		}
	}
	pool := numbered.Spec{AnyOrder: true}
	runScripted(t, map[string]scriptedCase{
		"one is dropped":                   {fails: "although later messages were handled", steps: drop},
		"a pool drops one":                 {spec: pool, fails: "although later messages were handled", steps: drop},
		"compaction removes a dropped one": {spec: numbered.Spec{Keys: 10}, fails: "had not removed at least 1", steps: compacting(drop)},
		"one is overtaken":                 {fails: "out of order", steps: delay(time.Second)},
		"one is invented": {fails: "nonsense", steps: late(func(c compactedCase, value []byte) {
			c.orders.Handled(value)
			c.orders.Handled([]byte("nonsense"))
		})},
		"all are handled":                  {steps: late(func(c compactedCase, value []byte) { c.orders.Handled(value) })},
		"a worker is far behind the group": {spec: pool, steps: delay(8 * time.Second)},
	})
}

func TestCommitsAreCheckedWithoutAFault(t *testing.T) {
	tier.Harness(t) // Each case takes 5 to 20 seconds.
	t.Parallel()
	// commitsIf returns the steps for a consumer that commits its n-th message if a condition holds.
	commitsIf := func(limit time.Duration, holds func(n int, age time.Duration) bool) func(compactedCase) {
		return func(c compactedCase) {
			c.bug.handle = func(_ *plantedConsumer, n int, d delivery) {
				c.orders.Handled(d.value)
				if holds(n, time.Since(c.armed)) {
					d.acknowledge()
				}
			}
			c.isArmed.Store(true)
			c.consume().orders.Feed()
			c.orders.RequireHandled(limit)
		}
	}
	strict := func(steps func(compactedCase)) func(compactedCase) {
		return func(c compactedCase) {
			c.env.Strict()
			steps(c)
		}
	}
	const short, unproven = 7 * time.Second, "skipped consumer/commits (the group has no pattern"
	watched := numbered.Spec{WatchFor: watchFor}
	always := commitsIf(budget, func(int, time.Duration) bool { return true })
	inBatches := commitsIf(budget, func(n int, _ time.Duration) bool { return n%30 == 0 })
	rarely := commitsIf(budget, func(_ int, age time.Duration) bool { return age > 15*time.Second })
	stops := commitsIf(short, func(_ int, age time.Duration) bool { return age < 4*time.Second })
	once := commitsIf(short, func(n int, _ time.Duration) bool { return n == 1 })
	never := commitsIf(short, func(int, time.Duration) bool { return false })
	cases := map[string]scriptedCase{
		"it stops":               {spec: watched, fails: "until then, it committed", steps: stops},
		"it commits once":        {omits: unproven, steps: once},
		"it never commits":       {omits: unproven, steps: never},
		"it commits each":        {spec: watched, steps: strict(always)},
		"it commits in batches":  {spec: watched, steps: strict(inBatches)},
		"it has a long interval": {steps: strict(rarely)},
		"it has a timer, and no feed": {steps: strict(func(c compactedCase) {
			client, err := newClient(c.t, c.kafka, kgo.ConsumerGroup(c.orders.Group), kgo.ConsumeTopics(c.orders.Name))
			require.NoError(c.t, err)
			c.env.CloseAtEnd("the consumer", client.Close)
			c.env.Go(func(ctx context.Context) {
				for ctx.Err() == nil {
					client.PollFetches(ctx).EachRecord(func(r *kgo.Record) { c.orders.Handled(r.Value) })
				}
			})
			c.orders.Append(10)
			c.orders.RequireHandled(budget)
		})},
	}
	runScripted(t, cases, testenv.Case{NoFault: true})
}

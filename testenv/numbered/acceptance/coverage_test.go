package acceptance

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// queue returns a function that stores a new message of Next, and reports its result.
func (c compactedCase) queue() (store func()) {
	value, done := c.orders.Next()
	return func() { done(c.write(value, value)) }
}

// short is the budget of a case that has to wait until it expires.
const short = 5 * time.Second

// plant starts a consumer whose bug is active from its first message on.
func (c compactedCase) plant(b bug) {
	c.bug = b
	c.isArmed.Store(true)
	c.consume()
}

func TestEachClientIsCheckedAfterTheLastFault(t *testing.T) {
	t.Parallel()
	// These steps have a short budget, because a check that the case has not called takes the longest one so far.
	afterRequireHandled := func(b bug) func(compactedCase) {
		return func(c compactedCase) {
			c.bug = b
			c.consume()
			c.env.Inject(ownFault())
			c.orders.RequireHandled(2 * short)
			c.env.Inject(ownFault())
			c.isArmed.Store(true)
			c.orders.Append(5)
			c.env.Within("the case waits for something else", 2*short, func(context.Context) error { return nil })
		}
	}
	onlyRequireStored := func(b bug) func(compactedCase) {
		return func(c compactedCase) {
			c.plant(b)
			c.env.Inject(ownFault())
			c.send(5, 0)
			c.env.Recovers("the consumer gets the messages", 2*short, poll.That("too few", func() bool { return c.sinceArmed.Load() >= 5 }))
			c.orders.RequireStored()
		}
	}
	afterRequireStored := func(dropped int) func(compactedCase) {
		return func(c compactedCase) {
			c.send(3, 0)
			c.orders.RequireStored() // It appends message 4.
			c.env.Inject(ownFault())
			c.send(3, dropped)
			c.env.Recovers("the producer sends again", budget, func(context.Context) error {
				return c.orders.Send(func(value []byte) error { return c.write(value, value) })
			})
		}
	}
	onlyRequireHandled := func(dropped int) func(compactedCase) {
		return func(c compactedCase) {
			c.consume()
			c.env.Inject(ownFault())
			c.send(3, dropped)
			c.orders.RequireHandled(budget)
		}
	}
	runScripted(t, map[string]scriptedCase{
		"a consumer works after RequireHandled":     {steps: afterRequireHandled(bugs["none"])},
		"a consumer drops after RequireHandled":     {fails: "not handled", steps: afterRequireHandled(bugs["drop"])},
		"a consumer works with only RequireStored":  {steps: onlyRequireStored(bugs["none"])},
		"a consumer drops with only RequireStored":  {fails: "not handled: #1", steps: onlyRequireStored(bugs["drop"])},
		"a producer works after RequireStored":      {steps: afterRequireStored(0)},
		"a producer drops after RequireStored":      {fails: "not stored: #6", steps: afterRequireStored(6)},
		"a producer works with only RequireHandled": {steps: onlyRequireHandled(0)},
		"a producer drops with only RequireHandled": {fails: "not stored: #2", steps: onlyRequireHandled(2)},
	})
}

// skipping returns the bug of a consumer that acknowledges its n-th message without handling it. Zero plants no bug.
func skipping(skipped int) bug {
	return bug{handle: func(c *plantedConsumer, n int, d delivery) {
		if n != skipped {
			c.orders.Handled(d.value)
		}
		d.acknowledge()
	}}
}

func TestOnlyAFedConsumerMayBeginAtTheEnd(t *testing.T) {
	t.Parallel()
	atEnd := func(isFed bool, skipped int, limit time.Duration) func(compactedCase) {
		return func(c compactedCase) {
			c.orders.Append(3)
			c.bug = skipping(skipped)
			c.isArmed.Store(true)
			c.consume(kgo.ConsumeStartOffset(kgo.NewOffset().AtEnd()))
			if isFed {
				c.orders.Feed()
			}
			c.orders.RequireHandled(limit)
		}
	}
	runScripted(t, map[string]scriptedCase{
		"it is fed":                    {omits: "the consumer has begun after them", steps: atEnd(true, 0, budget)},
		"it is fed, and skips another": {fails: "although later messages were handled", steps: atEnd(true, 3, short)},
		"it is not fed":                {fails: "not handled: #1", steps: atEnd(false, 0, short)},
	}, testenv.Case{NoFault: true})
}

func TestDeletingCommittedMessagesHidesNoLoss(t *testing.T) {
	t.Parallel()
	deleting := func(skipped int, isBeforeFault bool, limit time.Duration) func(compactedCase) {
		return func(c compactedCase) {
			c.bug = skipping(skipped)
			c.isArmed.Store(isBeforeFault)
			var start int64
			var kept atomic.Int64
			c.join(c.orders.Group, func(client *kgo.Client, r *kgo.Record) {
				c.receive(delivery{r.Value, func() {
					if client.CommitRecords(c.env.Context(), r) == nil {
						start = max(start, r.Offset+1-kept.Load())
						assert.NoError(c.t, c.fake.DeleteRecords(r.Topic, r.Partition, start))
					}
				}})
			})
			c.suffer(ownFault())
			kept.Store(20) // A read has to find the message that it has appended.
			c.orders.RequireHandled(limit)
		}
	}
	const gone = "the topic no longer has them (1 in all)"
	runScripted(t, map[string]scriptedCase{
		"it handles all":                {steps: deleting(0, false, budget)},
		"it skips one before the fault": {fails: gone, steps: deleting(3, true, short)},
		"it skips one after the fault":  {fails: gone, steps: deleting(3, false, short)},
	})
}

func TestMessageWithoutAResultIsNotIgnored(t *testing.T) {
	t.Parallel()
	// overtake leaves the second message to finish, and stores later ones before and after a fault.
	overtake := func(c compactedCase, fault testenv.Fault, finish func(value []byte, done func(error))) {
		c.queue()()
		value, done := c.orders.Next()
		c.env.Inject(fault)
		poll.Sleep(c.env.Context(), 2*time.Second)
		c.queue()()
		c.env.Go(func(context.Context) { finish(value, done) })
		c.orders.RequireStored()
	}
	drop := func([]byte, func(error)) {}
	runScripted(t, map[string]scriptedCase{
		"it is dropped": {fails: "later messages were acknowledged: #2", steps: func(c compactedCase) {
			overtake(c, c.kafka.ResetConnections(), drop)
		}},
		"the fault may have ended its producer": {omits: "1 message in producer/returns (a fault may", steps: func(c compactedCase) {
			overtake(c, ownFault(), drop)
		}},
		"it fails late": {steps: func(c compactedCase) {
			overtake(c, c.kafka.ResetConnections(), func(_ []byte, done func(error)) {
				poll.Sleep(c.env.Context(), 15*time.Second)
				done(errors.New("timed out"))
			})
		}},
		"it is stored without a result": {steps: func(c compactedCase) {
			overtake(c, c.kafka.ResetConnections(), func(value []byte, _ func(error)) {
				poll.Sleep(c.env.Context(), 5*time.Second)
				assert.NoError(c.t, c.write(value, value))
			})
		}},
	})
}

func TestSecondReaderDoesNotTurnALossIntoACompaction(t *testing.T) {
	t.Parallel()
	consume := func(c compactedCase, planted string) {
		c.bug = bugs[planted]
		c.isArmed.Store(true)
		c.configure("cleanup.policy", "compact").consume()
	}
	audit := func(c compactedCase) {
		var once sync.Once
		reads := make(chan struct{})
		c.join("auditors", func(*kgo.Client, *kgo.Record) { once.Do(func() { close(reads) }) })
		c.orders.Append(1)
		select {
		case <-reads:
		case <-time.After(budget):
			require.Fail(c.t, "the second group has got no message")
		}
	}
	send := func(c compactedCase) {
		before := c.sinceArmed.Load()
		c.orders.Append(12)
		c.orders.Append(1)
		c.awaitMessages(before + 13)
	}
	const undecided = "the links cannot tell"
	keys := numbered.Spec{Keys: 4}
	runScripted(t, map[string]scriptedCase{
		"it begins after the loss": {spec: keys, rejects: undecided, steps: func(c compactedCase) {
			consume(c, "drop")
			send(c)
			c.fake.Compact()
			c.env.Inject(ownFault())
			audit(c)
			c.orders.RequireHandled(5 * time.Second)
		}},
		"it begins before the loss": {spec: keys, rejects: undecided, steps: func(c compactedCase) {
			audit(c)
			consume(c, "drop")
			c.env.Inject(ownFault())
			send(c)
			c.fake.Compact()
			c.orders.RequireHandled(budget)
		}},
		"the consumer is behind the cleaner": {spec: keys, rejects: undecided, steps: func(c compactedCase) {
			c.configure("cleanup.policy", "compact")
			c.send(13, 0)
			c.fake.Compact()
			consume(c, "none")
			c.awaitMessages(4)
			c.env.Inject(ownFault())
			c.send(1, 0)
			audit(c)
			c.orders.RequireHandled(budget)
		}},
	})
}

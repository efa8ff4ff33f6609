package acceptance

import (
	"context"
	"errors"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// scriptedCase is a case on the in-memory broker. It passes unless fails is set.
type scriptedCase struct {
	spec numbered.Spec
	// fails, warns and omits are parts of the reason, the warnings and the omissions. If one is empty, the case has none.
	fails, warns, omits string
	steps               func(compactedCase)
}

// runScripted runs the cases concurrently, because they mostly wait.
func runScripted(t *testing.T, cases map[string]scriptedCase, declared ...testenv.Case) {
	var all sync.WaitGroup
	for name, tt := range cases {
		all.Go(func() { t.Run(name, func(t *testing.T) { tt.run(t, declared...) }) })
	}
	all.Wait()
}

func (tt scriptedCase) run(t *testing.T, declared ...testenv.Case) {
	o := runCase(t, kgo.NewClient, func(env *testenv.Env) {
		c := compactedCase{onKafka: startFake(t, &plantedConsumer{env: env}, tt.spec)}
		c.producer = c.newProducer()
		tt.steps(c)
	}, declared...)
	if tt.fails != "" {
		o.requireVerdict("not recovered", tt.fails)
		return
	}
	o.requireVerdict("recovered", "")
	assert.Contains(t, o.attrs["warnings"], tt.warns)
	assert.Equal(t, tt.warns == "", o.attrs["warnings"] == "", o.attrs["warnings"])
	assert.Contains(t, o.omissions().String(), tt.omits)
	assert.Equal(t, tt.omits == "", len(o.omissions()) == 0, o.omissions())
}

// queue returns a function that stores a new message of Next, and reports its result.
func (c compactedCase) queue() (store func()) {
	value, done := c.orders.Next()
	return func() { done(c.write(value, value)) }
}

func TestPassNamesWhatItsChecksHaveNotCovered(t *testing.T) {
	t.Parallel()
	runScripted(t, map[string]scriptedCase{
		"a fault follows RequireHandled": {omits: "no RequireHandled follows the last fault", steps: func(c compactedCase) {
			c.consume().orders.RequireHandled(budget)
			c.env.Inject(ownFault())
			c.orders.Append(1)
			c.env.Within("the case waits for something else", budget, func(context.Context) error { return nil })
		}},
		"RequireHandled follows each fault": {steps: func(c compactedCase) {
			c.consume()
			for range 2 {
				c.env.Inject(ownFault())
				c.orders.RequireHandled(budget)
			}
		}},
		"a fault follows RequireStored": {omits: "no RequireStored follows the last fault", steps: func(c compactedCase) {
			c.send(3, 0)
			c.orders.RequireStored()
			c.env.Inject(ownFault())
			c.env.Recovers("the producer sends again", budget, func(context.Context) error {
				return c.orders.Send(func(value []byte) error { return c.write(value, value) })
			})
		}},
		"only the producer is checked": {omits: "the case does not call RequireHandled", steps: func(c compactedCase) {
			c.isArmed.Store(true)
			c.bug = bugs["drop"]
			c.consume()
			c.env.Inject(ownFault())
			c.send(5, 0)
			c.awaitMessages(5)
			c.orders.RequireStored()
		}},
		"an unchecked producer is correct": {steps: func(c compactedCase) {
			c.env.Strict()
			c.consume()
			c.env.Inject(ownFault())
			c.send(3, 0)
			c.orders.RequireHandled(budget)
		}},
		"an unchecked producer reorders": {omits: "topic/order", steps: func(c compactedCase) {
			c.consume()
			c.env.Inject(ownFault())
			first := c.queue()
			c.queue()()
			first()
			c.orders.RequireHandled(budget)
		}},
	})
}

func TestMessageWithoutAResultIsNotIgnored(t *testing.T) {
	tier.Harness(t) // The warning takes 45 seconds.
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
		"it is dropped": {warns: "later messages were acknowledged: #2", steps: func(c compactedCase) {
			overtake(c, c.kafka.ResetConnections(), drop)
		}},
		"the fault may have ended its producer": {omits: "1 message in topic/no-loss (the producer has", steps: func(c compactedCase) {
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

func TestPassCountsRepeatsThatOverwriteLaterMessages(t *testing.T) {
	t.Parallel()
	// repeat handles four messages, and then some of them again.
	repeat := func(numbers ...int) func(compactedCase) {
		return func(c compactedCase) {
			c.bug = bugs["none"]
			c.isArmed.Store(true)
			c.consume()
			c.env.Inject(ownFault())
			c.orders.Append(4)
			c.awaitMessages(4)
			for _, n := range numbers {
				c.orders.Handled([]byte(strconv.Itoa(n)))
			}
			c.orders.RequireHandled(budget)
		}
	}
	ordered := numbered.Spec{Ordered: true, Repeats: true}
	keyed := numbered.Spec{Ordered: true, Repeats: true, Keys: 2}
	runScripted(t, map[string]scriptedCase{
		"later messages are not repeated": {spec: ordered, omits: "2 messages in consumer/order (they were handled", steps: repeat(2, 3)},
		"all later messages are repeated": {spec: ordered, steps: repeat(2, 3, 4)},
		"all of their key are repeated":   {spec: keyed, steps: repeat(1, 3)},
		"the Spec allows any repeat":      {spec: numbered.Spec{Repeats: true}, steps: repeat(2, 3)},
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
	keys := numbered.Spec{Keys: 4}
	runScripted(t, map[string]scriptedCase{
		"it begins after the loss": {spec: keys, fails: "had not removed at least 3 of them", steps: func(c compactedCase) {
			consume(c, "drop")
			send(c)
			c.fake.Compact()
			c.env.Inject(ownFault())
			audit(c)
			c.orders.RequireHandled(5 * time.Second)
		}},
		"it begins before the loss": {spec: keys, omits: "skipped consumer/complete (the links cannot", steps: func(c compactedCase) {
			audit(c)
			consume(c, "drop")
			c.env.Inject(ownFault())
			send(c)
			c.fake.Compact()
			c.orders.RequireHandled(budget)
		}},
		"the consumer is behind the cleaner": {spec: keys, omits: "in consumer/complete (compaction", steps: func(c compactedCase) {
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

package pulsarquota

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/pulsarkit"
	"github.com/brokerfault/brokerfault/testenv"
)

// A reader loses its connection in the middle of a batch, while another batch waits in its queue. pulsar-client-go
// resubscribes at the first batch in the queue, but the batch that it was delivering has already left the queue. The
// rest of that batch is skipped without an error.
//
// Without batching, one message is skipped. A consumer that acknowledges its messages skips none. No quota is involved.
func TestReaderSkipsNoMessageAfterAReconnect(t *testing.T) {
	t.Parallel()
	const all, batch, before = 10, 5, 3
	env := testenv.Incident(t, "", pulsar.NewClient, readerReconnects)

	// Setup: a topic has two batches of five messages. A reader has fetched both, and has returned three messages.
	f := newFixture(t, env, "", nil)
	producer := f.newProducer(pulsar.ProducerOptions{
		Topic: f.Name, SendTimeout: sendTimeout,
		BatchingMaxMessages: batch, BatchingMaxPublishDelay: time.Minute, // only full batches
	})
	sent := newOutcomes()
	for range all {
		sent.sendAsync(env.Context(), producer)
	}
	env.Within("all messages are stored", 10*time.Second, func(ctx context.Context) error { return flush(ctx, producer) })
	require.Equal(t, all, sent.acknowledged())
	client := f.NewClient("reader", clientOptions)
	env.Witness("a fresh reader reads all messages", func(ctx context.Context) error {
		fresh, err := newReader(client, f.Name)
		if err != nil {
			return err
		}
		defer fresh.Close()
		return readsInOrder(fresh, 0, all)(ctx)
	})
	reader, err := newReader(client, f.Name)
	require.NoError(t, err)

	env.Within("the reader reads before the fault", 10*time.Second, testenv.NoRetry(readsInOrder(reader, 0, before)))
	env.Within("the others wait in its queue", 10*time.Second, f.readerWasGiven(all))

	// Fault: the connections are reset, and the reader's SUBSCRIBE is held until the broker has dropped its old
	// consumer. A broker that still has the earlier consumer would reject the reader. The reader would then forget its
	// position in the batch, and resume at the right message by chance.
	held := env.Inject(f.Broker.Hold(testenv.PulsarFromClients("SUBSCRIBE")).Then(f.Broker.ResetConnections().Apply))
	env.Within("the broker has no consumer", 10*time.Second, f.hasNoConsumer)
	held.Heal()
	env.Within("the reader is connected again", 15*time.Second, func(context.Context) error {
		if n := env.Log("reader").Count("Connected consumer"); n < 2 {
			return fmt.Errorf("the reader has connected %d times", n)
		}
		return nil
	})

	// Expectation: the same reader returns the other seven messages, once and in order.
	env.Recovers(readsOthers, 30*time.Second, testenv.NoRetry(readsInOrder(reader, before, all)))
	env.Holds("no message comes twice", env.ByProfile(time.Second, 10*time.Second), readsNothing(reader))
}

var readerReconnects = testenv.Case{
	Name:       "pulsarquota/reader-reconnects",
	Claim:      "a reader that is disconnected while messages wait in its queue reads each of them once and in order",
	Concurrent: true,
	KnownBad: []testenv.Combination{
		{Client: "v0.11.1", Evidence: restIsSkipped, Fails: readsOthers, Symptom: testenv.Loss, Versions: ">=v0.11.1 <v0.21.0"},
		{
			Client: "v0.21.0", Evidence: restIsSkipped, Fails: readsOthers,
			Open:    pulsarkit.NotReported,
			Symptom: testenv.Loss, Versions: ">=v0.21.0",
		},
	},
}

const (
	readsOthers   = "the same reader reads the others, in order"
	restIsSkipped = "the reader skips the rest of its current batch, 2 of the 10 messages; a fresh reader reads them all"
)

// readerWasGiven returns the probe "the broker has delivered at least this many messages to a
// reader since the topic was opened".
func (f *fixture) readerWasGiven(messages int64) testenv.Probe {
	return func(ctx context.Context) error {
		stats, err := f.Stats(ctx)
		if err != nil {
			return err
		}
		given := int64(0)
		for _, subscription := range stats.Subscriptions {
			given = max(given, subscription.MsgOutCounter)
		}
		if given < messages {
			return fmt.Errorf("the reader was given %d messages, not %d", given, messages)
		}
		return nil
	}
}

func (f *fixture) hasNoConsumer(ctx context.Context) error {
	stats, err := f.Stats(ctx)
	for name, subscription := range stats.Subscriptions {
		if len(subscription.Consumers) > 0 {
			return fmt.Errorf("%s has a consumer", name)
		}
	}
	return err
}

func newReader(client pulsar.Client, topic string) (pulsar.Reader, error) {
	r, err := client.CreateReader(pulsar.ReaderOptions{Topic: topic, StartMessageID: pulsar.EarliestMessageID()})
	if err != nil {
		return nil, fmt.Errorf("create a reader: %w", err)
	}
	return r, nil
}

// readsInOrder returns the probe "the next messages have the numbers in the range [from, to)".
func readsInOrder(r pulsar.Reader, from, to uint64) testenv.Probe {
	return func(ctx context.Context) error {
		for want := from; want < to; want++ {
			m, err := r.Next(ctx)
			if err != nil {
				return fmt.Errorf("wait for message %d: %w", want, err)
			}
			if got := number(m); got != want {
				symptom := testenv.Loss
				if got < want {
					symptom = testenv.Duplicates
				}
				err := fmt.Errorf("the reader gets message %d in place of %d, and then %v", got, want, rest(ctx, r))
				return testenv.WithSymptom(symptom, err)
			}
		}
		return nil
	}
}

// rest returns the messages that still arrive, until none has arrived for a moment.
func rest(ctx context.Context, r pulsar.Reader) []uint64 {
	var came []uint64
	for {
		m, err := nextSoon(ctx, r)
		if err != nil {
			return came
		}
		came = append(came, number(m))
	}
}

// readsNothing returns the probe "no message arrives for a moment".
func readsNothing(r pulsar.Reader) testenv.Probe {
	return func(ctx context.Context) error {
		m, err := nextSoon(ctx, r)
		if err == nil {
			return testenv.Permanent(testenv.WithSymptom(testenv.Duplicates, fmt.Errorf("message %d has arrived again", number(m))))
		}
		if !errors.Is(err, context.DeadlineExceeded) {
			return err
		}
		return nil
	}
}

func nextSoon(ctx context.Context, r pulsar.Reader) (pulsar.Message, error) {
	ctx, cancel := context.WithTimeout(ctx, 500*time.Millisecond)
	defer cancel()
	return r.Next(ctx)
}

// number returns the number of a message that outcomes has sent.
func number(m pulsar.Message) uint64 { return binary.BigEndian.Uint64(m.Payload()) }

package pulsarquota

import (
	"cmp"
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

// With the policy consumer_backlog_eviction, a broker enforces a backlog quota by dropping the oldest messages of the
// backlog. The producer must not be rejected or blocked, and the subscription must continue with the newest messages,
// in order.
func TestEvictionDropsTheOldestMessagesAndRejectsNoSend(t *testing.T) { evicts(t, eviction, nil) }

// A producer exceeds a quota on the backlog's size, whose policy is eviction. With
// preciseTimeBasedBacklogQuotaCheck=true, Pulsar 4.2.4 runs that eviction on the thread that has read the oldest
// message. That can be the topic's BookKeeper worker, which then waits in ManagedCursorImpl.skipEntries for work that
// only it can do. All sends to the topic block, including those of new producers. The failure is flaky, and does not
// occur with the default setting.
func TestEvictionBlocksNoSendWithPreciseAgeCheck(t *testing.T) {
	evicts(t, preciseEviction, preciseAge)
}

func evicts(t *testing.T, c testenv.Case, settings map[string]string) {
	t.Helper()
	t.Parallel()
	env := testenv.Incident(t, "", pulsar.NewClient, c)

	// Setup: a producer sends numbered messages to a topic that nobody reads, with a quota of 50 KB.
	f := newFixture(t, env, "consumer_backlog_eviction", settings)
	client := f.NewClient("client", clientOptions)
	options := withShortBackoff(producerOptions(f.Name))
	options.SendTimeout = 20 * time.Second // on a busy machine a send takes seconds, which is not a rejection
	producer := f.NewProducer(client, options)
	all := newOutcomes()

	env.Within("the producer sends before the fault", 10*time.Second, all.sendsAgain(producer))

	// Fault: the producer sends four times the quota, so the broker evicts.
	env.Inject(testenv.Fault{
		Name: "the backlog quota is exceeded",
		Apply: func(ctx context.Context) error {
			for range 4 * quotaSize / messageSize {
				all.sendAsync(env.Context(), producer)
			}
			return nil
		},
		Bites: f.evicted(all),
		Met:   f.evicted(all), // Eviction causes no error and no delay, so the links cannot see it.
	})

	// Expectation: every send succeeds, the backlog shrinks to the quota, and a consumer gets the newest messages in
	// order.
	env.Named("producer/uninterrupted").Holds(sendsDuringEviction, 3*time.Second, all.sendsAgain(producer))
	env.Recovers("the broker has evicted the backlog down to its quota", 15*time.Second, func(ctx context.Context) error {
		if left, err := f.backlog(ctx); err != nil || left > quotaSize/messageSize {
			return cmp.Or(err, fmt.Errorf("%d messages are left in the backlog", left))
		}
		return nil
	})
	env.Named("producer/no-rejection").Check("no send was rejected", func(context.Context) error {
		return all.rejections()
	})
	if !env.Named("producer/resumes").Within("the producer sends after the eviction", 5*time.Second, all.sendsAgain(producer)) {
		return
	}
	// Messages that are evicted while a consumer reads leave a gap that no client can prevent.
	f.endEviction(t, all.sendsAgain(producer))
	env.Named("consumer/newest", "producer").Within("the consumer gets the newest messages, in order", 15*time.Second,
		testenv.NoRetry(func(ctx context.Context) error {
			return newestOnly(ctx, client, f.Name, all)
		}))
}

var eviction = testenv.Case{
	Name:       "pulsarquota/backlog-eviction",
	Claim:      "with consumer_backlog_eviction the producer is never rejected and the oldest messages are evicted",
	Concurrent: true,
}

var preciseEviction = testenv.Case{
	Name:   "pulsarquota/backlog-eviction-precise-age",
	Claim:  "eviction delays no send when the broker also reads the age of the oldest message",
	Shares: true, // If it fails, other tests on the broker would hang too.
	KnownBad: []testenv.Combination{{
		Broker: "4.2.4",
		Evidence: "in some runs the sends of all producers block, including those of a fresh one; in the broker's thread dump, " +
			"the topic's BookKeeper worker waits in ManagedCursorImpl.skipEntries for work that only it can do",
		Fails: sendsDuringEviction,
		Open:  pulsarkit.NotReported,
		// It depends on the thread that completes the read.
		Sometimes: true,
		Symptom:   testenv.Stall,
	}},
	KnownGood: []testenv.Combination{{Broker: "3.0.2"}},
}

const sendsDuringEviction = "sends succeed while the broker evicts"

// evicted returns the proof that the broker has removed messages from the backlog.
func (f *fixture) evicted(all *outcomes) testenv.Probe {
	return func(ctx context.Context) error {
		if err := all.settled(ctx); err != nil {
			return err
		}
		left, err := f.backlog(ctx)
		if sent := int64(all.sent()); err == nil && left >= sent {
			return fmt.Errorf("all %d messages are in the backlog", sent)
		}
		return err
	}
}

// endEviction raises the quota, and sends until the backlog is twice the earlier quota.
func (f *fixture) endEviction(t *testing.T, sends testenv.Probe) {
	t.Helper()
	raised := testenv.PulsarQuota{LimitSize: 100 * quotaSize, Policy: "consumer_backlog_eviction"}
	require.NoError(t, f.Broker.SetBacklogQuota(f.Env.Context(), f.Namespace, raised))
	f.Env.Within("the backlog grows once its quota is larger", 30*time.Second, func(ctx context.Context) error {
		if err := sends(ctx); err != nil {
			return err
		}
		if left, err := f.backlog(ctx); err != nil || left <= 2*quotaSize/messageSize {
			return cmp.Or(err, fmt.Errorf("%d messages are in the backlog", left))
		}
		return nil
	})
}

// backlog returns the number of messages that the subscription has yet to receive.
func (f *fixture) backlog(ctx context.Context) (int64, error) {
	stats, err := f.Stats(ctx)
	return stats.Subscriptions[subscription].MsgBacklog, err
}

// newestOnly receives until the last number. It fails if the first message was not evicted, if messages are reordered,
// or if an acknowledged one is skipped. Other numbers may be missing, because the end of a wait cancels its last send.
func newestOnly(ctx context.Context, client pulsar.Client, topic string, all *outcomes) error {
	consumer, err := client.Subscribe(pulsar.ConsumerOptions{Topic: topic, SubscriptionName: subscription})
	if err != nil {
		return fmt.Errorf("subscribe: %w", err)
	}
	defer consumer.Close()
	previous, last := uint64(0), all.sent()-1
	for previous < last {
		m, err := consumer.Receive(ctx)
		if err != nil {
			return fmt.Errorf("receive after %d: %w", previous, err)
		}
		n := binary.BigEndian.Uint64(m.Payload())
		if n == 0 {
			return errors.New("the oldest message was not evicted")
		}
		if previous != 0 && (n <= previous || all.acknowledgedBetween(previous, n)) {
			return fmt.Errorf("message %d comes after %d", n, previous)
		}
		previous = n
	}
	return nil
}

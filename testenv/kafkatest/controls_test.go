package kafkatest_test

import (
	"context"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/claims/claimstest"
	"github.com/brokerfault/brokerfault/testenv/kafkatest"
)

// control is a mistake that wrappers are known for, and the claim that finds it.
type control struct {
	mistake string
	client  kafkatest.Client // with the functions that are wrong
	claim   string
	fails   string // the wait
}

// controls has one for each claim. The first three are always run, the others in the profile
// "full".
var controls = []control{
	{"asks the leader alone", kafkatest.Client{Produce: produceToLeader}, "followers-hang", "no record is acknowledged"},
	{"ends at the first error", kafkatest.Client{Consume: consumeUntilError}, "coordinator-paused", "the same member reads on"},
	{"commits first", kafkatest.Client{Consume: consumeCommitted}, "handler-hangs", "neither this record nor a later one is committed"},

	{"gives up", kafkatest.Client{Produce: produceUntilError}, "leader-killed", "records are acknowledged at the next leader"},
	{"gives up", kafkatest.Client{Produce: produceUntilError}, "all-brokers-down", "the same producer sends again"},
	{"ignores errors", kafkatest.Client{Produce: produceWithoutErrors}, "all-brokers-down", "no record is acknowledged while all brokers are down"},
	{"gives up", kafkatest.Client{Produce: produceUntilError}, "connections-closed", "the same producer sends on"},
	{"gives up", kafkatest.Client{Produce: produceUntilError}, "connections-reset", "the same producer sends on"},
	{"panics", kafkatest.Client{Produce: produceOrPanic}, "connections-reset", "the same producer sends on"},
	{"gives up", kafkatest.Client{Produce: produceUntilError}, "bad-name", "records to orders are acknowledged"},
	{"gives up", kafkatest.Client{Produce: produceUntilError}, "rolling-restart", "records are acknowledged"},
	{"gives up", kafkatest.Client{Produce: produceUntilError}, "rolling-upgrade", "records are acknowledged"},
	{"connects for each call", kafkatest.Client{Produce: produceAlone}, "bootstrap-cut", "records are acknowledged without that broker"},
	{"waits for ever", kafkatest.Client{Produce: producePatiently}, "connections-silent", "the same producer sends on"},
	{"asks the leader alone", kafkatest.Client{Produce: produceToLeader}, "callers-give-up", "no record is acknowledged"},
	{"gives up", kafkatest.Client{Produce: produceUntilError}, "callers-give-up", "records are acknowledged when the follower goes on"},
	{"waits for 150 ms", kafkatest.Client{Produce: produceImpatiently}, "slow-network", "records are acknowledged"},
	{"sends again", kafkatest.Client{Produce: produceRepeatedly}, "responses-lost", "what was acknowledged of orders is stored once and in order"},
	{"begins at the start", kafkatest.Client{Consume: consumeFromStart}, "member-killed", "no record was read again that was committed"},
	{"ignores errors", kafkatest.Client{Consume: consumeWithoutErrors}, "topic-recreated", "the same member reads the new topic"},
	{"has no transactions", kafkatest.Client{Transact: pretendToTransact}, "transactions-killed", "each transaction is visible as a whole or not at all"},
}

func TestWrongClientsAreFound(t *testing.T) {
	startsBrokers(t)
	run := controls[:3]
	if os.Getenv("BROKERFAULT_PROFILE") == "full" {
		run = controls
	}
	for _, wrong := range run {
		t.Run(wrong.mistake+", "+wrong.claim, func(t *testing.T) {
			c := wrong.client
			c.Client, c.Name = franzGo, strings.ReplaceAll(wrong.mistake, " ", "-")
			if c.Produce == nil {
				c.Produce = produce
			}
			if c.Consume == nil {
				c.Consume = consume
			}
			says := ""
			if wrong.mistake == "sends again" {
				says = "set Client.Repeats"
			}
			kafkatest.CheckControl(t, c, claimstest.Control{Claim: wrong.claim, Fails: wrong.fails, Says: says})
		})
	}
}

func TestKnownStallOfTheConsumerDoesNotHideLoss(t *testing.T) {
	startsBrokers(t)
	c := kafkatest.Client{Client: franzGo, Name: "stalls-and-drops", Produce: produceWithGap, Consume: consumeUntilError}
	kafkatest.CheckControl(t, c, claimstest.Control{
		Claim: "coordinator-paused",
		Known: []testenv.Combination{{Fails: "the same member reads on", Open: "on purpose"}},
		Fails: "what was acknowledged of orders is stored once and in order", Says: "acknowledged but lost",
	})
}

// produceWithGap acknowledges its tenth call without sending it.
func produceWithGap(at kafkatest.Cluster) (kafkatest.Send, func(), error) {
	send, stop, err := produce(at)
	var calls atomic.Int64
	return func(ctx context.Context, topic string, values ...string) error {
		if calls.Add(1) == 10 {
			return nil
		}
		return send(ctx, topic, values...)
	}, stop, err
}

// produceWith makes a producer with other settings.
func produceWith(at kafkatest.Cluster, more ...kgo.Opt) (kafkatest.Send, func(), error) {
	c, err := kgo.NewClient(options(at, more...)...)
	if err != nil {
		return nil, nil, err
	}
	return sendWith(c), c.Close, nil
}

// produceToLeader is content with the leader's acknowledgement.
func produceToLeader(at kafkatest.Cluster) (kafkatest.Send, func(), error) {
	return produceWith(at, kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite())
}

// firstError keeps the error of a produce request. franz-go silently retries a write to a connection that broke while
// it was idle, so whether a record fails depends on timing.
type firstError struct{ atomic.Pointer[error] }

func (f *firstError) OnBrokerE2E(_ kgo.BrokerMetadata, key int16, request kgo.BrokerE2E) {
	if err := request.Err(); err != nil && key == kmsg.Produce.Int16() {
		f.CompareAndSwap(nil, &err)
	}
}

// produceUntilError sends nothing more after a record or a produce request has failed.
func produceUntilError(at kafkatest.Cluster) (kafkatest.Send, func(), error) {
	var failed firstError
	send, stop, err := produceWith(at, kgo.RecordRetries(0), kgo.DisableIdempotentWrite(), kgo.AllowAutoTopicCreation(), kgo.WithHooks(&failed))
	return func(ctx context.Context, topic string, values ...string) error {
		if err := failed.Load(); err != nil {
			return *err
		}
		err := send(ctx, topic, values...)
		if err != nil {
			failed.Store(&err)
		}
		return err
	}, stop, err
}

// produceOrPanic takes an error for a mistake in the program.
func produceOrPanic(at kafkatest.Cluster) (kafkatest.Send, func(), error) {
	send, stop, err := produceUntilError(at)
	return func(ctx context.Context, topic string, values ...string) error {
		if err := send(ctx, topic, values...); err != nil {
			panic(err)
		}
		return nil
	}, stop, err
}

// produceWithoutErrors reports what failed as sent.
func produceWithoutErrors(at kafkatest.Cluster) (kafkatest.Send, func(), error) {
	send, stop, err := produceWith(at, kgo.RecordRetries(0), kgo.DisableIdempotentWrite())
	return func(ctx context.Context, topic string, values ...string) error {
		_ = send(ctx, topic, values...)
		return nil
	}, stop, err
}

// produceAlone makes a client for each call.
func produceAlone(at kafkatest.Cluster) (kafkatest.Send, func(), error) {
	return func(ctx context.Context, topic string, values ...string) error {
		send, stop, err := produce(at)
		if err != nil {
			return err
		}
		defer stop()
		return send(ctx, topic, values...)
	}, func() {}, nil
}

// producePatiently waits ten minutes for a response.
func producePatiently(at kafkatest.Cluster) (kafkatest.Send, func(), error) {
	return produceWith(at, kgo.RequestTimeoutOverhead(10*time.Minute))
}

// produceImpatiently waits for less than a round trip.
func produceImpatiently(at kafkatest.Cluster) (kafkatest.Send, func(), error) {
	send, stop, err := produce(at)
	return func(ctx context.Context, topic string, values ...string) error {
		outcome := make(chan error, 1)
		go func() { outcome <- send(ctx, topic, values...) }()
		select {
		case err := <-outcome:
			return err
		case <-time.After(150 * time.Millisecond):
			return context.DeadlineExceeded
		}
	}, stop, err
}

// produceRepeatedly is not idempotent.
func produceRepeatedly(at kafkatest.Cluster) (kafkatest.Send, func(), error) {
	return produceWith(at, kgo.DisableIdempotentWrite())
}

// pretendToTransact sends at once, whether the transaction is committed or not.
func pretendToTransact(at kafkatest.Cluster, _ string) (kafkatest.Transactions, error) {
	send, stop, err := produce(at)
	return kafkatest.Transactions{
		Begin: func() error { return nil },
		Send:  send,
		End:   func(context.Context, bool) error { return nil },
		Close: stop,
	}, err
}

// consumeUntilError returns when a commit fails.
func consumeUntilError(ctx context.Context, at kafkatest.Cluster, group, topic string, handle func(string)) error {
	return consumeBatches(ctx, at, group, topic, func(batch []*kgo.Record, commit func() error) error {
		handleAll(batch, handle)
		return commit()
	})
}

// consumeCommitted commits records before it hands them over.
func consumeCommitted(ctx context.Context, at kafkatest.Cluster, group, topic string, handle func(string)) error {
	return consumeBatches(ctx, at, group, topic, func(batch []*kgo.Record, commit func() error) error {
		err := commit()
		handleAll(batch, handle)
		return err
	})
}

// consumeWithoutErrors does not look at the errors of what it polls.
func consumeWithoutErrors(ctx context.Context, at kafkatest.Cluster, group, topic string, handle func(string)) error {
	return consumeBatches(ctx, at, group, topic, func(batch []*kgo.Record, commit func() error) error {
		handleAll(batch, handle)
		_ = commit()
		return nil
	})
}

// consumeFromStart reads each partition that it is given from its start, whatever was committed.
func consumeFromStart(ctx context.Context, at kafkatest.Cluster, group, topic string, handle func(string)) error {
	fromStart := kgo.AdjustFetchOffsetsFn(func(_ context.Context, all map[string]map[int32]kgo.Offset) (map[string]map[int32]kgo.Offset, error) {
		for _, partitions := range all {
			for p := range partitions {
				partitions[p] = kgo.NewOffset().At(0)
			}
		}
		return all, nil
	})
	return consumeBatches(ctx, at, group, topic, func(batch []*kgo.Record, commit func() error) error {
		handleAll(batch, handle)
		return commit()
	}, fromStart)
}

func handleAll(batch []*kgo.Record, handle func(string)) {
	for _, r := range batch {
		handle(string(r.Value))
	}
}

func consumeBatches(ctx context.Context, at kafkatest.Cluster, group, topic string, take func(batch []*kgo.Record, commit func() error) error, more ...kgo.Opt) error {
	c, err := kgo.NewClient(options(at, append(more, kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.DisableAutoCommit())...)...)
	if err != nil {
		return err
	}
	defer c.Close()
	for ctx.Err() == nil {
		batch := c.PollFetches(ctx).Records()
		err := take(batch, func() error {
			ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
			defer cancel()
			return c.CommitRecords(ctx, batch...)
		})
		if err != nil {
			return err
		}
	}
	return ctx.Err()
}

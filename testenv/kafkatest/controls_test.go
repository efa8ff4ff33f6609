package kafkatest_test

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/claims/claimstest"
	"github.com/brokerfault/brokerfault/testenv/kafkatest"
)

// Each client has a bug that is common in wrappers.
func TestWrongClientsAreFound(t *testing.T) {
	tier.Harness(t)
	type client = kafkatest.Client
	ids := strings.Fields
	givesUp, acksEarly := client{Produce: produceUntilError, Repeats: true}, client{Produce: produceToLeader, Repeats: true}
	kafkatest.Expect(t, franzGo, []claimstest.Expectation[client]{
		{Claim: "followers-hang", Name: "acks-early", Client: acksEarly, Fails: ids("producer/withholds-ack")},
		{Claim: "handler-hangs", Name: "commits-first", Client: client{Consume: consumeCommitted}, Fails: ids("consumer/no-early-commit")},
		{Claim: "responses-lost", Name: "not-idempotent", Client: client{Produce: produceRepeatedly}, Fails: ids("topic/no-duplicates")},
		{Claim: "member-killed", Name: "from-start", Client: client{Consume: consumeFromStart}, Fails: ids("consumer/no-replay")},
		{
			Claim: "connections-reset", Name: "fails-some", Client: client{Produce: produceWithRejections},
			Fails: ids("producer/uninterrupted producer/stops-failing"),
		},

		{Full: true, Claim: "leader-killed", Name: "gives-up", Client: givesUp, Fails: ids("producer/resumes")},
		{Full: true, Claim: "all-brokers-down", Name: "gives-up", Client: givesUp, Fails: ids("producer/resumes")},
		{
			Full: true, Claim: "all-brokers-down", Name: "ignores-errors", Client: client{Produce: produceWithoutErrors, Repeats: true},
			Fails: ids("producer/withholds-ack topic/no-loss"),
		},
		{Full: true, Claim: "connections-closed", Name: "gives-up", Client: givesUp, Fails: ids("producer/resumes")},
		{Full: true, Claim: "connections-reset", Name: "gives-up", Client: givesUp, Fails: ids("producer/resumes")},
		{Full: true, Claim: "bad-name", Name: "gives-up", Client: givesUp, Fails: ids("producer/resumes")},
		{Full: true, Claim: "rolling-restart", Name: "gives-up", Client: givesUp, Fails: ids("producer/resumes")},
		{Full: true, Claim: "rolling-upgrade", Name: "gives-up", Client: givesUp, Fails: ids("producer/resumes")},
		{
			Full: true, Claim: "bootstrap-cut", Name: "connects-for-each-call", Client: client{Produce: produceAlone},
			Fails: ids("producer/resumes"),
		},
		{
			Full: true, Claim: "connections-silent", Name: "waits-forever", Client: client{Produce: producePatiently},
			Fails: ids("producer/resumes"),
		},
		{Full: true, Claim: "callers-give-up", Name: "acks-early", Client: acksEarly, Fails: ids("producer/withholds-ack")},
		{Full: true, Claim: "callers-give-up", Name: "gives-up", Client: givesUp, Fails: ids("producer/resumes")},
		{Full: true, Claim: "slow-network", Name: "impatient", Client: client{Produce: produceImpatiently}, Fails: ids("producer/resumes")},
		{
			Full: true, Claim: "topic-recreated", Name: "ignores-errors", Client: client{Consume: consumeWithoutErrors},
			Fails: ids("consumer/resumes"),
		},
		{
			Full: true, Claim: "transactions-killed", Name: "pretends", Client: client{Transact: pretendToTransact},
			Fails: ids("topic/no-aborted"), Known: []testenv.Combination{{Check: "topic/atomic", Open: "on purpose"}},
		},
	})
}

func TestKnownStallOfTheConsumerDoesNotHideLoss(t *testing.T) {
	tier.Harness(t)
	kafkatest.Expect(t, franzGo, []claimstest.Expectation[kafkatest.Client]{{
		Claim: "coordinator-paused", Name: "stalls-and-drops", Client: kafkatest.Client{Produce: produceWithGap, Consume: consumeUntilError(5 * time.Second)},
		Known: []testenv.Combination{{Check: "consumer/resumes", Open: "on purpose"}}, Fails: []string{"topic/no-loss"},
	}})
}

func TestPanicOfSendBlamesTheClient(t *testing.T) {
	tier.Harness(t)
	kafkatest.Expect(t, franzGo, []claimstest.Expectation[kafkatest.Client]{{
		Claim: "connections-reset", Name: "panics", Client: kafkatest.Client{Produce: produceOrPanic}, Fails: []string{"producer/resumes"}, Says: "panic",
	}})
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

// produceWith creates a producer with additional options.
func produceWith(at kafkatest.Cluster, more ...kgo.Opt) (kafkatest.Send, func(), error) {
	c, err := kgo.NewClient(options(at, more...)...)
	if err != nil {
		return nil, nil, err
	}
	return sendWith(c), c.Close, nil
}

// produceToLeader waits only for the leader's acknowledgment.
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

// produceOrPanic treats a failed send as a programming error, so it panics.
func produceOrPanic(at kafkatest.Cluster) (kafkatest.Send, func(), error) {
	send, stop, err := produceUntilError(at)
	return func(ctx context.Context, topic string, values ...string) error {
		if err := send(ctx, topic, values...); err != nil {
			panic(err)
		}
		return nil
	}, stop, err
}

// produceWithoutErrors reports failed sends as successful.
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
	var calls atomic.Int64
	return func(ctx context.Context, topic string, values ...string) error {
		if calls.Add(1) <= 32 { // The first calls have no timeout, so that the producer starts on a busy machine.
			return send(ctx, topic, values...)
		}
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

// pretendToTransact sends immediately, whether or not the transaction is committed.
func pretendToTransact(at kafkatest.Cluster, _ string) (kafkatest.Transactions, error) {
	send, stop, err := produce(at)
	return kafkatest.Transactions{
		Begin: func() error { return nil },
		Send:  send,
		End:   func(context.Context, bool) error { return nil },
		Close: stop,
	}, err
}

// consumeUntilError returns when a commit fails or exceeds the time limit.
func consumeUntilError(limit time.Duration) consumeFunc {
	return func(ctx context.Context, at kafkatest.Cluster, group, topic string, handle func(string)) error {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		return consumeBatches(ctx, at, group, topic, func(batch []*kgo.Record, commit func() error) error {
			handleAll(batch, handle)
			defer time.AfterFunc(limit, cancel).Stop()
			return commit()
		})
	}
}

// consumeCommitted commits records before it handles them.
func consumeCommitted(ctx context.Context, at kafkatest.Cluster, group, topic string, handle func(string)) error {
	return consumeBatches(ctx, at, group, topic, func(batch []*kgo.Record, commit func() error) error {
		_ = commit()
		handleAll(batch, handle)
		return nil
	})
}

// consumeWithoutErrors ignores fetch errors.
func consumeWithoutErrors(ctx context.Context, at kafkatest.Cluster, group, topic string, handle func(string)) error {
	return consumeBatches(ctx, at, group, topic, handleThenCommit(handle))
}

// consumeFromStart reads each assigned partition from offset 0, ignoring committed offsets.
func consumeFromStart(ctx context.Context, at kafkatest.Cluster, group, topic string, handle func(string)) error {
	fromStart := kgo.AdjustFetchOffsetsFn(func(_ context.Context, all map[string]map[int32]kgo.Offset) (map[string]map[int32]kgo.Offset, error) {
		for _, partitions := range all {
			for p := range partitions {
				partitions[p] = kgo.NewOffset().At(0)
			}
		}
		return all, nil
	})
	return consumeBatches(ctx, at, group, topic, handleThenCommit(handle), fromStart)
}

func handleAll(batch []*kgo.Record, handle func(string)) {
	for _, r := range batch {
		handle(string(r.Value))
	}
}

// consumeBatches commits without a timeout, because a timeout would add failures on a busy machine.
func consumeBatches(ctx context.Context, at kafkatest.Cluster, group, topic string, take func(batch []*kgo.Record, commit func() error) error, more ...kgo.Opt) error {
	c, err := kgo.NewClient(options(at, append(more, kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.DisableAutoCommit())...)...)
	if err != nil {
		return err
	}
	defer c.Close()
	for ctx.Err() == nil {
		batch := c.PollFetches(ctx).Records()
		if err := take(batch, func() error { return c.CommitRecords(ctx, batch...) }); err != nil {
			return err
		}
	}
	return ctx.Err()
}

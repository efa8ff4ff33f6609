package kafkatest_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/claims/claimstest"
	"github.com/brokerfault/brokerfault/testenv/kafkatest"
)

func TestCombinedFaultsFindFaultyClients(t *testing.T) {
	tier.Harness(t)
	type client = kafkatest.Client
	ids := strings.Fields
	kafkatest.Expect(t, franzGo, []claimstest.Expectation[client]{
		{Claim: "leaders-missing", Name: "circuit-breaker", Client: client{Produce: produceWithBreaker}, Warns: ids("producer/waits")},
		{Claim: "commits-rejected", Name: "commits-once", Client: client{Consume: consumeCommittingOnce}, Warns: ids("consumer/retries-commit")},
		{
			Claim: "records-expire", Name: "skips-after-gap", Client: client{Consume: consumeSkipping(afterGap)},
			Fails: ids("consumer/reads-retained"),
		},
		{
			Claim: "commit-unconfirmed", Name: "ignores-abort-errors", Client: client{Transact: transactHastily},
			Fails: ids("topic/abort-holds"),
		},
		{
			Claim: "handler-fails", Name: "retries-last", Client: client{TryConsume: consumeRetryingLast, Key: lastDigit},
			Fails: ids("consumer/retry-order"),
		},
		{
			Claim: "member-evicted", Name: "commits-lost-partitions", Client: client{Consume: consumeCommittingOnce},
			Warns: ids("consumer/no-evicted-commit"),
		},
		{Claim: "repeated-restarts", Name: "no-final-commit", Client: client{Consume: consumeWithoutFinalCommit}, Warns: ids("consumer/commits-at-close")},
		{
			Claim: "responses-lost", Name: "keeps-worker", Client: client{Produce: produceKeepingWorker(t.Context())},
			Fails: ids("goroutines/released"),
		},
		{
			Full: true, Claim: "reset-during-close", Name: "hangs-at-reset", Client: client{Consume: consumeHangingAtReset(t.Context())},
			Fails: ids("consumer/closes"),
		},
		{Claim: "errors-recur", Name: "leader-acks", Client: client{Produce: produceToLeader, Repeats: true}},
		{Full: true, Claim: "topic-recreated", Name: "slow-commits", Client: client{Consume: consumeWithSlowCommits}},
		{
			Full: true, Claim: "retention-overtakes", Name: "skips-after-gap", Client: client{Consume: consumeSkipping(afterGap)},
			Fails: ids("consumer/reads-retained"),
		},
		{Full: true, Claim: "close-unreachable", Name: "flushes", Client: client{Produce: produceWithoutContext, Strict: true}, Fails: ids("producer/closes")},
		{
			Full: true, Claim: "buffers-stay-full", Name: "leaks-at-disconnect",
			Client: client{Produce: produceLeakingAtDisconnect(t.Context())},
			Fails:  ids("goroutines/released"),
		},
		{
			Full: true, Claim: "buffers-full", Name: "waits-for-room", Client: client{Produce: produceWaitingForRoom},
			Fails: ids("send/cancels"),
		},
		{Full: true, Claim: "leader-isolated", Name: "skips-at-new-leader", Client: client{Consume: consumeSkipping(atNewLeader)}, Fails: ids("consumer/no-early-commit")},
		{Full: true, Claim: "leaders-move-again", Name: "skips-at-new-leader", Client: client{Consume: consumeSkipping(atNewLeader)}, Fails: ids("consumer/no-early-commit")},
		{Full: true, Claim: "handler-fails-in-move", Name: "ignores-errors", Client: client{TryConsume: consumeIgnoringHandler}, Fails: ids("consumer/no-early-commit")},
		{Full: true, Claim: "coordinator-lookup-slow", Name: "impatient", Client: client{Consume: consumeUntilError(3 * time.Second), Strict: true}, Fails: ids("consumer/keeps-running")},
		{Full: true, Claim: "rebalance-in-start", Name: "loses-offsets", Client: client{Consume: consumeForgettingEarlyAssignment}, Fails: ids("consumer/resumes")},
		{Full: true, Claim: "moved-in-start", Name: "skips-at-new-leader", Client: client{Consume: consumeSkipping(atNewLeader)}, Fails: ids("consumer/no-early-commit")},
		{Full: true, Claim: "errors-recur", Name: "counts-errors", Client: client{Produce: produceCountingErrors, Repeats: true}, Warns: ids("producer/retries")},
		{Full: true, Claim: "moved-in-flight", Name: "gives-up", Client: client{Produce: produceUntilError, Repeats: true}, Fails: ids("producer/resumes")},
		{
			Full: true, Claim: "grown-in-rebalance", Name: "never-refreshes", Client: client{Consume: consumeWithoutRefresh},
			Fails: ids("metadata/discovers"),
		},
		{Full: true, Claim: "retries-rejected", Name: "ignores-errors", Client: client{Produce: produceWithoutErrors, Repeats: true}, Fails: ids("topic/no-loss")},
		{Full: true, Claim: "idle-disconnects", Name: "misses-wake-up", Client: client{Produce: produceMissingWakeUp}, Fails: ids("producer/returns")},
		{Full: true, Claim: "large-records", Name: "leaks-bytes", Client: client{Produce: produceLeakingBytes}, Fails: ids("producer/returns")},
		{Full: true, Claim: "buffers-full", Name: "leaks-permits", Client: client{Produce: produceLeakingPermits}, Fails: ids("producer/resumes")},
		{Full: true, Claim: "window-redelivered", Name: "ends", Client: client{Consume: consumeSmallUntilDisconnect, Strict: true}, Fails: ids("consumer/keeps-running")},
		{
			Full: true, Claim: "coordinator-hangs", Name: "waits-forever", Client: client{Consume: consumePatiently},
			Fails: ids("consumer/commits-advance"),
		},
		{
			Full: true, Claim: "endless-rebalance", Name: "waits-for-assignment", Client: client{Consume: consumeUntilAssigned},
			Fails: ids("consumer/closes"),
		},
	})
}

// produceWithBreaker has at most eight pending calls. Once another has waited for a second, it rejects calls until one returns.
func produceWithBreaker(at kafkatest.Cluster) (kafkatest.Send, func(), error) {
	send, stop, err := produce(at)
	errOpen := errors.New("too many calls are pending")
	pending := make(chan struct{}, 8)
	var isOpen atomic.Bool
	return func(ctx context.Context, topic string, values ...string) error {
		if isOpen.Load() && len(pending) == cap(pending) {
			return errOpen
		}
		select {
		case pending <- struct{}{}:
		case <-time.After(time.Second):
			isOpen.Store(true)
			return errOpen
		}
		defer func() { <-pending }()
		defer isOpen.Store(false)
		return send(ctx, topic, values...)
	}, stop, err
}

// produceCountingErrors resends until it has seen its fifth error, and never resets that count.
func produceCountingErrors(at kafkatest.Cluster) (kafkatest.Send, func(), error) {
	var failures atomic.Int64
	return handlesErrors(func(err error, resend func() error) error {
		if err != nil && failures.Add(1) < 5 {
			return resend()
		}
		return err
	})(at)
}

// produceLeakingPermits limits its pending calls, and leaks the permit of a canceled call.
func produceLeakingPermits(at kafkatest.Cluster) (kafkatest.Send, func(), error) {
	send, stop, err := produce(at)
	permits := make(chan struct{}, at.BufferLimit(10_000))
	return func(ctx context.Context, topic string, values ...string) error {
		select {
		case permits <- struct{}{}:
		default:
			return errors.New("the queue is full")
		}
		err := send(ctx, topic, values...)
		if ctx.Err() == nil {
			<-permits
		}
		return err
	}, stop, err
}

// produceWaitingForRoom ignores the context of a call that exceeds its buffer.
func produceWaitingForRoom(at kafkatest.Cluster) (kafkatest.Send, func(), error) {
	send, stop, err := produce(at)
	return func(ctx context.Context, topic string, values ...string) error {
		if len(values) > at.BufferLimit(10_000) {
			ctx = context.WithoutCancel(ctx)
		}
		return send(ctx, topic, values...)
	}, stop, err
}

// produceLeakingAtDisconnect leaves a goroutine running if a produce request has failed.
func produceLeakingAtDisconnect(ctx context.Context) produceFunc {
	return func(at kafkatest.Cluster) (kafkatest.Send, func(), error) {
		var failed firstError
		send, stop, err := produceWith(at, kgo.MaxBufferedRecords(at.BufferLimit(10_000)), kgo.WithHooks(&failed))
		return send, func() {
			if failed.Load() != nil {
				go func() { <-ctx.Done() }()
			}
			stop()
		}, err
	}
}

// produceKeepingWorker has a worker, which it does not stop if a produce request has failed.
func produceKeepingWorker(ctx context.Context) produceFunc {
	return func(at kafkatest.Cluster) (kafkatest.Send, func(), error) {
		var failed firstError
		send, stop, err := produceWith(at, kgo.WithHooks(&failed))
		working, stopWorker := context.WithCancel(ctx)
		go func() { <-working.Done() }()
		return send, func() {
			if stop(); failed.Load() == nil {
				stopWorker()
			}
		}, err
	}
}

// consumeWithoutFinalCommit replaces the callback in which the library commits when it leaves its group.
func consumeWithoutFinalCommit(ctx context.Context, at kafkatest.Cluster, group, topic string, handle func(string)) error {
	c, err := kgo.NewClient(options(at, kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic),
		kgo.OnPartitionsRevoked(func(context.Context, *kgo.Client, map[string][]int32) {}))...)
	if err != nil {
		return err
	}
	defer c.Close()
	for ctx.Err() == nil {
		handleAll(c.PollFetches(ctx).Records(), handle)
	}
	return ctx.Err()
}

type slowCommits struct{}

func (slowCommits) OnBrokerE2E(_ kgo.BrokerMetadata, key int16, _ kgo.BrokerE2E) {
	if key == kmsg.OffsetCommit.Int16() {
		time.Sleep(1500 * time.Millisecond)
	}
}

// consumeWithSlowCommits is correct. It repeats each commit, because the response arrives after the next
// autocommit tick.
func consumeWithSlowCommits(ctx context.Context, at kafkatest.Cluster, group, topic string, handle func(string)) error {
	return consumeWith(ctx, at, group, topic, func(value string) error { handle(value); return nil }, kgo.WithHooks(slowCommits{}))
}

// failedRead notes that a connection was reset after a context had ended.
type failedRead struct {
	after func() error
	seen  atomic.Bool
}

func (f *failedRead) OnBrokerE2E(_ kgo.BrokerMetadata, _ int16, request kgo.BrokerE2E) {
	if errors.Is(request.Err(), syscall.ECONNRESET) && f.after() != nil {
		f.seen.Store(true)
	}
}

// consumeHangingAtReset does not return if a connection is reset while it closes.
func consumeHangingAtReset(test context.Context) consumeFunc {
	return func(ctx context.Context, at kafkatest.Cluster, group, topic string, handle func(string)) error {
		failed := &failedRead{after: ctx.Err}
		err := consumeBatches(ctx, at, group, topic, handleThenCommit(handle), kgo.WithHooks(failed))
		if failed.seen.Load() {
			hanging, cancel := context.WithTimeout(test, 90*time.Second)
			defer cancel()
			<-hanging.Done()
		}
		return err
	}
}

// consumeRetryingLast moves a record whose handler fails to the end of its batch.
func consumeRetryingLast(ctx context.Context, at kafkatest.Cluster, group, topic string, handle func(string) error) error {
	return consumeBatches(ctx, at, group, topic, func(batch []*kgo.Record, commit func() error) error {
		for queue := slices.Clone(batch); len(queue) > 0; queue = queue[1:] {
			if handle(string(queue[0].Value)) != nil {
				queue = append(queue, queue[0])
			}
		}
		_ = commit()
		return nil
	})
}

// produceLeakingBytes loses a quarter of its byte limit when a call first outlasts its context.
func produceLeakingBytes(at kafkatest.Cluster) (kafkatest.Send, func(), error) {
	send, stop, err := produce(at)
	var leaked atomic.Bool
	return func(ctx context.Context, topic string, values ...string) error {
		if leaked.Load() && len(values[0]) > at.ByteLimit(1<<20)*3/4 {
			<-ctx.Done()
		}
		defer func() { leaked.CompareAndSwap(false, ctx.Err() != nil) }()
		return send(ctx, topic, values...)
	}, stop, err
}

// produceMissingWakeUp returns from a call that has lost a connection only when another call begins.
func produceMissingWakeUp(at kafkatest.Cluster) (kafkatest.Send, func(), error) {
	var calls, disconnects atomic.Int64
	send, stop, err := produceWith(at, kgo.WithHooks(onDisconnect(func() { disconnects.Add(1) })))
	return func(ctx context.Context, topic string, values ...string) error {
		call, before := calls.Add(1), disconnects.Load()
		err := send(ctx, topic, values...)
		for disconnects.Load() > before && calls.Load() == call && ctx.Err() == nil {
			time.Sleep(100 * time.Millisecond)
		}
		return err
	}, stop, err
}

// transactHastily waits three seconds for a transaction to end, and reports every abort as successful.
func transactHastily(at kafkatest.Cluster, id string) (kafkatest.Transactions, error) {
	t, err := transact(at, id)
	end := t.End
	t.End = func(ctx context.Context, commit bool) error {
		ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
		defer cancel()
		if err := end(ctx, commit); commit {
			return err
		}
		return nil
	}
	return t, err
}

func consumeCommittingOnce(ctx context.Context, at kafkatest.Cluster, group, topic string, handle func(string)) error {
	return consumeBatches(ctx, at, group, topic, handleThenCommit(handle), kgo.RequestRetries(0))
}

func afterGap(previous, r *kgo.Record) bool    { return r.Offset > previous.Offset+1 }
func atNewLeader(previous, r *kgo.Record) bool { return r.LeaderEpoch > previous.LeaderEpoch }

// consumeSkipping leaves out records, depending on their predecessor in the partition.
func consumeSkipping(skips func(previous, r *kgo.Record) bool) consumeFunc {
	return func(ctx context.Context, at kafkatest.Cluster, group, topic string, handle func(string)) error {
		latest := map[int32]*kgo.Record{}
		return consumeBatches(ctx, at, group, topic, func(batch []*kgo.Record, commit func() error) error {
			for _, r := range batch {
				if previous := latest[r.Partition]; previous == nil || !skips(previous, r) {
					handle(string(r.Value))
				}
				latest[r.Partition] = r
			}
			_ = commit()
			return nil
		})
	}
}

func consumeSmallUntilDisconnect(ctx context.Context, at kafkatest.Cluster, group, topic string, handle func(string)) error {
	at.BufferLimit(0)
	return consumeUntilDisconnect(ctx, at, group, topic, handle)
}

// consumeForgettingEarlyAssignment never fetches again if it is assigned partitions twice before its first record.
func consumeForgettingEarlyAssignment(ctx context.Context, at kafkatest.Cluster, group, topic string, handle func(string)) error {
	var waiting, started atomic.Bool
	return consumeWith(ctx, at, group, topic, func(value string) error {
		started.Store(true)
		handle(value)
		return nil
	}, kgo.OnPartitionsAssigned(func(_ context.Context, c *kgo.Client, _ map[string][]int32) {
		if !started.Load() && waiting.Swap(true) {
			c.PauseFetchTopics(topic)
		}
	}))
}

// consumePatiently waits ten minutes for a response.
func consumePatiently(ctx context.Context, at kafkatest.Cluster, group, topic string, handle func(string)) error {
	return consumeWith(ctx, at, group, topic, func(value string) error { handle(value); return nil }, kgo.RequestTimeoutOverhead(10*time.Minute))
}

// consumeUntilAssigned ignores its context until it has handled a record.
func consumeUntilAssigned(ctx context.Context, at kafkatest.Cluster, group, topic string, handle func(string)) error {
	running, stop := context.WithTimeout(context.WithoutCancel(ctx), 2*time.Minute)
	defer stop()
	return consume(running, at, group, topic, func(value string) {
		handle(value)
		context.AfterFunc(ctx, stop)
	})
}

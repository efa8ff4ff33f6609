package kafkatest_test

import (
	"context"
	"crypto/rand"
	"errors"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/claims/claimstest"
	"github.com/brokerfault/brokerfault/testenv/kafkatest"
)

type (
	produceFunc = func(kafkatest.Cluster) (kafkatest.Send, func(), error)
	consumeFunc = func(context.Context, kafkatest.Cluster, string, string, func(string)) error
)

// The default profile has a faulty client for each check, and the profile "full" one for each claim.
func TestSharedClaimsBlameExactlyTheFaultyClients(t *testing.T) {
	tier.Harness(t)
	type client = kafkatest.Client
	ids := strings.Fields
	pool := client{Consume: consumeInPool(true), Key: lastDigit, Strict: true}
	slow := client{Produce: produceOneByOne, Consume: consumeOneByOne, Encode: claimstest.InJSON, Decode: claimstest.OfJSON}
	givesUp := client{Produce: produceUntilError, Repeats: true}
	kafkatest.Expect(t, franzGo, []claimstest.Expectation[client]{
		{Claim: "acks-lost-under-load", Name: "mangles", Client: client{Produce: produceMangled}, Fails: ids("topic/no-loss topic/no-duplicates topic/order topic/no-phantoms")},
		{Claim: "outage-under-load", Name: "gives-up", Client: givesUp, Fails: ids("producer/resumes")},
		{Claim: "start-during-outage", Name: "hangs-once", Client: client{Produce: produceHangingOnce(time.Hour)}, Fails: ids("producer/resumes producer/returns")},
		{Claim: "start-during-outage", Name: "spins", Client: client{Produce: produceAfterSpinning}, Fails: ids("retries/back-off")},
		{
			Claim: "start-during-outage", Name: "times-out", Client: client{Produce: produceHangingOnce(30 * time.Second)},
			Fails: ids("producer/no-timeouts"),
		},
		{
			Claim: "start-during-outage", Name: "keeps-failing", Client: client{Produce: produceWithRejections},
			Fails: ids("producer/stops-failing"),
		},
		{
			Claim: "start-during-outage", Name: "leaks-on-error", Client: client{Produce: produceLeakingOnError(t.Context())},
			Fails: ids("goroutines/released"),
		},
		{Claim: "calls-cancelled", Name: "flushes", Client: client{Produce: produceWithoutContext, Strict: true}, Fails: ids("send/cancels producer/closes")},
		{Claim: "consumer-replaced", Name: "from-start", Client: client{Consume: consumeFromStart}, Fails: ids("consumer/no-replay")},
		{
			Claim: "repeated-restarts", Name: "sloppy", Client: client{Consume: consumeSloppily(t.Context())},
			Fails: ids("consumer/delivers-once consumer/keeps-running connections/released goroutines/released"),
		},
		{Claim: "one-record-hangs", Name: "hasty-pool", Client: client{Consume: consumeInPool(false)}, Fails: ids("consumer/no-early-commit consumer/order")},
		{Claim: "one-record-hangs", Name: "keyed-pool", Client: pool},
		{Claim: "start-during-outage", Name: "omits-partition", Client: client{Consume: consumeTwoPartitions}, Fails: ids("consumer/resumes consumer/complete")},
		{Claim: "transactions-aborted", Name: "never-commits", Client: client{Consume: consumeWithoutCommits, ReadCommitted: true}, Fails: ids("consumer/commits-all consumer/no-phantoms")},
		{
			Claim: "partitions-added", Name: "never-refreshes", Client: client{Consume: consumeWithoutRefresh},
			Fails: ids("metadata/discovers"),
		},
		{Claim: "close-during-outage", Name: "waits-for-broker", Client: client{Consume: consumeThenPing}, Fails: ids("consumer/closes")},
		{Claim: "members-change", Name: "idle-second", Client: client{Consume: consumeExceptSecond()}, Fails: ids("consumer/shares")},
		{Claim: "connections-reset", Name: "rewinds", Client: client{Consume: consumeRewinding}, Fails: ids("consumer/no-rewind")},
		{
			Claim: "connections-reset", Name: "busy-loop", Client: client{Produce: produceWithBusyLoop},
			Fails: ids("goroutines/no-busy-loop"),
		},
		{
			Claim: "responses-lost", Name: "ignores-keys",
			Client: client{Produce: produceKeyed(kgo.RecordPartitioner(kgo.RoundRobinPartitioner())), Key: lastDigit},
			Fails:  ids("topic/key-affinity"),
		},
		{Claim: "repeated-restarts", Name: "stays-in-group", Client: client{Consume: consumeAsStaticMember, Strict: true}, Warns: ids("consumer/leaves")},
		{Claim: "large-records", Name: "drops-oversized", Client: client{Produce: produceDroppingOversized}, Fails: ids("topic/no-loss")},
		{
			Claim: "handler-keeps-failing", Name: "three-attempts", Client: client{TryConsume: consumeWithAttempts(3)},
			Fails: ids("consumer/keeps-failed-record"),
		},
		{Claim: "handler-fails-at-close", Name: "commits-at-close", Client: client{TryConsume: consumeWithAttempts(100)}, Fails: ids("consumer/no-early-commit")},
		{
			Claim: "consumer-replaced", Name: "detached-worker", Client: client{Consume: consumeDetached},
			Fails: ids("consumer/stops-handling"),
		},
		{Claim: "outage-under-load", Name: "turns-unsupported", Client: client{Produce: produceUntilUnsupported, Repeats: true}, Fails: ids("producer/resumes")},
		{Claim: "close-during-outage", Name: "acks-at-close", Client: client{Produce: produceAckingAtClose, Strict: true}, Fails: ids("topic/no-loss")},

		{
			Full: true, Claim: "repeated-outages", Name: "piles-up", Client: client{Produce: produceWithPileUp},
			Fails: ids("resources/bounded"),
		},
		{Full: true, Claim: "long-rebalance", Name: "ends", Client: client{Consume: consumeUntilError(5 * time.Second), Strict: true}, Fails: ids("consumer/keeps-running")},
		{Full: true, Claim: "quota-exceeded", Name: "gives-up", Client: client{Produce: produceUntilThrottled}, Fails: ids("producer/resumes")},
		{Full: true, Claim: "long-outage", Name: "gives-up", Client: givesUp, Fails: ids("producer/resumes")},
		{Full: true, Claim: "repeated-outages", Name: "gives-up", Client: givesUp, Fails: ids("producer/resumes")},
		{Full: true, Claim: "many-disconnects", Name: "gives-up", Client: givesUp, Fails: ids("producer/resumes")},
		{Full: true, Claim: "partitions-move", Name: "gives-up", Client: givesUp, Fails: ids("producer/resumes")},
		{Full: true, Claim: "deliveries-lost-under-load", Name: "ends", Client: client{Consume: consumeUntilDisconnect, Strict: true}, Fails: ids("consumer/keeps-running")},
		{Full: true, Claim: "outage-while-busy", Name: "ends", Client: client{Consume: consumeUntilError(2 * time.Second), Strict: true}, Fails: ids("consumer/keeps-running")},
		{Full: true, Claim: "handler-fails", Name: "ignores-errors", Client: client{TryConsume: consumeIgnoringHandler}, Fails: ids("consumer/no-early-commit")},
		{
			Full: true, Claim: "refresh-fails", Name: "stops-refreshing", Client: client{Consume: consumeRefreshingUntilError},
			Fails: ids("metadata/discovers"),
		},
		{Full: true, Claim: "topic-created-late", Name: "never-refreshes", Client: client{Consume: consumeWithoutRefresh, Strict: true}, Fails: ids("metadata/discovers")},
		{Full: true, Claim: "outage-under-load", Name: "slow", Client: slow},
		{Full: true, Claim: "members-change", Name: "slow", Client: slow},
		{Full: true, Claim: "connections-reset", Name: "keyed-pool", Client: pool},
		{Full: true, Claim: "handler-hangs", Name: "keyed-pool", Client: pool},
		{Full: true, Claim: "member-killed", Name: "keyed-pool", Client: pool},
	})
}

// produceMangled is not idempotent, reverses each call, and corrupts some values.
func produceMangled(at kafkatest.Cluster) (kafkatest.Send, func(), error) {
	send, stop, err := produceRepeatedly(at)
	return func(ctx context.Context, topic string, values ...string) error {
		if slices.Reverse(values); strings.HasSuffix(values[0], "1") {
			values[0] = "corrupt"
		}
		return send(ctx, topic, values...)
	}, stop, err
}

// produceUntilUnsupported gives up with an error that matches errors.ErrUnsupported, as some system call errors do.
func produceUntilUnsupported(at kafkatest.Cluster) (kafkatest.Send, func(), error) {
	send, stop, err := produceUntilError(at)
	return func(ctx context.Context, topic string, values ...string) error {
		if err := send(ctx, topic, values...); err != nil {
			return errors.Join(err, errors.ErrUnsupported)
		}
		return nil
	}, stop, err
}

// produceLeakingOnError simulates a producer that starts a goroutine before it connects, and leaks the goroutine if
// connecting fails. Its first two attempts fail.
func produceLeakingOnError(ctx context.Context) produceFunc {
	attempts := 0
	return func(at kafkatest.Cluster) (kafkatest.Send, func(), error) {
		if attempts++; attempts <= 2 {
			go func() { <-ctx.Done() }()
			return nil, nil, errors.New("not connected")
		}
		return produce(at)
	}
}

// produceHangingOnce blocks one call after the broker has responded, and then fails it.
func produceHangingOnce(d time.Duration) produceFunc {
	return func(at kafkatest.Cluster) (kafkatest.Send, func(), error) {
		send, stop, err := produce(at)
		var hung atomic.Bool
		return func(ctx context.Context, topic string, values ...string) error {
			if err := send(ctx, topic, values...); err != nil || hung.Swap(true) {
				return err
			}
			ctx, cancel := context.WithTimeout(ctx, d)
			defer cancel()
			<-ctx.Done()
			return ctx.Err()
		}, stop, err
	}
}

// produceWithRejections fails every third call.
func produceWithRejections(at kafkatest.Cluster) (kafkatest.Send, func(), error) {
	send, stop, err := produce(at)
	var calls atomic.Int64
	return func(ctx context.Context, topic string, values ...string) error {
		if calls.Add(1)%3 == 0 {
			return errors.New("rejected")
		}
		return send(ctx, topic, values...)
	}, stop, err
}

// produceWithBusyLoop has a goroutine that keeps selecting a channel, which is closed when a connection is lost.
func produceWithBusyLoop(at kafkatest.Cluster) (kafkatest.Send, func(), error) {
	lost, closed := make(chan struct{}), make(chan struct{})
	go func() {
		for {
			select {
			case <-lost:
			case <-closed:
				return
			}
		}
	}()
	send, stop, err := produceWith(at, kgo.WithHooks(onDisconnect(sync.OnceFunc(func() { close(lost) }))))
	return send, func() { close(closed); stop() }, err
}

// produceDroppingOversized leaves out the records that exceed its limit.
func produceDroppingOversized(at kafkatest.Cluster) (kafkatest.Send, func(), error) {
	send, stop, err := produce(at)
	return func(ctx context.Context, topic string, values ...string) error {
		return send(ctx, topic, slices.DeleteFunc(values, func(v string) bool { return len(v) > at.ByteLimit(1<<20) })...)
	}, stop, err
}

// consumeRewinding seeks to the first record after it has lost a connection.
func consumeRewinding(ctx context.Context, at kafkatest.Cluster, group, topic string, handle func(string)) error {
	var lost atomic.Bool
	c, err := kgo.NewClient(options(at, kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.AutoCommitInterval(time.Second),
		kgo.WithHooks(onDisconnect(func() { lost.Store(true) })))...)
	if err != nil {
		return err
	}
	defer c.Close()
	for ctx.Err() == nil {
		if handleAll(c.PollFetches(ctx).Records(), handle); lost.Swap(false) {
			c.SetOffsets(map[string]map[int32]kgo.EpochOffset{topic: {0: {Epoch: -1}}})
		}
	}
	return ctx.Err()
}

// consumeWithAttempts commits a record after that many failed attempts, or after one if its context has ended.
func consumeWithAttempts(attempts int) func(context.Context, kafkatest.Cluster, string, string, func(string) error) error {
	return func(ctx context.Context, at kafkatest.Cluster, group, topic string, handle func(string) error) error {
		c, err := kgo.NewClient(options(at, kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.DisableAutoCommit())...)
		if err != nil {
			return err
		}
		defer c.Close()
		for ctx.Err() == nil {
			batch := c.PollFetches(ctx).Records()
			handleAll(batch, func(value string) {
				for n := 1; handle(value) != nil && n < attempts && ctx.Err() == nil; n++ {
					time.Sleep(100 * time.Millisecond)
				}
			})
			// With a time limit, a slow broker could prevent the wrong commit.
			_ = c.CommitRecords(context.WithoutCancel(ctx), batch...)
		}
		return ctx.Err()
	}
}

// consumeDetached does not wait for its worker.
func consumeDetached(ctx context.Context, at kafkatest.Cluster, group, topic string, handle func(string)) error {
	c, err := kgo.NewClient(options(at, kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.AutoCommitMarks(), kgo.AutoCommitInterval(time.Second))...)
	if err != nil {
		return err
	}
	defer c.Close()
	queue := make(chan *kgo.Record, 100_000)
	defer close(queue)
	go func() {
		for r := range queue {
			handle(string(r.Value))
			c.MarkCommitRecords(r)
		}
	}()
	for ctx.Err() == nil {
		c.PollFetches(ctx).EachRecord(func(r *kgo.Record) { queue <- r })
	}
	return ctx.Err()
}

// consumeRefreshingUntilError has a timer for metadata refreshes, which ends when a connection is lost.
func consumeRefreshingUntilError(ctx context.Context, at kafkatest.Cluster, group, topic string, handle func(string)) error {
	ticker := time.NewTicker(at.MetadataRefresh(time.Minute))
	defer ticker.Stop()
	c, err := kgo.NewClient(options(at, kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.WithHooks(onDisconnect(ticker.Stop)))...)
	if err != nil {
		return err
	}
	defer c.Close()
	for ctx.Err() == nil {
		handleAll(c.PollFetches(ctx).Records(), handle)
		select {
		case <-ticker.C:
			c.ForceMetadataRefresh()
		default:
		}
	}
	return ctx.Err()
}

// produceAckingAtClose reports success for calls that its stop function interrupts.
func produceAckingAtClose(at kafkatest.Cluster) (kafkatest.Send, func(), error) {
	send, stop, err := produce(at)
	return func(ctx context.Context, topic string, values ...string) error {
		if err := send(ctx, topic, values...); ctx.Err() != nil || !errors.Is(err, kgo.ErrClientClosed) {
			return err
		}
		return nil
	}, stop, err
}

// consumeAsStaticMember does not leave its group, and has a new instance ID each time.
func consumeAsStaticMember(ctx context.Context, at kafkatest.Cluster, group, topic string, handle func(string)) error {
	return consumeBatches(ctx, at, group, topic, handleThenCommit(handle), kgo.InstanceID(rand.Text()))
}

// produceWithPileUp starts a goroutine for each lost connection. They end when the producer is closed.
func produceWithPileUp(at kafkatest.Cluster) (kafkatest.Send, func(), error) {
	closed := make(chan struct{})
	send, stop, err := produceWith(at, kgo.WithHooks(onDisconnect(func() { go func() { <-closed }() })))
	return send, func() { stop(); close(closed) }, err
}

type throttled struct{ atomic.Bool }

func (t *throttled) OnBrokerThrottle(kgo.BrokerMetadata, time.Duration, bool) { t.Store(true) }

func produceUntilThrottled(at kafkatest.Cluster) (kafkatest.Send, func(), error) {
	var was throttled
	send, stop, err := produceWith(at, kgo.WithHooks(&was))
	return func(ctx context.Context, topic string, values ...string) error {
		if was.Load() {
			return errors.New("throttled")
		}
		return send(ctx, topic, values...)
	}, stop, err
}

// reachable reports whether a connection to the cluster stays open.
func reachable(at kafkatest.Cluster) bool {
	conn, err := net.Dial("tcp", at.Addresses[0])
	if err != nil {
		return false
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(2 * time.Second))
	_, err = conn.Read(make([]byte, 1))
	return errors.Is(err, os.ErrDeadlineExceeded)
}

// produceAfterSpinning polls for the cluster without a backoff.
func produceAfterSpinning(at kafkatest.Cluster) (kafkatest.Send, func(), error) {
	for range 100_000 {
		if reachable(at) {
			break
		}
	}
	return produce(at)
}

// produceWithoutContext ignores the caller's context, and flushes without a timeout.
func produceWithoutContext(at kafkatest.Cluster) (kafkatest.Send, func(), error) {
	c, err := kgo.NewClient(options(at)...)
	return func(_ context.Context, topic string, values ...string) error {
			return sendWith(c)(context.Background(), topic, values...)
		}, func() {
			_ = c.Flush(context.Background())
			c.Close()
		}, err
}

func lastDigit(value string) string { return value[len(value)-1:] }

// consumeInPool handles the keys of a batch concurrently. It is correct if it waits for them before it commits.
func consumeInPool(waits bool) consumeFunc {
	return func(ctx context.Context, at kafkatest.Cluster, group, topic string, handle func(string)) error {
		return consumeBatches(ctx, at, group, topic, func(batch []*kgo.Record, commit func() error) error {
			byKey := map[string][]*kgo.Record{}
			for _, r := range batch {
				key := lastDigit(string(r.Value))
				byKey[key] = append(byKey[key], r)
			}
			var workers sync.WaitGroup
			for _, records := range byKey {
				workers.Go(func() { handleAll(records, handle) })
			}
			if waits {
				workers.Wait()
			}
			_ = commit()
			return nil
		})
	}
}

// consumeSloppily keeps the basic contract, but handles each record twice, returns once for no
// reason, and leaves a connection and a goroutine behind.
func consumeSloppily(test context.Context) consumeFunc {
	var once sync.Once
	return func(ctx context.Context, at kafkatest.Cluster, group, topic string, handle func(string)) error {
		conn, err := net.Dial("tcp", at.Addresses[0])
		if err != nil {
			return err
		}
		go func() { <-test.Done(); conn.Close() }()
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		return consume(ctx, at, group, topic, func(value string) {
			handle(value)
			handle(value)
			once.Do(cancel)
		})
	}
}

func consumeTwoPartitions(ctx context.Context, at kafkatest.Cluster, group, topic string, handle func(string)) error {
	return consumeBatches(ctx, at, group, topic, func(batch []*kgo.Record, _ func() error) error {
		handleAll(slices.DeleteFunc(batch, func(r *kgo.Record) bool { return r.Partition == 2 }), handle)
		return nil
	})
}

// consumeWithoutCommits also reads aborted transactions.
func consumeWithoutCommits(ctx context.Context, at kafkatest.Cluster, group, topic string, handle func(string)) error {
	return consumeBatches(ctx, at, group, topic, func(batch []*kgo.Record, _ func() error) error {
		handleAll(batch, handle)
		return nil
	})
}

func handleThenCommit(handle func(string)) func([]*kgo.Record, func() error) error {
	return func(batch []*kgo.Record, commit func() error) error {
		handleAll(batch, handle)
		_ = commit()
		return nil
	}
}

func consumeWithoutRefresh(ctx context.Context, at kafkatest.Cluster, group, topic string, handle func(string)) error {
	at.MetadataRefresh(0)
	return consumeBatches(ctx, at, group, topic, handleThenCommit(handle), kgo.ConsumeRegex(), kgo.MetadataMinAge(5*time.Minute))
}

// consumeThenPing does not return until it reaches the cluster.
func consumeThenPing(ctx context.Context, at kafkatest.Cluster, group, topic string, handle func(string)) error {
	err := consume(ctx, at, group, topic, handle)
	for tries := 0; tries < 200 && !reachable(at); tries++ {
		time.Sleep(time.Second)
	}
	return err
}

// consumeExceptSecond has its second member join the group without subscribing to the topic.
func consumeExceptSecond() consumeFunc {
	var members atomic.Int64
	return func(ctx context.Context, at kafkatest.Cluster, group, topic string, handle func(string)) error {
		if members.Add(1) == 2 {
			topic, handle = "__transaction_state", func(string) {}
		}
		return consume(ctx, at, group, topic, handle)
	}
}

type onDisconnect func()

func (f onDisconnect) OnBrokerDisconnect(kgo.BrokerMetadata, net.Conn) { f() }

func consumeUntilDisconnect(ctx context.Context, at kafkatest.Cluster, group, topic string, handle func(string)) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	return consumeBatches(ctx, at, group, topic, handleThenCommit(handle), kgo.WithHooks(onDisconnect(cancel)))
}

func consumeIgnoringHandler(ctx context.Context, at kafkatest.Cluster, group, topic string, handle func(string) error) error {
	return consume(ctx, at, group, topic, func(value string) { _ = handle(value) })
}

func TestSharedWorkloadRunsAroundAUsersFault(t *testing.T) {
	tier.Harness(t)
	if os.Getenv("BROKERFAULT_PROFILE") != "full" || os.Getenv("BROKERFAULT_LIST") == "1" {
		t.Skip("it needs a dedicated broker, and is not a case")
	}
	env := testenv.New(t, testenv.Case{Client: franzGo})
	broker := env.StartKafka(testenv.KafkaSpec{Brokers: 3})
	kafkatest.Withstand(t, env, broker, kafkatest.Client{Produce: produce, Consume: consume, Strict: true}, 5*time.Second, func(string) testenv.Fault { return broker.Node(2).Kill() })
}

package kafkatest_test

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/kafkatest"
)

// These adapters use parts of franz-go that the main adapter does not. Each runs the claims about its part.

func TestFranzGoManualCommits(t *testing.T) {
	testAPI(t, "manual-commits", kafkatest.Client{Consume: consumeCommittingEachPoll},
		"coordinator-lookup-slow", "deliveries-lost-under-load", "members-change", "topic-created-late", "member-evicted")
}

func TestFranzGoSyncCommits(t *testing.T) {
	testAPI(t, "sync-commits", kafkatest.Client{Consume: consumeCommittingInTime}, "long-rebalance", "coordinator-lookup-slow", "member-evicted")
}

func TestFranzGoFlushing(t *testing.T) {
	testAPI(t, "flushing", kafkatest.Client{Produce: produceFlushing}, "buffers-full")
}

func TestFranzGoTransactSession(t *testing.T) {
	testAPI(t, "transact-session", kafkatest.Client{
		TryConsume: consumeInTransactions,
		Consume: func(ctx context.Context, at kafkatest.Cluster, group, topic string, handle func(string)) error {
			return consumeInTransactions(ctx, at, group, topic, func(value string) error { handle(value); return nil })
		},
	}, "handler-fails-in-move", "members-change", "connections-reset", "commits-rejected")
}

// From v1.22.0 on, a producer that has seen the new ID of a recreated topic fails its records until the service purges
// the topic. The main adapter does that, and this one does not.
func TestFranzGoWithoutWorkarounds(t *testing.T) {
	testAPI(t, "without-workarounds", kafkatest.Client{
		Produce: produceWithoutPurge,
		KnownBad: map[string][]testenv.Combination{"topic-recreated": {{
			Client: "v1.22.4", Versions: ">=v1.22.0", Check: "producer/resumes", Symptom: testenv.Stall,
			Fails: "every caller's records are acknowledged", Open: "by design", Sometimes: true,
			Evidence: "a producer that does not purge the topic fails every record with UNKNOWN_TOPIC_ID once it has seen the new ID",
			Helps:    "call PurgeTopicsFromClient after that error",
		}}},
	}, "topic-recreated")
}

func TestFranzGoKeyed(t *testing.T) {
	testAPI(t, "keyed", keyedAdapter(), "large-records", "acks-lost-under-load", "leaders-missing")
}

func TestFranzGoKeyedTrial(t *testing.T) {
	startsBrokers(t)
	t.Parallel()
	c := keyedAdapter()
	c.Client, c.Name, c.Strict = franzGo, "franz-go-keyed", true
	kafkatest.Trial(t, c, "start.producer-metadata.leader-not-available.lasting-one-partition")
}

func keyedAdapter() kafkatest.Client {
	return kafkatest.Client{Produce: produceKeyed(), Key: lastDigit}
}

func testAPI(t *testing.T, name string, c kafkatest.Client, claims ...string) {
	t.Helper()
	startsBrokers(t)
	t.Parallel()
	c.Client, c.Name, c.Strict, c.Claims = franzGo, "franz-go-"+name, true, claims
	kafkatest.Test(t, c)
}

// produceWithoutPurge refreshes its metadata often, so that it sees a recreated topic before its next send.
func produceWithoutPurge(at kafkatest.Cluster) (kafkatest.Send, func(), error) {
	const refresh = 100 * time.Millisecond
	c, err := kgo.NewClient(options(at, kgo.MetadataMinAge(refresh), kgo.MetadataMaxAge(refresh))...)
	if err != nil {
		return nil, nil, err
	}
	return sendWith(c), c.Close, nil
}

// produceKeyed gives records keys, lingers, and limits its buffer in bytes.
func produceKeyed(more ...kgo.Opt) produceFunc {
	return func(at kafkatest.Cluster) (kafkatest.Send, func(), error) {
		limit, _ := newerOption("maxBufferedBytes", int64(at.ByteLimit(1<<20)))
		c, err := kgo.NewClient(options(at, append([]kgo.Opt{limit, kgo.ProducerLinger(20 * time.Millisecond)}, more...)...)...)
		if err != nil {
			return nil, nil, err
		}
		return func(ctx context.Context, topic string, values ...string) error {
			results := make(chan error, len(values))
			for _, v := range values {
				c.Produce(ctx, &kgo.Record{Topic: topic, Key: []byte(lastDigit(v)), Value: []byte(v)}, func(_ *kgo.Record, err error) { results <- err })
			}
			var errs error
			for range values {
				errs = errors.Join(errs, <-results)
			}
			return errs
		}, c.Close, nil
	}
}

// consumeCommittingEachPoll subscribes by pattern, rebalances eagerly and only between polls, and does not wait for its commits.
func consumeCommittingEachPoll(ctx context.Context, at kafkatest.Cluster, group, topic string, handle func(string)) error {
	c, err := kgo.NewClient(options(at, kgo.ConsumerGroup(group), kgo.ConsumeTopics("^"+topic+"$"), kgo.ConsumeRegex(), kgo.DisableAutoCommit(),
		kgo.Balancers(kgo.RangeBalancer()), kgo.BlockRebalanceOnPoll(), kgo.MetadataMaxAge(at.MetadataRefresh(5*time.Minute)))...)
	if err != nil {
		return err
	}
	defer c.Close()
	for ctx.Err() == nil {
		handleAll(c.PollRecords(ctx, 100).Records(), handle)
		c.CommitOffsets(ctx, c.UncommittedOffsets(), nil)
		c.AllowRebalance()
	}
	return ctx.Err()
}

// produceFlushing flushes before it closes.
func produceFlushing(at kafkatest.Cluster) (kafkatest.Send, func(), error) {
	c, err := kgo.NewClient(options(at, kgo.MaxBufferedRecords(at.BufferLimit(10_000)))...)
	if err != nil {
		return nil, nil, err
	}
	return sendWith(c), func() {
		_ = c.Flush(context.Background()) // Flush fails only if its context ends.
		c.Close()
	}, nil
}

// consumeCommittingInTime gives the commit of each poll a deadline, and repeats it after the next poll.
func consumeCommittingInTime(ctx context.Context, at kafkatest.Cluster, group, topic string, handle func(string)) error {
	c, err := kgo.NewClient(options(at, kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.DisableAutoCommit())...)
	if err != nil {
		return err
	}
	defer c.Close()
	for ctx.Err() == nil {
		handleAll(c.PollFetches(ctx).Records(), handle)
		committing, cancel := context.WithTimeout(ctx, 2*time.Second)
		if err := c.CommitUncommittedOffsets(committing); err != nil {
			_, _ = fmt.Fprintf(at.Log, "the commit returned: %v\n", err)
		}
		cancel()
	}
	return ctx.Err()
}

// consumeInTransactions commits the offsets of each poll in a transaction, which a handler's error aborts. A broker can
// reject TxnOffsetCommit with a transient UNKNOWN_SERVER_ERROR, which franz-go leaves to the application.
func consumeInTransactions(ctx context.Context, at kafkatest.Cluster, group, topic string, handle func(string) error) error {
	for {
		err := runTransactSession(ctx, at, group, topic, handle)
		if ctx.Err() != nil || !errors.Is(err, kerr.UnknownServerError) {
			return err
		}
		_, _ = fmt.Fprintf(at.Log, "a new session starts after: %v\n", err)
	}
}

func runTransactSession(ctx context.Context, at kafkatest.Cluster, group, topic string, handle func(string) error) error {
	s, err := kgo.NewGroupTransactSession(options(at, kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.TransactionalID(rand.Text()), kgo.TransactionTimeout(20*time.Second))...)
	if err != nil {
		return err
	}
	defer s.Close()
	for ctx.Err() == nil {
		records := s.PollFetches(ctx).Records()
		if err := s.Begin(); err != nil {
			return err
		}
		end := kgo.TryCommit
		for _, r := range records {
			if handle(string(r.Value)) != nil {
				end = kgo.TryAbort
				break
			}
		}
		ending, cancel := context.WithTimeout(context.WithoutCancel(ctx), 30*time.Second)
		_, err := s.End(ending, end)
		if cancel(); err != nil {
			return errors.Join(ctx.Err(), fmt.Errorf("end a transaction: %w", err))
		}
	}
	return ctx.Err()
}

package kafkatest_test

import (
	"context"
	"crypto/rand"
	"errors"
	mrand "math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/episode"
	"github.com/brokerfault/brokerfault/testenv/kafkatest"
)

func TestFranzGoExplore(t *testing.T) {
	startsBrokers(t)
	kafkatest.Explore(t, franzWithAPI(), "producer_start.warm-up_0ms.produce.response-lost.x1_1ms.send.a.x3_hit0ms.flush.b")
}

func franzWithAPI() kafkatest.Client {
	const (
		unsure   = `(produce\.(response-|closed-inside|request-delayed)|connections\.)`
		rejected = `produce\.(not-|unknown-topic|kafka-storage|stale-leader|message-too-large|corrupt|unknown-server|topic-authorization)`
	)
	return kafkatest.Client{Client: franzGo, Strict: true, API: episode.API[kafkatest.Cluster]{
		Producer: franzProducer, Transactor: franzTransactor, Consumer: franzConsumer,
		KnownBad: []testenv.Combination{{
			Client: "v1.22.4", Check: "topic/no-loss", Open: "no public report is known",
			Fails:    `: transactions.*\.(produce\.applied-(not-leader-or-follower|kafka-storage-error)|topic\.leader-moves|` + unsure + ".*" + rejected + "|" + rejected + ".*" + unsure + ")",
			Evidence: "a batch that is given up after a rejection such as NOT_LEADER_OR_FOLLOWER may be stored, and the next transaction reuses its sequence numbers",
			Helps:    "replace the client after a transaction in which a record has failed",
		}, {
			Client: "v1.22.4", Check: "consumer/complete", Fails: `_block-rebalance=true_commits=transactions`, Open: "no public report is known",
			Evidence: "End waits for a heartbeat of a member that has lost its session, or for OnPartitionsLost, which BlockRebalanceOnPoll holds back",
			Helps:    "do not use BlockRebalanceOnPoll with a GroupTransactSession",
		}},
	}}
}

func franzTimers(s episode.Setup, more ...kgo.Opt) []kgo.Opt {
	if s.Defaults {
		return nil
	}
	backoff := episode.Pick(s, "backoff", 10*time.Millisecond, time.Millisecond, 50*time.Millisecond)
	retry := func(tries int) time.Duration { // the last of its 20 retries outlast any fault
		if tries > 6 {
			return 250 * time.Millisecond
		}
		return backoff
	}
	if episode.Pick(s, "protocol", "newest", "newest", "old") == "old" { // no topic IDs, batched lookups or leader hints
		more = append(more, kgo.MaxVersions(kversion.V2_6_0()))
	}
	return append(more, kgo.RetryBackoffFn(retry), kgo.RetryTimeout(4*time.Second), kgo.RequestTimeoutOverhead(episode.Pick(s, "timeouts", time.Second, time.Minute)),
		kgo.MetadataMinAge(min(franzRefresh(s), episode.Pick(s, "min-age", 10*time.Millisecond, time.Second))), kgo.MetadataMaxAge(franzRefresh(s)))
}

func franzRefresh(s episode.Setup) time.Duration {
	return episode.Pick(s, "refresh", 5*time.Minute, 500*time.Millisecond, 500*time.Millisecond, 500*time.Millisecond, 20*time.Millisecond)
}

func franzBatching(s episode.Setup) []kgo.Opt {
	codecs := map[string]kgo.CompressionCodec{"snappy": kgo.SnappyCompression(), "none": kgo.NoCompression(), "lz4": kgo.Lz4Compression()}
	partitioners := map[string]func() kgo.Partitioner{"round-robin": kgo.RoundRobinPartitioner, "least-backup": kgo.LeastBackupPartitioner, "first": kgo.ManualPartitioner}
	all := franzTimers(s, kgo.ProduceRequestTimeout(100*time.Millisecond), kgo.UnknownTopicRetries(100))
	all = append(all, kgo.DefaultProduceTopic(s.Topic), kgo.MaxBufferedRecords(episode.Pick(s, "buffer", 10_000, 1, 2, 5)),
		kgo.ProducerBatchCompression(codecs[episode.Pick(s, "compression", "snappy", "none", "none", "lz4")]),
		kgo.ProducerBatchMaxBytes(episode.Pick[int32](s, "batch-bytes", 1_000_012, 80_000)))
	if linger := episode.Pick(s, "linger", "usual", "0s", "2ms", "30ms"); linger != "usual" {
		d, _ := time.ParseDuration(linger)
		all = append(all, kgo.ProducerLinger(d))
	}
	if partitioner := partitioners[episode.Pick(s, "partitioner", "usual", "round-robin", "least-backup", "first")]; partitioner != nil {
		all = append(all, kgo.RecordPartitioner(partitioner()))
	}
	return all
}

func franzProducer(at kafkatest.Cluster, s episode.Setup) (episode.Producer, error) {
	all := franzBatching(s)
	p := episode.Producer{Concurrent: true, Once: true, Ordered: true, Retries: true, ByDesign: franzByDesign, Promises: episode.Promises{CloseAnytime: true, ClosesInOutage: true, Releases: true}}
	switch acks := episode.Pick(s, "acks", "idempotent", "all", "leader", "none"); acks {
	case "all", "leader", "none":
		required := map[string]kgo.Acks{"all": kgo.AllISRAcks(), "leader": kgo.LeaderAck(), "none": kgo.NoAck()}
		all = append(all, kgo.DisableIdempotentWrite(), kgo.RequiredAcks(required[acks]))
		p.Once, p.MayLose = false, acks == "none" || acks == "leader" && s.Failover
	}
	produce := (*kgo.Client).Produce
	switch episode.Pick(s, "limit", "none", "retries", "timeout", "bytes", "full-buffer") {
	case "full-buffer":
		produce, p.Retries = (*kgo.Client).TryProduce, false
	case "retries":
		all, p.Retries = append(all, kgo.RecordRetries(2)), false
	case "timeout":
		all, p.Retries, p.RetriesFor = append(all, kgo.RecordDeliveryTimeout(time.Second)), false, 900*time.Millisecond
	case "bytes": // a larger record is rejected
		all, p.Retries = append(all, kgo.MaxBufferedBytes(40)), false
	}
	c, err := kgo.NewClient(options(at, all...)...)
	if err != nil {
		return p, err
	}
	p.Flush, p.Close = c.Flush, c.Close
	p.Others = franzNeighbors(c, s)
	if !p.Retries {
		p.Others["abort-buffered"] = func(ctx context.Context) { _ = c.AbortBufferedRecords(ctx) }
	}
	if !p.Retries && p.RetriesFor == 0 && !p.Once && episode.Pick(s, "purges", false, true) {
		p.Ordered, p.Others["purge"] = false, func(context.Context) { c.PurgeTopicsFromClient(s.Topic) }
	}
	p.Send = func(ctx context.Context, value string) error {
		return c.ProduceSync(ctx, kgo.StringRecord(value)).FirstErr()
	}
	p.SendAsync = func(ctx context.Context, value string, done func(error)) {
		produce(c, ctx, kgo.StringRecord(value), func(_ *kgo.Record, err error) { done(err) })
	}
	return p, nil
}

// franzNeighbors are the calls of other users of the same client. They fail or give up, which must not affect the episode's topic.
func franzNeighbors(c *kgo.Client, s episode.Setup) episode.Calls {
	return episode.Calls{
		"refresh": func(context.Context) { c.ForceMetadataRefresh() },
		"missing-topic": func(ctx context.Context) {
			ctx, cancel := context.WithTimeout(ctx, 100*time.Millisecond)
			defer cancel()
			c.ProduceSync(ctx, &kgo.Record{Topic: s.Topic + "-missing"})
		},
		"impatient-requests": func(ctx context.Context) {
			for id := range 8 { // most of these brokers are unknown
				ctx, cancel := context.WithTimeout(ctx, 2*time.Millisecond)
				_, _ = c.Broker(id).Request(ctx, kmsg.NewPtrApiVersionsRequest())
				cancel()
			}
		},
	}
}

func franzTransactor(at kafkatest.Cluster, s episode.Setup) (episode.Producer, error) {
	limits := map[string][]kgo.Opt{"retries": {kgo.RecordRetries(2), kgo.RequestRetries(2)}, "timeout": {kgo.RecordDeliveryTimeout(time.Second)}}
	limit := episode.Pick(s, "limit", "none", "retries", "timeout")
	all := slices.Concat(franzBatching(s), limits[limit], []kgo.Opt{kgo.TransactionalID(s.Group)})
	if episode.Pick(s, "expires", false, true) { // the longest faults outlast a transaction
		all, limit = append(all, kgo.TransactionTimeout(300*time.Millisecond)), "expiry"
	}
	async, pace := episode.Pick(s, "async", false, true), episode.Pick(s, "pace", time.Millisecond, 15*time.Millisecond)
	p, err := kafkatest.Transactor(s, func() (kafkatest.Transactions, error) {
		c, err := kgo.NewClient(options(at, all...)...)
		if err != nil {
			return kafkatest.Transactions{}, err
		}
		var outcomes []chan error
		send := func(ctx context.Context, _ string, values ...string) error {
			outcomes = nil
			for _, v := range values {
				outcome := make(chan error, 1)
				outcomes = append(outcomes, outcome)
				c.Produce(ctx, kgo.StringRecord(v), func(_ *kgo.Record, err error) { outcome <- err })
				<-time.After(pace) // some are in flight when the transaction ends
			}
			return nil
		}
		if !async {
			send = sendWith(c)
		}
		return kafkatest.Transactions{Begin: c.BeginTransaction, Send: send, Close: c.Close, End: func(ctx context.Context, commit bool) (err error) {
			if !commit {
				err = c.AbortBufferedRecords(ctx)
			} else if err = c.Flush(ctx); err == nil {
				for _, outcome := range outcomes {
					err = errors.Join(err, <-outcome)
				}
			}
			if err != nil {
				return err
			}
			return c.EndTransaction(ctx, kgo.TransactionEndTry(commit))
		}}, nil
	})
	p.Releases, p.Retries, p.ByDesign = true, limit == "none", franzByDesign
	return p, err
}

func franzGroup(at kafkatest.Cluster, s episode.Setup) []kgo.Opt {
	balancers := map[string]func() kgo.GroupBalancer{
		"cooperative": kgo.CooperativeStickyBalancer, "sticky": kgo.StickyBalancer, "range": kgo.RangeBalancer, "round-robin": kgo.RoundRobinBalancer,
	}
	all := []kgo.Opt{kgo.ConsumerGroup(s.Group), kgo.Balancers(balancers[episode.Pick(s, "balancer", "cooperative", "sticky", "range", "round-robin")]())}
	if !s.Defaults {
		all = append(all, kgo.SessionTimeout(2*time.Second), kgo.RebalanceTimeout(2*time.Second), kgo.AutoCommitInterval(100*time.Millisecond),
			kgo.HeartbeatInterval(episode.Pick(s, "heartbeat", 200*time.Millisecond, 20*time.Millisecond, 700*time.Millisecond, 700*time.Millisecond, 200*time.Millisecond)))
	}
	if episode.Pick(s, "static", false, false, false, true) && !at.Before(2, 3) { // each member has its own addresses
		all = append(all, kgo.InstanceID(strings.ReplaceAll(at.Addresses[0], ":", "-")))
	}
	if episode.Pick(s, "block-rebalance", false, true) {
		all = append(all, kgo.BlockRebalanceOnPoll())
	}
	if episode.Pick(s, "slow-callbacks", false, true) {
		slow := func(context.Context, *kgo.Client, map[string][]int32) { <-time.After(20 * time.Millisecond) }
		all = append(all, kgo.OnPartitionsAssigned(slow), kgo.OnPartitionsLost(slow))
	}
	return all
}

func franzFetching(s episode.Setup) []kgo.Opt {
	fetches, wait := episode.Pick(s, "fetches", 100, 100, 1), episode.Pick(s, "fetch-wait", 800*time.Millisecond, 100*time.Millisecond, 800*time.Millisecond)
	if fetches == 1 { // each fetch of an idle broker delays the other one
		wait = 100 * time.Millisecond
	}
	all := append(franzTimers(s, kgo.FetchMaxWait(wait)), kgo.FetchMaxPartitionBytes(episode.Pick[int32](s, "fetch-bytes", 1<<20, 100)), kgo.MaxConcurrentFetches(fetches))
	if episode.Pick(s, "start", "earliest", "exact") == "exact" { // the client checks it against both ends of the partition
		all = append(all, kgo.ConsumeResetOffset(kgo.NewOffset().At(0)))
	}
	if episode.Pick(s, "read-committed", false, true) {
		all = append(all, kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	}
	if franzRefresh(s) < time.Second && episode.Pick(s, "regex", false, true) { // only a refresh finds a topic that was missing
		return append(all, kgo.ConsumeRegex(), kgo.ConsumeTopics("^"+regexp.QuoteMeta(s.Topic)+"$"))
	}
	if topics := episode.Pick(s, "topics", "one", "two", "differing"); topics == "two" || topics == "differing" && mrand.N(2) == 0 {
		return append(all, kgo.ConsumeTopics(s.Topic, s.IdleTopic))
	}
	return append(all, kgo.ConsumeTopics(s.Topic))
}

// franzSession commits its offsets in transactions.
func franzSession(at kafkatest.Cluster, s episode.Setup, app episode.Application, limit int) (episode.Consumer, error) {
	session, err := kgo.NewGroupTransactSession(options(at, slices.Concat(franzFetching(s), franzGroup(at, s), []kgo.Opt{
		kgo.TransactionalID(rand.Text()), kgo.TransactionTimeout(3 * time.Second), kgo.RequireStableFetchOffsets(), //nolint:staticcheck // Old releases need it.
	})...)...)
	if err != nil {
		return episode.Consumer{}, err
	}
	produces := episode.Pick(s, "output", false, true)
	run := func(ctx context.Context) error {
		for ctx.Err() == nil {
			fetches := session.PollRecords(ctx, limit)
			app.ByDesign(fetches.Err())
			records := fetches.Records()
			err := session.Begin()
			if err == nil {
				failed := slices.ContainsFunc(records, func(r *kgo.Record) bool { return app.Handle(string(r.Value)) != nil })
				if produces && !failed && len(records) > 0 {
					err = session.ProduceSync(ctx, &kgo.Record{Topic: s.OutputTopic}).FirstErr()
					app.ByDesign(err)
				}
				_, err = session.End(ctx, kgo.TransactionEndTry(!failed && err == nil))
			}
			if session.Client().AllowRebalance(); err != nil {
				return err
			}
		}
		return ctx.Err()
	}
	return episode.Consumer{
		Run: run, Close: session.Client().CloseAllowingRebalance, Redelivers: true, Ordered: true, Discovers: franzRefresh(s) < time.Second, Promises: episode.Promises{Releases: true},
	}, nil
}

func franzConsumer(at kafkatest.Cluster, s episode.Setup, app episode.Application) (episode.Consumer, error) {
	all := franzFetching(s)
	commits, limit := episode.Pick(s, "commits", "auto", "marks", "marks", "manual", "no-group", "transactions"), episode.Pick(s, "poll", 0, 1, 4)
	if commits == "transactions" {
		return franzSession(at, s, app, 16*limit) // a transaction for each record would take too long
	}
	if commits != "no-group" {
		all = slices.Concat(all, franzGroup(at, s), map[string][]kgo.Opt{"marks": {kgo.AutoCommitMarks()}, "manual": {kgo.DisableAutoCommit()}}[commits])
	}
	var polled atomic.Bool
	blocks := commits != "no-group" && episode.Pick(s, "block-rebalance", false, true)
	if blocks {
		all = append(all, kgo.OnPartitionsRevoked(func(ctx context.Context, c *kgo.Client, _ map[string][]int32) {
			if polled.Load() {
				app.Error(errors.New("partitions are revoked between a poll and AllowRebalance"))
			}
			_ = c.CommitMarkedOffsets(ctx) // the next owner repeats the records
		}))
	}
	c, err := kgo.NewClient(options(at, all...)...)
	if err != nil {
		return episode.Consumer{}, err
	}
	consumer := episode.Consumer{
		Close: c.CloseAllowingRebalance, Redelivers: true, Ordered: true, Discovers: franzRefresh(s) < time.Second, Reader: commits == "no-group",
		Promises: episode.Promises{CloseAnytime: true, ClosesInOutage: true, Cancels: true, Releases: true},
		Pause:    func() { c.PauseFetchTopics(s.Topic) }, Resume: func() { c.ResumeFetchTopics(s.Topic) },
		Others: franzNeighbors(c, s), StaysPaused: true,
	}
	consumer.Others["rebalance"] = func(context.Context) { c.ForceRebalance() }
	if !consumer.Reader { // a reader would begin again
		consumer.Others["resubscribe"] = func(context.Context) { c.PurgeTopicsFromClient(s.Topic); c.AddConsumeTopics(s.Topic) }
	}
	if episode.Pick(s, "leave-first", false, true) {
		consumer.Close = func() { c.AllowRebalance(); c.LeaveGroup(); c.CloseAllowingRebalance() }
	}
	if episode.Pick(s, "pause", "topic", "partition") == "partition" {
		first := map[string][]int32{s.Topic: {0}}
		consumer.StaysPaused = false
		consumer.Pause, consumer.Resume = func() { c.PauseFetchPartitions(first) }, func() { c.ResumeFetchPartitions(first) }
	}
	timeout := episode.Pick(s, "poll-timeout", time.Hour, 5*time.Millisecond)
	consumer.Run = func(ctx context.Context) error {
		for ctx.Err() == nil {
			poll, cancel := context.WithTimeout(ctx, timeout)
			fetches := c.PollRecords(poll, limit)
			cancel()
			if fetches.IsClientClosed() {
				return kgo.ErrClientClosed
			}
			if polled.Store(len(fetches) > 0); blocks {
				<-time.After(5 * time.Millisecond) // the application flushes its output
			}
			fetches.EachError(func(_ string, _ int32, err error) {
				switch {
				case errors.Is(err, context.DeadlineExceeded):
				case franzByDesign(err):
					app.ByDesign(err)
				default:
					app.Error(err)
				}
			})
			for _, r := range fetches.Records() {
				for app.Handle(string(r.Value)) != nil { // The handler takes its time.
				}
				c.MarkCommitRecords(r)
			}
			if commits == "manual" && fetches.NumRecords() > 0 {
				app.ByDesign(c.CommitRecords(ctx, fetches.Records()...)) // the next one makes up for an error
			}
			polled.Store(false)
			c.AllowRebalance()
		}
		return ctx.Err()
	}
	if commits == "marks" {
		consumer.Commit = c.CommitMarkedOffsets
		consumer.CommitAsync = func(done func(error)) {
			c.CommitOffsets(context.Background(), c.MarkedOffsets(), func(_ *kgo.Client, _ *kmsg.OffsetCommitRequest, _ *kmsg.OffsetCommitResponse, err error) { done(err) })
		}
	}
	return consumer, nil
}

// franzByDesign reports whether the client has lost its place in the group, or takes a connection that is closed before
// its first response for a sign of wrong settings. Old releases have no type for that error.
func franzByDesign(err error) bool {
	return strings.Contains(err.Error(), "broker closed the connection immediately") ||
		slices.ContainsFunc([]error{context.Canceled, kgo.ErrAborting, kerr.UnknownMemberID, kerr.IllegalGeneration}, func(target error) bool { return errors.Is(err, target) })
}

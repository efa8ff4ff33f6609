package kafkatest_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/brokerfault/brokerfault/testenv/episode"
	"github.com/brokerfault/brokerfault/testenv/kafkatest"
)

func TestFranzGoExplore(t *testing.T) {
	startsBrokers(t)
	kafkatest.Explore(t, franzWithAPI(), "producer_start.warm-up_0ms.produce.response-lost.x1_1ms.send.a.x3_hit0ms.flush.b")
}

func franzWithAPI() kafkatest.Client {
	return kafkatest.Client{Client: franzGo, Strict: true, API: episode.API[kafkatest.Cluster]{
		Producer: franzProducer, Transactor: franzTransactor, Consumer: franzConsumer,
	}}
}

// franzOptions adds those that all kinds of clients have.
func franzOptions(at kafkatest.Cluster, s episode.Setup, more ...kgo.Opt) []kgo.Opt {
	all := append(options(at, more...), kgo.SeedBrokers(at.Addresses[:episode.Pick(s, "seeds", len(at.Addresses), 1)]...))
	if episode.Pick(s, "idle-timeout", "usual", "1s") == "1s" {
		all = append(all, kgo.ConnIdleTimeout(time.Second))
	}
	return all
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
		inFlight := episode.Pick(s, "in-flight", 1, 5)
		all, p.Ordered = append(all, kgo.MaxProduceRequestsInflightPerBroker(inFlight)), inFlight == 1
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
	c, err := kgo.NewClient(franzOptions(at, s, all...)...)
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
		"admin": func(ctx context.Context) { // the client divides these among the leaders and coordinators
			ctx, cancel := context.WithTimeout(ctx, 500*time.Millisecond)
			defer cancel()
			newest := []kmsg.ListOffsetsRequestTopicPartition{{CurrentLeaderEpoch: -1, Timestamp: -1}, {Partition: 1, CurrentLeaderEpoch: -1, Timestamp: -1}}
			c.RequestSharded(ctx, &kmsg.ListOffsetsRequest{ReplicaID: -1, Topics: []kmsg.ListOffsetsRequestTopic{{Topic: s.Topic, Partitions: newest}}})
			c.RequestSharded(ctx, &kmsg.DescribeGroupsRequest{Groups: []string{s.Group}})
			_ = c.Ping(ctx)
		},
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
		c, err := kgo.NewClient(franzOptions(at, s, all...)...)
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

// franzByDesign reports whether the client has lost its place in the group or waits for its former one to expire, has given up dialing a broker,
// or takes a connection that is closed before its first response for a sign of wrong settings. Old releases have no types for those errors.
func franzByDesign(err error) bool {
	mentions := func(text string) bool { return strings.Contains(err.Error(), text) }
	return slices.ContainsFunc([]string{"broker closed the connection immediately", "unable to dial", "UNRELEASED_INSTANCE_ID"}, mentions) ||
		slices.ContainsFunc([]error{context.Canceled, kgo.ErrAborting, kerr.UnknownMemberID, kerr.IllegalGeneration}, func(target error) bool { return errors.Is(err, target) })
}

package kafkaclients

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/segmentio/kafka-go"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/episode"
	"github.com/brokerfault/brokerfault/testenv/kafkatest"
)

func TestKafkaGoExplore(t *testing.T) {
	kafkatest.Explore(t, kafkaGoWithAPI(), "producer_start.warm-up_0ms.produce.response-lost.x1_1ms.send.a.x3")
}

func kafkaGoWithAPI() kafkatest.Client {
	return kafkatest.Client{Client: kafkaGoClient, Strict: true, API: episode.API[kafkatest.Cluster]{
		Producer: kafkaGoProducer, Consumer: kafkaGoConsumer,
		KnownBad: []testenv.Combination{{
			Client: "v0.4.51", Check: "producer/closes", Fails: `^Close does not return from kafka-go\.\(\*Writer\)\.Close.*_close=anytime.*\.close`, Open: unreported,
			Evidence: "a WriteMessages that is under way starts a partition's writer after Close has stopped all of them, and Close waits for it",
			Helps:    "call Close only after all calls of WriteMessages have returned",
		}, {
			Client: "v0.4.51", Check: "calls/complete", Fails: `^Commit does not return from kafka-go\.\(\*Reader\)\.CommitMessages.*ms\.(close|leave)`, Open: unreported,
			Evidence: "a CommitMessages during or after Close may queue its request, and then waits for a loop that has ended",
			Helps:    "pass CommitMessages a context that ends when the reader is closed",
		}, kafkaGoUnassigned("consumer/resumes"), kafkaGoUnassigned("consumer/complete")},
	}}
}

func kafkaGoUnassigned(check string) testenv.Combination {
	return testenv.Combination{
		Client: "v0.4.51", Check: check, Fails: `\.metadata\.(unknown-topic-or-partition|empty)`, Open: "https://github.com/segmentio/kafka-go/issues/800",
		Evidence: "a group's leader that is told that the topic is unknown assigns no partitions, and nothing starts another rebalance",
	}
}

func kafkaGoTimeout(s episode.Setup) time.Duration {
	return episode.Pick(s, "timeouts", time.Second, time.Minute)
}

func kafkaGoProducer(at kafkatest.Cluster, s episode.Setup) (episode.Producer, error) {
	transport := &kafka.Transport{}
	w := &kafka.Writer{
		Addr: kafka.TCP(at.Addresses...), Topic: s.Topic, Transport: transport, ErrorLogger: kafkaGoLog(at),
		RequiredAcks: map[string]kafka.RequiredAcks{"leader": kafka.RequireOne, "all": kafka.RequireAll}[episode.Pick(s, "acks", "all", "leader", "none")],
		Compression:  map[string]kafka.Compression{"snappy": kafka.Snappy, "lz4": kafka.Lz4}[episode.Pick(s, "compression", "none", "snappy", "lz4")],
		BatchSize:    episode.Pick(s, "batch", 100, 1, 3), MaxAttempts: episode.Pick(s, "attempts", 10, 2), Async: episode.Pick(s, "async", false, true),
		BatchBytes: episode.Pick[int64](s, "batch-bytes", 1<<20, 80_000),
		Balancer:   map[string]kafka.Balancer{"least-bytes": &kafka.LeastBytes{}, "first": kafka.BalancerFunc(func(kafka.Message, ...int) int { return 0 })}[episode.Pick(s, "partitioner", "round-robin", "least-bytes", "first")],
	}
	if !s.Defaults {
		w.BatchTimeout, w.ReadTimeout, w.WriteTimeout = episode.Pick(s, "linger", 2*time.Millisecond, 30*time.Millisecond), kafkaGoTimeout(s), kafkaGoTimeout(s)
		transport.DialTimeout, transport.MetadataTTL = time.Second, episode.Pick(s, "refresh", 300*time.Millisecond, 30*time.Millisecond, 2*time.Second)
		transport.IdleTimeout = episode.Pick(s, "idle-timeout", 30*time.Second, 5*time.Millisecond)
		setField(w, "WriteBackoffMin", 5*time.Millisecond)
		setField(w, "WriteBackoffMax", 20*time.Millisecond)
		setField(transport, "MetadataTopics", []string{s.Topic})
	}
	p := episode.Producer{
		Close:      func() { _ = w.Close(); transport.CloseIdleConnections() },
		Others:     episode.Calls{"stats": func(context.Context) { w.Stats() }, "close-idle": func(context.Context) { transport.CloseIdleConnections() }},
		Concurrent: true, Ordered: true, MayLose: w.RequiredAcks == kafka.RequireNone || w.RequiredAcks == kafka.RequireOne && s.Failover,
		// Sends that race with Close have an open bug, which would hide those of any other Close.
		Promises: episode.Promises{CloseAnytime: episode.Pick(s, "close", "last", "anytime") == "anytime", ClosesInOutage: true, Cancels: true, Releases: true},
	}
	if p.CloseAnytime { // a send that is under way opens the transport again
		p.Retains = []string{"kafka-go.(*connPool)", "kafka-go.(*conn)"}
	}
	if !w.Async {
		p.Send = func(ctx context.Context, value string) error {
			return w.WriteMessages(ctx, kafka.Message{Value: []byte(value)})
		}
		return p, nil
	}
	var callbacks sync.Map
	w.Completion = func(messages []kafka.Message, err error) {
		for _, m := range messages {
			done, _ := callbacks.Load(string(m.Value))
			done.(func(error))(err)
		}
	}
	p.SendAsync = func(ctx context.Context, value string, done func(error)) {
		callbacks.Store(value, done)
		if err := w.WriteMessages(ctx, kafka.Message{Value: []byte(value)}); err != nil {
			done(err)
		}
	}
	return p, nil
}

func kafkaGoFetching(at kafkatest.Cluster, s episode.Setup) kafka.ReaderConfig {
	c := kafka.ReaderConfig{
		Brokers: at.Addresses, Topic: s.Topic, StartOffset: kafka.FirstOffset, ErrorLogger: kafkaGoLog(at), Dialer: kafka.DefaultDialer,
		QueueCapacity: episode.Pick(s, "queue", 100, 1), MaxBytes: episode.Pick(s, "fetch-bytes", 1_000_000, 200), MaxAttempts: episode.Pick(s, "attempts", 3, 1, 10),
	}
	if episode.Pick(s, "read-committed", false, true) {
		c.IsolationLevel = kafka.ReadCommitted
	}
	if !s.Defaults {
		c.Dialer = &kafka.Dialer{Timeout: time.Second}
		c.MaxWait, c.ReadBackoffMin, c.ReadBackoffMax = 500*time.Millisecond, 5*time.Millisecond, episode.Pick(s, "backoff", 20*time.Millisecond, time.Second)
		setField(&c, "ReadBatchTimeout", kafkaGoTimeout(s))
	}
	return c
}

var kafkaGoReaderPromises = episode.Promises{CloseAnytime: true, ClosesInOutage: true, Cancels: true, Releases: true}

func kafkaGoConsumer(at kafkatest.Cluster, s episode.Setup, app episode.Application) (episode.Consumer, error) {
	c := kafkaGoFetching(at, s)
	if episode.Pick(s, "api", "group", "group", "partitions") == "partitions" {
		return kafkaGoPartitions(c, s, app)
	}
	c.GroupID, c.CommitInterval = s.Group, episode.Pick(s, "commit-interval", 0, 30*time.Millisecond, 500*time.Millisecond)
	if episode.Pick(s, "balancer", "range", "round-robin") == "round-robin" {
		c.GroupBalancers = []kafka.GroupBalancer{kafka.RoundRobinGroupBalancer{}}
	}
	if topics := episode.Pick(s, "topics", "one", "two", "differing"); topics == "two" || topics == "differing" && rand.N(2) == 0 {
		setField(&c, "GroupTopics", []string{s.Topic, s.IdleTopic})
	}
	if !s.Defaults {
		c.SessionTimeout, c.RebalanceTimeout, c.JoinGroupBackoff = 2*time.Second, 2*time.Second, c.ReadBackoffMax
		c.HeartbeatInterval = episode.Pick(s, "heartbeat", 200*time.Millisecond, 20*time.Millisecond, 700*time.Millisecond)
	}
	// The watcher is rare, because it has an open busy loop, which ends the process.
	c.WatchPartitionChanges, c.PartitionWatchInterval = episode.Pick(s, "watch", false, false, false, false, true), 300*time.Millisecond
	r := kafka.NewReader(c)
	var handled atomic.Pointer[kafka.Message]
	return episode.Consumer{
		Run: func(ctx context.Context) error {
			return kafkaGoLoop(ctx, r, app, func(m kafka.Message) {
				handled.Store(&m)
				app.ByDesign(r.CommitMessages(ctx, m)) // the next one makes up for an error
			})
		},
		Commit: func(ctx context.Context) error {
			if m := handled.Load(); m != nil {
				return r.CommitMessages(ctx, *m)
			}
			return nil
		},
		Others: episode.Calls{"stats": func(context.Context) { r.Stats() }},
		Close:  func() { _ = r.Close() }, Redelivers: true, Ordered: true, Promises: kafkaGoReaderPromises,
	}, nil
}

// kafkaGoPartitions reads all partitions without a group.
func kafkaGoPartitions(c kafka.ReaderConfig, s episode.Setup, app episode.Application) (episode.Consumer, error) {
	partitions, err := c.Dialer.LookupPartitions(context.Background(), "tcp", c.Brokers[0], c.Topic)
	if err != nil || len(partitions) == 0 {
		return episode.Consumer{}, errors.Join(errors.New("no partitions are known"), err)
	}
	c.ReadLagInterval = episode.Pick(s, "lag-interval", time.Minute, 200*time.Millisecond)
	var readers []*kafka.Reader
	for _, p := range partitions {
		c.Partition = p.ID
		readers = append(readers, kafka.NewReader(c))
	}
	each := func(f func(*kafka.Reader)) {
		var all sync.WaitGroup
		defer all.Wait()
		for _, r := range readers {
			all.Go(func() { f(r) })
		}
	}
	return episode.Consumer{
		Run: func(ctx context.Context) error {
			each(func(r *kafka.Reader) { _ = kafkaGoLoop(ctx, r, app, func(kafka.Message) {}) }) // it ends only with the context
			return ctx.Err()
		},
		Others: episode.Calls{"lag": func(ctx context.Context) { _, _ = readers[0].ReadLag(ctx) }},
		Close:  func() { each(func(r *kafka.Reader) { _ = r.Close() }) }, Ordered: true, Reader: true, Promises: kafkaGoReaderPromises,
	}, nil
}

// kafkaGoLoop handles records until the context ends.
func kafkaGoLoop(ctx context.Context, r *kafka.Reader, app episode.Application, handled func(kafka.Message)) error {
	for ctx.Err() == nil {
		m, err := r.FetchMessage(ctx)
		if app.ByDesign(err); err != nil {
			pause(ctx, 5*time.Millisecond)
			continue
		}
		for app.Handle(string(m.Value)) != nil { // The handler takes its time.
		}
		handled(m)
	}
	return ctx.Err()
}

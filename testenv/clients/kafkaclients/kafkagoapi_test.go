package kafkaclients

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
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
	api := episode.Pick(s, "api", "writer", "writer", "writer", "new-writer", "conn")
	if api == "conn" {
		return kafkaGoConnProducer(at, s), nil
	}
	w := &kafka.Writer{Addr: kafka.TCP(at.Addresses...), Topic: s.Topic, Transport: &kafka.Transport{}}
	if api == "new-writer" {
		w = kafka.NewWriter(kafka.WriterConfig{Brokers: at.Addresses, Topic: s.Topic})
	}
	transport := w.Transport.(*kafka.Transport)
	w.RequiredAcks = map[string]kafka.RequiredAcks{"leader": kafka.RequireOne, "all": kafka.RequireAll}[episode.Pick(s, "acks", "all", "leader", "none")]
	w.Compression = map[string]kafka.Compression{"snappy": kafka.Snappy, "lz4": kafka.Lz4}[episode.Pick(s, "compression", "none", "snappy", "lz4")]
	w.BatchSize, w.BatchBytes = episode.Pick(s, "batch", 100, 1, 3), episode.Pick[int64](s, "batch-bytes", 1<<20, 80_000)
	w.MaxAttempts, w.Async, w.ErrorLogger = episode.Pick(s, "attempts", 10, 2), episode.Pick(s, "async", false, true), kafkaGoLog(at)
	w.Balancer = map[string]kafka.Balancer{
		"least-bytes": &kafka.LeastBytes{}, "first": kafka.BalancerFunc(func(kafka.Message, ...int) int { return 0 }), "hash": &kafka.Hash{},
	}[episode.Pick(s, "partitioner", "round-robin", "least-bytes", "first", "hash")]
	topic := ""
	// Early releases reject a Writer without a topic, even if it has nothing to write.
	if episode.Pick(s, "topic-in", "writer", "message") == "message" && (&kafka.Writer{Addr: w.Addr}).WriteMessages(context.Background()) == nil {
		w.Topic, topic = "", s.Topic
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
	if api == "new-writer" { // it closes its transport
		p.Close = func() { _ = w.Close() }
	}
	write := func(ctx context.Context, values ...string) error {
		return w.WriteMessages(ctx, kafkaGoMessages(s, topic, values)...)
	}
	if !w.Async {
		kafkaGoSetSend(&p, s, write)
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
		if err := write(ctx, value); err != nil {
			done(err)
		}
	}
	return p, nil
}

func kafkaGoMessages(s episode.Setup, topic string, values []string) []kafka.Message {
	messages := make([]kafka.Message, len(values))
	for i, v := range values {
		if messages[i] = (kafka.Message{Topic: topic, Value: []byte(v)}); episode.Pick(s, "keys", false, true) {
			messages[i].Key, messages[i].Headers = fmt.Append(nil, rand.N(8)), []kafka.Header{{Key: "trace", Value: []byte("1")}}
		}
	}
	return messages
}

// kafkaGoSetSend makes a producer write one record in each call, or several.
func kafkaGoSetSend(p *episode.Producer, s episode.Setup, write func(context.Context, ...string) error) {
	p.Send = func(ctx context.Context, value string) error { return write(ctx, value) }
	if episode.Pick(s, "records", "one", "several") == "several" {
		p.Cancels = false // a batch has the context of its first record
		p.Send = inBatches(func(ctx context.Context, values ...string) []error {
			var each kafka.WriteErrors
			if err := write(ctx, values...); !errors.As(err, &each) {
				return slices.Repeat([]error{err}, len(values))
			}
			return each
		})
	}
}

// kafkaGoDial connects to the leader of a partition. Only the context limits the lookup.
func kafkaGoDial(ctx context.Context, brokers []string, topic string, partition int) (*kafka.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	return kafka.DialLeader(ctx, "tcp", brokers[rand.N(len(brokers))], topic, partition)
}

// kafkaGoConnProducer writes to the first partition, and replaces its connection after an error.
func kafkaGoConnProducer(at kafkatest.Cluster, s episode.Setup) episode.Producer {
	var mu sync.Mutex // concurrent requests have an open busy loop, which ends the process
	var conn *kafka.Conn
	p := episode.Producer{Concurrent: true, Promises: episode.Promises{ClosesInOutage: true, Releases: true}}
	p.Close = func() {
		if conn != nil {
			_, conn = conn.Close(), nil
		}
	}
	kafkaGoSetSend(&p, s, func(ctx context.Context, values ...string) (err error) {
		mu.Lock()
		defer mu.Unlock()
		if conn == nil {
			if conn, err = kafkaGoDial(ctx, at.Addresses, s.Topic, 0); err != nil {
				return err
			}
		}
		_ = conn.SetDeadline(time.Now().Add(kafkaGoTimeout(s))) // it cannot fail
		if _, err = conn.WriteMessages(kafkaGoMessages(s, "", values)...); err != nil {
			p.Close()
		}
		return err
	})
	return p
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
	api := episode.Pick(s, "api", "group", "group", "group", "generations", "generations", "partitions", "conns")
	if api == "partitions" || api == "conns" {
		return kafkaGoPartitions(c, s, app, api == "conns")
	}
	if episode.Pick(s, "balancer", "range", "round-robin") == "round-robin" {
		c.GroupBalancers = []kafka.GroupBalancer{kafka.RoundRobinGroupBalancer{}}
	}
	topics := []string{s.Topic}
	if choice := episode.Pick(s, "topics", "one", "two", "differing"); choice == "two" || choice == "differing" && rand.N(2) == 0 {
		topics = append(topics, s.IdleTopic)
	}
	if !s.Defaults {
		c.SessionTimeout, c.RebalanceTimeout, c.JoinGroupBackoff = 2*time.Second, 2*time.Second, c.ReadBackoffMax
		c.HeartbeatInterval = episode.Pick(s, "heartbeat", 200*time.Millisecond, 20*time.Millisecond, 700*time.Millisecond)
	}
	// The watcher is rare, because it has an open busy loop, which ends the process.
	c.WatchPartitionChanges, c.PartitionWatchInterval = episode.Pick(s, "watch", false, false, false, false, true), 300*time.Millisecond
	if api == "generations" {
		return kafkaGoGenerations(c, topics, s, app)
	}
	if len(topics) > 1 {
		setField(&c, "GroupTopics", topics)
	}
	c.GroupID, c.CommitInterval = s.Group, episode.Pick(s, "commit-interval", 0, 30*time.Millisecond, 500*time.Millisecond)
	r := kafka.NewReader(c)
	var handled atomic.Pointer[kafka.Message]
	return episode.Consumer{
		Run: func(ctx context.Context) error {
			return kafkaGoLoop(ctx, r, s, app, func(records []kafka.Message) {
				handled.Store(&records[len(records)-1])
				app.ByDesign(r.CommitMessages(ctx, records...)) // the next one makes up for an error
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

// kafkaGoGenerations starts a Reader for each partition that a ConsumerGroup is assigned.
func kafkaGoGenerations(c kafka.ReaderConfig, topics []string, s episode.Setup, app episode.Application) (episode.Consumer, error) {
	g, err := kafka.NewConsumerGroup(kafka.ConsumerGroupConfig{
		ID: s.Group, Brokers: c.Brokers, Dialer: c.Dialer, Topics: topics, GroupBalancers: c.GroupBalancers, StartOffset: c.StartOffset, ErrorLogger: c.ErrorLogger,
		HeartbeatInterval: c.HeartbeatInterval, SessionTimeout: c.SessionTimeout, RebalanceTimeout: c.RebalanceTimeout, JoinGroupBackoff: c.JoinGroupBackoff,
		WatchPartitionChanges: c.WatchPartitionChanges, PartitionWatchInterval: c.PartitionWatchInterval,
	})
	var committing sync.Mutex // concurrent requests have the busy loop of the watcher
	read := func(ctx context.Context, generation *kafka.Generation, assigned kafka.PartitionAssignment) {
		c := c
		c.Partition = assigned.ID
		r := kafka.NewReader(c)
		defer r.Close()
		app.Error(r.SetOffset(assigned.Offset))
		_ = kafkaGoLoop(ctx, r, s, app, func(records []kafka.Message) { // it ends only with the generation
			committing.Lock()
			defer committing.Unlock()
			app.ByDesign(generation.CommitOffsets(map[string]map[int]int64{s.Topic: {assigned.ID: records[len(records)-1].Offset + 1}}))
		})
	}
	run := func(ctx context.Context) error {
		for {
			generation, err := g.Next(ctx)
			if ctx.Err() != nil || errors.Is(err, kafka.ErrGroupClosed) {
				return err
			}
			if app.ByDesign(err); err == nil {
				for _, assigned := range generation.Assignments[s.Topic] {
					generation.Start(func(ctx context.Context) { read(ctx, generation, assigned) })
				}
			}
		}
	}
	return episode.Consumer{Run: run, Close: func() { _ = g.Close() }, Redelivers: true, Ordered: true, Drains: true, Promises: kafkaGoReaderPromises}, err
}

// kafkaGoPartitions reads all partitions without a group, each with a Reader or with a Conn.
func kafkaGoPartitions(c kafka.ReaderConfig, s episode.Setup, app episode.Application, conns bool) (episode.Consumer, error) {
	partitions, err := c.Dialer.LookupPartitions(context.Background(), "tcp", c.Brokers[0], c.Topic)
	if err != nil || len(partitions) == 0 {
		return episode.Consumer{}, errors.Join(errors.New("no partitions are known"), err)
	}
	if conns {
		return kafkaGoConns(c, partitions, app), nil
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
			each(func(r *kafka.Reader) { _ = kafkaGoLoop(ctx, r, s, app, func([]kafka.Message) {}) }) // it ends only with the context
			return ctx.Err()
		},
		Others: episode.Calls{"lag": func(ctx context.Context) { _, _ = readers[0].ReadLag(ctx) }},
		Close:  func() { each(func(r *kafka.Reader) { _ = r.Close() }) }, Ordered: true, Reader: true, Promises: kafkaGoReaderPromises,
	}, nil
}

// kafkaGoConns reads batches, and replaces a partition's connection after an error.
func kafkaGoConns(c kafka.ReaderConfig, partitions []kafka.Partition, app episode.Application) episode.Consumer {
	read := func(ctx context.Context, partition int, next *int64) error {
		conn, err := kafkaGoDial(ctx, c.Brokers, c.Topic, partition)
		if err != nil {
			return err
		}
		defer conn.Close()
		defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
		const timeout = 1500 * time.Millisecond // the broker waits for records until a second is left
		if err = conn.SetDeadline(time.Now().Add(timeout)); *next > 0 {
			if _, err := conn.Seek(*next, kafka.SeekAbsolute); err != nil {
				return err
			}
		}
		for ctx.Err() == nil && (err == nil || errors.Is(err, kafka.RequestTimedOut)) { // that is how an empty batch ends
			_ = conn.SetDeadline(time.Now().Add(timeout)) // it cannot fail
			batch := conn.ReadBatch(1, c.MaxBytes)
			for m, err := batch.ReadMessage(); err == nil && ctx.Err() == nil; m, err = batch.ReadMessage() {
				_, *next = app.Handle(string(m.Value)), m.Offset+1 // it fails only with Redelivers
			}
			err = batch.Close()
		}
		return err
	}
	run := func(ctx context.Context) error {
		var all sync.WaitGroup
		for _, p := range partitions {
			all.Go(func() {
				for next := int64(0); ctx.Err() == nil; pause(ctx, 20*time.Millisecond) {
					app.ByDesign(read(ctx, p.ID, &next))
				}
			})
		}
		all.Wait()
		return ctx.Err()
	}
	return episode.Consumer{Run: run, Close: func() {}, Ordered: true, Reader: true, Promises: episode.Promises{ClosesInOutage: true, Releases: true}}
}

// kafkaGoLoop handles records until the context ends. It passes each to handled or, if fetches have a deadline,
// collects several until one expires.
func kafkaGoLoop(ctx context.Context, r *kafka.Reader, s episode.Setup, app episode.Application, handled func([]kafka.Message)) error {
	deadline := episode.Pick(s, "fetch-deadline", 0, 0, 2*time.Millisecond, 50*time.Millisecond)
	var records []kafka.Message
	for ctx.Err() == nil {
		fetch, cancel := ctx, func() {}
		if deadline > 0 {
			fetch, cancel = context.WithTimeout(ctx, deadline)
		}
		m, err := r.FetchMessage(fetch)
		if err == nil {
			for app.Handle(string(m.Value)) != nil { // The handler takes its time.
			}
			records = append(records, m)
		} else if fetch.Err() == nil {
			app.ByDesign(err)
			pause(ctx, 5*time.Millisecond)
		}
		if cancel(); len(records) > 0 && (deadline == 0 || err != nil || len(records) == 5) {
			handled(records)
			records = nil
		}
	}
	return ctx.Err()
}

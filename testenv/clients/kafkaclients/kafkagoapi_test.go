package kafkaclients

import (
	"context"
	"sync"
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
		}, kafkaGoUnassigned("consumer/resumes"), kafkaGoUnassigned("consumer/complete")},
	}}
}

func kafkaGoUnassigned(check string) testenv.Combination {
	return testenv.Combination{
		Client: "v0.4.51", Check: check, Fails: `\.metadata\.(unknown-topic-or-partition|empty)`, Open: "https://github.com/segmentio/kafka-go/issues/800",
		Evidence: "a group's leader that is told that the topic is unknown assigns no partitions, and nothing starts another rebalance",
	}
}

func kafkaGoProducer(at kafkatest.Cluster, s episode.Setup) (episode.Producer, error) {
	transport := &kafka.Transport{}
	w := &kafka.Writer{
		Addr: kafka.TCP(at.Addresses...), Topic: s.Topic, Transport: transport, ErrorLogger: kafkaGoLog(at),
		RequiredAcks: map[string]kafka.RequiredAcks{"leader": kafka.RequireOne, "all": kafka.RequireAll}[episode.Pick(s, "acks", "all", "leader", "none")],
		Compression:  map[string]kafka.Compression{"snappy": kafka.Snappy, "lz4": kafka.Lz4}[episode.Pick(s, "compression", "none", "snappy", "lz4")],
		BatchSize:    episode.Pick(s, "batch", 100, 1, 3), MaxAttempts: episode.Pick(s, "attempts", 10, 2), Async: episode.Pick(s, "async", false, true),
	}
	if !s.Defaults {
		w.BatchTimeout, w.ReadTimeout, w.WriteTimeout = episode.Pick(s, "linger", 2*time.Millisecond, 30*time.Millisecond), time.Second, time.Second
		transport.DialTimeout, transport.MetadataTTL = time.Second, episode.Pick(s, "refresh", 300*time.Millisecond, 30*time.Millisecond)
		setField(w, "WriteBackoffMin", 5*time.Millisecond)
		setField(w, "WriteBackoffMax", 20*time.Millisecond)
		setField(transport, "MetadataTopics", []string{s.Topic})
	}
	p := episode.Producer{
		Close:      func() { _ = w.Close(); transport.CloseIdleConnections() },
		Concurrent: true, MayLose: w.RequiredAcks == kafka.RequireNone || w.RequiredAcks == kafka.RequireOne && s.Failover,
		// Sends that race with Close have an open bug, which would hide those of any other Close.
		Promises: episode.Promises{CloseAnytime: episode.Pick(s, "close", "last", "anytime") == "anytime", Releases: true},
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

func kafkaGoConsumer(at kafkatest.Cluster, s episode.Setup, app episode.Application) (episode.Consumer, error) {
	c := kafka.ReaderConfig{
		Brokers: at.Addresses, GroupID: s.Group, Topic: s.Topic, StartOffset: kafka.FirstOffset, ErrorLogger: kafkaGoLog(at),
		QueueCapacity: episode.Pick(s, "queue", 100, 1), MaxBytes: episode.Pick(s, "fetch-bytes", 1_000_000, 200),
		CommitInterval: episode.Pick(s, "commit-interval", 0, 30*time.Millisecond),
	}
	if episode.Pick(s, "balancer", "range", "round-robin") == "round-robin" {
		c.GroupBalancers = []kafka.GroupBalancer{kafka.RoundRobinGroupBalancer{}}
	}
	if !s.Defaults {
		c.Dialer = &kafka.Dialer{Timeout: time.Second}
		c.SessionTimeout, c.RebalanceTimeout, c.HeartbeatInterval, c.JoinGroupBackoff = 2*time.Second, 2*time.Second, 200*time.Millisecond, 20*time.Millisecond
		c.MaxWait, c.ReadBackoffMin, c.ReadBackoffMax = 500*time.Millisecond, 5*time.Millisecond, 20*time.Millisecond
		setField(&c, "ReadBatchTimeout", time.Second)
	}
	// The watcher is rare, because it has an open busy loop, which ends the process.
	c.WatchPartitionChanges, c.PartitionWatchInterval = episode.Pick(s, "watch", false, false, false, false, true), 300*time.Millisecond
	r := kafka.NewReader(c)
	return episode.Consumer{
		Run: func(ctx context.Context) error {
			for ctx.Err() == nil {
				m, err := r.FetchMessage(ctx)
				if app.ByDesign(err); err != nil {
					pause(ctx, 5*time.Millisecond)
					continue
				}
				for app.Handle(string(m.Value)) != nil { // The handler takes its time.
				}
				app.ByDesign(r.CommitMessages(ctx, m)) // the next one makes up for an error
			}
			return ctx.Err()
		},
		Close: func() { _ = r.Close() }, Redelivers: true, Ordered: true, Promises: episode.Promises{CloseAnytime: true, Releases: true},
	}, nil
}

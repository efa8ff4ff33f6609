package numbered_test

import (
	"context"
	"crypto/tls"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"
	"github.com/apache/pulsar-client-go/pulsar/log"
	rmq "github.com/apache/rocketmq-clients/golang/v5"
	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/internal/testdouble"
	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// These are the ways in which an instance that is cut off behaves.
const (
	behavesWell     = "correct"
	finishesLate    = "finishes a message on its return"
	commitsLost     = "commits the position of a lost partition"
	seeksBack       = "seeks to its own position on its return"
	neverReturns    = "does not return"
	takeoverTimeout = 45 * time.Second
)

// member is one instance of a service.
type member struct {
	orders   *numbered.Topic
	behavior string
	tls      *tls.Config
	// delay is how long the instance takes to start.
	delay time.Duration
	// isCut and isBack tell the instance what the case does to it. holds says that its handler is blocked.
	isCut, isBack, holds atomic.Bool
}

// isTakenOver cuts the member off until another one has taken over, and then lets it come back.
func (m *member) isTakenOver(env *testenv.Env, cut testenv.Fault) {
	m.orders.Feed()
	apply := cut.Apply
	cut.Apply = func(ctx context.Context) error {
		m.isCut.Store(true)
		for m.behavior == finishesLate && !m.holds.Load() && poll.Sleep(ctx, 10*time.Millisecond) {
		}
		return apply(ctx)
	}
	injected := env.Inject(cut.Lasting())
	m.orders.RequireHandled(takeoverTimeout)
	injected.Heal()
	m.isBack.Store(true)
	if m.behavior == neverReturns {
		m.orders.RequireHandled(10 * time.Second)
		return
	}
	m.orders.RequireHandled(takeoverTimeout)
}

func (m *member) handle(ctx context.Context, value []byte) {
	for m.behavior == finishesLate && m.isCut.Load() && !m.isBack.Load() && poll.Sleep(ctx, 10*time.Millisecond) {
		m.holds.Store(true)
	}
	m.orders.Handled(value)
}

func (m *member) runOnKafka(env *testenv.Env, brokers []string) {
	env.RunService(func(ctx context.Context) error {
		poll.Sleep(ctx, m.delay)
		var uncommitted sync.Map // It has the latest record of each partition.
		options := []kgo.Opt{
			kgo.SeedBrokers(brokers...), kgo.ConsumerGroup(m.orders.Group), kgo.ConsumeTopics(m.orders.Name),
			kgo.SessionTimeout(6 * time.Second), kgo.HeartbeatInterval(time.Second), kgo.AutoCommitInterval(time.Second),
		}
		if m.tls != nil {
			options = append(options, kgo.DialTLSConfig(m.tls))
		}
		polling, stop := context.WithCancel(ctx)
		defer stop()
		switch m.behavior {
		case commitsLost:
			forget := func(_ context.Context, _ *kgo.Client, revoked map[string][]int32) {
				for _, p := range revoked[m.orders.Name] {
					uncommitted.Delete(p)
				}
			}
			keep := func(context.Context, *kgo.Client, map[string][]int32) {}
			options = append(options, kgo.OnPartitionsRevoked(forget), kgo.OnPartitionsLost(keep))
		case neverReturns:
			options = append(options, kgo.OnPartitionsLost(func(context.Context, *kgo.Client, map[string][]int32) { stop() }))
		}
		client, err := kgo.NewClient(options...)
		if err != nil {
			return err
		}
		for polling.Err() == nil {
			wait, cancel := context.WithTimeout(polling, time.Second)
			records := client.PollFetches(wait).Records()
			cancel()
			if m.behavior == commitsLost && m.isBack.Load() {
				commitOnce(ctx, client, &uncommitted)
			}
			for _, r := range records {
				m.handle(ctx, r.Value)
				if !m.isBack.Load() {
					uncommitted.Store(r.Partition, r)
				}
			}
		}
		client.Close()
		<-ctx.Done()
		return nil
	})
}

// commitOnce commits each of the records, and keeps those whose commit fails.
func commitOnce(ctx context.Context, client *kgo.Client, records *sync.Map) {
	for partition, r := range records.Range {
		if client.CommitRecords(ctx, r.(*kgo.Record)) == nil {
			records.Delete(partition)
		}
	}
}

func TestOneOfTwoInstancesIsCutOffFromKafka(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	for behavior, want := range map[string]expectation{
		behavesWell:  {},
		finishesLate: {},
		commitsLost:  {"consumer/no-stale-commit", testenv.Duplicates, "by instance 1"},
		neverReturns: {"consumer/resumes", testenv.Stall, "instance 1 returns to its group"},
	} {
		want.run(t, behavior, kgo.NewClient, concurrent, func(env *testenv.Env) {
			kafka := env.StartKafka(testenv.KafkaSpec{})
			orders := numbered.NewTopic(env, kafka, numbered.Spec{Partitions: 2})
			first, second := kafka.NewInstance(), kafka.NewInstance()
			m := &member{orders: orders, behavior: behavior}
			m.runOnKafka(env, first.Addresses())
			(&member{orders: orders}).runOnKafka(env, second.Addresses())
			m.isTakenOver(env, first.Cut())
		})
	}
}

func TestFaultOfAnInstanceWaitsForItsStart(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	// The bug shows only if the instance has had a partition to lose.
	want := expectation{"consumer/resumes", testenv.Stall, "instance 1 returns to its group"}
	want.run(t, neverReturns, kgo.NewClient, concurrent, func(env *testenv.Env) {
		kafka := env.StartKafka(testenv.KafkaSpec{})
		orders := numbered.NewTopic(env, kafka, numbered.Spec{Partitions: 2})
		first, second := kafka.NewInstance(), kafka.NewInstance()
		m := &member{orders: orders, behavior: neverReturns, delay: 8 * time.Second}
		m.runOnKafka(env, first.Addresses())
		(&member{orders: orders}).runOnKafka(env, second.Addresses())
		m.isTakenOver(env, first.Cut())
	})
}

func TestFaultsOfADedicatedBrokerHitEveryInstance(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	expectation{}.run(t, "with TLS", kgo.NewClient, testenv.Case{}, func(env *testenv.Env) {
		kafka := env.StartKafka(testenv.KafkaSpec{Security: testenv.KafkaSecurity{TLS: true}})
		orders := numbered.NewTopic(env, kafka, numbered.Spec{Partitions: 2})
		first, second := kafka.NewInstance(), kafka.NewInstance()
		m := &member{orders: orders, tls: kafka.TLSConfig()}
		m.runOnKafka(env, first.Addresses())
		(&member{orders: orders, tls: kafka.TLSConfig()}).runOnKafka(env, second.Addresses())
		m.isTakenOver(env, first.Unreachable())
		// Only the instances are connected, so neither fault is met unless it reaches their links.
		env.Inject(kafka.Cut().For(time.Second))
		orders.RequireHandled(takeoverTimeout)
		env.Inject(kafka.Kill().For(time.Second))
		orders.RequireHandled(takeoverTimeout)
	})
}

func TestFaultOfAnInstanceWithoutWorkProvesNothing(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	rejected(t, "standby", "instance 1 has got no message", concurrent, func(env *testenv.Env) {
		kafka := env.StartKafka(testenv.KafkaSpec{})
		orders := numbered.NewTopic(env, kafka, numbered.Spec{})
		standby := kafka.NewInstance()
		(&member{orders: orders}).runOnKafka(env, kafka.Addresses())
		orders.Feed()
		orders.RequireHandled(takeoverTimeout)
		(&member{orders: orders}).runOnKafka(env, standby.Addresses())
		orders.RequireHandled(takeoverTimeout)
		env.Inject(standby.Cut())
	})
	rejected(t, "unused", "instance 1 has not connected", concurrent, func(env *testenv.Env) {
		kafka := env.StartKafka(testenv.KafkaSpec{})
		orders := numbered.NewTopic(env, kafka, numbered.Spec{})
		unused, used := kafka.NewInstance(), kafka.NewInstance()
		(&member{orders: orders}).runOnKafka(env, used.Addresses())
		orders.Feed()
		env.Inject(unused.Cut())
	})
	rejected(t, "during a fault", "call NewInstance before the fault", concurrent, func(env *testenv.Env) {
		kafka := env.StartKafka(testenv.KafkaSpec{})
		env.Inject(kafka.Cut())
		kafka.NewInstance()
	})
}

func TestInstanceIsRejectedWithoutPrivateAddresses(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	rejected(t, "host names", "with HostNames", testenv.Case{}, func(env *testenv.Env) {
		env.StartKafka(testenv.KafkaSpec{HostNames: true}).NewInstance()
	})
}

func (m *member) runOnPulsar(env *testenv.Env, url string, kind pulsar.SubscriptionType) {
	env.RunService(func(ctx context.Context) error {
		client, err := pulsar.NewClient(pulsar.ClientOptions{URL: url, Logger: log.DefaultNopLogger()})
		if err != nil {
			return err
		}
		defer client.Close()
		consumer, err := client.Subscribe(pulsar.ConsumerOptions{Topic: m.orders.Name, SubscriptionName: m.orders.Group, Type: kind})
		if err != nil {
			return err
		}
		defer consumer.Close()
		var position pulsar.MessageID
		for {
			message, err := consumer.Receive(ctx)
			if err != nil {
				return err
			}
			switch {
			case !m.isBack.Load():
				position = message.ID()
			case m.behavior == seeksBack && position != nil && consumer.Seek(position) == nil:
				position = nil
			}
			m.handle(ctx, message.Payload())
			_ = consumer.Ack(message) // If this fails, the message is redelivered.
		}
	})
}

func TestOneOfTwoInstancesIsCutOffFromPulsar(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	failover, shared := numbered.Spec{Partitions: 2}, numbered.Spec{AnyOrder: true}
	for name, test := range map[string]struct {
		behavior string
		kind     pulsar.SubscriptionType
		spec     numbered.Spec
	}{
		"Failover":   {behavesWell, pulsar.Failover, failover},
		"Shared":     {behavesWell, pulsar.Shared, shared},
		finishesLate: {finishesLate, pulsar.Failover, failover},
	} {
		if test.behavior == finishesLate && skipsRepeat(t, name) {
			continue
		}
		expectation{}.run(t, name, pulsar.NewClient, concurrent, func(env *testenv.Env) {
			takeOverOnPulsar(env, test.behavior, test.kind, test.spec)
		})
	}
	t.Run(seeksBack, func(t *testing.T) {
		t.Parallel()
		// Which check fails depends on whether a reading of the cursor has seen the seek.
		c := testenv.Case{Concurrent: true, KnownBad: []testenv.Combination{
			{Check: "consumer/no-stale-commit", Symptom: testenv.Duplicates, Open: "on purpose"},
			{Check: "consumer/no-rewind", Symptom: testenv.Duplicates, Open: "on purpose"},
		}}
		reported := testdouble.Subtest(t, "case", func(d *testdouble.T) {
			takeOverOnPulsar(testenv.Incident(d, "", pulsar.NewClient, c), seeksBack, pulsar.Shared, shared)
		}).Attrs()
		assert.Equal(t, "client", reported["at_fault"], reported["reason"])
	})
}

func takeOverOnPulsar(env *testenv.Env, behavior string, kind pulsar.SubscriptionType, spec numbered.Spec) {
	broker := env.StartPulsar(testenv.PulsarSpec{})
	orders := numbered.NewTopic(env, broker, spec)
	first, second := broker.NewInstance(), broker.NewInstance()
	m := &member{orders: orders, behavior: behavior}
	m.runOnPulsar(env, first.ServiceURL(), kind)
	(&member{orders: orders}).runOnPulsar(env, second.ServiceURL(), kind)
	m.isTakenOver(env, first.Cut())
}

func TestOneOfTwoInstancesIsCutOffFromRocketMQ(t *testing.T) {
	tier.Harness(t)
	redirectRocketMQLog()
	t.Parallel()
	expectation{}.run(t, behavesWell, rmq.NewSimpleConsumer, concurrent, takeOverOnRocketMQ)
}

func takeOverOnRocketMQ(env *testenv.Env) {
	broker := env.StartRocketMQ(testenv.RocketMQSpec{})
	orders := numbered.NewTopic(env, broker, numbered.Spec{Partitions: 2, AnyOrder: true})
	a := &application{orders: orders, db: env.Dependency("the database")}
	first, second := broker.NewInstance(), broker.NewInstance()
	for _, endpoint := range []string{first.Endpoint(), second.Endpoint()} {
		env.RunService(func(ctx context.Context) error {
			// The client gives up its start after three seconds, which a busy machine can exceed.
			for a.runOnRocketMQ(ctx, endpoint) != nil && poll.Sleep(ctx, time.Second) {
			}
			return nil
		})
	}
	(&member{orders: orders}).isTakenOver(env, first.Cut())
}

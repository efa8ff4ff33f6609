package numbered_test

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"
	"github.com/apache/pulsar-client-go/pulsar/log"
	rmq "github.com/apache/rocketmq-clients/golang/v5"
	"github.com/apache/rocketmq-clients/golang/v5/credentials"
	"github.com/shirou/gopsutil/v4/process"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

var percent = flag.Int("percent", 100, "the share of its messages with which each row of BenchmarkSizes runs")

// decoded counts the values that the handler, the reference client and RocketMQ's links have passed to Spec.Decode.
var decoded atomic.Int64

// size is the extent of a case.
type size struct{ partitions, messages, valueBytes int }

// spec returns a Spec whose values are padded with bytes that do not compress.
func (s size) spec() numbered.Spec {
	padding := make([]byte, s.valueBytes)
	_, _ = rand.NewChaCha8([32]byte{}).Read(padding) // It returns no error.
	return numbered.Spec{
		Partitions: s.partitions,
		Encode: func(number string) []byte {
			return append([]byte(number+" "), padding[min(len(padding), len(number)+1):]...)
		},
		Decode: func(value []byte) (string, error) {
			number, _, isEncoded := bytes.Cut(value, []byte(" "))
			if isEncoded {
				decoded.Add(1)
			}
			return string(number), nil
		},
	}
}

// sizedCase starts a broker and a correct consumer. It returns their topic, and a fault that cuts the consumer off.
type sizedCase func(testing.TB, numbered.Spec) (*testenv.Env, *numbered.Topic, testenv.Fault)

// BenchmarkSizes runs a case at each of the documented sizes, and reports its seconds, and the CPU seconds and the peak RSS of
// the test process. The seconds include the start of the broker. It needs Linux, and -benchtime 1x.
func BenchmarkSizes(b *testing.B) {
	b.Setenv("rocketmq.client.logRoot", b.TempDir())
	rmq.ResetLogger()
	run := func(name string, s size, steps func(testing.TB, size)) {
		s.messages = max(s.partitions, s.messages**percent/100)
		b.Run(name, func(b *testing.B) {
			decoded.Store(0)
			measure(b, func() { steps(b, s) })
			b.ReportMetric(float64(decoded.Load())/float64(s.messages), "decodes/message")
		})
	}
	run("kafka/million-sent", size{partitions: 1, messages: 1_000_000, valueBytes: 200}, sendAndConsume)
	run("kafka/million-appended", size{partitions: 10, messages: 1_000_000, valueBytes: 200}, sizedCase(startKafkaCase).consumeBacklog)
	for _, broker := range []struct {
		name  string
		start sizedCase
	}{{"kafka", startKafkaCase}, {"pulsar", startPulsarCase}, {"rocketmq", startRocketMQCase}} {
		run(broker.name+"/partitions", size{partitions: 100, messages: 1000, valueBytes: 20}, broker.start.consumeBacklog)
		run(broker.name+"/messages", size{partitions: 2, messages: 200_000, valueBytes: 20}, broker.start.consumeBacklog)
		run(broker.name+"/values", size{partitions: 2, messages: 1000, valueBytes: 100_000}, broker.start.consumeBacklog)
	}
}

// consumeBacklog cuts the consumer of a fed topic off, appends the messages, and requires them.
func (start sizedCase) consumeBacklog(tb testing.TB, s size) {
	env, orders, cut := start(tb, s.spec())
	orders.Feed()
	env.Inject(cut.For(2 * time.Second))
	orders.Append(s.messages / s.partitions)
	orders.RequireHandled(10 * time.Minute)
}

// sendAndConsume passes the messages through a producer and a consumer, with a cut halfway.
func sendAndConsume(tb testing.TB, s size) {
	env := testenv.Incident(tb, "", kgo.NewClient)
	kafka := env.StartKafka(testenv.KafkaSpec{})
	orders := numbered.NewTopic(env, kafka, s.spec())
	require.NoError(tb, consumeKafka(env, kafka, orders, func(r *kgo.Record) { orders.Handled(r.Value) }))
	producer, err := kgo.NewClient(kgo.SeedBrokers(kafka.Addresses()...), kgo.DefaultProduceTopic(orders.Name),
		kgo.ProducerBatchCompression(kgo.NoCompression()))
	require.NoError(tb, err)
	env.CloseAtEnd("the producer", producer.Close)
	sendHalf := func() {
		for range s.messages / 2 {
			value, done := orders.Next()
			producer.Produce(env.Context(), kgo.SliceRecord(value), func(_ *kgo.Record, err error) { done(err) })
		}
		require.NoError(tb, producer.Flush(env.Context()))
	}
	sendHalf()
	env.Inject(kafka.Cut().For(2 * time.Second))
	sendHalf()
	orders.RequireStored()
	orders.RequireHandled(10 * time.Minute)
}

func startKafkaCase(tb testing.TB, spec numbered.Spec) (*testenv.Env, *numbered.Topic, testenv.Fault) {
	env := testenv.Incident(tb, "", kgo.NewClient)
	kafka := env.StartKafka(testenv.KafkaSpec{})
	orders := numbered.NewTopic(env, kafka, spec)
	require.NoError(tb, consumeKafka(env, kafka, orders, func(r *kgo.Record) { orders.Handled(r.Value) }))
	return env, orders, kafka.Cut()
}

func startPulsarCase(tb testing.TB, spec numbered.Spec) (*testenv.Env, *numbered.Topic, testenv.Fault) {
	env := testenv.Incident(tb, "", pulsar.NewClient)
	broker := env.StartPulsar(testenv.PulsarSpec{})
	orders := numbered.NewTopic(env, broker, spec)
	client, err := pulsar.NewClient(pulsar.ClientOptions{URL: broker.ServiceURL(), Logger: log.DefaultNopLogger()})
	require.NoError(tb, err)
	env.CloseAtEnd("the client", client.Close)
	consumer, err := client.Subscribe(pulsar.ConsumerOptions{
		Topic: orders.Name, SubscriptionName: orders.Group, SubscriptionInitialPosition: pulsar.SubscriptionPositionEarliest,
	})
	require.NoError(tb, err)
	env.Go(func(ctx context.Context) {
		for m, err := consumer.Receive(ctx); err == nil; m, err = consumer.Receive(ctx) {
			orders.Handled(m.Payload())
			_ = consumer.Ack(m) // If this fails, the message is redelivered.
		}
	})
	return env, orders, broker.Cut()
}

func startRocketMQCase(tb testing.TB, spec numbered.Spec) (*testenv.Env, *numbered.Topic, testenv.Fault) {
	env := testenv.Incident(tb, "", rmq.NewSimpleConsumer)
	env.MaySkip("consumer/commits") // The backlog has more deliveries than the links follow.
	broker := env.StartRocketMQ(testenv.RocketMQSpec{})
	orders := numbered.NewTopic(env, broker, spec)
	consumer, err := rmq.NewSimpleConsumer(
		&rmq.Config{Endpoint: broker.Endpoint(), ConsumerGroup: orders.Group, Credentials: &credentials.SessionCredentials{}},
		rmq.WithSimpleAwaitDuration(5*time.Second),
		rmq.WithSimpleSubscriptionExpressions(map[string]*rmq.FilterExpression{orders.Name: rmq.SUB_ALL}))
	require.NoError(tb, err)
	require.NoError(tb, consumer.Start())
	env.CloseAtEnd("the consumer", func() { _ = consumer.GracefulStop() })
	env.Go(func(ctx context.Context) {
		for ctx.Err() == nil {
			messages, err := consumer.Receive(ctx, 32, 15*time.Second)
			if err != nil {
				<-time.After(100 * time.Millisecond)
			}
			var acknowledgements sync.WaitGroup
			for _, m := range messages {
				orders.Handled(m.GetBody())
				acknowledgements.Go(func() { _ = consumer.Ack(ctx, m) }) // If this fails, the message is redelivered.
			}
			acknowledgements.Wait()
		}
	})
	return env, orders, broker.Proxy().Cut()
}

// measure reports what some steps cost this process.
func measure(b *testing.B, steps func()) {
	debug.FreeOSMemory()
	const resetPeak = "5" // See proc_pid_clear_refs(5).
	require.NoError(b, os.WriteFile("/proc/self/clear_refs", []byte(resetPeak), 0))
	began := time.Now()
	before := cpuSeconds(b)
	steps()
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(time.Since(began).Seconds(), "s")
	b.ReportMetric(cpuSeconds(b)-before, "CPU-s")
	b.ReportMetric(float64(peakRSS(b))/1e6, "peak-MB")
}

func cpuSeconds(b *testing.B) float64 {
	times, err := (&process.Process{Pid: int32(os.Getpid())}).Times()
	require.NoError(b, err)
	return times.User + times.System
}

// peakRSS returns the greatest resident size of this process since its latest reset, in bytes.
func peakRSS(b *testing.B) int {
	status, err := os.ReadFile("/proc/self/status")
	require.NoError(b, err)
	_, after, _ := bytes.Cut(status, []byte("VmHWM:"))
	var kibibytes int
	_, err = fmt.Sscan(string(after), &kibibytes)
	require.NoError(b, err)
	return kibibytes << 10
}

package numbered_test

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

var (
	messages     = flag.Int("messages", 1_000_000, "the number of messages in BenchmarkMemory")
	messageBytes = flag.Int("message-bytes", 200, "the size of a message in BenchmarkMemory")
)

// BenchmarkMemory reports the peak RSS of the whole test process for each message that passes through a producer and a
// consumer, with a cut halfway. Run it alone, with -benchtime 1x.
func BenchmarkMemory(b *testing.B) {
	env := testenv.Incident(b, "", kgo.NewClient)
	kafka := env.StartKafka(testenv.KafkaSpec{})
	orders := numbered.NewTopic(env, kafka, numbered.Spec{
		Encode: func(number string) []byte { return fmt.Appendf(nil, "%-*s", *messageBytes, number) },
		Decode: func(value []byte) (string, error) { return string(bytes.TrimSpace(value)), nil },
	})
	client, err := kgo.NewClient(kgo.SeedBrokers(kafka.Addresses()...), kgo.DefaultProduceTopic(orders.Name),
		kgo.ConsumerGroup(orders.Group), kgo.ConsumeTopics(orders.Name), kgo.ProducerBatchCompression(kgo.NoCompression()))
	require.NoError(b, err)
	env.CloseAtEnd("the client", client.Close)
	env.Go(func(ctx context.Context) {
		for ctx.Err() == nil {
			client.PollFetches(ctx).EachRecord(func(r *kgo.Record) { orders.Handled(r.Value) })
		}
	})
	sendHalf := func() {
		for range *messages / 2 {
			value, done := orders.Next()
			client.Produce(env.Context(), kgo.SliceRecord(value), func(_ *kgo.Record, err error) { done(err) })
		}
		require.NoError(b, client.Flush(env.Context()))
	}
	sendHalf()
	env.Inject(kafka.Cut().For(2 * time.Second))
	sendHalf()
	orders.RequireStored()
	orders.RequireHandled(2 * time.Minute)
	b.ReportMetric(float64(peakRSS(b))/float64(*messages), "peak-B/message")
}

// peakRSS returns the greatest resident size of this process so far, in bytes.
func peakRSS(b *testing.B) int {
	status, err := os.ReadFile("/proc/self/status")
	require.NoError(b, err)
	_, after, _ := bytes.Cut(status, []byte("VmHWM:"))
	var kibibytes int
	_, err = fmt.Sscan(string(after), &kibibytes)
	require.NoError(b, err)
	return kibibytes << 10
}

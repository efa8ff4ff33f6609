package kafkametadata

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/internal/franzkit"
	"github.com/brokerfault/brokerfault/testenv"
)

// readAll reads a topic's only partition from its start to its end with a fresh client.
func readAll(ctx context.Context, env *testenv.Env, kafka *testenv.Kafka, topic string) ([]string, error) {
	options := withVersionsOf(kafka,
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: {0: kgo.NewOffset().AtStart()}}),
		kgo.FetchMaxWait(time.Second))
	c, err := kgo.NewClient(franzkit.Options(env, kafka, "reader", options...)...)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	var read []string
	for {
		fetches := c.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return nil, fmt.Errorf("read %q after %d records: %w", topic, len(read), err)
		}
		atEnd := false
		fetches.EachPartition(func(p kgo.FetchTopicPartition) {
			for _, r := range p.Records {
				read = append(read, string(r.Value))
				atEnd = r.Offset+1 >= p.HighWatermark
			}
		})
		if atEnd {
			return read, nil
		}
	}
}

// readBack stops the streams and compares the records that they sent with those in the topics.
// Brokers before 0.11 do not detect duplicates, so there a record may be stored twice.
func readBack(env *testenv.Env, kafka *testenv.Kafka, streams ...*stream) {
	once := !kafka.Before(0, 11)
	for _, s := range streams {
		env.Within("the last record to "+baseName(s.topic)+" has its outcome", 30*time.Second, testenv.NoRetry(s.stop))
		// If a recreated topic has stalled the producer, there may be nothing to read. That stall must not excuse the loss
		// of an acknowledged record.
		var needs []string
		if s.sent() == 0 {
			needs = []string{hasOutcomeID}
		}
		check := env.Named(baseName(s.topic)+"/stored", needs...)
		claim := "the acknowledged records of " + baseName(s.topic) + " are stored once and in order"
		check.Within(claim, 30*time.Second, testenv.NoRetry(func(ctx context.Context) error {
			read, err := readAll(ctx, env, kafka, s.topic)
			if err != nil {
				return err
			}
			return checkStored(&s.records, s.topic, s.first, read, once)
		}))
		failed, _ := s.failures()
		env.Note("%s: %d acknowledged, %d failed", baseName(s.topic), s.sent(), failed)
	}
}

package kafkaorders

import (
	"context"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// runConsumer stands for your service. It consumes until ctx ends, and commits a record only after it has handled it.
func runConsumer(ctx context.Context, brokers []string, group, topic string, handle func(value []byte)) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic),
		kgo.AutoCommitMarks(), kgo.AutoCommitInterval(time.Second))
	if err != nil {
		return err
	}
	defer client.Close()
	for ctx.Err() == nil {
		for _, record := range client.PollFetches(ctx).Records() {
			if ctx.Err() != nil {
				break
			}
			handle(record.Value)
			client.MarkCommitRecords(record)
		}
	}
	return nil
}

func TestNoLoss(t *testing.T) {
	t.Parallel()
	env := testenv.Begin(t)
	kafka := env.StartKafka(testenv.KafkaSpec{})
	orders := numbered.NewTopic(env, kafka, numbered.Spec{})
	consumer := env.RunService(func(ctx context.Context) error { // Your consumer runs until ctx ends.
		return runConsumer(ctx, kafka.Addresses(), orders.Group, orders.Name, func(value []byte) { orders.Handled(value) })
	})
	orders.RequireNoLoss(consumer) // It must handle every message, through outages, rebalances, redeployments and crashes.
}

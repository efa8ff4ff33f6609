package kafkaorders

import (
	"context"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// consume is one instance of the service. Its short session lets another instance take over within seconds.
func consume(ctx context.Context, brokers []string, orders *numbered.Topic) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.ConsumerGroup(orders.Group), kgo.ConsumeTopics(orders.Name),
		kgo.SessionTimeout(6*time.Second), kgo.HeartbeatInterval(time.Second))
	if err != nil {
		return err
	}
	defer client.Close()
	for ctx.Err() == nil {
		client.PollFetches(ctx).EachRecord(func(r *kgo.Record) { orders.Handled(r.Value) })
	}
	return nil
}

func TestTakeover(t *testing.T) {
	t.Parallel()
	env := testenv.Begin(t, testenv.Case{Concurrent: true})
	kafka := env.StartKafka(testenv.KafkaSpec{})
	orders := numbered.NewTopic(env, kafka, numbered.Spec{Partitions: 2})
	first, second := kafka.NewInstance(), kafka.NewInstance()
	env.RunService(func(ctx context.Context) error { return consume(ctx, first.Addresses(), orders) })
	env.RunService(func(ctx context.Context) error { return consume(ctx, second.Addresses(), orders) })
	orders.Feed()
	cut := env.Inject(first.Cut().Lasting())
	orders.RequireHandled(time.Minute) // The second instance takes over.
	cut.Heal()
	orders.RequireHandled(time.Minute) // The first one comes back.
}

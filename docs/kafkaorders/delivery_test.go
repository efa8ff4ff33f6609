package kafkaorders

import (
	"context"
	"io"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

func TestDelivery(t *testing.T) {
	t.Parallel()
	env := testenv.Begin(t, testenv.Case{Shares: true})
	broker := env.StartKafka(testenv.KafkaSpec{})
	orders := numbered.NewTopic(env, broker, numbered.Spec{})
	orders.RequireDelivery(func() (numbered.SendFunc, io.Closer, error) {
		client, err := kgo.NewClient(kgo.SeedBrokers(broker.Addresses()...), kgo.DefaultProduceTopic(orders.Name))
		send := func(ctx context.Context, value []byte) error {
			return client.ProduceSync(ctx, kgo.SliceRecord(value)).FirstErr()
		}
		return send, testenv.Closer(client.Close), err
	})
}

package numbered_test

import (
	"context"
	"io"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

func TestProducerThatOnlyQueuesFailsOnlyForALoss(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	queues := func(options ...kgo.Opt) func(*testenv.Env) {
		return func(env *testenv.Env) {
			kafka := env.StartKafka(testenv.KafkaSpec{})
			orders := numbered.NewTopic(env, kafka, numbered.Spec{OnlyQueues: true})
			env.Busy(func() (testenv.Probe, io.Closer, error) {
				client, err := kgo.NewClient(append(options, kgo.SeedBrokers(kafka.Addresses()...),
					kgo.DefaultProduceTopic(orders.Name), kgo.ProducerLinger(3*time.Second))...)
				send := func(context.Context) error {
					return orders.Send(func(value []byte) error {
						client.TryProduce(env.Context(), kgo.SliceRecord(value), nil)
						return nil
					})
				}
				return send, testenv.Closer(client.Close), err
			}).Rounds(1).Survives(30*time.Second, kafka.Cut().For(6*time.Second))
			orders.RequireStored()
		}
	}
	passes(t, "correct", kgo.NewClient, queues(), func(t *testing.T, reported map[string]string) { assert.Empty(t, reported["warnings"]) })
	loses := expectation{"topic/no-loss", testenv.Loss, "more messages as sent than the broker has confirmed"}
	loses.run(t, "its queue overflows", kgo.NewClient, concurrent, queues(kgo.MaxBufferedRecords(200)))
}

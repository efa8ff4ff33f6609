package numbered_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

func TestOnlyMessagesThatRemainAreRequiredAfterAnExpiry(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	for name, tt := range map[string]struct {
		reset kgo.Offset
		want  expectation
	}{
		"resets to the start": {reset: kgo.NewOffset().AtStart()},
		"never resets":        {kgo.NoResetOffset().AtStart(), expectation{"consumer/complete", testenv.Stall, "it keeps fetching offset"}},
	} {
		tt.want.run(t, name, kgo.NewClient, concurrent, func(env *testenv.Env) {
			kafka := env.StartKafka(testenv.KafkaSpec{})
			orders := numbered.NewTopic(env, kafka, numbered.Spec{Partitions: 2})
			handle := func(r *kgo.Record) { orders.Handled(r.Value) }
			require.NoError(t, consumeKafka(env, kafka, orders, handle, kgo.ConsumeResetOffset(tt.reset)))
			orders.Feed()
			outage := env.Inject(kafka.Cut())
			orders.Append(20)
			env.Inject(kafka.ExpireRecords(orders.Name))
			orders.Append(20)
			outage.Heal()
			orders.RequireHandled(15 * time.Second)
		})
	}
}

func TestNoSideIsNamedForTheLossOfMessagesThatWereStored(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	reported := map[string]string{}
	c := concurrent
	c.KnownBad = []testenv.Combination{{Check: "topic/no-loss", Symptom: testenv.Loss, Open: "on purpose"}}
	t.Run("case", func(t *testing.T) {
		env := testenv.Incident(attributes{t, reported}, "", kgo.NewClient, c)
		kafka := env.StartKafka(testenv.KafkaSpec{})
		orders := numbered.NewTopic(env, kafka, numbered.Spec{})
		client, err := kgo.NewClient(kgo.SeedBrokers(kafka.Addresses()...), kgo.DefaultProduceTopic(orders.Name))
		require.NoError(t, err)
		env.CloseAtEnd("the producer", client.Close)
		send := func(ctx context.Context) error {
			return orders.Send(func(value []byte) error { return client.ProduceSync(ctx, kgo.SliceRecord(value)).FirstErr() })
		}
		env.Within("a message is sent", time.Minute, send)
		// This fault omits the expiry's proof, so the topic is unaware of the expiry. A start script may wipe a
		// broker in this way.
		env.Inject(testenv.Fault{Name: "the data are wiped", Apply: kafka.ExpireRecords(orders.Name).Apply, Bites: send, Met: send})
		orders.RequireStored()
	})
	assert.Equal(t, "unknown", reported["at_fault"], reported["reason"])
	assert.Contains(t, reported["reason"], "the topic no longer has them")
}

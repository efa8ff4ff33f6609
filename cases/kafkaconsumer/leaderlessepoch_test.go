package kafkaconsumer

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/internal/franzkit"
	"github.com/brokerfault/brokerfault/testenv"
)

// After five metadata responses with the leader epoch -1, a client with the bug accepts that epoch. It then does not ask
// the next leader where its log has diverged (KIP-320), and skips the new records at the offsets that it has read before.
func TestConsumerDetectsATruncationWhileMetadataHasNoEpoch(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/twmb/franz-go/issues/1331", kgo.NewClient, leaderlessEpoch)

	// Setup: a consumer that refreshes its metadata every 200 ms reads a partition with two replicas.
	kafka := env.StartKafka(testenv.KafkaSpec{Brokers: 3})
	orders := franzkit.NewTopic(t, env, kafka, 2, 3)
	send := func(ctx context.Context, value string) error {
		ctx, cancel := context.WithTimeout(ctx, time.Minute)
		defer cancel()
		producer, err := newDirectClient(kafka, kgo.DefaultProduceTopic(orders.Name))
		if err != nil {
			return err
		}
		defer producer.Close()
		return franzkit.Sends(producer, value)(ctx)
	}
	client := orders.NewClient("client", kgo.ConsumeTopics(orders.Name),
		kgo.MetadataMinAge(100*time.Millisecond), kgo.MetadataMaxAge(200*time.Millisecond))
	c := new(franzkit.Consumer)
	reads := func(value string) testenv.Probe {
		return func(ctx context.Context) error {
			for c.HasRead(value)(ctx) != nil && ctx.Err() == nil {
				c.Poll(ctx, client)
			}
			return c.HasRead(value)(ctx)
		}
	}
	require.NoError(t, send(env.Context(), "kept"))
	env.Within("the consumer reads", 10*time.Second, reads("kept"))

	// Fault: metadata responses have no leader epoch. Meanwhile an unclean election discards a record that the consumer
	// has read, and a new record gets its offset.
	omitted := env.Inject(kafka.OmitLeaderEpochs())
	omitted.Last(2 * time.Second)
	env.Inject(kafka.ElectUnclean(orders.Name, 0, func(ctx context.Context) error {
		if err := send(ctx, "truncated"); err != nil {
			return err
		}
		// A consumer that saw the shorter log would find its offset out of range, and rewind by luck.
		defer client.PauseFetchTopics(orders.Name)
		return reads("truncated")(ctx)
	}))
	require.NoError(t, send(env.Context(), "reuses the offset"))
	require.NoError(t, send(env.Context(), "later"))
	client.ResumeFetchTopics(orders.Name)
	omitted.Last(2 * time.Second)
	omitted.Heal()

	// Expectation: the consumer resumes, and has also read the record at the reused offset.
	env.Witness("a fresh consumer reads the topic", freshReads(env, kafka, orders.Name))
	env.Recovers("the same consumer reads again", 30*time.Second, reads("later"))
	env.Named("consumer/detects-truncation").Check("it has read the record that reuses an offset", func(ctx context.Context) error {
		return testenv.WithSymptom(testenv.Loss, c.HasRead("reuses the offset")(ctx))
	})
}

var leaderlessEpoch = testenv.Case{
	Name: "kafkaconsumer/leaderless-epoch", Claim: "a consumer detects that its log was truncated while metadata had no leader epoch",
	Shares: true,
	KnownBad: []testenv.Combination{
		{Client: "v1.21.2", Check: "consumer/detects-truncation", Symptom: testenv.Loss, Evidence: "it resumes at its former offset"},
	},
	KnownGood: []testenv.Combination{{Client: "v1.21.3"}, {Client: "v1.22.4"}},
}

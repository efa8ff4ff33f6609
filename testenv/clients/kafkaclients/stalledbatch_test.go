package kafkaclients

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/testenv"
)

// Brokers close the connections of an idle producer after connections.max.idle.ms. sarama v1.60.0 then retries only the
// first record of the next batch. The other records wait, and SendMessages blocks, until something else is sent through
// the same producer.
func TestSaramaSendsABatchAfterItsConnectionsWereClosed(t *testing.T) {
	sendsAfterClose(t, stalledBatch, func(*sarama.Config) {})
}

// With Producer.Idempotent, sarama has the same stall from v1.48.0 to v1.60.0: after its idle connections were closed,
// the producer retries only the first record of the next batch, and SendMessages blocks.
func TestIdempotentSaramaSendsABatchAfterItsConnectionsWereClosed(t *testing.T) {
	sendsAfterClose(t, stalledIdempotentBatch, saramaIdempotent)
}

func sendsAfterClose(t *testing.T, c testenv.Case, set saramaSettings) {
	t.Helper()
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/IBM/sarama/issues/3689", saramaClient, c)

	// Setup: a producer sends batches of 50 records to three topics, each with another leader.
	kafka := env.StartKafka(testenv.KafkaSpec{Brokers: 3})
	at, topics := clusterOf(env, kafka), []string{}
	for leader := 1; leader <= 3; leader++ {
		topics = append(topics, env.UniqueName("orders"))
		require.NoError(t, kafka.CreateTopicOn(env.Context(), topics[leader-1], []int{leader, 1 + leader%3}))
	}
	send, end, err := set.produce(at)
	require.NoError(t, err)
	env.CloseAtEnd("the producer", end)
	var batch []string
	for i := range 50 {
		batch = append(batch, fmt.Sprint("order ", i))
	}
	sendsTo := func(topic string) testenv.Probe {
		return func(ctx context.Context) error { return send(ctx, topic, batch...) }
	}

	for _, topic := range topics {
		env.Within("the producer sends before the fault", 10*time.Second, sendsTo(topic))
	}
	env.Witness("a fresh producer sends a batch", freshProducerSends(set, at, topics[0], batch...))

	// Fault: the producer's idle connections are closed, in each of six rounds. The client sends the first record,
	// finds the connection closed, and retries. The other records stall if they are ready before the retry is
	// acknowledged, so the test delays the acknowledgements.
	env.Inject(kafka.Delay(testenv.KafkaResponses(kmsg.Produce.Int16()), 500*time.Millisecond).Lasting().Then(sendsTo(topics[0])))
	// There is no stall if the client requests metadata from the partition's leader, because that broker responds to
	// the retry first. The client asks the first broker in a map, which is the same broker three times out of four, so
	// each round uses a topic with another leader.
	for round := range 6 {
		env.Inject(kafka.CloseConnections())

		// Expectation: the next batch is acknowledged within 30 s.
		if !env.Named("batch/acknowledged").Recovers(sendsBatch, 30*time.Second, sendsTo(topics[round%3])) {
			return // a comparison continues after a failure, and further stalls would add nothing
		}
	}
}

var stalledBatch = testenv.Case{
	Name:       "kafkaclients/stalled-batch",
	Claim:      "after its connections were closed while it was idle, the same producer sends a batch of records",
	Concurrent: true,
	KnownBad:   []testenv.Combination{{Client: "v1.60.0", Symptom: testenv.Stall, Fails: sendsBatch, Evidence: stalls}},
	KnownGood:  []testenv.Combination{{Client: "v1.50.3"}, {Client: "v1.60.1"}},
}

var stalledIdempotentBatch = testenv.Case{
	Name:       "kafkaclients/stalled-idempotent-batch",
	Claim:      "after its connections were closed while it was idle, the same idempotent producer sends a batch of records",
	Concurrent: true,
	KnownBad: []testenv.Combination{
		{Client: "v1.48.0", Versions: ">=v1.48.0 <v1.60.1", Symptom: testenv.Stall, Fails: sendsBatch, Evidence: stalls},
		{Client: "v1.60.0", Symptom: testenv.Stall, Fails: sendsBatch, Evidence: stalls},
	},
	KnownGood: []testenv.Combination{{Client: "v1.47.0"}, {Client: "v1.60.1"}},
}

const (
	sendsBatch = "the same producer sends a batch"
	stalls     = "SendMessages neither sent the rest of the batch nor returned for 30 s"
)

// Package kafkaorders is the example in docs/writing-cases.md: a case of one's own, as it stands in any
// repository.
package kafkaorders

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
)

func TestClientSendsAgainAfterItsBrokerWasKilled(t *testing.T) {
	env := testenv.New(t, testenv.Case{
		Name:   "kafkaorders/broker-killed",
		Claim:  "the same client sends again after its broker was killed",
		Broker: "kafka",
		Client: testenv.Client{Module: "github.com/twmb/franz-go", Symbol: kgo.NewClient},
	})
	kafka := env.StartKafka(testenv.KafkaSpec{})
	require.NoError(t, kafka.CreateTopic(env.Context(), "orders", 1))
	newSender := func() testenv.Probe {
		client, err := kgo.NewClient(kgo.SeedBrokers(kafka.Addresses()...), kgo.DefaultProduceTopic("orders"))
		require.NoError(t, err)
		env.CloseAtEnd("a client", client.Close)
		return func(ctx context.Context) error { return client.ProduceSync(ctx, kgo.StringRecord("order")).FirstErr() }
	}
	sends := newSender()
	env.Witness("an unused client sends", newSender()) // decides who is at fault after a failure

	env.Within("the client sends before the fault", 10*time.Second, sends)
	killed := env.Inject(kafka.Kill())
	killed.Heal() // starts the broker again, on its data
	env.Recovers("the same client sends again", 30*time.Second, sends)
}

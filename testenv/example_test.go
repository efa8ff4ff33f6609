package testenv_test

import (
	"context"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
)

// In a test, t is the parameter of the test function.
var t *testing.T

// A case in full: a client that sends, a broker that is killed and comes back, and the same
// client that has to send again.
func Example() {
	env := testenv.New(t, testenv.Case{
		Name:   "kafkaorders/killed",
		Claim:  "a producer sends again after its broker was killed",
		Client: testenv.Client{Module: "github.com/twmb/franz-go", Symbol: kgo.NewClient},
	})
	kafka := env.StartKafka(testenv.KafkaSpec{})
	require.NoError(t, kafka.CreateTopic(env.Context(), "orders", 1))

	connect := func() *kgo.Client {
		client, err := kgo.NewClient(kgo.SeedBrokers(kafka.Addresses()...), kgo.DefaultProduceTopic("orders"))
		require.NoError(t, err)
		return client
	}
	sends := func(client *kgo.Client) testenv.Probe {
		return func(ctx context.Context) error {
			return client.ProduceSync(ctx, kgo.StringRecord("order")).FirstErr()
		}
	}
	client := connect()
	env.CloseAtEnd("the client", client.Close)
	env.Witness("a fresh client sends", func(ctx context.Context) error {
		fresh := connect()
		defer fresh.Close()
		return sends(fresh)(ctx)
	})

	env.Within("it sends", 10*time.Second, sends(client))
	env.Inject(kafka.Kill()).Heal()
	env.Recovers("the same client sends again", 20*time.Second, sends(client))
}

// A custom fault needs a proof that it took effect.
func ExampleFault() {
	env := testenv.New(t, testenv.Case{Name: "pulsarorders/unloaded", Claim: "a reader goes on while its topic moves"})
	pulsar := env.StartPulsar(testenv.PulsarSpec{})
	const topic = "persistent://public/default/orders"
	env.Inject(testenv.Fault{
		Name: "the topic is closed",
		Apply: func(ctx context.Context) error {
			return pulsar.Admin(ctx, http.MethodPut, "/admin/v2/persistent/public/default/orders/unload", nil, nil)
		},
		Bites: func(ctx context.Context) error {
			_, err := pulsar.TopicStats(ctx, topic)
			return err
		},
	})
}

// A broker that hangs while others take over: the fault stays until the end of the test.
func ExampleFault_Lasting() {
	env := testenv.New(t, testenv.Case{Name: "kafkaorders/hung-replica", Claim: "a producer goes on while one of three brokers hangs"})
	kafka := env.StartKafka(testenv.KafkaSpec{Brokers: 3})
	env.Inject(kafka.Node(1).Pause().Lasting())
	env.Recovers("it sends", 20*time.Second, func(context.Context) error { return nil })
}

// The response to one produce request is lost, while the client sends.
func ExampleKafkaResponses() {
	env := testenv.New(t, testenv.Case{Name: "kafkaorders/lost-answer", Claim: "a record whose answer is lost is there once"})
	kafka := env.StartKafka(testenv.KafkaSpec{})
	const produce = 0 // kmsg.Produce
	env.Inject(kafka.Lose(testenv.KafkaResponses(produce).Only(1)).Then(func(context.Context) error {
		return nil // start a send here, and do not wait for it
	}))
}

// The broker registers a producer, and the client does not hear of it.
func ExamplePulsarFromBroker() {
	env := testenv.New(t, testenv.Case{Name: "pulsarorders/unheard-producer", Claim: "a producer whose creation timed out can be created again"})
	pulsar := env.StartPulsar(testenv.PulsarSpec{})
	env.Inject(pulsar.Drop(testenv.PulsarFromBroker("PRODUCER_SUCCESS").Only(1)).Then(func(context.Context) error {
		return nil // start to create a producer here, and do not wait for it
	}))
}

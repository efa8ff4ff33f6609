package pulsarconsumer

import (
	"context"
	"fmt"
	"os"
	"reflect"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// With EnableZeroQueueConsumer, a consumer asks the broker for one message when Receive is called. If the broker
// restarts while it waits, the new connection has no such request. pulsar-client-go before v0.17.0 does not ask again,
// so Receive blocks forever while the service looks healthy.
func TestWaitingZeroQueueConsumerResumesAfterBrokerWasKilled(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/apache/pulsar-client-go/issues/1330", pulsar.NewClient, zeroQueueKilled)
	if !zeroQueueOption(new(pulsar.ConsumerOptions)).IsValid() {
		env.Unsupported("pulsar-client-go has consumers without a queue from v0.13.0 on")
	}

	// Setup: a program without a queue prints each message, and waits in Receive for the next.
	broker := env.StartPulsar(testenv.PulsarSpec{})
	orders := numbered.NewTopic(env, broker, numbered.Spec{})
	self, err := os.Executable()
	require.NoError(t, err)
	billing := env.RunProgram(testenv.ProgramSpec{
		Command: []string{self, zeroQueueCommand, broker.ServiceURL(), orders.Name, orders.Group},
	})
	orders.ReadResults(numbered.FromOutput(billing))
	env.Witness("a fresh consumer gets a message", freshReceives(t, env, broker, orders))
	orders.Feed()

	// Fault: the broker is killed and restarted.
	env.Inject(broker.Kill()).Heal()

	// Expectation: the same process gets new messages within 30 s.
	orders.RequireHandled(30 * time.Second)
}

var zeroQueueKilled = testenv.Case{
	Name:   "pulsarconsumer/zero-queue-killed",
	Claim:  "a waiting zero-queue consumer receives the next message after its broker was killed",
	Shares: true,
	Cohort: "killed",
	KnownBad: []testenv.Combination{{
		Client: "v0.16.0", Versions: ">=v0.16.0 <v0.17.0", Check: "consumer/complete", Symptom: testenv.Stall,
		Evidence: "the consumer reconnects, and asks for no message within 30 s",
	}},
	KnownGood: []testenv.Combination{{Client: "v0.17.0"}, {Client: "v0.21.0"}},
}

// zeroQueueCommand is the first argument that turns the test binary into the program. A main package would be built with
// this module's go.mod, and not with the release of the client that is under test.
const zeroQueueCommand = "consume-without-queue"

func init() {
	if len(os.Args) == 5 && os.Args[1] == zeroQueueCommand {
		panic(consumeWithoutQueue(os.Args[2], os.Args[3], os.Args[4]))
	}
}

// consumeWithoutQueue prints and acknowledges each message. It returns only after an error.
func consumeWithoutQueue(url, topic, subscription string) error {
	client, err := pulsar.NewClient(pulsar.ClientOptions{URL: url})
	if err != nil {
		return err
	}
	options := pulsar.ConsumerOptions{Topic: topic, SubscriptionName: subscription}
	zeroQueueOption(&options).SetBool(true)
	consumer, err := client.Subscribe(options)
	if err != nil {
		return err
	}
	for {
		m, err := consumer.Receive(context.Background())
		if err != nil {
			return err
		}
		fmt.Println(string(m.Payload()))
		_ = consumer.Ack(m) // The broker delivers the message again if this fails.
	}
}

// zeroQueueOption uses reflection, because the package has to compile with releases that lack the option.
func zeroQueueOption(options *pulsar.ConsumerOptions) reflect.Value {
	return reflect.ValueOf(options).Elem().FieldByName("EnableZeroQueueConsumer")
}

package pulsarconsumer

import (
	"context"
	"net/http"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/pulsarkit"
	"github.com/brokerfault/brokerfault/testenv"
)

// A broker can announce an added partition before it accepts subscriptions to it. If the subscription to the new
// partition fails, pulsar-client-go closes the consumers of all partitions, and later subscribes only to the new one.
// Receive returns no error, but the messages of the existing partitions no longer arrive.
func TestConsumerKeepsItsPartitionsWhenANewOneIsNotReady(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, partitionNotReadyIssue, pulsar.NewClient, partitionNotReady)

	// Setup: a consumer reads a topic with one partition, and looks for new partitions every second.
	orders := pulsarkit.NewTopic(t, env, env.StartPulsar(testenv.PulsarSpec{}))
	require.NoError(t, orders.Broker.CreatePartitionedTopic(env.Context(), orders.Name, 1))
	// This client is never closed: after the rejection, v0.18.0 panics in a goroutine of Close.
	client, err := pulsarkit.Open(env, orders.Broker, "client", pulsar.ClientOptions{})
	require.NoError(t, err)
	billing := orders.NewConsumer(client, pulsar.ConsumerOptions{SubscriptionName: "billing", AutoDiscoveryPeriod: time.Second})
	first := pulsarkit.TopicNamed(t, env, orders.Broker, orders.Name+"-partition-0")
	other, err := subscribe(first, "witness", "witness")
	require.NoError(t, err)
	env.Witness("another consumer gets a message of the first partition", other.gets(1))
	gets := func(ctx context.Context) error {
		if err := other.gets(1)(ctx); err != nil {
			return err
		}
		return receivesAll(ctx, billing, 1)
	}

	env.Within("the consumer gets a message before the fault", 10*time.Second, gets)

	// Fault: a second partition is added, and the first subscription to it is rejected with ServiceNotReady.
	fenced := orders.Broker.FailTopic(testenv.PulsarFromClients("SUBSCRIBE").Only(1), "ServiceNotReady", orders.Name+"-partition-1")
	rejected := env.Inject(fenced.Then(func(ctx context.Context) error {
		return orders.Admin(ctx, http.MethodPost, "partitions", 2, nil)
	}))
	rejected.Last(3 * time.Second)
	rejected.Heal()
	for len(billing.Chan()) > 0 { // A repeated probe may have left messages.
		<-billing.Chan()
	}

	// Expectation: the same consumer gets a new message of the first partition within 15 s.
	env.Named("consumer/resumes").Recovers("the same consumer gets a message of the first partition", 15*time.Second, gets)
}

var partitionNotReady = testenv.Case{
	Name:       "pulsarconsumer/partition-not-ready",
	Claim:      "a consumer whose first subscription to an added partition is rejected keeps reading the existing ones",
	Concurrent: true,
	KnownBad: []testenv.Combination{{
		Client: "v0.21.0", Versions: ">=v0.9.0 <v0.22.0", Check: "consumer/resumes", Symptom: testenv.Stall,
		Evidence: "after the rejection the client closes the consumers of the existing partitions; a fresh consumer reads them",
	}},
	KnownGood: []testenv.Combination{{Client: "v0.22.0"}},
}

const partitionNotReadyIssue = "https://github.com/apache/pulsar-client-go/issues/1426"

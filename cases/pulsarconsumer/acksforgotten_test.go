package pulsarconsumer

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"

	"github.com/brokerfault/brokerfault/internal/pulsarkit"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// A broker stores the acknowledgements behind an unacknowledged message as ranges. Pulsar 4.0.0 writes them to a cursor's
// ledger in a form that it cannot read once managedLedgerUnackedRangesOpenCacheSetEnabled is off. After a restart with
// that change, it delivers all those messages again.
func TestAcknowledgementsSurviveARestartWithAnotherRangeSet(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/apache/pulsar/pull/23759", testenv.NoClient, acksForgotten)

	// Setup: a consumer leaves every tenth message unacknowledged. The gaps are too many for the metadata store.
	broker := env.StartPulsar(testenv.PulsarSpec{Config: map[string]string{"managedLedgerMaxUnackedRangesToPersistInMetadataStore": "1"}})
	isGap := func(number string) bool { return strings.HasSuffix(number, "5") }
	orders := numbered.NewTopic(env, broker, numbered.Spec{Poison: isGap, NoDeadLetters: true, AnyOrder: true})
	topic := pulsarkit.TopicNamed(t, env, broker, orders.Name)
	consumer := topic.NewConsumer(topic.NewClient("client", pulsar.ClientOptions{}), pulsar.ConsumerOptions{
		SubscriptionName: orders.Group, Type: pulsar.Shared, AckWithResponse: true,
	})
	env.Go(func(ctx context.Context) {
		for m, err := consumer.Receive(ctx); err == nil; m, err = consumer.Receive(ctx) {
			if !isGap(string(m.Payload())) {
				orders.Handled(m.Payload())
				_ = consumer.Ack(m) // Only the acknowledgements that the broker has accepted count.
			}
		}
	})
	orders.Append(100)
	orders.RequireHandled(30 * time.Second)

	// Fault: the broker is restarted gracefully, with the other implementation of the ranges.
	env.Inject(broker.RestartWith(testenv.Change{Config: map[string]string{"managedLedgerUnackedRangesOpenCacheSetEnabled": "false"}}))

	// Expectation: the consumer gets new messages, and none that it has acknowledged.
	orders.RequireHandled(time.Minute)
}

var acksForgotten = testenv.Case{
	Name:  "pulsarconsumer/acks-forgotten",
	Claim: "a broker keeps its acknowledgements when a restart turns managedLedgerUnackedRangesOpenCacheSetEnabled off",
	KnownBad: []testenv.Combination{{
		Broker: "4.0.0", Check: "consumer/no-rewind", Symptom: testenv.Duplicates,
		Evidence: "the broker cannot read the stored ranges, and delivers every message behind the first gap again",
	}},
	KnownGood: []testenv.Combination{{Broker: "4.2.4"}},
}

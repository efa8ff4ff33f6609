package pulsarconsumer

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"

	"github.com/brokerfault/brokerfault/internal/pulsarkit"
	"github.com/brokerfault/brokerfault/testenv"
)

// A broker blocks a consumer of a shared subscription that has reached maxUnackedMessagesPerConsumer, and has to
// unblock it when it acknowledges. With a limit of 1, Pulsar 3.0.2 does not, so the consumer receives nothing after its
// first message.
func TestConsumerIsUnblockedByItsAcknowledgements(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, unackedLimitIssue, pulsar.NewClient, unackedLimit)

	// Setup: without a limit, a consumer receives and acknowledges five messages, one by one.
	shop := pulsarkit.NewTopicInNamespace(t, env, env.StartPulsar(testenv.PulsarSpec{}))
	client := shop.NewClient("client", pulsar.ClientOptions{})
	var hasReceived atomic.Bool
	// Each probe has a new topic and a new consumer, so it is its own witness.
	getsAll := func(ctx context.Context) error {
		return getsFive(ctx, client, shop.Namespace+"/"+env.UniqueName("orders"), &hasReceived)
	}
	env.Witness("a fresh consumer gets all five", getsAll)
	env.Within("a consumer without a limit gets all five", 10*time.Second, getsAll)

	// Fault: the namespace gets a limit of one unacknowledged message for each consumer.
	const policy = "maxUnackedMessagesPerConsumer"
	env.Inject(testenv.Fault{
		Name:  "a consumer may have one unacknowledged message",
		Apply: func(ctx context.Context) error { return shop.SetPolicy(ctx, policy, 1) },
		Bites: func(ctx context.Context) error {
			var n int
			path := "/admin/v2/namespaces/" + shop.Namespace + "/" + policy
			if err := shop.Broker.Admin(ctx, http.MethodGet, path, nil, &n); err != nil || n == 1 {
				return err
			}
			return fmt.Errorf("the limit is %d", n)
		},
		// The broker blocks a consumer without an error, as soon as that consumer has a message.
		Met: func(context.Context) error {
			if !hasReceived.Load() {
				return errors.New("no consumer has reached the limit")
			}
			return nil
		},
	})
	hasReceived.Store(false)

	// Expectation: a consumer still gets all five messages.
	env.Recovers(getsAllFive, 15*time.Second, testenv.InARow(2, getsAll))
}

var unackedLimit = testenv.Case{
	Name:       "pulsarconsumer/unacked-limit",
	Claim:      "a consumer at its limit of unacknowledged messages gets more once it acknowledges",
	About:      testenv.AboutBroker,
	Concurrent: true,
	KnownBad: []testenv.Combination{{
		Broker: "3.0.2", Evidence: "the consumer stays blocked after it has acknowledged its first message, and so does a fresh one",
		Fails: getsAllFive, Symptom: testenv.Stall, Open: unackedLimitIssue,
	}},
	KnownGood: []testenv.Combination{{Broker: "4.2.4"}},
}

const (
	unackedLimitIssue = "https://github.com/apache/pulsar/issues/22657"
	getsAllFive       = "a consumer that may have one unacknowledged message gets all five"
)

// getsFive sends five messages, and receives and acknowledges them one by one. It sets hasReceived at the first.
func getsFive(ctx context.Context, client pulsar.Client, topic string, hasReceived *atomic.Bool) error {
	ctx, cancel := context.WithTimeout(ctx, 6*time.Second)
	defer cancel()
	consumer, err := client.Subscribe(pulsar.ConsumerOptions{
		Topic: topic, SubscriptionName: "billing", Type: pulsar.Shared, ReceiverQueueSize: 1,
	})
	if err != nil {
		return err
	}
	defer consumer.Close()
	producer, err := client.CreateProducer(pulsar.ProducerOptions{Topic: topic, DisableBatching: true})
	if err != nil {
		return err
	}
	defer producer.Close()
	for range 5 {
		if err := pulsarkit.Send(ctx, producer, "order"); err != nil {
			return err
		}
	}
	for i := range 5 {
		m, err := consumer.Receive(ctx)
		if err == nil {
			hasReceived.Store(true)
			err = consumer.Ack(m)
		}
		if err != nil {
			return fmt.Errorf("%d of 5 messages were received and acknowledged: %w", i, err)
		}
	}
	return nil
}

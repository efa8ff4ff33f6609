package pulsartxn

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv"
)

// The broker hides the messages of an aborted transaction by the transaction's ID in their metadata. A producer with the
// bug puts that ID only into the command that sends them.
func TestMessageOfAnAbortedTransactionIsNotDelivered(t *testing.T) {
	t.Parallel()
	const issue = "https://github.com/apache/pulsar-client-go/issues/1498"
	env := testenv.Incident(t, issue, pulsar.NewClient, testenv.Case{
		Name:       "pulsartxn/aborted-delivered",
		Claim:      "a consumer does not get the message of an aborted transaction",
		NoFault:    true,
		Concurrent: true,
		KnownBad: []testenv.Combination{{
			Client: "v0.21.0", Versions: ">=v0.11.0", Check: "topic/no-aborted", Symptom: testenv.Phantom, Open: issue,
			Evidence: "the aborted message arrives together with the next one, because its metadata has no transaction ID",
		}},
	})
	broker := env.StartPulsar(withTransactions)
	topic := env.UniqueName("orders")
	client := connect(t, env, broker)
	consumer, err := client.Subscribe(pulsar.ConsumerOptions{Topic: topic, SubscriptionName: "billing"})
	require.NoError(t, err)
	producer, err := client.CreateProducer(pulsar.ProducerOptions{Topic: topic})
	require.NoError(t, err)

	txn, err := client.NewTransaction(time.Minute)
	require.NoError(t, err)
	_, err = producer.Send(env.Context(), &pulsar.ProducerMessage{Payload: []byte("aborted"), Transaction: txn})
	require.NoError(t, err)
	require.NoError(t, txn.Abort(env.Context()))

	// Pulsar 3.0.2 can hold back a message that immediately follows an abort, so the producer keeps sending.
	var first pulsar.Message
	env.Within("the consumer gets a message", 10*time.Second, func(ctx context.Context) error {
		if _, err := producer.Send(ctx, &pulsar.ProducerMessage{Payload: []byte("plain")}); err != nil {
			return err
		}
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		first, err = consumer.Receive(ctx)
		return err
	})
	env.Named("topic/no-aborted").Check("its first message is one without a transaction", func(context.Context) error {
		if string(first.Payload()) != "plain" {
			return testenv.WithSymptom(testenv.Phantom, fmt.Errorf("the consumer gets %q", first.Payload()))
		}
		return nil
	})
}

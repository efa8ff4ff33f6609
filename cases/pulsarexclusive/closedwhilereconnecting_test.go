package pulsarexclusive

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"

	"github.com/brokerfault/brokerfault/internal/pulsarkit"
	"github.com/brokerfault/brokerfault/testenv"
)

// A service holds a topic with ProducerAccessModeExclusive, so that a standby can take over only when the service is
// gone. Its connection is lost, and it closes the producer during the reconnect. From v0.17.0 on, pulsar-client-go
// sends CLOSE_PRODUCER on the lost connection, and the reconnect continues. The broker registers an orphaned producer,
// and rejects all others with ProducerFenced for as long as the old client is open.
//
// Producers with shared access leave such a registration behind too, with less harm. The claim
// closed-while-reconnecting of testenv/pulsartest covers them.
func TestExclusiveAccessIsFreeAfterCloseWhileReconnecting(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/milvus-io/milvus/issues/53492", pulsar.NewClient, closedWhileReconnecting)

	// Setup: a producer holds a topic exclusively.
	orders := pulsarkit.NewTopic(t, env, env.StartPulsar(testenv.PulsarSpec{}))
	exclusive := pulsar.ProducerOptions{SendTimeout: 3 * time.Second, ProducerAccessMode: pulsar.ProducerAccessModeExclusive}
	client := orders.NewClient("client", pulsar.ClientOptions{})
	holder := orders.NewProducer(client, exclusive)
	anotherSends := orders.FreshProducerSends("another", pulsar.ClientOptions{}, exclusive)
	env.WitnessAfterClose("another client gets exclusive access once the holder's connections are closed", anotherSends)

	env.Within("the holder sends before the fault", 10*time.Second, pulsarkit.Sends(holder))

	// Fault: with 1 s of latency, the connections are reset, and the producer is closed while it reconnects.
	slow := env.Inject(orders.Broker.Latency(time.Second))
	// The holder connects twice, to look up the topic and to register. The close has to come before the
	// second connection is ready: its handshake takes two seconds here.
	opened := func() int { return env.Log("client").Count("TCP connection established") }
	before := opened()
	reset := orders.Broker.ResetConnections()
	reset.Bites = func(context.Context) error {
		if n := opened() - before; n < 2 {
			return fmt.Errorf("the holder has opened %d of 2 new connections", n)
		}
		return nil
	}
	env.Inject(reset)
	env.Within("the close returns", 10*time.Second, func(context.Context) error {
		holder.Close()
		return nil
	})
	slow.Heal()
	// This request uses the same connection as the reconnect, and follows it.
	env.Within("the holder's client creates a producer for another topic", 10*time.Second, func(context.Context) error {
		_, err := client.CreateProducer(pulsar.ProducerOptions{Topic: env.UniqueName("invoices")})
		return err
	})

	// Expectation: another client gets exclusive access within 10 s, although the holder's client is still open.
	env.Recovers(getsAccess, 10*time.Second, testenv.InARow(3, anotherSends))
}

var closedWhileReconnecting = testenv.Case{
	Name:       "pulsarexclusive/closed-while-reconnecting",
	Claim:      "another client gets exclusive access to a topic within 10 s after its holder was closed while reconnecting",
	Concurrent: true,
	KnownBad: []testenv.Combination{
		{Client: "v0.17.0", Evidence: fenced, Fails: getsAccess, Symptom: testenv.Stall, Versions: ">=v0.17.0 <v0.21.0"},
		{Client: "v0.18.0", Evidence: fenced, Fails: getsAccess, Symptom: testenv.Stall},
		{Client: "v0.19.0", Evidence: fenced, Fails: getsAccess, Symptom: testenv.Stall},
		{Client: "v0.20.0", Evidence: fenced, Fails: getsAccess, Symptom: testenv.Stall},
		{
			Client: "v0.21.0", Evidence: fenced, Fails: getsAccess,
			Symptom: testenv.Stall, Versions: ">=v0.21.0 <v0.22.0",
		},
	},
	KnownGood: []testenv.Combination{{Client: "v0.14.0"}, {Client: "v0.16.0"}, {Client: "v0.22.0"}},
}

const (
	getsAccess = "another client gets exclusive access"
	fenced     = "another client is rejected with ProducerFenced for 10 s, " +
		"and gets access once the connections of the closed producer's client are closed"
)

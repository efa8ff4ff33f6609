package pulsarquota

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"

	"github.com/brokerfault/brokerfault/testenv"
)

// A producer with MaxReconnectToBroker uses up its attempts while a backlog quota blocks it. pulsar-client-go then
// stops reconnecting, as configured, but neither closes the producer nor reports that it has given up. Every send waits
// for its timeout, even after the backlog was cleared, so a service cannot tell that it needs a new producer.
//
// The report describes the same for a broker that is down. v0.18.0 fails earlier, because it stops at the first
// rejection.
func TestProducerThatExhaustedItsReconnectsSendsOrFailsImmediately(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/apache/pulsar-client-go/issues/458", pulsar.NewClient, maxReconnect)

	// Setup: a producer that may reconnect three times sends to a topic that nobody reads, with a quota of 50 KB.
	f := newFixture(t, env, "producer_exception", nil)
	options := withShortBackoff(producerOptions(f.Name))
	const tries = 3
	limit := uint(tries)
	options.MaxReconnectToBroker = &limit
	producer := f.newProducer(options)
	env.CountLogLines("client", countsOfIncident)

	env.Within("the producer sends before the fault", 10*time.Second, sends(producer))

	// Fault: the producer exceeds the quota, and the broker rejects all three reconnects.
	quota := env.Inject(f.fillBacklog(sends(producer)))
	env.Within("the reconnects have run out", 15*time.Second, func(context.Context) error {
		if n := env.Log("client").Count("Failed to create producer at send PRODUCER request"); n < tries {
			return fmt.Errorf("the broker has rejected the producer %d times", n)
		}
		return nil
	})
	env.Holds("sends fail while the quota is exceeded", 2*time.Second, sendFails(env, producer))

	// Expectation: after the backlog was cleared, a send succeeds, or fails within a second with an error other than
	// the quota's.
	quota.Heal()
	env.Named("send/succeeds-or-fails").
		Recovers(sendsOrFails, env.ByProfile(10*time.Second, 20*time.Second), sendsOrFailsImmediately(env, producer))
}

var maxReconnect = testenv.Case{
	Name: "pulsarquota/max-reconnect",
	Claim: "a producer whose MaxReconnectToBroker ran out during the block sends again after the backlog is cleared, " +
		"or reports immediately that it is dead",
	Concurrent: true,
	KnownBad: []testenv.Combination{{
		Client:   "v0.18.0",
		Evidence: "the producer stops reconnecting at the first rejection, so its reconnects never run out",
		Fails:    "the reconnects have run out",
	}, {
		Client:   "v0.21.0",
		Evidence: "after its three reconnects, every send times out, even after the backlog was cleared; a fresh producer sends",
		Fails:    sendsOrFails,
		Open:     "https://github.com/apache/pulsar-client-go/issues/458",
		Symptom:  testenv.Stall,
		Versions: ">=v0.19.0",
	}},
}

const sendsOrFails = "the same producer sends, or fails immediately"

// sendsOrFailsImmediately returns the probe "a send succeeds, or fails within a second with an error other than the
// quota's".
func sendsOrFailsImmediately(env *testenv.Env, producer pulsar.Producer) testenv.Probe {
	return func(ctx context.Context) error {
		began := time.Now()
		err := send(ctx, producer)
		if err == nil {
			env.Note("the producer sends again")
			return nil
		}
		took := time.Since(began)
		// A quota error could be a late result of the block.
		if took > time.Second || ctx.Err() != nil || isQuotaError(err) {
			return fmt.Errorf("after %v: %w", took.Round(time.Millisecond), err)
		}
		env.Note("the send fails immediately: %v", err)
		return nil
	}
}

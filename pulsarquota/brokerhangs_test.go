package pulsarquota

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"

	"github.com/brokerfault/brokerfault/testenv"
)

// A broker hangs while its connections stay open, so a producer's sends time out. The same producer must send again
// once the broker responds. No quota is involved.
func TestProducerSendsAgainAfterBrokerHung(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "", pulsar.NewClient, brokerHangs)

	// Setup: a producer with a SendTimeout of 3 s sends to a topic without a quota.
	f := newFixture(t, env, "", preciseAge)
	producer := f.newProducer(pulsar.ProducerOptions{Topic: f.Name, SendTimeout: 3 * time.Second})

	env.Within("the producer sends before the fault", 10*time.Second, sends(producer))

	// Fault: the broker is paused until a send has failed.
	hung := env.Inject(f.Broker.Pause())
	env.Within("a send fails while the broker hangs", 10*time.Second, func(ctx context.Context) error {
		if sends(producer)(ctx) == nil {
			return errors.New("a send succeeded")
		}
		return nil
	})
	hung.Heal()

	// Expectation: the same producer sends three messages in a row within 30 s.
	env.Recovers("the same producer sends again", 30*time.Second, testenv.InARow(3, sends(producer)))
}

var brokerHangs = testenv.Case{
	Name:      "pulsarquota/broker-hangs",
	Claim:     "the same producer sends again after its broker hung",
	Shares:    true,
	KnownGood: []testenv.Combination{{Client: "v0.21.0", Broker: "3.0.2"}},
}

package pulsarquota

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"
	"github.com/apache/pulsar-client-go/pulsar/log"
	"github.com/sirupsen/logrus"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv"
)

// This file uses nothing else of the package, so it can be copied as a first test of another
// module.

func TestProducerSendsAgainAfterBrokerHung(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "", underTest, testenv.Case{
		Name:      "pulsarquota/broker-hangs",
		Claim:     "the same producer sends again after its broker hung",
		KnownGood: []testenv.Combination{{Client: "v0.21.0", Broker: "3.0.2"}},
	})
	broker := env.StartPulsar(testenv.PulsarSpec{})
	connect := func(name string) (pulsar.Client, error) {
		logger := logrus.New()
		logger.SetOutput(env.Log(name))
		return pulsar.NewClient(pulsar.ClientOptions{URL: broker.ServiceURL(), Logger: log.NewLoggerWithLogrus(logger)})
	}
	options := pulsar.ProducerOptions{Topic: env.UniqueName("orders"), SendTimeout: 3 * time.Second}
	sends := func(p pulsar.Producer) testenv.Probe {
		return func(ctx context.Context) error {
			_, err := p.Send(ctx, &pulsar.ProducerMessage{Payload: []byte("order")})
			return err
		}
	}
	client, err := connect("client")
	require.NoError(t, err)
	env.CloseAtEnd("the client", client.Close)
	producer, err := client.CreateProducer(options)
	require.NoError(t, err)
	env.Witness("a fresh producer sends", func(ctx context.Context) error {
		witness, err := connect("witness")
		if err != nil {
			return err
		}
		env.CloseAtEnd("the witness", witness.Close)
		fresh, err := witness.CreateProducer(options)
		if err != nil {
			return err
		}
		return sends(fresh)(ctx)
	})

	env.Within("the producer sends before the fault", 10*time.Second, sends(producer))
	hung := env.Inject(broker.Pause())
	env.Within("a send fails while the broker hangs", 10*time.Second, func(ctx context.Context) error {
		if sends(producer)(ctx) == nil {
			return errors.New("it was taken")
		}
		return nil
	})
	hung.Heal()
	env.Recovers("the same producer sends again", 30*time.Second, testenv.InARow(3, sends(producer)))
}

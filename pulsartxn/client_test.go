package pulsartxn

import (
	"testing"

	"github.com/apache/pulsar-client-go/pulsar"
	"github.com/apache/pulsar-client-go/pulsar/log"
	"github.com/sirupsen/logrus"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv"
)

var withTransactions = testenv.PulsarSpec{Config: map[string]string{"transactionCoordinatorEnabled": "true"}}

// connect returns a client that can begin transactions, and whose log is part of the evidence.
func connect(t *testing.T, env *testenv.Env, broker *testenv.Pulsar) pulsar.Client {
	t.Helper()
	logger := logrus.New()
	logger.SetOutput(env.Log("client"))
	client, err := pulsar.NewClient(pulsar.ClientOptions{
		URL: broker.ServiceURL(), Logger: log.NewLoggerWithLogrus(logger), EnableTransaction: true,
	})
	require.NoError(t, err)
	env.CloseAtEnd("the client", client.Close)
	return client
}

package franzkit

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
)

// Options returns the options of a client that logs to env.Log(logName), followed by the given ones. Use it for a client
// that [Connect] cannot create or must not close, such as a GroupTransactSession.
func Options(env *testenv.Env, kafka *testenv.Kafka, logName string, options ...kgo.Opt) []kgo.Opt {
	logger := kgo.BasicLogger(env.Log(logName), kgo.LogLevelInfo, func() string { return time.Now().Format("15:04:05.000 ") })
	return append([]kgo.Opt{kgo.SeedBrokers(kafka.Addresses()...), kgo.WithLogger(logger)}, options...)
}

// Connect creates a client that logs to env.Log(logName), and is closed when the test ends.
func Connect(env *testenv.Env, kafka *testenv.Kafka, logName string, options ...kgo.Opt) (*kgo.Client, error) {
	client, err := kgo.NewClient(Options(env, kafka, logName, options...)...)
	if err != nil {
		return nil, fmt.Errorf("create client %q: %w", logName, err)
	}
	env.CloseAtEnd(logName, client.CloseAllowingRebalance)
	return client, nil
}

// NewClient is like [Connect], but fails the test on an error.
func NewClient(t *testing.T, env *testenv.Env, kafka *testenv.Kafka, logName string, options ...kgo.Opt) *kgo.Client {
	t.Helper()
	client, err := Connect(env, kafka, logName, options...)
	require.NoError(t, err)
	return client
}

// Fresh returns a witness. Each attempt runs the probe of a new client, which logs to env.Log("witness").
func Fresh(env *testenv.Env, kafka *testenv.Kafka, probeOf func(*kgo.Client) testenv.Probe, options ...kgo.Opt) testenv.Probe {
	return func(ctx context.Context) error {
		client, err := Connect(env, kafka, "witness", options...)
		if err != nil {
			return err
		}
		return probeOf(client)(ctx)
	}
}

// Sends returns the probe "a record with this value to the client's default topic is acknowledged".
func Sends(client *kgo.Client, value string) testenv.Probe { return SendsTo(client, "", value) }

// SendsTo is like [Sends] for another topic.
func SendsTo(client *kgo.Client, topic, value string) testenv.Probe {
	return func(ctx context.Context) error {
		return client.ProduceSync(ctx, &kgo.Record{Topic: topic, Value: []byte(value)}).FirstErr()
	}
}

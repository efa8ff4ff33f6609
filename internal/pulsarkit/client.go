package pulsarkit

import (
	"context"
	"fmt"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"
	"github.com/apache/pulsar-client-go/pulsar/log"
	"github.com/sirupsen/logrus"

	"github.com/brokerfault/brokerfault/testenv"
)

// Connect returns a client of the broker that logs to env.Log(logName), and is closed when the test ends.
func Connect(env *testenv.Env, broker *testenv.Pulsar, logName string, options pulsar.ClientOptions) (pulsar.Client, error) {
	client, err := Open(env, broker, logName, options)
	if err != nil {
		return nil, err
	}
	env.CloseAtEnd(fmt.Sprintf("the client %q", logName), client.Close)
	return client, nil
}

// Open is like [Connect], but leaves it to the caller to close the client.
func Open(env *testenv.Env, broker *testenv.Pulsar, logName string, options pulsar.ClientOptions) (pulsar.Client, error) {
	logger := logrus.New()
	logger.SetOutput(env.Log(logName))
	logger.SetFormatter(&logrus.TextFormatter{DisableColors: true, FullTimestamp: true, TimestampFormat: time.RFC3339Nano})
	options.URL = broker.ServiceURL()
	options.Logger = log.NewLoggerWithLogrus(logger)
	client, err := pulsar.NewClient(options)
	if err != nil {
		return nil, fmt.Errorf("create a client: %w", err)
	}
	return client, nil
}

// Fresh returns a probe that opens a new client, calls use with it, and closes it.
func (o *Topic) Fresh(logName string, options pulsar.ClientOptions, use func(context.Context, pulsar.Client) error) testenv.Probe {
	return func(ctx context.Context) error {
		client, err := Open(o.Env, o.Broker, logName, options)
		if err != nil {
			return err
		}
		defer client.Close()
		return use(ctx, client)
	}
}

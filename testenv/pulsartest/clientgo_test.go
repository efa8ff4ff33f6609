package pulsartest_test

import (
	"context"
	"errors"
	"os"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"
	"github.com/apache/pulsar-client-go/pulsar/log"
	"github.com/sirupsen/logrus"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/pulsartest"
)

func TestMain(m *testing.M) {
	testenv.SetParallel(8)
	tier.Second(
		TestPulsarClientGo,
		TestPulsarClientGoCumulative, TestPulsarClientGoShared, TestPulsarClientGoUnbatched, TestPulsarClientGoInterrupted,
		TestPulsarClientGoSynchronous, TestPulsarClientGoRedirected, TestPulsarClientGoSweep, TestPulsarClientGoExplore,
	)
	os.Exit(m.Run())
}

var clientGo = pulsartest.Client{
	Module: "github.com/apache/pulsar-client-go", Symbol: pulsar.NewClient,
	Produce:    produce,
	Consume:    consume,
	TryConsume: tryConsume,
	Read:       read,
	Strict:     true,
	Shared:     true,
	// A queued message waits for its receipt or for SendTimeout.
	IgnoresContext: true,
	KnownBad: map[string][]testenv.Combination{
		"quota-exception": {{
			Client: "v0.18.0", Check: "producer/resumes", Symptom: testenv.Stall,
			Evidence: "all sends time out for 30 s; a fresh client sends",
		}},
		"quota-topic-moves": {{
			Client: "v0.18.0", Check: "producer/resumes", Symptom: testenv.Stall,
			Evidence: "the producer stops reconnecting at the first rejection; the reference client sends",
		}},
		"connections-silent": {{
			Client: "v0.21.0", Versions: ">=v0.21.0", Broker: "2.11.0", Check: "consumer/resumes", Symptom: testenv.Stall,
			Open: "no public report was found",
			Evidence: "the broker still has the old connection, and rejects the new one with ConsumerBusy; " +
				"the client treats that as final, and closes the consumer",
			Helps: "subscribe again when Receive returns ConsumerClosed, " +
				"or use a broker that asks whether the old connection is alive, as 3.0.2 does",
		}},
		"reconnect.subscribe.consumer-busy.*": {{
			Client: "v0.21.0", Versions: ">=v0.20.0", Check: "consumer/keeps-running", Symptom: testenv.Violation, Open: "no public report was found",
			Evidence: "the client treats ConsumerBusy on a reconnect as fatal, and closes the consumer",
		}},
		"reconnect.subscribe.re*": {{
			Client: "v0.21.0", Versions: ">=v0.20.0 <v0.22.0", Check: "consumer/complete", Symptom: testenv.Stall,
			Evidence: "the client subscribes twice and clears its queue in between, as in pulsarconsumer/resubscribe-lost",
		}},
		"storage-fails": {{
			Client: "v0.21.0", Versions: ">=v0.9.0", Check: "retries/slow-down", Symptom: testenv.Violation,
			Open:     "https://github.com/apache/pulsar-client-go/issues/810",
			Evidence: "each successful reconnect resets the back-off, so the producer never slows down while its writes fail",
		}, {
			Client: "v0.21.0", Versions: ">=v0.15.0", Check: "retries/back-off", Symptom: testenv.Violation, Sometimes: true,
			Open:     "https://github.com/apache/pulsar-client-go/issues/810",
			Evidence: "the first reconnect has no pause, so the rate is that of the machine: up to 263 in 8 s",
		}},
		"reader-queue": {{
			Client: "v0.21.0", Versions: ">=v0.9.0", Check: "consumer/complete", Symptom: testenv.Loss,
			Open:     "no public report was found",
			Evidence: "the message after the one that was being handled never arrives; a fresh reader reads them all",
		}},
		"feature-empty-values": {{
			Client: "v0.21.0", Versions: ">=v0.11.0 <v0.22.0", Check: "records/empty", Symptom: testenv.Loss,
			Evidence: "the consumer discards an empty message outside a batch as corrupted, and acknowledges it",
			Helps:    "leave batching enabled, or from v0.18.0 on give each empty message a property",
		}},
		"closed-while-reconnecting": {{
			Client: "v0.21.0", Versions: ">=v0.9.0 <v0.22.0", Check: "broker/no-producer", Symptom: testenv.Stall,
			Fails:    "the broker has no producer",
			Evidence: "a closed producer is registered on the broker until the client's connections are closed",
		}},
	},
}

func TestPulsarClientGo(t *testing.T) {
	startsBrokers(t)
	t.Parallel() // with the other APIs, which would otherwise wait for the package's next turn
	c := clientGo
	c.Features, c.API = clientGoFeatures, clientGoWithAPI().API
	pulsartest.Test(t, c)
}

// BROKERFAULT_TRIALS='*' runs all trials.
func TestPulsarClientGoSweep(t *testing.T) {
	startsBrokers(t)
	pulsartest.Sweep(t, clientGo, "run.send.applied-persistence-error.once", "run.send.checksum-error.once", "run.ack.close-consumer.once",
		"run.send.close-to-lost-broker.once", "run.ack.close-to-lost-broker.once",
		"run.message.response-truncated.once", "reconnect.producer-lookup.service-not-ready.lasting-one-partition")
}

// startsBrokers skips the test under -short.
func startsBrokers(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("it starts brokers")
	}
}

// keepAlive detects a silent connection after 10 s; the default takes a minute.
var keepAlive = 5 * time.Second

func clientOptions(at pulsartest.Cluster) pulsar.ClientOptions {
	logger := logrus.New()
	logger.SetOutput(at.Log)
	options := pulsar.ClientOptions{URL: at.URL, TLSTrustCertsFilePath: at.CAFile, KeepAliveInterval: keepAlive, Logger: log.NewLoggerWithLogrus(logger)}
	options.OperationTimeout = at.Timeout(30 * time.Second)
	if at.Token != "" {
		options.Authentication = pulsar.NewAuthenticationToken(at.Token)
	}
	return options
}

// connect makes a client that outlives its producers and consumers, as in a service.
func connect(at pulsartest.Cluster) (pulsar.Client, error) {
	c, err := pulsar.NewClient(clientOptions(at))
	if err == nil {
		at.CloseAtEnd("the client", c.Close)
	}
	return c, err
}

func produce(at pulsartest.Cluster, topic string) (pulsartest.Send, func(), error) {
	return produceWith(at, pulsar.ProducerOptions{ // the usual values are the defaults
		Topic: topic, MaxPendingMessages: at.BufferLimit(1000), SendTimeout: at.Timeout(30 * time.Second),
		PartitionsAutoDiscoveryInterval: at.MetadataRefresh(time.Minute), BatchingMaxSize: uint(at.ByteLimit(128 << 10)),
	})
}

func produceWith(at pulsartest.Cluster, options pulsar.ProducerOptions) (pulsartest.Send, func(), error) {
	c, err := connect(at)
	if err != nil {
		return nil, nil, err
	}
	p, err := c.CreateProducer(options)
	if err != nil {
		return nil, nil, err
	}
	return sendWith(p), p.Close, nil
}

func sendWith(p pulsar.Producer) pulsartest.Send {
	return func(ctx context.Context, values ...string) error {
		outcomes := make(chan error, len(values))
		for _, v := range values {
			p.SendAsync(ctx, &pulsar.ProducerMessage{Payload: []byte(v)}, func(_ pulsar.MessageID, _ *pulsar.ProducerMessage, err error) { outcomes <- err })
		}
		var errs error
		for range values {
			errs = errors.Join(errs, <-outcomes)
		}
		return errs
	}
}

func consume(ctx context.Context, at pulsartest.Cluster, topic, subscription string, handle func(string)) error {
	return tryConsume(ctx, at, topic, subscription, func(value string) error { handle(value); return nil })
}

func tryConsume(ctx context.Context, at pulsartest.Cluster, topic, subscription string, handle func(string) error) error {
	c, err := connect(at)
	if err != nil {
		return err
	}
	options := pulsar.ConsumerOptions{
		Topic: topic, SubscriptionName: subscription, SubscriptionInitialPosition: pulsar.SubscriptionPositionEarliest,
		NackRedeliveryDelay: time.Second, // the default is a minute
		ReceiverQueueSize:   at.BufferLimit(1000),
		AutoDiscoveryPeriod: at.MetadataRefresh(time.Minute),
	}
	if at.Shared {
		options.Type = pulsar.Failover
	}
	consumer, err := c.Subscribe(options)
	if err != nil {
		return err
	}
	defer consumer.Close()
	for {
		m, err := consumer.Receive(ctx)
		if err != nil {
			return err
		}
		if handle(string(m.Payload())) != nil {
			consumer.Nack(m)
		} else if err := consumer.Ack(m); err != nil {
			return err
		}
	}
}

func read(ctx context.Context, at pulsartest.Cluster, topic string, handle func(string)) error {
	c, err := connect(at)
	if err != nil {
		return err
	}
	r, err := c.CreateReader(pulsar.ReaderOptions{Topic: topic, StartMessageID: pulsar.EarliestMessageID()})
	if err != nil {
		return err
	}
	defer r.Close()
	for {
		m, err := r.Next(ctx)
		if err != nil {
			return err
		}
		handle(string(m.Payload()))
	}
}

package pulsartest_test

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/pulsartest"
)

// These adapters use parts of pulsar-client-go that the main one does not reach. Each runs the claims about that part.

func TestPulsarClientGoCumulative(t *testing.T) {
	testAPI(t, "cumulative", pulsartest.Client{Consume: consumeCumulatively}, "window-redelivered", "unloaded")
}

func TestPulsarClientGoShared(t *testing.T) {
	testAPI(t, "shared", pulsartest.Client{
		TryConsume: consumeShared, Shared: true, AnyOrder: true,
		Consume: func(ctx context.Context, at pulsartest.Cluster, topic, subscription string, handle func(string)) error {
			return consumeShared(ctx, at, topic, subscription, func(value string) error { handle(value); return nil })
		},
	}, "handler-fails", "members-change", "window-redelivered", "topic-created-late", "repeated-outages")
}

func TestPulsarClientGoUnbatched(t *testing.T) {
	testAPI(t, "unbatched", pulsartest.Client{
		Produce: produceUnbatched, IgnoresContext: true,
		KnownBad: map[string][]testenv.Combination{"large-records": {{
			Client: "v0.19.0", Versions: ">=v0.13.1 <v0.20.0", Check: "goroutines/no-busy-loop", Symptom: testenv.Violation,
			Evidence: "a send that waits for room below MemoryLimitBytes polls without a pause",
		}}},
		KnownGood: map[string][]testenv.Combination{"large-records": {{Client: "v0.20.0"}}},
	}, "large-records", "buffers-full", "repeated-outages", "sends-time-out")
}

// Unlike the main adapter, this one is closed while sends are pending.
func TestPulsarClientGoInterrupted(t *testing.T) {
	testAPI(t, "interrupted", pulsartest.Client{Produce: produce}, "close-during-outage")
}

func TestPulsarClientGoSynchronous(t *testing.T) {
	testAPI(t, "synchronous", pulsartest.Client{Produce: produceSynchronously}, "calls-cancelled")
}

// Only a cluster redirects lookups, and gives a topic another owner.
func TestPulsarClientGoRedirected(t *testing.T) {
	testAPI(t, "redirected", pulsartest.Client{Produce: produce, Consume: consume, IgnoresContext: true}, "topic-moves")
}

func testAPI(t *testing.T, name string, c pulsartest.Client, claims ...string) {
	t.Helper()
	startsBrokers(t)
	t.Parallel()
	c.Client, c.Name, c.Strict, c.Claims = clientGo.Client, "pulsar-client-go-"+name, true, claims
	pulsartest.Test(t, c)
}

// produceUnbatched compresses single messages, and has a memory limit in the releases that support one.
func produceUnbatched(at pulsartest.Cluster, topic string) (pulsartest.Send, func(), error) {
	options := clientOptions(at)
	if limit := reflect.ValueOf(&options).Elem().FieldByName("MemoryLimitBytes"); limit.IsValid() {
		limit.SetInt(int64(at.ByteLimit(64 << 20)))
	}
	c, err := pulsar.NewClient(options)
	if err != nil {
		return nil, nil, err
	}
	at.CloseAtEnd("the client", c.Close)
	p, err := c.CreateProducer(pulsar.ProducerOptions{
		Topic: topic, DisableBatching: true, CompressionType: pulsar.LZ4, MaxPendingMessages: at.BufferLimit(1000), SendTimeout: at.Timeout(30 * time.Second),
	})
	if err != nil {
		return nil, nil, err
	}
	return sendWith(p), p.Close, nil
}

// produceSynchronously waits for each message, with the caller's context.
func produceSynchronously(at pulsartest.Cluster, topic string) (pulsartest.Send, func(), error) {
	c, err := connect(at)
	if err != nil {
		return nil, nil, err
	}
	p, err := c.CreateProducer(pulsar.ProducerOptions{Topic: topic})
	if err != nil {
		return nil, nil, err
	}
	return func(ctx context.Context, values ...string) error {
		for _, v := range values {
			if _, err := p.Send(ctx, &pulsar.ProducerMessage{Payload: []byte(v)}); err != nil {
				return err
			}
		}
		return nil
	}, p.Close, nil
}

// consumeShared subscribes by pattern, shares the messages with other members, and has each acknowledgement confirmed.
func consumeShared(ctx context.Context, at pulsartest.Cluster, topic, subscription string, handle func(string) error) error {
	c, err := connect(at)
	if err != nil {
		return err
	}
	consumer, err := c.Subscribe(pulsar.ConsumerOptions{
		TopicsPattern: topic + ".*", SubscriptionName: subscription, Type: pulsar.Shared, SubscriptionInitialPosition: pulsar.SubscriptionPositionEarliest,
		AckWithResponse: true, NackRedeliveryDelay: time.Second, ReceiverQueueSize: at.BufferLimit(1000), AutoDiscoveryPeriod: at.MetadataRefresh(time.Minute),
	})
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
		} else if err := consumer.Ack(m); err != nil { // the message is delivered again after the reconnect
			_, _ = fmt.Fprintf(at.Log, "Ack returned: %v\n", err)
		}
	}
}

func consumeCumulatively(ctx context.Context, at pulsartest.Cluster, topic, subscription string, handle func(string)) error {
	c, err := connect(at)
	if err != nil {
		return err
	}
	consumer, err := c.Subscribe(pulsar.ConsumerOptions{
		Topic: topic, SubscriptionName: subscription, SubscriptionInitialPosition: pulsar.SubscriptionPositionEarliest,
		ReceiverQueueSize: at.BufferLimit(1000),
	})
	if err != nil {
		return err
	}
	defer consumer.Close()
	cumulative, exists := consumer.(interface{ AckCumulative(pulsar.Message) error })
	if !exists {
		return fmt.Errorf("this release has no cumulative acknowledgements: %w", errors.ErrUnsupported)
	}
	for {
		m, err := consumer.Receive(ctx)
		if err != nil {
			return err
		}
		handle(string(m.Payload()))
		if err := cumulative.AckCumulative(m); err != nil {
			return err
		}
	}
}

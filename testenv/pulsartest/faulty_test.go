package pulsartest_test

import (
	"context"
	"errors"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/claims/claimstest"
	"github.com/brokerfault/brokerfault/testenv/pulsartest"
)

// Each claim has a faulty client, except those that pulsar-client-go itself fails. Package kafkatest has one for each check.
func TestSharedClaimsBlameExactlyTheFaultyClients(t *testing.T) {
	tier.Harness(t)
	type client = pulsartest.Client
	ids := strings.Fields
	neverCloses := client{Produce: func(at pulsartest.Cluster, topic string) (pulsartest.Send, func(), error) {
		at.CloseAtEnd("a client that hangs", func() { <-t.Context().Done() })
		return produce(at, topic)
	}}
	ignoresErrors := client{TryConsume: func(ctx context.Context, at pulsartest.Cluster, topic, subscription string, handle func(string) error) error {
		return consume(ctx, at, topic, subscription, func(value string) { _ = handle(value) })
	}}
	leaks := client{Produce: func(at pulsartest.Cluster, topic string) (pulsartest.Send, func(), error) {
		at.CloseAtEnd = func(_ string, closeClient func()) { t.Cleanup(closeClient) }
		send, _, err := produce(at, topic)
		return send, nil, err
	}}
	type options = pulsar.ConsumerOptions
	acksFirst := consumer(true, func(*options) {})
	deaf := consumer(false, func(o *options) { o.MaxReconnectToBroker = new(uint) })
	mute := client{Produce: func(at pulsartest.Cluster, topic string) (pulsartest.Send, func(), error) {
		return produceWith(at, pulsar.ProducerOptions{
			Topic: topic, MaxReconnectToBroker: new(uint), SendTimeout: 5 * time.Second, MaxPendingMessages: at.BufferLimit(0), BatchingMaxSize: uint(at.ByteLimit(0)),
		})
	}}
	fixed := consumer(false, func(o *options) { o.SubscriptionName = "our service" })
	declared, secured := fixed, clientGo
	declared.Subscription, secured.Security = "our service", testenv.PulsarSecurity{TLS: true, Tokens: true}
	all := []claimstest.Expectation[client]{
		{Claim: "restart", Name: "gives-up", Client: givesUp, Fails: ids("consumer/resumes")},
		{Claim: "consumer-queue", Name: "acks-first", Client: acksFirst, Fails: ids("consumer/no-early-commit")},
		{Claim: "quota-hold", Name: "slow", Client: slow},
		{Claim: "consumer-queue", Name: "pool", Client: severalAtATime},
		{Claim: "consumer-queue", Name: "schema", Client: consumer(false, func(o *options) { o.Schema = pulsar.NewStringSchema(nil) })},
		{Claim: "unloaded", Name: "only-try-consume", Client: client{TryConsume: tryConsume}},
		{Claim: "receipts-lost", Name: "resends", Client: impatient(true), Fails: ids("topic/no-duplicates")},
		{Claim: "unloaded", Name: "fixed-topic", Client: producer(pulsar.ProducerOptions{Topic: "bills"}), Rejected: ids("default/bills /orders")},
		{Claim: "unloaded", Name: "fixed-source", Client: consumer(false, func(o *options) { o.Topic = "refunds" }), Rejected: ids("default/refunds /orders")},
		{Claim: "unloaded", Name: "fixed-subscription", Client: fixed, Rejected: []string{"our service", "billing"}},
		{Claim: "unloaded", Name: "declared-subscription", Client: declared},
		{Claim: "handler-fails", Name: "ignores-errors", Client: ignoresErrors, Fails: ids("consumer/no-early-commit")},
		{Claim: "acks-lost-under-load", Name: "drops-a-call", Client: client{Produce: produceWithGap}, Fails: ids("topic/no-loss")},
		{Claim: "start-during-outage", Name: "never-closes", Client: neverCloses, Fails: ids("client/closes")},
		{
			Claim: "sends-time-out", Name: "waits-forever", Client: producer(pulsar.ProducerOptions{SendTimeout: -1}),
			Fails: ids("send/times-out"),
		},
		{
			Claim: "consumer-replaced", Name: "unsubscribes", Client: client{Consume: consumeAndUnsubscribe},
			Fails: ids("consumer/no-rewind"),
		},
		{
			Claim: "start-during-outage", Name: "drops-client", Client: client{Produce: produceDroppingFirstClient(t)},
			Fails: ids("goroutines/released"),
		},
		{Full: true, Claim: "large-records", Name: "mute", Client: mute, Fails: ids("producer/resumes")},
		{Full: true, Claim: "handler-fails-at-close", Name: "ignores-errors", Client: ignoresErrors, Fails: ids("consumer/no-early-commit")},
		{Full: true, Claim: "handler-keeps-failing", Name: "ignores-errors", Client: ignoresErrors, Fails: ids("consumer/no-early-commit")},
		{
			Full: true, Claim: "refresh-fails", Name: "never-refreshes",
			Client: consumer(false, func(o *options) { o.AutoDiscoveryPeriod = time.Hour }),
			Fails:  ids("metadata/discovers"),
		},
		{
			Full: true, Claim: "resends-time-out", Name: "waits-forever", Client: producer(pulsar.ProducerOptions{SendTimeout: -1}),
			Fails: ids("send/times-out"),
		},
		{Full: true, Claim: "receipts-late", Name: "takes-any-receipt", Client: client{Produce: produceTakingAnyReceipt}, Fails: ids("topic/no-loss")},
		{Full: true, Claim: "reader-idle", Name: "starts-over", Client: client{Read: readAgainAfterDisconnect}, Fails: ids("consumer/no-replay")},
		{Full: true, Claim: "creation-times-out", Name: "leaks", Client: leaks, Fails: ids("broker/no-producer")},
		{Full: true, Claim: "subscribe-times-out", Name: "keeps-error", Client: client{Consume: consumeKeepingError()}, Fails: ids("consumer/resumes")},
		{Full: true, Claim: "partition-not-ready", Name: "gives-up", Client: client{Produce: produceUntilRejected}, Fails: ids("producer/resumes")},
		{Full: true, Claim: "outage-under-load", Name: "slow", Client: slow},
		{Full: true, Claim: "one-record-hangs", Name: "pool", Client: severalAtATime},
		{Full: true, Claim: "receipts-lost", Name: "secured", Client: secured},
		{Full: true, Claim: "topic-moves", Name: "secured", Client: secured},
		{Full: true, Claim: "calls-cancelled", Name: "ignores-context", Client: client{Produce: produce}, Fails: ids("send/cancels")},
		{Full: true, Claim: "close-during-outage", Name: "never-closes", Client: neverCloses, Fails: ids("client/closes")},
		{Full: true, Claim: "reset-during-close", Name: "never-closes", Client: neverCloses, Fails: ids("client/closes")},
		{Full: true, Claim: "repeated-restarts", Name: "leaks", Client: leaks, Fails: ids("connections/released")},
		// The broker has rejected the client's last request, which no fresh client repeats.
		{Full: true, Claim: "topic-created-late", Name: "deaf", Client: deaf, Fails: ids("metadata/discovers"), AtFault: "unknown"},
		{
			Full: true, Claim: "partitions-added", Name: "never-refreshes",
			Client: consumer(false, func(o *options) { o.AutoDiscoveryPeriod = time.Hour }),
			Fails:  ids("metadata/discovers"),
		},
	}
	for _, faulty := range []struct {
		name          string
		client        client
		check, claims string
	}{
		{"deaf", deaf, "consumer/resumes", `killed idle-restart connections-silent unloaded long-outage outage-under-load outage-while-busy repeated-outages many-disconnects
			deliveries-lost-under-load partitions-move buffers-full window-redelivered topic-moves rolling-restart rolling-upgrade owner-killed owner-hangs`},
		{"mute", mute, "producer/resumes", "quota-exception quota-hold quota-topic-moves buffers-stay-full"},
		{"assumes-success", impatient(false), "producer/withholds-ack", "hangs storage-fails"},
		{"acks-first", acksFirst, "consumer/no-early-commit", "one-record-hangs consumer-replaced members-change"},
	} {
		for _, claim := range ids(faulty.claims) {
			all = append(all, claimstest.Expectation[client]{Full: true, Claim: claim, Name: faulty.name, Client: faulty.client, Fails: ids(faulty.check)})
		}
	}
	// The reference client can read every codec. Old releases have no constant for snappy.
	for i, codec := range ids("lz4 zlib zstd snappy") {
		all = append(all, claimstest.Expectation[client]{Claim: "unloaded", Name: codec, Client: producer(pulsar.ProducerOptions{CompressionType: pulsar.CompressionType(i + 1)})})
	}
	pulsartest.Expect(t, clientGo.Client, all)
}

// produceWithGap acknowledges its third call without sending it.
func produceWithGap(at pulsartest.Cluster, topic string) (pulsartest.Send, func(), error) {
	send, stop, err := produce(at, topic)
	var calls atomic.Int64
	return func(ctx context.Context, values ...string) error {
		if calls.Add(1) == 3 {
			return nil
		}
		return send(ctx, values...)
	}, stop, err
}

// produceTakingAnyReceipt queues calls for a while after a timeout, and acknowledges them when its library logs
// a receipt for an earlier message.
func produceTakingAnyReceipt(at pulsartest.Cluster, topic string) (pulsartest.Send, func(), error) {
	logged := new(testenv.Log)
	at.Log = logged
	send, stop, err := produce(at, topic)
	late := func() int { return logged.Count("for timed out msg") + logged.Count("local > remote") }
	var queuesUntil atomic.Int64
	return func(ctx context.Context, values ...string) error {
		for before := late(); time.Now().UnixMilli() < queuesUntil.Load(); time.Sleep(10 * time.Millisecond) {
			if late() > before {
				return nil
			}
		}
		err := send(ctx, values...)
		if err != nil {
			queuesUntil.Store(time.Now().Add(5 * time.Second).UnixMilli())
		}
		return err
	}, stop, err
}

// readAgainAfterDisconnect replaces a reader that has lost its connection with one that begins at the first message.
func readAgainAfterDisconnect(ctx context.Context, at pulsartest.Cluster, topic string, handle func(string)) error {
	logged := new(testenv.Log)
	at.Log = logged
	connected, cancel := context.WithCancel(ctx)
	defer cancel()
	_ = read(connected, at, topic, func(value string) {
		if handle(value); logged.Count("Reconnected") > 0 {
			cancel()
		}
	})
	return read(ctx, at, topic, handle)
}

// consumeKeepingError never resubscribes after a failure, as if guarded by a sync.Once.
func consumeKeepingError() func(context.Context, pulsartest.Cluster, string, string, func(string)) error {
	var failed error
	return func(ctx context.Context, at pulsartest.Cluster, topic, subscription string, handle func(string)) error {
		if failed == nil || errors.Is(failed, context.Canceled) {
			failed = consume(ctx, at, topic, subscription, handle)
		}
		return failed
	}
}

// consumeAndUnsubscribe deletes its subscription when it stops.
func consumeAndUnsubscribe(ctx context.Context, at pulsartest.Cluster, topic, subscription string, handle func(string)) error {
	c, err := connect(at)
	if err != nil {
		return err
	}
	consumer, err := c.Subscribe(pulsar.ConsumerOptions{Topic: topic, SubscriptionName: subscription, SubscriptionInitialPosition: pulsar.SubscriptionPositionEarliest})
	if err != nil {
		return err
	}
	defer consumer.Close()
	for {
		m, err := consumer.Receive(ctx)
		if err != nil {
			return errors.Join(err, consumer.Unsubscribe())
		}
		handle(string(m.Payload()))
		_ = consumer.Ack(m)
	}
}

// produceUntilRejected sends nothing more once its library has logged a rejection.
func produceUntilRejected(at pulsartest.Cluster, topic string) (pulsartest.Send, func(), error) {
	logged := new(testenv.Log)
	at.Log = logged
	send, stop, err := produce(at, topic)
	return func(ctx context.Context, values ...string) error {
		if logged.Count("ServiceNotReady") > 0 {
			return errors.New("the producer has failed")
		}
		return send(ctx, values...)
	}, stop, err
}

func TestSharedWorkloadRunsAroundAUsersFault(t *testing.T) {
	tier.Harness(t)
	if os.Getenv("BROKERFAULT_PROFILE") != "full" || os.Getenv("BROKERFAULT_LIST") == "1" {
		t.Skip("it needs a dedicated broker, and is not a case")
	}
	env := testenv.New(t, testenv.Case{Client: clientGo.Client})
	broker := env.StartPulsar(testenv.PulsarSpec{})
	pulsartest.Withstand(t, env, broker, clientGo, 5*time.Second, func(string) testenv.Fault { return broker.Pause() })
}

// produceDroppingFirstClient fails once, and does not close the client of that attempt.
func produceDroppingFirstClient(t *testing.T) func(pulsartest.Cluster, string) (pulsartest.Send, func(), error) {
	t.Helper()
	failed := false
	return func(at pulsartest.Cluster, topic string) (pulsartest.Send, func(), error) {
		if failed {
			return produce(at, topic)
		}
		failed = true
		at.CloseAtEnd = func(_ string, closeClient func()) { t.Cleanup(closeClient) }
		_, err := connect(at)
		return nil, nil, errors.Join(err, errors.New("not connected"))
	}
}

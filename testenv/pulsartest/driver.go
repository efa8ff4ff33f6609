package pulsartest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/pulsar/reference"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/judge"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/conformance"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/store"
)

const maxBatch = 250

// setup describes the topic of a claim or a trial, and its consumers.
type setup struct {
	// partitions is zero for a topic without partitions.
	partitions   int
	deduplicates bool
	// unbatched makes the reference client store each record as a separate entry, which is the unit that the broker
	// tracks.
	unbatched bool
	// late disables the automatic creation of topics.
	late bool
	// several allows more than one consumer, and reads replaces the consumer with the client's reader.
	several, reads bool
	// needsSeveral says that the claim is pointless with one consumer.
	needsSeveral bool
	// clustered says that the claim needs several brokers.
	clustered bool
	// survives says that no broker is killed, so commits must be durable. A killed broker could lose acknowledgements.
	survives bool
}

type topicStore = store.Pulsar

// driver is the reference client for one topic.
type driver struct {
	setup
	topicStore
	t                              testing.TB
	env                            *testenv.Env
	broker                         *testenv.Pulsar
	client                         Client
	reference                      *reference.Client
	namespace, topic, subscription string
	// hung is the address of a frozen broker, for which the reference client need not wait.
	hung atomic.Value
	// consuming says that the client's consumer has been started.
	consuming atomic.Bool
	// handlerFails says that the claim's handler returns errors, so the consumer may use a retry topic.
	handlerFails bool
	// earlier are the topics that the test had used before this driver, as in the fault-free run of a sweep.
	earlier []string
}

// newDriver returns a driver in a new namespace that retains acknowledged messages.
func newDriver(t testing.TB, env *testenv.Env, broker *testenv.Pulsar, c Client, s setup) *driver {
	t.Helper()
	namespace := "public/" + env.UniqueName("pulsartest")
	d := &driver{setup: s, t: t, env: env, broker: broker, client: c, namespace: namespace}
	d = d.with("persistent://"+namespace+"/orders", cmp.Or(c.Subscription, "billing"), store.PulsarClient(env, broker))
	d.reference.Resolve = func(address string) (string, error) {
		if d.hung.Load() == address {
			return "", fmt.Errorf("%s is frozen", address)
		}
		return broker.Bypass(address)
	}
	named := hooks.PulsarTopics(broker)
	d.earlier = slices.Concat(named.Of("PARTITIONED_METADATA"), named.Of("LOOKUP"), named.Of("SUBSCRIBE"))
	policies := map[string]any{
		"retention_policies":   map[string]int{"retentionTimeInMinutes": -1, "retentionSizeInMB": -1},
		"deduplicationEnabled": s.deduplicates,
		// The reference client has no schema, and its messages must not lock out a consumer that has one.
		"schema_compatibility_strategy": "ALWAYS_COMPATIBLE",
	}
	if s.late {
		policies["autoTopicCreationOverride"] = map[string]bool{"allowAutoTopicCreation": false}
	}
	if err := broker.Admin(env.Context(), http.MethodPut, "/admin/v2/namespaces/"+d.namespace, policies, nil); err != nil {
		t.Fatal(err)
	}
	return d
}

// with returns a driver for another topic and subscription in the same namespace.
func (d *driver) with(topic, subscription string, r *reference.Client) *driver {
	batch := maxBatch
	if d.unbatched || d.client.Key != nil { // The broker dispatches a whole entry by one key.
		batch = 1
	}
	return &driver{
		setup: d.setup, t: d.t, env: d.env, broker: d.broker, client: d.client,
		reference: r, namespace: d.namespace, topic: topic, subscription: subscription,
		Broker: d.broker, Client: r, Topic: topic, Subscription: subscription, Partitioned: d.partitions > 0,
		Form: d.client.form(), Keys: d.client.Key, Batch: batch,
	}
}

func (d *driver) admin(ctx context.Context, method, path string, body any) error {
	return d.broker.Admin(ctx, method, "/admin/v2/"+strings.Replace(d.topic, "://", "/", 1)+path, body, nil)
}

// Witness checks that the broker dispatches to the client's subscription, which the reference client does not use.
func (d *driver) Witness(ctx context.Context) error {
	if !d.consuming.Load() || d.reads {
		return nil
	}
	why, err := d.Withholds(ctx, max(1, d.partitions))
	if err != nil {
		why = "the reference client could not read the subscription's state: " + err.Error()
	}
	if why == "" {
		return nil
	}
	return judge.Unexplained(why, errors.New(why))
}

func (d *driver) Links() *testenv.Broker { return d.broker.Broker }

// Size returns a burst that exceeds the default queues and permits of 1,000 messages per partition.
func (d *driver) Size() (partitions, burst int) { return max(1, d.partitions), 12288 }

func (d *driver) CreateTopic(ctx context.Context, partitions int) error {
	if d.partitions == 0 {
		return d.admin(ctx, http.MethodPut, "", nil)
	}
	return d.broker.CreatePartitionedTopic(ctx, d.topic, partitions)
}

// Grow adds partitions while it holds back the client's metadata responses. The broker announces new partitions before
// their subscriptions are ready, so chance would decide whether the client is rejected.
func (d *driver) Grow(ctx context.Context, partitions int) error {
	held := d.broker.Hold(testenv.PulsarFromBroker("PARTITIONED_METADATA_RESPONSE"))
	return errors.Join(held.Apply(ctx), d.admin(ctx, http.MethodPost, "/partitions", partitions), held.Heal(ctx))
}

func (d *driver) FailRefreshes() testenv.Fault {
	return d.broker.Fail(testenv.PulsarFromClients("PARTITIONED_METADATA"), "ServiceNotReady")
}

// Evict has nothing to do: a consumer has no session beyond its connection.
func (d *driver) Evict(context.Context) error { return nil }

func (d *driver) Lookups() int {
	return d.sent("PARTITIONED_METADATA") + d.sent("LOOKUP") + d.sent("PRODUCER") + d.sent("SUBSCRIBE")
}

func (d *driver) Ping(ctx context.Context) { d.reference.Ping(ctx) }

func (d *driver) sent(command string) int { return d.broker.Count(testenv.PulsarFromClients(command)) }

func (d *driver) Lose(kind conformance.Frames) testenv.Fault {
	return d.broker.Lose(map[conformance.Frames]testenv.PulsarCommands{
		conformance.Acks:       testenv.PulsarFromBroker("SEND_RECEIPT"),
		conformance.Deliveries: testenv.PulsarFromBroker("MESSAGE"),
		conformance.Commits:    testenv.PulsarFromClients("ACK"),
	}[kind])
}

// MoveLeaders unloads all partitions, as when a broker hands them over to another.
func (d *driver) MoveLeaders(partitions int) testenv.Fault {
	f := d.broker.Unload(d.Partition(0))
	for p := 1; p < partitions; p++ {
		f = f.Then(d.broker.Unload(d.Partition(p)).Apply)
		f.Name = "every partition is unloaded"
	}
	return f
}

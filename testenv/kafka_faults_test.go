package testenv

import (
	"cmp"
	"context"
	"net"
	"runtime"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/kafka"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/kafka/reference"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/fault"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
)

func TestImpossibleKafkaTopologyIsRejectedBeforeAnyStart(t *testing.T) {
	type config = map[string]string
	for want, spec := range map[string]KafkaSpec{
		"needs 3 brokers, but Brokers is 1":    {Config: config{"offsets.topic.replication.factor": "3"}},
		"needs 3 brokers, but Brokers is 2":    {Brokers: 2, Spares: 1, Config: config{"transaction.state.log.replication.factor": ""}},
		"conflicts with the ID of broker 2":    {Brokers: 2, Config: config{"node.id": "1"}},
		"conflicts with the controller quorum": {Brokers: 2, BrokerConfig: map[int]config{2: {"process.roles": "broker"}}},
		"past the proxy":                       {Config: config{"advertised.listeners": "CLIENT://127.0.0.1:1"}},
		"spares -1":                            {Spares: -1},
		"ignore client certificates":           {Version: "2.7.2", Security: KafkaSecurity{ClientCertificate: true, SASL: "PLAIN"}},
	} {
		if spec.Version == "" {
			spec.Version = "3.9.2"
		}
		d, _ := scenario(t, func(tb testing.TB) { New(tb, Case{}).StartKafka(spec) })
		d.RequireVerdict(t, "environment")
		require.Contains(t, d.Attrs()["reason"], want)
		require.Empty(t, d.Attrs()["runtime"])
	}
}

// injectProven requires that a fault's proof fails before the fault is applied.
func injectProven(t *testing.T, e *Env, f Fault) *Injected {
	t.Helper()
	require.Error(t, f.Bites(t.Context()), f.Name)
	return e.Inject(f)
}

// appendOrder appends a record to "orders" through the bootstrap address, and returns its offset.
func appendOrder(ctx context.Context, k *Kafka) (int64, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	client, err := kgo.NewClient(kgo.SeedBrokers(k.Bootstrap()))
	if err != nil {
		return 0, err
	}
	defer client.Close()
	record := &kgo.Record{Topic: "orders"}
	err = client.ProduceSync(ctx, record).FirstErr()
	return record.Offset, err
}

func requireNextOffset(t *testing.T, k *Kafka, want int64) {
	t.Helper()
	offset, err := appendOrder(t.Context(), k)
	require.NoError(t, err)
	require.Equal(t, want, offset)
}

func requireRejected(t *testing.T, faults map[string]Fault) {
	t.Helper()
	for want, f := range faults {
		require.ErrorContains(t, f.Apply(t.Context()), want)
	}
}

func TestKafkaKeepsItsDataWhileBrokersComeAndGo(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	e := New(t, Case{Client: NoClient})
	k := e.StartKafka(KafkaSpec{Spares: 1})
	require.NoError(t, k.CreateTopic(t.Context(), "orders", 1))
	requireNextOffset(t, k, 0)
	requireRejected(t, map[string]Fault{
		"not among the spares [2]":          k.AddBroker(1),
		"add one first":                     k.RemoveBroker(1),
		"has the only replica":              k.ReplaceBroker(1),
		"listed twice":                      k.MoveBrokers(1, 1),
		"not among the running brokers [1]": k.Reassign("orders", []int{2}),
		"no replica would change":           k.Reassign("orders", []int{1}),
		"has no partition 1":                k.Reassign("orders", []int{1}, []int{1}),
		"does not exist":                    k.ElectPreferred("invoices"),
		"it needs three":                    k.ElectUnclean("orders", 0, nil),
	})
	e.Inject(k.Latency(time.Millisecond)).Heal() // the proof must leave out the spare

	old := k.Addresses()[0]
	injectProven(t, e, k.AddBroker(2))
	injectProven(t, e, k.Reassign("orders", []int{2, 1}))
	injectProven(t, e, k.ElectPreferred("orders"))
	injectProven(t, e, k.Redirect(old, k.Node(2))).Heal()
	injectProven(t, e, k.RemoveBroker(1))
	require.Equal(t, []int{2}, k.IDs())
	require.NoError(t, k.CreateTopic(t.Context(), "invoices", 2))
	requireNextOffset(t, k, 1)

	if e.Full() {
		injectProven(t, e, k.RotateBrokers())
		require.Equal(t, []string{old}, k.Addresses())
		injectProven(t, e, k.MoveBrokers())
		require.NotContains(t, k.Addresses(), old)
		injectProven(t, e, k.PowerOff()).Heal()
		require.Equal(t, []int{1}, k.control.Running())
		requireNextOffset(t, k, 2)

		e.Inject(k.Redirect(old, e.StartKafka(KafkaSpec{}).Node(1)).Lasting())
		require.NotEqual(t, clusterIDAt(t, k.Bootstrap()), clusterIDAt(t, old))
	}
	e.Recovers("all replicas are in sync", 30*time.Second, k.InSync)
}

func clusterIDAt(t *testing.T, address string) string {
	t.Helper()
	response, err := kafka.RoundTrip(t.Context(), address, &kmsg.MetadataRequest{Version: 4})
	require.NoError(t, err)
	return *response.(*kmsg.MetadataResponse).ClusterID
}

func TestUncleanElectionLosesRecordsAndAnEmptyDiskDoesNot(t *testing.T) {
	tier.Harness(t)
	fullProfile(t)
	t.Parallel()
	e := New(t, Case{Client: NoClient})
	k := e.StartKafka(KafkaSpec{Brokers: 3})
	require.NoError(t, k.CreateTopicOn(t.Context(), "orders", []int{1, 2}))
	requireNextOffset(t, k, 0)
	injectProven(t, e, k.ElectUnclean("orders", 0, func(ctx context.Context) error {
		_, err := appendOrder(ctx, k)
		return err
	}))
	requireNextOffset(t, k, 1)

	injectProven(t, e, k.ReplaceBroker(1))
	e.Inject(k.ElectPreferred("orders"))
	requireNextOffset(t, k, 2)
	e.Recovers("all replicas are in sync", 30*time.Second, k.InSync)
}

func TestExpiryTakesEffectOnlyIfItDeletesARecord(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	e := New(t, Case{Client: NoClient, Concurrent: true, NoFault: true})
	k, topic := e.StartKafka(KafkaSpec{Brokers: 2}), e.UniqueName("orders")
	require.NoError(t, k.CreateTopic(t.Context(), topic, 3))
	_, err := k.control.Reference.Append(t.Context(), topic, 1, []reference.Record{{Value: []byte("order")}})
	require.NoError(t, err)
	expiry := k.ExpireRecords(topic)
	require.NoError(t, expiry.Apply(t.Context()))
	e.Within("the expiry takes effect", 10*time.Second, expiry.Bites)
	left, err := k.control.Reference.Read(t.Context(), topic, 1, 0)
	require.NoError(t, err)
	require.Empty(t, left)
	require.NoError(t, expiry.Apply(t.Context()))
	require.ErrorContains(t, expiry.Bites(t.Context()), "had no records")
}

func TestAddedPartitionsAreWritableOnceTheFaultTakesEffect(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	e := New(t, Case{Client: NoClient, Concurrent: true, NoFault: true})
	k, topic, numbered := e.StartKafka(KafkaSpec{Brokers: 2}), e.UniqueName("orders"), e.UniqueName("numbered")
	require.NoError(t, k.CreateTopic(t.Context(), topic, 1))
	hooks.OnRemoval(k, numbered, func(kafka.Removal) {})
	for want, rejected := range map[string]Fault{
		"must be positive":    k.AddPartitions(topic, 0),
		"does not exist":      k.AddPartitions(e.UniqueName("unknown"), 1),
		"is a numbered topic": k.AddPartitions(numbered, 1),
	} {
		require.ErrorContains(t, rejected.Apply(t.Context()), want)
		require.ErrorContains(t, rejected.Bites(t.Context()), "no partition was added")
	}
	added := k.AddPartitions(topic, 2)
	require.NoError(t, added.Apply(t.Context()))
	e.Within("the fault takes effect", 10*time.Second, added.Bites)
	for _, address := range k.AdminAddresses() {
		partitions, err := kafka.Partitions(t.Context(), address, topic)
		require.NoError(t, err)
		require.Len(t, partitions, 3)
	}
	_, err := k.control.Reference.Append(t.Context(), topic, 2, []reference.Record{{Value: []byte("order")}})
	require.NoError(t, err)
}

func TestCompactedWaitsUntilObsoleteRecordsAreRemoved(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	e := New(t, Case{Client: NoClient, NoFault: true})
	k := e.StartKafka(KafkaSpec{Config: map[string]string{
		"log.cleanup.policy": "compact", "log.roll.ms": "100", "log.cleaner.backoff.ms": "100",
		"log.cleaner.min.cleanable.ratio": "0", "log.cleaner.delete.retention.ms": "0",
	}})
	require.NoError(t, k.CreateTopic(t.Context(), "prices", 2))
	write := func(ctx context.Context, records ...reference.Record) error {
		_, err := k.control.Reference.Append(ctx, "prices", 1, records)
		return err
	}
	require.ErrorContains(t, k.Compacted("prices")(t.Context()), "nothing to remove")
	require.NoError(t, write(t.Context(),
		reference.Record{Key: []byte("tea"), Value: []byte("1")}, reference.Record{Key: []byte("tea"), Value: []byte("2")},
		reference.Record{Key: []byte("rum")}, reference.Record{Key: []byte("gin"), Value: []byte{}}))
	compacted := k.Compacted("prices")
	require.ErrorContains(t, compacted(t.Context()), "still has 2 of its 2 obsolete records")
	e.Within("the topic is compacted", 30*time.Second, func(ctx context.Context) error {
		return cmp.Or(write(ctx, reference.Record{Key: []byte("filler"), Value: []byte("1")}), compacted(ctx))
	})
	left, err := k.control.Reference.Read(t.Context(), "prices", 1, 0)
	require.NoError(t, err)
	require.Equal(t, []int64{1, 3}, []int64{left[0].Offset, left[1].Offset})
}

// Broker 1 wins the first election. A voter exits if it restarts without data while the others still consider it
// their leader.
func TestControllerLeaderCanBeReplaced(t *testing.T) {
	tier.Harness(t)
	fullProfile(t)
	t.Parallel()
	e := New(t, Case{Client: NoClient})
	k := e.StartKafka(KafkaSpec{Brokers: 3})
	for _, id := range k.IDs() {
		injectProven(t, e, k.ReplaceBroker(id))
	}
	e.Recovers("all replicas are in sync", 30*time.Second, k.InSync)
}

// Package kafkaaccess shows that these faults take effect. This test shows what their proofs can distinguish.
func TestFaultsOfNamesAndPermissionsAreProven(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	requireRuntime(t)
	if runtime.GOOS != "linux" {
		t.Skip("hosts move only on Linux")
	}
	e := withoutClient(t, Case{})
	ctx, k := e.Context(), e.StartKafka(KafkaSpec{HostNames: true, Authorizer: true})
	address := k.Addresses()[0]
	host, port, _ := net.SplitHostPort(address)
	cached, err := Resolver().LookupHost(ctx, host)
	require.NoError(t, err)

	for _, f := range []Fault{
		k.MoveHosts(), k.FailLookups(), k.Revoke(KafkaWrite("orders")), k.Revoke(KafkaRead("orders")), k.Revoke(KafkaJoin("*")),
	} {
		require.Error(t, f.Bites(ctx), "%s: the proof succeeds without the fault", f.Name)
	}
	unnoticed := k.FailLookups()
	require.NoError(t, unnoticed.Apply(ctx))
	require.ErrorContains(t, unnoticed.Bites(ctx), "no client has looked up")
	require.ErrorContains(t, k.FailLookups().Apply(ctx), "heal that fault first")
	require.NoError(t, unnoticed.Heal(ctx))

	e.Inject(k.MoveHosts())
	require.Equal(t, address, k.Addresses()[0], "the metadata stays the same")
	require.NoError(t, fault.DialIsRefused(ctx, net.JoinHostPort(cached[0], port)), "a client that has cached the address")

	write := e.Inject(k.Revoke(KafkaWrite("orders")))
	require.Error(t, k.Revoke(KafkaRead("orders")).Bites(ctx), "other operations are allowed")
	require.Error(t, k.Revoke(KafkaWrite("invoices")).Bites(ctx), "other topics are allowed")
	require.ErrorContains(t, k.Revoke(KafkaWrite("orders")).Apply(ctx), "already revoked")
	write.Heal()
	e.Inject(k.Revoke(KafkaJoin("*"))).Heal()
	e.Recovers("the broker responds by its name", 10*time.Second, func(ctx context.Context) error {
		return k.control.RespondsByName(ctx, address)
	})

	// A rejected request closes its connection without a response.
	assert.Empty(t, k.rejection(ctx, 1))
	_, err = kafka.RoundTrip(ctx, k.control.Link(1).Address(), &kmsg.HeartbeatRequest{Version: 90})
	require.Error(t, err)
	assert.Contains(t, k.rejection(ctx, 1), "the broker rejects Heartbeat v90 and accepts v0 to v")
	assert.Empty(t, k.rejection(ctx, 2))
}

func TestFaultsOfNamesAndPermissionsNameTheFieldThatTheyNeed(t *testing.T) {
	k := kafkaOn(fakeBroker(nil, "kafka", lease.Plan{}), &kafka.Cluster{})
	require.ErrorContains(t, k.FailLookups().Apply(t.Context()), "set KafkaSpec.HostNames")
	require.ErrorContains(t, k.Revoke(KafkaJoin("billing")).Apply(t.Context()), "set KafkaSpec.Authorizer")
	for want, spec := range map[string]PulsarSpec{
		"cannot be combined with TLS": {Version: "3.0.2", Proxy: true, Security: PulsarSecurity{TLS: true}},
		"set PulsarSpec.Proxy":        {Version: "3.0.2", ProxyConfig: map[string]string{"numIOThreads": "1"}},
	} {
		_, err := new(Pulsar).plan(spec)
		require.ErrorContains(t, err, want)
	}
}

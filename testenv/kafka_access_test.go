package testenv

import (
	"context"
	"net"
	"runtime"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/internal/kafka"
)

// The cases of the package kafkaaccess show that these faults take effect. This shows what they can tell apart.
func TestFaultsOfNamesAndPermissionsAreProven(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	requireRuntime(t)
	if runtime.GOOS != "linux" {
		t.Skip("hosts move only on Linux")
	}
	e := New(t, Case{})
	ctx, k := e.Context(), e.StartKafka(KafkaSpec{HostNames: true, Authorizer: true})
	address := k.Addresses()[0]
	host, port, _ := net.SplitHostPort(address)
	cached, err := Resolver().LookupHost(ctx, host)
	require.NoError(t, err)

	for _, f := range []Fault{k.MoveHosts(), k.FailLookups(), k.Revoke(KafkaWrite("orders")), k.Revoke(KafkaRead("orders")), k.Revoke(KafkaJoin("*"))} {
		require.Error(t, f.Bites(ctx), "%s: the proof succeeds without the fault", f.Name)
	}
	unnoticed := k.FailLookups()
	require.NoError(t, unnoticed.Apply(ctx))
	require.ErrorContains(t, unnoticed.Bites(ctx), "no client has looked up")
	require.ErrorContains(t, k.FailLookups().Apply(ctx), "heal that fault first")
	require.NoError(t, unnoticed.Heal(ctx))

	e.Inject(k.MoveHosts())
	require.Equal(t, address, k.Addresses()[0], "the metadata stays the same")
	require.NoError(t, dialIsRefused(ctx, net.JoinHostPort(cached[0], port)), "a client that has cached the address")

	write := e.Inject(k.Revoke(KafkaWrite("orders")))
	require.Error(t, k.Revoke(KafkaRead("orders")).Bites(ctx), "other operations are allowed")
	require.Error(t, k.Revoke(KafkaWrite("invoices")).Bites(ctx), "other topics are allowed")
	require.ErrorContains(t, k.Revoke(KafkaWrite("orders")).Apply(ctx), "revoked already")
	write.Heal()
	e.Inject(k.Revoke(KafkaJoin("*"))).Heal()
	e.Recovers("the broker responds by its name", 10*time.Second, func(ctx context.Context) error { return k.control.RespondsByName(ctx, address) })

	// A rejected request closes its connection without a response.
	assert.Empty(t, k.rejection(ctx, 1))
	_, err = kafka.RoundTrip(ctx, k.control.Link(1).Address(), &kmsg.HeartbeatRequest{Version: 90})
	require.Error(t, err)
	assert.Contains(t, k.rejection(ctx, 1), "the broker rejects Heartbeat v90 and accepts v0 to v")
	assert.Empty(t, k.rejection(ctx, 2))
}

func TestFaultsOfNamesAndPermissionsNameTheFieldThatTheyNeed(t *testing.T) {
	k := kafkaOn(fakeBroker(nil, "kafka", plan{}), &kafka.Cluster{})
	require.ErrorContains(t, k.FailLookups().Apply(t.Context()), "set KafkaSpec.HostNames")
	require.ErrorContains(t, k.Revoke(KafkaJoin("billing")).Apply(t.Context()), "set KafkaSpec.Authorizer")
	for want, spec := range map[string]PulsarSpec{
		"does not go with TLS": {Version: "3.0.2", Proxy: true, Security: PulsarSecurity{TLS: true}},
		"set PulsarSpec.Proxy": {Version: "3.0.2", ProxyConfig: map[string]string{"numIOThreads": "1"}},
	} {
		_, err := new(Pulsar).plan(spec)
		require.ErrorContains(t, err, want)
	}
}

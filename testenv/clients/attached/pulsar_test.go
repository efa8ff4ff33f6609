package attached

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"
	"github.com/apache/pulsar-client-go/pulsar/log"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/clients/casetest"
	harness "github.com/brokerfault/brokerfault/testenv/internal/broker/pulsar"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/pulsar/wire"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/certificates"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/store"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// startPulsar returns a cluster and the settings for attaching to its first node.
func startPulsar(t *testing.T, firstNode string, spec testenv.PulsarSpec) (*testenv.Pulsar, testenv.Attached) {
	tier.Harness(t)
	owner := casetest.NewOwner(t)
	theirs := owner.StartPulsar(spec)
	admin, err := hooks.OfBroker(theirs).Expose(firstNode, "http", 0)
	require.NoError(t, err)
	first, _, _ := strings.Cut(theirs.ServiceURL(), ",")
	a := testenv.Attached{Addresses: []string{first}, Admin: "http://" + admin, TLS: theirs.TLSConfig(), Token: theirs.Token(time.Hour)}
	return theirs, a
}

// source calls send with the next payload.
type source func(send func([]byte) error) error

func openProducer(p *testenv.Pulsar, options pulsar.ProducerOptions, next source) func() (testenv.Probe, io.Closer, error) {
	return func() (testenv.Probe, io.Closer, error) {
		settings := pulsar.ClientOptions{URL: p.ServiceURL(), Logger: log.DefaultNopLogger(), TLSConfig: p.TLSConfig()}
		if token := p.Token(time.Hour); token != "" {
			settings.Authentication = pulsar.NewAuthenticationToken(token)
		}
		client, err := pulsar.NewClient(settings)
		if err != nil {
			return nil, nil, err
		}
		producer, err := client.CreateProducer(options)
		if err != nil {
			client.Close()
		}
		return func(ctx context.Context) error {
			return next(func(payload []byte) error {
				_, err := producer.Send(ctx, &pulsar.ProducerMessage{Payload: payload})
				return err
			})
		}, testenv.Closer(client.Close), err
	}
}

// exceedQuota reproduces the incident of package pulsarquota.
func exceedQuota(t *testing.T, a testenv.Attached, maxReconnects *uint, within time.Duration) *casetest.Outcome {
	return casetest.Run(t, pulsar.NewClient, func(env *testenv.Env) {
		p, ctx := env.AttachPulsar(a), env.Context()
		namespace, err := p.CreateNamespace(ctx, env.UniqueName("quota"))
		require.NoError(t, err)
		topic := "persistent://" + namespace + "/orders"
		require.NoError(t, p.CreateSubscription(ctx, topic, "nobody-reads"))
		options := pulsar.ProducerOptions{Topic: topic, SendTimeout: 5 * time.Second, MaxReconnectToBroker: maxReconnects}
		producer := env.Busy(openProducer(p, options, func(send func([]byte) error) error { return send(make([]byte, 1<<10)) }))
		setQuota := func(size int64) testenv.Probe {
			return func(ctx context.Context) error {
				return p.SetBacklogQuota(ctx, namespace, testenv.PulsarQuota{LimitSize: size, Policy: "producer_exception"})
			}
		}
		isRejected := func(context.Context) error {
			if p.Count(testenv.PulsarFromBroker("ERROR")) == 0 {
				return errors.New("the broker has not rejected the producer")
			}
			return nil
		}
		quota := testenv.Fault{Name: "the quota is exceeded", Apply: setQuota(1), Bites: isRejected, Heal: setQuota(1 << 30)}
		producer.Survives(within, quota)
	})
}

func testPulsarFaults(t *testing.T, a testenv.Attached, partitions int, check func(*testenv.Pulsar)) {
	casetest.Run(t, pulsar.NewClient, func(env *testenv.Env) {
		p := env.AttachPulsar(a)
		orders := numbered.NewTopic(env, p, numbered.Spec{Partitions: partitions})
		producer := env.Busy(openProducer(p, pulsar.ProducerOptions{Topic: orders.Name, DisableBatching: true}, orders.Send))
		producer.Rounds(1).Survives(budget, p.Cut().For(moment), p.Lose(testenv.PulsarFromBroker("SEND_RECEIPT").Only(1)).For(moment))
		orders.RequireStored()
		check(p)
	}).RequireVerdict("recovered", "")
}

func TestRealPulsarTakesFaultsAndIsLeftAsItWas(t *testing.T) {
	theirs, a := startPulsar(t, "pulsar", testenv.PulsarSpec{
		Security: testenv.PulsarSecurity{TLS: true, Tokens: true},
		Config:   map[string]string{"backlogQuotaCheckEnabled": "true", "backlogQuotaCheckIntervalInSeconds": "1"},
	})
	require.NoError(t, theirs.CreateSubscription(t.Context(), "theirs", "theirs"))
	inventory := func() (all []string) {
		const topics = "persistent/public/default"
		for _, path := range []string{"namespaces/public", topics, topics + "/partitioned", topics + "/theirs/subscriptions"} {
			var names []string
			require.NoError(t, theirs.Admin(t.Context(), http.MethodGet, "/admin/v2/"+path, nil, &names))
			all = append(all, names...)
		}
		return all
	}
	before := inventory()
	// An unloaded topic must not be mistaken for a new topic.
	require.NoError(t, theirs.Admin(t.Context(), http.MethodPut, "/admin/v2/persistent/public/default/theirs/unload", nil, nil))
	t.Run("cases", func(t *testing.T) {
		t.Run("faults", func(t *testing.T) {
			t.Parallel()
			testPulsarFaults(t, a, 2, func(p *testenv.Pulsar) {
				require.NoError(t, p.CreateSubscription(t.Context(), "theirs", "ours"))
				require.NoError(t, p.CreateSubscription(t.Context(), "ours", "ours"))
				require.Error(t, p.CreateSubscription(t.Context(), "theirs", "theirs"))
			})
		})
		t.Run("client certificate", func(t *testing.T) {
			t.Parallel()
			mutual := a
			mutual.TLS = a.TLS.Clone()
			mutual.TLS.Certificates = []tls.Certificate{certificates.NewAuthority().Client("team").TLS()}
			testPulsarFaults(t, mutual, 1, func(p *testenv.Pulsar) {
				link := strings.TrimPrefix(p.ServiceURL(), "pulsar+ssl://")
				bypass, err := p.Bypass(link)
				require.NoError(t, err)
				for _, address := range []string{link, bypass} {
					assertOnlyOwnClients(t, address, p.TLSConfig(), new(harness.Security).Login(a.Token))
				}
			})
		})
		t.Run("quota", func(t *testing.T) {
			t.Parallel()
			exceedQuota(t, a, nil, 30*time.Second).RequireVerdict("recovered", "")
		})
		t.Run("quota with a producer that gives up", func(t *testing.T) {
			t.Parallel()
			o := exceedQuota(t, a, new(uint(1)), 5*time.Second)
			o.RequireVerdict("not recovered", "")
			assert.Equal(t, "client", o.Attrs["at_fault"])
			assert.NotContains(t, o.Text(), a.Token)
		})
	})
	assert.ElementsMatch(t, before, inventory())
	a.Token = secret
	withoutToken := casetest.Run(t, pulsar.NewClient, func(env *testenv.Env) { env.AttachPulsar(a) })
	withoutToken.RequireVerdict("environment", "requires a valid token")
}

func TestLookupsNameTheListener(t *testing.T) {
	t.Parallel()
	listener := listen(t)
	urls := map[string]string{"": "pulsar://" + closedPort(t), "external": "pulsar://" + listener.Addr().String()}
	var producers atomic.Int32
	serve := func(conn net.Conn) {
		defer conn.Close()
		for request, err := wire.Read(conn); err == nil; request, err = wire.Read(conn) {
			response := wire.Command{Type: wire.Connected}
			switch request.Type {
			case wire.Lookup:
				const connect = 1
				id := request.Uint(wire.RequestID[wire.Lookup])
				fields := wire.Fields{}.WithText(wire.LookupResponseURL, urls[request.Text(wire.LookupListener)])
				fields = fields.WithUint(wire.LookupResponseKind, connect).WithUint(wire.RequestID[wire.LookupResponse], id)
				response = wire.Command{Type: wire.LookupResponse, Fields: fields}
			case wire.Producer:
				producers.Add(1)
			}
			_, _ = conn.Write(response.Frame())
		}
	}
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			go serve(conn)
		}
	}()
	a := at(listener.Addr().String())
	casetest.Run(t, pulsar.NewClient, func(env *testenv.Env) { env.AttachPulsar(a) }).RequireVerdict("environment", "Attached.ListenerName")

	a.ListenerName = "external"
	env := casetest.NewOwner(t)
	client := store.PulsarClient(env, env.AttachPulsar(a))
	env.Go(func(ctx context.Context) { _ = client.Append(ctx, "orders", wire.Entry{Payloads: [][]byte{nil}}) })
	require.Eventually(t, func() bool { return producers.Load() > 0 }, budget, moment, "the reference client reaches the topic's owner")
}

func TestSecondBrokerOfARealPulsarGetsALink(t *testing.T) {
	t.Setenv("BROKERFAULT_BACKEND", "process") // In containers, the admin API redirects to internal host names.
	_, a := startPulsar(t, "pulsar-1", testenv.PulsarSpec{Brokers: 2})
	a.ListenerName = "missing"
	casetest.Run(t, pulsar.NewClient, func(env *testenv.Env) { env.AttachPulsar(a) }).RequireVerdict("environment", "missing listener")
	a.ListenerName = "link"
	testPulsarFaults(t, a, 16, func(p *testenv.Pulsar) { assert.Positive(t, hooks.OfBroker(p.Node(2)).BytesFromClients()) })
}

package testenv

import (
	"context"
	"crypto/tls"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/headstart"
	"github.com/brokerfault/brokerfault/testenv/internal/pulsar/reference"
	"github.com/brokerfault/brokerfault/testenv/internal/pulsar/wire"
)

// Package pulsartest covers the faults of a cluster's brokers.
func TestPulsarClusterOutlivesABookie(t *testing.T) {
	fullProfile(t)
	t.Parallel()
	e := New(t, Case{Name: "testenv/pulsar-cluster", Claim: "a cluster with three bookies keeps its messages without one"})
	p := e.StartPulsar(PulsarSpec{Brokers: 2, Bookies: 3})
	const topic = "persistent://public/default/orders"
	c := &reference.Client{Brokers: p.addresses(), Resolve: p.Bypass, Credentials: func() (*tls.Config, string) { return nil, "" }}
	e.CloseAtEnd("the client", c.Disconnect)
	stores := func(value string) Probe {
		return func(ctx context.Context) error {
			return c.Append(ctx, topic, wire.Entry{Payloads: [][]byte{[]byte(value)}})
		}
	}
	e.Within("it stores a message", time.Minute, stores("before"))
	e.Inject(p.MetadataStore().Pause()).Heal()
	e.Inject(p.Bookie(1).Stop().Lasting())
	e.Inject(p.MoveTopic("orders"))
	e.Recovers("it stores another", time.Minute, stores("after"))
	stored, err := c.Read(e.Context(), topic)
	require.NoError(t, err)
	require.Equal(t, "before", string(stored[0].Payload))
	require.Equal(t, "after", string(stored[len(stored)-1].Payload))
}

// BenchmarkPulsarCluster starts standalone and a cluster with two brokers by turns, as processes.
//
//	go test -run '^$' -bench PulsarCluster -benchtime 3x ./testenv
func BenchmarkPulsarCluster(b *testing.B) {
	b.Setenv("BROKERFAULT_BACKEND", "process")
	start := func(brokers int) started {
		return measureStart(b, func(e *Env) *Broker { return e.StartPulsar(PulsarSpec{Brokers: brokers}).Broker }, nil)
	}
	// The first start records its classes, and the last creates the archive. With -short they must exist.
	for i := 0; i <= headstart.StartsUntilArchive && !testing.Short(); i++ {
		start(0)
		start(2)
	}
	var standalone, clustered []started
	for b.Loop() {
		standalone, clustered = append(standalone, start(0)), append(clustered, start(2))
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(median(standalone).took.Seconds(), "standalone-s")
	b.ReportMetric(median(clustered).took.Seconds(), "cluster-s")
	b.ReportMetric(median(clustered).resident/(1<<20), "cluster-MiB")
	b.ReportMetric(pairwise(clustered, standalone), "ratio-time")
}

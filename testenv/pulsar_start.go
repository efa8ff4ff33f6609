package testenv

import (
	"cmp"
	"context"
	"errors"
	"net"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/zookeeper"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/fault"
	"github.com/brokerfault/brokerfault/testenv/internal/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/network/observed"
	"github.com/brokerfault/brokerfault/testenv/internal/network/rewrite"
	"github.com/brokerfault/brokerfault/testenv/internal/pulsar"
	"github.com/brokerfault/brokerfault/testenv/internal/pulsar/frames"
)

// StartPulsar starts a Pulsar, or reuses that of another test (Case.Shares, Case.Concurrent), and returns
// once it is ready: standalone has passed its health check, all nodes of a cluster have registered, and
// each broker responds to a handshake. If the spec cannot work or the broker does not start, the test ends
// with the verdict environment and the reason.
func (e *Env) StartPulsar(spec PulsarSpec) *Pulsar {
	e.t.Helper()
	spec.Version, spec.Image = e.pick("pulsar", spec.Version, spec.Image, e.settings.Pulsar)
	p := newPulsar(e)
	plan, err := p.plan(spec)
	if err != nil {
		e.endUnproven(evidence.NotStarted, "start pulsar: %v", err)
	}
	p.version = spec.Version
	if spec.Proxy {
		e.attr("proxy_version", cmp.Or(plan.node(pulsar.Proxy).Bill.Version, spec.Version))
	}
	e.start(plan)
	return p
}

// newPulsar returns a handle that has no cluster yet.
func newPulsar(e *Env) *Pulsar {
	p := &Pulsar{wire: frames.New(), topics: new(frames.Topics)}
	p.topics.Watch(p.wire)
	e.observe((*observed.Clients).WatchPulsar, p.wire)
	return p
}

func (p *Pulsar) plan(spec PulsarSpec) (plan, error) {
	bill, err := pulsar.Jars(spec.Version)
	if err != nil {
		return plan{}, err
	}
	bill.Image = pulsar.Layout.In(spec.Image)
	if p.security == nil {
		p.security = pulsar.NewSecurity(spec.Security.TLS, spec.Security.Tokens)
	}
	if p.topology, err = pulsar.NewTopology(spec.Brokers, spec.Bookies, spec.Config); err != nil {
		return plan{}, err
	}
	p.topology.Proxy = spec.Proxy
	nodes := p.topology.Nodes(bill, p.security, spec.Config)
	switch {
	case spec.Proxy && spec.Security.TLS:
		return plan{}, errors.New("a Pulsar proxy cannot be combined with TLS: unset PulsarSpec.Proxy or Security.TLS")
	case spec.Proxy:
		proxyBill, err := pulsar.ProxyJars(bill, spec.ProxyVersion)
		if err != nil {
			return plan{}, err
		}
		nodes = p.topology.ProxiedNodes(bill, proxyBill, p.security, spec.Config, spec.ProxyConfig)
	case len(spec.ProxyConfig) > 0, spec.ProxyVersion != "":
		return plan{}, errors.New("ProxyConfig and ProxyVersion have no effect without a proxy: set PulsarSpec.Proxy")
	}
	nodes, err = limited(nodes, spec.DataLimit, spec.Config,
		"journalDirectory", "journalDirectories", "ledgerDirectories", "indexDirectories", "metadataStoreUrl")
	if err != nil {
		return plan{}, err
	}
	return plan{
		frames:     func() *framing.Rules { return p.wire },
		newLinks:   p.newLinks,
		usesLinks:  spec.Brokers > 0,
		name:       "pulsar",
		concurrent: true,
		secured:    spec.Security.TLS || spec.Security.Tokens,
		version:    spec.Version,
		image:      spec.Image,
		setting:    "BROKERFAULT_PULSAR=" + cmp.Or(spec.Image, spec.Version),
		nodes:      nodes,
		spec:       spec,
		secrets:    p.security,
		attach:     func(b *Broker) { p.Broker, p.security = b, b.secrets.(*pulsar.Security) },
		ready: func(ctx context.Context) error {
			ctx, cancel := context.WithTimeout(ctx, p.env.scaled(pulsar.AdminLimit))
			defer cancel()
			return p.control().Ready(ctx)
		},
		warm:   func(ctx context.Context) error { return p.control().Initialize(ctx, pulsar.ClusterName(spec.Config)) },
		before: func(node string) Probe { return p.control().Before(node) },
		with: func(c Change) (plan, error) {
			next := spec
			next.Config = c.on(spec.Config)
			if c.Version != "" {
				next.Version, next.Image = c.Version, c.Image
			}
			return p.plan(next)
		},
		verifyChange: verifiedBy(func(ctx context.Context, nodes []runtime.Node, c fault.Change) error {
			return p.control().VerifyChange(ctx, nodes, c)
		}),
		handshakes: map[string]handshake{
			pulsar.StoragePort: pulsar.BookieHandshake,
			pulsar.ZooKeeper:   zookeeper.Handshake,
			pulsar.BinaryPort:  func(conn net.Conn) error { return p.security.Handshake(conn) },
		},
		inspect:     p.inspect,
		cache:       frames.NewCache(),
		countErrors: func() { p.wire.CountErrors(frames.IsError) },
	}, nil
}

// inspect installs frame faults, the cache of lookups and the rewriting of addresses. Only private links terminate TLS.
func (p *Pulsar) inspect(_ string, l *link.Link) {
	layers := rewrite.Responses(p.lease.plan.cache.Behind(p.wire.Inspect), rewrite.Pulsar(p.routes()))
	if p.terminatesTLS = p.shared && p.security.TLS; p.terminatesTLS {
		layers = rewrite.TLS(layers, p.security.ServerTLS(), p.security.TLSConfig())
	}
	l.Inspect(layers)
	l.Settles(p.security.Settled)
}

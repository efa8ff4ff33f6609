package testenv

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/zookeeper"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/pulsar"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/pulsar/frames"
	"github.com/brokerfault/brokerfault/testenv/internal/fault"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/observed"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/rewrite"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// StartPulsar starts a Pulsar, or reuses that of another test (Case.Shares, Case.Concurrent), and returns once it is
// ready: standalone has passed its health check, all nodes of a cluster have registered, and each broker responds to a
// handshake. If the spec cannot work or the broker does not start, the test ends as inconclusive.
func (e *Env) StartPulsar(spec PulsarSpec) *Pulsar {
	e.t.Helper()
	p, err := e.holder.StartPulsar(spec)
	e.endIf(err)
	return p
}

func (h *holder) StartPulsar(spec PulsarSpec) (*Pulsar, error) {
	h.Helper()
	version, image, err := h.leases.Pick("pulsar", spec.Version, spec.Image, h.Settings.Pulsar)
	if err != nil {
		return nil, err
	}
	spec.Version = version
	spec.Image = image
	if spec.Brokers == 0 && !pulsar.HasStandalone(version) {
		spec.Brokers = 1
	}
	p := newPulsar(h)
	plan, err := p.plan(spec)
	if err != nil {
		return nil, evidence.Environmentf(evidence.NotStarted, "start pulsar: %v", err)
	}
	p.version = spec.Version
	if spec.Proxy {
		h.leases.Attr("proxy_version", cmp.Or(plan.Node(pulsar.Proxy).Distribution.Version, spec.Version))
	}
	if err := h.leases.Start(h.scheduler, plan); err != nil {
		return nil, err
	}
	return p, nil
}

func newPulsar(h *holder) *Pulsar {
	p := &Pulsar{Broker: &Broker{holder: h}, wire: frames.New()}
	p.pulsarHandle = hooks.NewPulsarHandle(p.wire)
	h.observe((*observed.Clients).WatchPulsar, p.wire)
	return p
}

func (p *Pulsar) plan(spec PulsarSpec) (lease.Plan, error) {
	distribution, err := pulsar.Jars(spec.Version)
	if err != nil {
		return lease.Plan{}, err
	}
	if spec.Brokers == 0 && !pulsar.HasStandalone(spec.Version) {
		return lease.Plan{}, fmt.Errorf("a standalone cannot change to Pulsar %s: set PulsarSpec.Brokers to 1", spec.Version)
	}
	distribution.Image = pulsar.Layout.In(spec.Image)
	if p.security == nil {
		p.security = pulsar.NewSecurity(spec.Security.TLS, spec.Security.Tokens)
	}
	if p.topology, err = pulsar.NewTopology(spec.Brokers, spec.Bookies, spec.Config); err != nil {
		return lease.Plan{}, err
	}
	p.topology.Proxy = spec.Proxy
	nodes := p.topology.Nodes(distribution, p.security, spec.Config)
	switch {
	case spec.Proxy && spec.Security.TLS:
		return lease.Plan{}, errors.New("a Pulsar proxy cannot be combined with TLS: unset PulsarSpec.Proxy or Security.TLS")
	case spec.Proxy:
		proxyDistribution, err := pulsar.ProxyJars(distribution, spec.ProxyVersion)
		if err != nil {
			return lease.Plan{}, err
		}
		nodes = p.topology.ProxiedNodes(distribution, proxyDistribution, p.security, spec.Config, spec.ProxyConfig)
	case len(spec.ProxyConfig) > 0, spec.ProxyVersion != "":
		return lease.Plan{}, errors.New("ProxyConfig and ProxyVersion have no effect without a proxy: set PulsarSpec.Proxy")
	}
	nodes, err = lease.LimitData(nodes, spec.DataLimit, spec.Config,
		"journalDirectory", "journalDirectories", "ledgerDirectories", "indexDirectories", "metadataStoreUrl")
	if err != nil {
		return lease.Plan{}, err
	}
	return lease.Plan{
		Frames:     p.readableFrames,
		NewLinks:   p.newLinks,
		UsesLinks:  spec.Brokers > 0,
		Name:       "pulsar",
		Concurrent: true,
		Secured:    spec.Security.TLS || spec.Security.Tokens,
		Version:    spec.Version,
		Image:      spec.Image,
		Setting:    "BROKERFAULT_PULSAR=" + cmp.Or(spec.Image, spec.Version),
		Nodes:      nodes,
		Spec:       spec,
		Secrets:    p.security,
		Bind: func(whole *lease.Selection) {
			p.bind(whole)
			p.security = whole.Secrets().(*pulsar.Security)
		},
		Ready: func(ctx context.Context) error {
			ctx, cancel := context.WithTimeout(ctx, p.nodes.Scaled(pulsar.AdminLimit))
			defer cancel()
			return p.control().Ready(ctx)
		},
		Warm:   func(ctx context.Context) error { return p.control().Initialize(ctx, pulsar.ClusterName(spec.Config)) },
		Before: func(node string) Probe { return p.control().Before(node) },
		With: func(c lease.Change) (lease.Plan, error) {
			next := spec
			next.Config = c.On(spec.Config)
			if c.Version != "" {
				next.Version = c.Version
				next.Image = c.Image
			}
			return p.plan(next)
		},
		VerifyChange: func(ctx context.Context, nodes []runtime.Node, c fault.Change) error {
			return p.control().VerifyChange(ctx, nodes, c)
		},
		Handshakes: map[string]lease.Handshake{
			pulsar.StoragePort: pulsar.BookieHandshake,
			pulsar.ZooKeeper:   zookeeper.Handshake,
			pulsar.BinaryPort:  func(conn net.Conn) error { return p.security.Handshake(conn) },
		},
		Inspect: func(_ string, l *link.Link) { p.inspect(l, spec.Config) },
		Cache:   frames.NewCache(),
	}, nil
}

// inspect makes a link count traffic, inject frame faults, cache lookups and rewrite addresses. On a shared cluster, the
// test's private links always terminate TLS, because they have to rewrite the addresses in responses.
func (p *Pulsar) inspect(l *link.Link, config map[string]string) {
	readsRequests := !p.holder.Case.NoFault && p.holder.leases.ReadsTLS(config)
	p.terminatesTLS = p.security.TLS && (p.nodes.IsShared() || readsRequests)
	p.inspectWith(l, p.nodes.Plan().Cache.Behind(p.wire.Inspect), p.nodes.Routes())
}

// inspectWith puts the other layers of [Pulsar.inspect] around faults.
func (p *Pulsar) inspectWith(l *link.Link, faults link.Inspector, routes rewrite.Routes) {
	layers := p.holder.leases.Tap(l, frames.Tally, rewrite.Responses(faults, rewrite.Pulsar(routes)))
	switch {
	case !p.terminatesTLS:
	case p.nodes.IsShared():
		layers = rewrite.TLS(layers, p.security.ServerTLS(), p.security.TLSConfig())
	default:
		layers = rewrite.TLSOfClients(layers, func() (_, _ *tls.Config) { return p.security.ServerTLS(), p.security.TLSConfig() })
	}
	l.Inspect(layers)
	l.Settles(p.security.Settled)
}

// readableFrames returns the frame rules of the links, or nil if the links see only encrypted bytes.
func (p *Pulsar) readableFrames() *framing.Rules {
	if p.opaque() {
		return nil
	}
	return p.wire
}

func (p *Pulsar) newLinks(faults link.Inspector) (map[string]*link.Link, error) {
	links, routes, err := p.nodes.CopyLinks(pulsar.BinaryPort)
	layers := rewrite.Responses(faults, rewrite.Pulsar(routes))
	if p.security.TLS {
		layers = rewrite.TLS(layers, p.security.ServerTLS(), p.security.TLSConfig())
	}
	for _, l := range links {
		l.Inspect(layers)
		l.Settles(p.security.Settled)
	}
	return links, err
}

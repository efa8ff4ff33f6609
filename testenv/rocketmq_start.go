package testenv

import (
	"cmp"
	"context"
	"fmt"
	"sync"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/rocketmq"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/rocketmq/frames"
	"github.com/brokerfault/brokerfault/testenv/internal/fault"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/observed"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/rawgrpc"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/rewrite"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// StartRocketMQ starts a RocketMQ cluster, or reuses that of another test (Case.Shares, Case.Concurrent). It returns
// once a topic's route was found and a message was sent and received through the client address. If the cluster does
// not start, the test ends as inconclusive and quotes the errors in the logs.
func (e *Env) StartRocketMQ(spec RocketMQSpec) *RocketMQ {
	e.t.Helper()
	r, err := e.holder.StartRocketMQ(spec)
	e.endIf(err)
	return r
}

func (h *holder) StartRocketMQ(spec RocketMQSpec) (*RocketMQ, error) {
	h.Helper()
	if err := spec.pick(h); err != nil {
		return nil, err
	}
	spec.Brokers = cmp.Or(spec.Brokers, 1)
	spec.Proxies = cmp.Or(spec.Proxies, 1)
	r := &RocketMQ{
		Broker:  &Broker{holder: h},
		brokers: spec.Brokers, proxies: spec.Proxies, replicated: spec.Replicated,
		topics: new(sync.Map), groups: new(sync.Map), wire: frames.New(), grpcWire: rawgrpc.NewFrames(),
	}
	r.rocketMQHandle = hooks.NewRocketMQHandle(privateRocketMQ{r})
	r.watchNames()
	h.observe((*observed.Clients).WatchRocketMQ, r.wire)
	if spec.ACL {
		r.users = rocketmq.NewUsers()
	}
	p, err := r.plan(spec)
	if err != nil {
		return nil, evidence.Environmentf(evidence.NotStarted, "start rocketmq: %v", err)
	}
	if err := h.leases.Start(h.scheduler, p); err != nil {
		return nil, err
	}
	if spec.Version != spec.BrokerVersion {
		h.leases.Say("note", "name server and proxy are RocketMQ %s", spec.Version)
	}
	return r, nil
}

// pick sets Version and BrokerVersion, and Image if there is one. All nodes of an image have the same version.
func (s *RocketMQSpec) pick(h *holder) error {
	version, image, err := h.leases.Pick("rocketmq", s.Version, s.Image, h.Settings.RocketMQ)
	if err != nil {
		return err
	}
	if image == "" {
		s.Version, s.BrokerVersion = s.versions(version)
		return nil
	}
	if s.BrokerVersion != "" {
		return evidence.Environmentf(evidence.BadScenario,
			"start rocketmq: the test asks for BrokerVersion %q, but all parts of the image %q have one version: leave one of them out",
			s.BrokerVersion, image)
	}
	s.Version = version
	s.BrokerVersion = version
	s.Image = image
	return nil
}

// plan describes the cluster to start. spec.Version and spec.BrokerVersion must be set.
func (r *RocketMQ) plan(spec RocketMQSpec) (lease.Plan, error) {
	distribution, err := rocketmq.Jars(spec.Version, spec.BrokerVersion)
	if err == nil && (spec.Brokers < 0 || spec.Brokers > rocketmq.MaxBrokers) {
		err = fmt.Errorf("invalid number of brokers %d: want 1 to %d", spec.Brokers, rocketmq.MaxBrokers)
	}
	if err == nil && (spec.Proxies < 0 || spec.Proxies > rocketmq.MaxBrokers) {
		err = fmt.Errorf("invalid number of proxies %d: want 1 to %d", spec.Proxies, rocketmq.MaxBrokers)
	}
	for _, version := range []string{spec.Version, spec.BrokerVersion} {
		if err == nil && spec.ACL && !rocketmq.HasLogins(version) {
			err = fmt.Errorf("RocketMQSpec.ACL needs RocketMQ 5.3 or newer, not %s", version)
		}
	}
	if err = cmp.Or(err, rocketmq.CheckRoles(spec.Config, spec.Brokers), rocketmq.CheckProxyConfig(spec.ProxyConfig)); err != nil {
		return lease.Plan{}, err
	}
	distribution.Image = rocketmq.Layout.In(spec.Image)
	topology := rocketmq.Topology{
		Distribution: distribution, Brokers: spec.Brokers, Proxies: spec.Proxies, Replicated: spec.Replicated,
		Config: spec.Config, ProxyConfig: spec.ProxyConfig, Users: r.users,
		ProxyDistribution: rocketmq.ProxyJars(distribution, spec.Version, spec.BrokerVersion),
	}
	nodes, err := lease.LimitData(topology.Nodes(), spec.DataLimit, spec.Config, "storePathRootDir", "storePathCommitLog")
	if err != nil {
		return lease.Plan{}, err
	}
	var gateways []string
	for id := 1; id <= spec.Proxies; id++ {
		gateways = append(gateways, rocketmq.ProxyName(id)+"/"+rocketmq.GRPCPort)
	}
	return lease.Plan{
		Gateways:   gateways,
		Frames:     func() *framing.Rules { return r.wire },
		NewLinks:   r.newLinks,
		UsesLinks:  true,
		Name:       "rocketmq",
		Concurrent: true,
		Secured:    spec.ACL,
		// The broker's version is reported, because the cases are about the broker's behavior.
		Version: spec.BrokerVersion,
		Image:   spec.Image,
		Setting: "BROKERFAULT_ROCKETMQ=" + cmp.Or(spec.Image, rocketmq.Setting(spec.Version, spec.BrokerVersion)),
		Nodes:   nodes,
		Spec:    spec,
		Secrets: r.users,
		Bind: func(whole *lease.Selection) {
			r.bind(whole)
			r.users = whole.Secrets().(rocketmq.Users)
		},
		Ready:  r.roundTrip,
		Before: r.startPrecondition,
		With: func(c lease.Change) (lease.Plan, error) {
			next := spec
			next.Config = c.On(spec.Config)
			switch {
			case c.Image != "":
				next.Version = c.Version
				next.BrokerVersion = c.Version
				next.Image = c.Image
			case c.Version != "":
				next.Version, next.BrokerVersion = rocketmq.Versions(c.Version, "")
				next.Image = ""
			}
			return r.plan(next)
		},
		VerifyChange: func(ctx context.Context, nodes []runtime.Node, c fault.Change) error {
			return r.control().VerifyChange(ctx, nodes, c)
		},
		Inspect: func(port string, l *link.Link) {
			r.readsTLS = r.holder.leases.ReadsDefaultTLS(spec.ProxyConfig)
			r.inspect(r.nodes, port, l)
		},
		Handshakes: map[string]lease.Handshake{
			rocketmq.NamesPort:    rocketmq.RemotingHandshake,
			rocketmq.RemotingPort: rocketmq.RemotingHandshake,
			rocketmq.GRPCPort:     rocketmq.ProxyHandshake,
		},
	}, nil
}

func (s RocketMQSpec) versions(setting string) (version, brokerVersion string) {
	return rocketmq.Versions(cmp.Or(s.Version, setting), s.BrokerVersion)
}

// inspect installs the layers of one of the links of a selection.
func (r *RocketMQ) inspect(of *lease.Selection, port string, l *link.Link) {
	switch port {
	case rocketmq.NamesPort:
		l.Inspect(r.holder.leases.Tap(l, frames.Tally, routesTo(of).Inspector(r.wire.Inspect)))
	case rocketmq.RemotingPort:
		l.Inspect(r.holder.leases.Tap(l, frames.Tally, r.wire.Inspect))
	case rocketmq.GRPCPort:
		l.Inspect(r.tapCalls(l))
	}
}

// routesTo maps the brokers' addresses to those of their links.
func routesTo(nodes *lease.Selection) rocketmq.Routes {
	routes := rocketmq.Routes{}
	for _, n := range nodes.Processes() {
		if rocketmq.IsBroker(n.Name()) {
			routes[rocketmq.Advertised(n.Launch())] = nodes.Links()[n.Name()+"/"+rocketmq.RemotingPort].Address
		}
	}
	return routes
}

// tapCalls returns the layers of a proxy's link. Unlike a relay, they leave the proxy's connections as they are.
func (r *RocketMQ) tapCalls(l *link.Link) link.Inspector {
	layers := r.holder.leases.Tap(l, rocketmq.Tally, r.grpcWire.Inspect)
	if !r.readsTLS {
		return layers
	}
	return rewrite.TLSOfClients(layers, r.linkTLS.Sides)
}

// startPrecondition returns the precondition for starting a node, or nil. The proxy exits immediately if no broker is
// registered. Brokers and the name server start concurrently.
func (r *RocketMQ) startPrecondition(node string) Probe {
	if !rocketmq.IsProxy(node) {
		return nil
	}
	return r.control().PrepareProxy
}

func (r *RocketMQ) control() rocketmq.Cluster {
	return rocketmq.Cluster{
		Target: r.selection(), Brokers: r.brokers, Proxies: r.proxies, Replicated: r.replicated, Login: r.users.Harness,
	}
}

func (r *RocketMQ) roundTrip(ctx context.Context) error { return r.control().Ready(ctx) }

func (r *RocketMQ) newLinks(faults link.Inspector) (map[string]*link.Link, error) {
	links, _, err := r.nodes.CopyLinks(rocketmq.NamesPort, rocketmq.RemotingPort, rocketmq.GRPCPort)
	if err != nil {
		return nil, err
	}
	routes := rocketmq.Routes{}
	for _, n := range r.nodes.Processes() {
		if rocketmq.IsBroker(n.Name()) {
			l := links[r.link(n.Name(), rocketmq.RemotingPort)]
			l.Inspect(faults)
			routes[rocketmq.Advertised(n.Launch())] = l.Address
		}
	}
	links[r.NameServerAddress()].Inspect(routes.Inspector(faults))
	return links, nil
}

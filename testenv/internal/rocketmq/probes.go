package rocketmq

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/broker"
	"github.com/brokerfault/brokerfault/testenv/internal/network/dial"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
)

// Readiness is the name of the readiness probe's topic and group.
const Readiness = "brokerfault-ready"

// Probes checks the state of a running cluster.
type Probes struct {
	broker.View

	Brokers int
	// Proxies is how many proxies there are; zero is one.
	Proxies    int
	Replicated bool
	// Login is the harness's own.
	Login Login
	// Limit bounds an administrative request.
	Limit time.Duration
}

func (p Probes) running() []int { return broker.Running(p.View, p.Brokers, NodeName) }

// PrepareProxy creates what the proxy and Ready need, and succeeds once the proxy can start.
func (p Probes) PrepareProxy(ctx context.Context) error {
	if err := p.HasRoute(ctx, ClusterName); err != nil {
		// A starting broker has no connection to the name server yet, and registers again only after ten seconds.
		return errors.Join(err, p.OnBrokers(func(s Server) error { return s.Register(ctx) }))
	}
	// The proxy would create the second topic when it starts, and exits if that takes seconds.
	for _, topic := range []string{Readiness, "DefaultHeartBeatSyncerTopic"} {
		if err := p.OnBrokers(func(s Server) error { return s.CreateTopic(ctx, Topic{Name: topic}) }); err != nil {
			return err
		}
		if _, err := poll.Until(ctx, poll.Options{Budget: p.Limit}, func(ctx context.Context) error { return p.HasRoute(ctx, topic) }); err != nil {
			return err
		}
	}
	return p.OnBrokers(func(s Server) error { return s.CreateGroup(ctx, Group{Name: Readiness}) })
}

// Ready is the readiness probe. Concurrent calls would receive each other's messages.
func (p Probes) Ready(ctx context.Context) error {
	err := p.Handshake(ctx, NameServer, NamesPort, RemotingHandshake)
	proxies := broker.Running(p.View, max(1, p.Proxies), ProxyName)
	if len(proxies) == 0 {
		proxies = []int{1} // Its handshake fails.
	}
	for _, id := range proxies {
		err = errors.Join(err, p.Handshake(ctx, ProxyName(id), GRPCPort, ProxyHandshake))
	}
	for _, id := range p.running() {
		err = errors.Join(err, p.Handshake(ctx, NodeName(id), RemotingPort, RemotingHandshake))
	}
	if err != nil {
		return err
	}
	if err := p.HasRoute(ctx, Readiness); err != nil {
		return err
	}
	for _, id := range proxies {
		proxy, err := p.Address(ProxyName(id), GRPCPort)
		if err != nil {
			return err
		}
		if err := RoundTrip(ctx, proxy, Destination{Topic: Readiness, Group: Readiness, Brokers: p.Brokers, Login: p.Login}); err != nil {
			return fmt.Errorf("send and receive through the %s: %w", ProxyName(id), err)
		}
	}
	for _, id := range p.runningReplicas() {
		if slices.Contains(p.running(), id) {
			err = errors.Join(err, p.replicates(ctx, id))
		}
	}
	return err
}

// HasRoute returns an error unless the name server has a topic's route to all brokers that run.
func (p Probes) HasRoute(ctx context.Context, topic string) error {
	address, err := p.Direct(NameServer, NamesPort)
	if err != nil {
		return err
	}
	return Server{Address: address, Limit: dial.Limit}.HasRoute(ctx, topic, p.running()...)
}

// OnBrokers makes an administrative request to each broker that runs, which has to be one at least.
func (p Probes) OnBrokers(request func(Server) error) error {
	running := p.running()
	if len(running) == 0 {
		return errors.New("no broker runs")
	}
	var nodes []string
	for _, id := range running {
		nodes = append(nodes, NodeName(id))
	}
	for _, id := range p.runningReplicas() { // a replica copies topics and groups only every ten seconds
		nodes = append(nodes, ReplicaName(id))
	}
	var errs error
	for _, node := range nodes {
		admin, err := p.Node(node)
		if err == nil {
			err = request(admin)
		}
		errs = errors.Join(errs, err)
	}
	return errs
}

// Admin returns a client for the administrative requests to a broker, past the link.
func (p Probes) Admin(id int) (Server, error) { return p.Node(NodeName(id)) }

// Node is like Admin for a master or a replica, by the node's name.
func (p Probes) Node(name string) (Server, error) {
	address, err := p.Direct(name, RemotingPort)
	return Server{Address: address, Limit: p.Limit, Login: p.Login}, err
}

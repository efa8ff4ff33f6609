package testenv

import (
	"maps"
	"path"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/kafka"
	"github.com/brokerfault/brokerfault/testenv/internal/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/network/rewrite"
	"github.com/brokerfault/brokerfault/testenv/internal/pulsar"
	"github.com/brokerfault/brokerfault/testenv/internal/rocketmq"
)

// copyLinks opens a link beside each one in front of these ports. It returns them by the address of that one,
// and the routes from the advertised addresses to them.
func (b *Broker) copyLinks(ports ...string) (map[string]*link.Link, rewrite.Routes, error) {
	copies, routes := map[string]*link.Link{}, rewrite.Routes{}
	for name, original := range b.links {
		if !slices.Contains(ports, path.Base(name)) {
			continue
		}
		l, err := link.Listen(name)
		if err != nil {
			for opened := range maps.Values(copies) {
				_ = opened.Close()
			}
			return nil, nil, err
		}
		b.forward(l, name)
		copies[original.Address()], routes[b.advertised[name].Address()] = l, l.Address()
	}
	return copies, routes, nil
}

func (k *Kafka) newLinks(faults link.Inspector) (map[string]*link.Link, error) {
	links, routes, err := k.copyLinks(kafka.ClientPort)
	layers := rewrite.Responses(faults, rewrite.Kafka(routes))
	if k.control.Protocol.TLS() {
		asBroker, asClient := k.control.Security.LinkTLS()
		layers = rewrite.TLS(layers, asBroker, asClient)
	}
	for _, l := range links {
		l.Inspect(layers)
	}
	return links, err
}

func (p *Pulsar) newLinks(faults link.Inspector) (map[string]*link.Link, error) {
	links, routes, err := p.copyLinks(pulsar.BinaryPort)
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

func (r *RocketMQ) newLinks(faults link.Inspector) (map[string]*link.Link, error) {
	links, _, err := r.copyLinks(rocketmq.NamesPort, rocketmq.RemotingPort, rocketmq.GRPCPort)
	if err != nil {
		return nil, err
	}
	routes := rocketmq.Routes{}
	for _, n := range r.nodes {
		if rocketmq.IsBroker(n.Name()) {
			l := links[r.link(n.Name(), rocketmq.RemotingPort)]
			l.Inspect(faults)
			routes[rocketmq.Advertised(n.Launch())] = l.Address()
		}
	}
	links[r.NameServerAddress()].Inspect(routes.Inspector(faults))
	return links, nil
}

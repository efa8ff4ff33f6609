package testenv

import (
	"github.com/brokerfault/brokerfault/testenv/internal/kafka"
	"github.com/brokerfault/brokerfault/testenv/internal/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/network/rewrite"
	"github.com/brokerfault/brokerfault/testenv/internal/pulsar"
	"github.com/brokerfault/brokerfault/testenv/internal/rocketmq"
)

func (k *Kafka) newLinks(faults link.Inspector) (map[string]*link.Link, error) {
	links, routes, err := k.nodes.CopyLinks(kafka.ClientPort)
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
			routes[rocketmq.Advertised(n.Launch())] = l.Address()
		}
	}
	links[r.NameServerAddress()].Inspect(routes.Inspector(faults))
	return links, nil
}

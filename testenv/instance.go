package testenv

import (
	"context"
	"fmt"
	"path"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/rocketmq"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// ScaleOut returns a one-shot fault: another instance of the service starts beside the running ones, and runs until the test
// ends. It is a further call of the service's function, or a further process of its program, with its own ports and
// directory; see [ProgramSpec]. The fault takes effect once the links have seen a new client, which may take 90 s, like the
// first start. If the new process cannot start, the test ends as inconclusive, and quotes its log. The fault
// leaves the broker alone, so a [Case.Concurrent] case can inject it.
//
// The RequireHandled of a numbered topic then waits until the new instance has joined the group and has had its share of
// the messages. The broker may keep it as a standby, so give the topic a partition for each instance. If it never joins,
// the test ends as inconclusive.
//
// A new instance would hide that an earlier fault has broken the others, so a numbered topic first requires the recovery
// from that fault, unless the case has checked it.
func (s *Service) ScaleOut() Fault {
	steps := s.runner.ScaleOut()
	if s.program != nil {
		hasConnected := steps.Proof
		steps.Proof = func(ctx context.Context) error { return s.program.ProveCopy(hasConnected(ctx)) }
	}
	f := Fault{Name: "another instance of the service starts", BitesWithin: check.ServiceStarts.Limit, ofClient: true, addsInstance: true}
	return f.with(steps)
}

// Instance has the network faults that hit one instance of a service, and no other client. [Kafka.NewInstance],
// [Pulsar.NewInstance] and [RocketMQ.NewInstance] return one, together with the instance's own addresses of the broker.
// A client that starts from those addresses discovers no others. The faults of the broker still hit every instance.
//
// A fault of an instance counts only if it has hit that instance. While another instance can reach the broker, a numbered
// topic requires all messages and commits even during the fault, so its RequireHandled waits for the takeover. After the
// healing, RequireHandled also requires that the instance returns to its group.
//
// The instance has to send or receive a message before its fault, or the test ends as inconclusive. Instances
// cannot be combined with [Kafka.MoveBrokers], [Kafka.Redirect] or [RocketMQ.MoveBroker].
type Instance struct{ links *Broker }

// KafkaInstance is an [Instance] with its addresses of a Kafka.
type KafkaInstance struct {
	*Instance

	kafka *Kafka
}

// PulsarInstance is an [Instance] with its addresses of a Pulsar.
type PulsarInstance struct {
	*Instance

	pulsar *Pulsar
}

// RocketMQInstance is an [Instance] with its addresses of a RocketMQ.
type RocketMQInstance struct {
	*Instance

	rocketMQ *RocketMQ
}

// newInstance opens the links of an instance, or ends the test. isOpaque says that the links see only encrypted bytes.
func (b *Broker) newInstance(isOpaque bool) *Instance {
	b.holder.Helper()
	nodes, err := b.nodes.NewInstance(isOpaque)
	b.holder.endIf(err)
	links := &Broker{holder: b.holder}
	links.bind(nodes)
	return &Instance{links}
}

// requireNoInstances ends the test if there are instances, whose links would not follow the addresses that method changes.
func (b *Broker) requireNoInstances(method string) {
	b.holder.Helper()
	if b.selection() != nil && b.nodes.HasInstances() {
		b.holder.environmentf(evidence.BadScenario, "%s cannot be combined with NewInstance, whose addresses never change", method)
	}
}

// NewInstance returns separate addresses of the cluster for one instance of a service. Call it for each instance, while
// no fault is active. It ends the test if the links cannot replace the addresses that the brokers advertise: on an attached
// broker, before Kafka 0.10.2, with [KafkaSpec.HostNames] or custom listeners, and with TLS that the links do not terminate.
func (k *Kafka) NewInstance() *KafkaInstance {
	k.holder.Helper()
	i := k.newInstance(k.control.Opaque())
	for name, l := range i.links.nodes.Links() {
		original := k.nodes.Links()[name]
		l.Inspect(k.layers(l, k.sent.at(original), k.control.Wire.At(original), i.links.nodes.Routes()))
	}
	return &KafkaInstance{i, k}
}

// Addresses is like [Kafka.Addresses], for this instance.
func (i *KafkaInstance) Addresses() []string { return seq.Map(i.kafka.Addresses(), i.own) }

// NewInstance returns separate addresses of the cluster for one instance of a service. Call it for each instance, while
// no fault is active. It ends the test on an attached broker, and with TLS that the links do not terminate.
func (p *Pulsar) NewInstance() *PulsarInstance {
	p.holder.Helper()
	i := p.newInstance(p.opaque())
	for _, l := range i.links.nodes.Links() {
		p.inspectWith(l, p.wire.Inspect, i.links.nodes.Routes())
	}
	return &PulsarInstance{i, p}
}

// ServiceURL is like [Pulsar.ServiceURL], for this instance.
func (i *PulsarInstance) ServiceURL() string {
	return i.pulsar.urlOf(seq.Map(i.pulsar.addresses(), i.own))
}

// NewInstance returns separate addresses of the cluster for one instance of a service. Call it for each instance, while
// no fault is active. It ends the test on an attached broker.
func (r *RocketMQ) NewInstance() *RocketMQInstance {
	r.holder.Helper()
	const isOpaque = false // A proxy returns the endpoint that its client has used.
	i := r.newInstance(isOpaque)
	for name, l := range i.links.nodes.Links() {
		r.inspect(i.links.nodes, path.Base(name), l)
	}
	return &RocketMQInstance{i, r}
}

// Endpoint is like [RocketMQ.Endpoint], for this instance.
func (i *RocketMQInstance) Endpoint() string { return i.own(i.rocketMQ.Endpoint()) }

// Endpoints is like [RocketMQ.Endpoints], for this instance.
func (i *RocketMQInstance) Endpoints() string {
	return strings.Join(seq.Map(strings.Split(i.rocketMQ.Endpoints(), ";"), i.own), ";")
}

// NameServerAddress is like [RocketMQ.NameServerAddress], for this instance.
func (i *RocketMQInstance) NameServerAddress() string {
	return i.own(i.rocketMQ.link(rocketmq.NameServer, rocketmq.NamesPort))
}

// own returns the address that the instance uses in place of one of the test's client addresses.
func (i *Instance) own(address string) string { return i.links.nodes.InPlaceOf(address) }

func (i *Instance) named(f Fault) Fault {
	f.Name = fmt.Sprintf("for instance %d, %s", i.links.nodes.Instance(), f.Name)
	return f
}

// Cut is [Broker.Cut] for this instance.
func (i *Instance) Cut() Fault { return i.named(i.links.Cut()) }

// Unreachable is [Broker.Unreachable] for this instance.
func (i *Instance) Unreachable() Fault { return i.named(i.links.Unreachable()) }

// CutToBroker is [Broker.CutToBroker] for this instance.
func (i *Instance) CutToBroker() Fault { return i.named(i.links.CutToBroker()) }

// CutToClients is [Broker.CutToClients] for this instance.
func (i *Instance) CutToClients() Fault { return i.named(i.links.CutToClients()) }

// Latency is [Broker.Latency] for this instance.
func (i *Instance) Latency(d time.Duration) Fault { return i.named(i.links.Latency(d)) }

// ResetConnections is [Broker.ResetConnections] for this instance.
func (i *Instance) ResetConnections() Fault { return i.named(i.links.ResetConnections()) }

// SilenceConnections is [Broker.SilenceConnections] for this instance.
func (i *Instance) SilenceConnections() Fault { return i.named(i.links.SilenceConnections()) }

package testenv

import (
	"errors"
	"sync"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/attached"
	kafkaframes "github.com/brokerfault/brokerfault/testenv/internal/kafka/frames"
	"github.com/brokerfault/brokerfault/testenv/internal/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/pulsar"
	pulsarframes "github.com/brokerfault/brokerfault/testenv/internal/pulsar/frames"
	rocketmqframes "github.com/brokerfault/brokerfault/testenv/internal/rocketmq/frames"
)

// AttachKafka puts links in front of a running broker that has the protocol of Kafka 1.0 or newer. [Kafka.Node] takes that
// cluster's own IDs. If an address cannot be used, the test ends within seconds, with the verdict environment and the reason.
func (e *Env) AttachKafka(a Attached) *Kafka {
	e.t.Helper()
	spec := e.checkAttached("kafka", a)
	k := newKafka(e)
	k.control.TerminatesTLS = spec.TLS != nil
	// A link that presents the user's certificate must not admit everybody.
	isMutual := k.control.TerminatesTLS && (len(spec.TLS.Certificates) > 0 || spec.TLS.GetClientCertificate != nil)
	k.control.Security.Require(k.control.TerminatesTLS, isMutual, "")
	faults := func(l *link.Link) link.Inspector { return k.sent.at(l).Watch(k.control.Wire.Inspect) }
	k.Broker = e.attachTo(spec, attached.Kafka(spec, k.control.Security, faults), plan{
		name:        "kafka",
		frames:      k.readableFrames,
		rejection:   k.rejection,
		countErrors: func() { k.control.Wire.CountErrors(kafkaframes.IsError) },
	})
	k.control.Target, k.control.Attached, k.control.Created = target{view{k.Broker}}, k.attached, &k.attached.Created
	k.control.Version = k.attached.KafkaRelease()
	k.openReference()
	return k
}

// AttachPulsar is [Env.AttachKafka] for Pulsar's brokers or its proxy. The IDs of [Pulsar.Node] count from 1: first the given
// addresses, and then the brokers that lookups name.
func (e *Env) AttachPulsar(a Attached) *Pulsar {
	e.t.Helper()
	spec := e.checkAttached("pulsar", a)
	p := newPulsar(e)
	p.version = attached.Version
	p.terminatesTLS = spec.TLS != nil
	p.security = pulsar.NewSecurity(p.terminatesTLS, false)
	p.security.GivenToken = spec.Token
	p.Broker = e.attachTo(spec, attached.Pulsar(spec, p.security, p.wire.Inspect), plan{
		name:        "pulsar",
		frames:      func() *framing.Rules { return p.wire },
		countErrors: func() { p.wire.CountErrors(pulsarframes.IsError) },
	})
	return p
}

var errOnlyProxy = errors.New("only the gRPC proxy of RocketMQ is attached, which has neither admin requests nor the remoting protocol")

// AttachRocketMQ is [Env.AttachKafka] for RocketMQ's gRPC proxies. The address of a name server is rejected. A proxy
// offers no administration, so the test needs existing topics and groups, and cannot use package numbered.
func (e *Env) AttachRocketMQ(a Attached) *RocketMQ {
	e.t.Helper()
	spec := e.checkAttached("rocketmq", a)
	r := &RocketMQ{topics: new(sync.Map), groups: new(sync.Map), wire: rocketmqframes.New()}
	r.Broker = e.attachTo(spec, attached.RocketMQ(), plan{name: "rocketmq", frames: func() *framing.Rules { return r.wire }})
	r.proxies = len(r.nodes)
	return r
}

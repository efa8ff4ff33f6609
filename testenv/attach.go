package testenv

import (
	"crypto/tls"
	"errors"
	"sync"

	"github.com/testcontainers/testcontainers-go"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/attached"
	kafkaframes "github.com/brokerfault/brokerfault/testenv/internal/broker/kafka/frames"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/pulsar"
	pulsarframes "github.com/brokerfault/brokerfault/testenv/internal/broker/pulsar/frames"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/rocketmq"
	rocketmqframes "github.com/brokerfault/brokerfault/testenv/internal/broker/rocketmq/frames"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/rawgrpc"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
)

// Attached describes a running broker that the harness has not started, for [Env.AttachKafka], [Env.AttachPulsar] and
// [Env.AttachRocketMQ]. Clients must connect to the addresses that the returned cluster gives, which are the harness's
// proxies (links) on 127.0.0.1.
//
// Such a broker supports network faults, faults of single requests and responses, and faults of Kafka's group members.
// Asking for any other fault ends the test with the reason. When the test ends, the harness deletes what it has created
// on the broker, and nothing else.
type Attached struct {
	// Addresses are the broker's addresses as a client would be given them, as host:port or as URLs such as
	// pulsar://localhost:6650. Each must respond. The harness finds further nodes in the broker's responses, even nodes
	// that join later.
	Addresses []string
	// Container is the container that runs the broker, or nil. It enables the faults Pause, Kill, PowerOff, Stop and
	// Restart. The container is left running when the test ends, but a restart may have changed its mapped ports.
	// Before the first fault that stops the container, the harness starts a copy of it. If the broker does not start in
	// the copy, asking for the fault ends the test. If the engine cannot copy the container while it runs, it is paused
	// for that time.
	Container testcontainers.Container
	// TLS configures the connections from the harness's proxies to the broker, including how they verify its
	// certificate. Nil means no TLS. The proxies decrypt what they forward, so clients need [Kafka.TLSConfig] or
	// [Pulsar.TLSConfig] instead of this configuration. If it has a client certificate, the proxies accept only clients
	// that present the certificate of those methods, or of [RocketMQ.TLSConfig].
	TLS *tls.Config
	// SASL is the mechanism for the harness's own requests to Kafka, as in [KafkaSecurity]. Empty means none.
	SASL string
	// User and Password are the harness's credentials for PLAIN and SCRAM, and Token for OAUTHBEARER and Pulsar.
	// Clients still authenticate by themselves.
	User, Password, Token string
	// Admin is the URL of Pulsar's admin interface, such as http://localhost:8080. Without it, [Pulsar.Admin] and the
	// methods that use it return an error.
	Admin string
	// ListenerName is the advertised listener of Pulsar that clients name in their lookups. Empty means the broker's default.
	ListenerName string
}

// AttachKafka puts links (the proxies that inject faults) in front of a running broker that speaks the protocol of
// Kafka 1.0 or newer. [Kafka.Node] takes that cluster's own IDs. If an address cannot be used, the test ends within
// seconds, as inconclusive.
func (e *Env) AttachKafka(a Attached) *Kafka {
	e.t.Helper()
	k, err := e.holder.AttachKafka(a)
	e.endIf(err)
	return k
}

func (h *holder) AttachKafka(a Attached) (*Kafka, error) {
	h.Helper()
	spec, err := h.leases.CheckAttached("kafka", attached.Spec(a))
	if err != nil {
		return nil, err
	}
	k := newKafka(h)
	k.control.TerminatesTLS.Store(spec.TLS != nil)
	k.control.Security.Require(spec.TLS != nil, spec.HasClientCertificate(), "")
	faults := func(l *link.Link) link.Inspector {
		return h.leases.Tap(l, kafkaframes.Tally, k.sent.at(l).Watch(k.control.Wire.At(l)))
	}
	err = h.leases.Attach(spec, attached.Kafka(spec, k.control.Security, faults), lease.Plan{
		Name:      "kafka",
		Frames:    k.readableFrames,
		Rejection: k.rejection,
		Backlog:   k.control.Backlog,
		Bind:      k.bind,
	})
	if err != nil {
		return nil, err
	}
	k.control.Target = k.nodes
	k.control.Attached = k.nodes.Attached()
	k.control.Created = &k.nodes.Attached().Created
	k.control.Version = k.nodes.Attached().KafkaRelease()
	k.openReference()
	return k, nil
}

// AttachPulsar is like [Env.AttachKafka] for Pulsar's brokers or its proxy. The IDs of [Pulsar.Node] count from 1:
// first the given addresses, and then the brokers that lookups name.
func (e *Env) AttachPulsar(a Attached) *Pulsar {
	e.t.Helper()
	p, err := e.holder.AttachPulsar(a)
	e.endIf(err)
	return p
}

func (h *holder) AttachPulsar(a Attached) (*Pulsar, error) {
	h.Helper()
	spec, err := h.leases.CheckAttached("pulsar", attached.Spec(a))
	if err != nil {
		return nil, err
	}
	p := newPulsar(h)
	p.version = attached.Version
	p.terminatesTLS = spec.TLS != nil
	p.security = pulsar.NewSecurity(p.terminatesTLS, false)
	p.security.GivenToken = spec.Token
	if spec.HasClientCertificate() {
		p.security.RequireClientCertificate()
	}
	layers := h.leases.Tap(nil, pulsarframes.Tally, p.wire.Inspect)
	err = h.leases.Attach(spec, attached.Pulsar(spec, p.security, layers), lease.Plan{
		Name:   "pulsar",
		Frames: p.readableFrames,
		Bind:   p.bind,
	})
	if err != nil {
		return nil, err
	}
	return p, nil
}

var errOnlyProxy = errors.New("only the gRPC proxy of RocketMQ is attached, which has neither admin requests nor the remoting protocol")

// AttachRocketMQ is like [Env.AttachKafka] for RocketMQ's gRPC proxies. The address of a name server is rejected. A
// proxy offers no administration, so the test needs existing topics and groups, and cannot use package numbered.
func (e *Env) AttachRocketMQ(a Attached) *RocketMQ {
	e.t.Helper()
	r, err := e.holder.AttachRocketMQ(a)
	e.endIf(err)
	return r
}

func (h *holder) AttachRocketMQ(a Attached) (*RocketMQ, error) {
	h.Helper()
	spec, err := h.leases.CheckAttached("rocketmq", attached.Spec(a))
	if err != nil {
		return nil, err
	}
	r := &RocketMQ{
		Broker: &Broker{holder: h},
		topics: new(sync.Map), groups: new(sync.Map), wire: rocketmqframes.New(), grpcWire: rawgrpc.NewFrames(),
		linkTLS: rocketmq.LinkTLS{IsMutual: spec.HasClientCertificate()},
	}
	r.rocketMQHandle = hooks.NewRocketMQHandle(privateRocketMQ{r})
	p := lease.Plan{Name: "rocketmq", Frames: func() *framing.Rules { return r.wire }, Bind: r.bind}
	if err := h.leases.Attach(spec, attached.RocketMQ(r.linkTLS), p); err != nil {
		return nil, err
	}
	r.readsTLS = r.holder.leases.ReadsDefaultTLS()
	for _, l := range r.nodes.Links() {
		l.Inspect(r.tapCalls(l))
	}
	r.proxies = len(r.nodes.Processes())
	return r, nil
}

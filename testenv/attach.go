package testenv

import (
	"context"
	"crypto/tls"
	"slices"
	"strconv"
	"strings"

	"github.com/testcontainers/testcontainers-go"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/attached"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/kafka"
	"github.com/brokerfault/brokerfault/testenv/internal/network/dial"
	"github.com/brokerfault/brokerfault/testenv/internal/network/link"
)

// Attached describes a running broker that the harness has not started, for [Env.AttachKafka], [Env.AttachPulsar] and
// [Env.AttachRocketMQ]. Clients must connect to the addresses of the result, which are links on 127.0.0.1.
//
// Such a broker takes the faults of the network, of frames and of Kafka's group members. Asking for any other fault ends the
// test with the reason. When the test ends, the harness deletes what it has created on the broker, and nothing else.
type Attached struct {
	// Addresses are those that a client would get, as host:port or as URLs such as pulsar://localhost:6650. Each must respond.
	// Further nodes are found in the broker's responses, also if they appear later.
	Addresses []string
	// Container is the one that runs the broker, or nil. It adds the faults Pause, Kill, PowerOff, Stop and Restart.
	// It runs again when the test has ended, but a restart may have changed its mapped ports.
	Container testcontainers.Container
	// TLS is how the links connect to the broker and verify its certificate. Nil means no TLS. The links decrypt what they
	// forward, so clients need [Kafka.TLSConfig] or [Pulsar.TLSConfig] in its place.
	TLS *tls.Config
	// SASL is the mechanism for the harness's own requests to Kafka, as in [KafkaSecurity]. Empty means none.
	SASL string
	// User and Password are for PLAIN and SCRAM, and Token is for OAUTHBEARER and for Pulsar. Clients still authenticate by
	// themselves.
	User, Password, Token string
	// Admin is the URL of Pulsar's admin interface, such as http://localhost:8080. Without it, [Pulsar.Admin] and the
	// methods that use it return an error.
	Admin string
}

// checkAttached returns the canonical form of a spec, or ends the test.
func (e *Env) checkAttached(name string, a Attached) attached.Spec {
	e.t.Helper()
	e.version = attached.Version
	e.attr("broker", name)
	e.attr("broker_version", attached.Version)
	e.attr("runtime", attached.Version)
	spec, err := attached.Spec(a).Checked(name)
	if err != nil {
		e.endUnproven(evidence.BadScenario, "attach to %s: %v", name, err)
	}
	return spec
}

// attachTo is [Env.start] for a broker that runs already. Its lease does not come from the scheduler.
func (e *Env) attachTo(spec attached.Spec, protocol attached.Protocol, p plan) *Broker {
	e.t.Helper()
	defer e.timePhase(starting)()
	// The names of the nodes are not known yet, so fixed ports are given by position.
	var ports []int
	for i := range len(e.fixedPorts) {
		ports = append(ports, e.fixedPorts[strconv.Itoa(i)])
	}
	c, err := attached.Open(e.ctx, spec, protocol, attached.Options{
		Ports:  ports,
		Limit:  e.scaled(dial.Limit),
		Report: func(format string, args ...any) { e.say("broker", format, args...) },
	})
	if err != nil {
		e.endUnproven(evidence.NotStarted, "attach to %s: %v", p.name, err)
	}
	p.version = attached.Version
	p.handshakes = map[string]handshake{protocol.Port: protocol.Handshake}
	b := e.addLease(&lease{cluster: newCluster(p), env: e, plan: p, ready: c.Ready, attached: c})
	*b = *b.current()
	e.say("broker", "%s at %s is attached: %s", b.name, strings.Join(spec.Addresses, ","), strings.Join(b.nodeNames(), ", "))
	return b
}

// current returns the selection as it is now. Only the whole of an attached cluster can gain nodes and links.
func (b *Broker) current() *Broker {
	if !b.isAttached() || b != b.whole {
		return b
	}
	now := *b
	now.nodes, now.links = nil, map[string]*link.Link{}
	for _, n := range b.attached.Nodes() {
		now.nodes = append(now.nodes, n.Process())
		now.links[n.Name()+"/"+b.attached.Protocol.Port] = n.Link
	}
	return &now
}

func (b *Broker) isAttached() bool { return b != nil && b.lease != nil && b.attached != nil }

// isAbsent reports whether a node is not a member of the cluster now.
func (b *Broker) isAbsent(node string) bool {
	if !b.isAttached() {
		return b.state.isAbsent(node)
	}
	return slices.ContainsFunc(b.attached.Nodes(), func(n *attached.Node) bool { return n.Name() == node && n.HasLeft() })
}

// refreshMembers asks an attached cluster which nodes it has, before a step that involves all of them.
func (b *Broker) refreshMembers(ctx context.Context) {
	if b.isAttached() {
		_ = b.attached.Ready(ctx) // That step reports a node which does not respond.
	}
}

// requireOwn ends the test if the broker is attached.
func (b *Broker) requireOwn(method string) {
	if b.isAttached() {
		b.env.t.Helper()
		b.env.endUnproven(evidence.BadScenario,
			"%s needs a broker that the harness has started: %s is attached, so its settings, data and topology are left alone",
			method, b.name)
	}
}

// requireControl ends the test unless the selected nodes can be paused or, with stops, also stopped.
func (b *Broker) requireControl(method string, stops bool) {
	if !b.isAttached() {
		return
	}
	b.env.t.Helper()
	if err := b.attached.CheckControl(b.present().nodeNames(), stops); err != nil {
		b.env.endUnproven(evidence.BadScenario, "%s: %v", method, err)
	}
}

// detach leaves an attached broker as it was found.
func (b *Broker) detach() {
	e := b.env
	e.t.Helper()
	defer b.attached.Close()
	e.bounded("leave "+b.name+" running", readyLimit, func(ctx context.Context) error { return b.attached.Restore(ctx, readyLimit) })
	e.bounded("delete what the test has created on "+b.name, e.scaled(2*kafka.TopicLimit), b.attached.DeleteCreated)
}

package testenv

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/broker"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/scheduler"
	"github.com/brokerfault/brokerfault/testenv/internal/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/network/link/linktest"
	"github.com/brokerfault/brokerfault/testenv/internal/scope"
	"github.com/brokerfault/brokerfault/testenv/internal/settings"
	"github.com/brokerfault/brokerfault/testenv/internal/subject"
)

// fakeBroker returns a broker of these nodes that the judge of its Env does not know. The Env may be nil.
func fakeBroker(e *Env, name string, p lease.Plan, nodes ...runtime.Node) *Broker {
	if e != nil {
		return adopt(newHolder(e.holder.Options, e.endIf), name, p, nodes...)
	}
	return adopt(newHolder(lease.Options{
		Case: new(subject.Case), Settings: new(settings.Settings), Scope: scope.New(context.Background(), nil, nil),
		Progress: func(lease.Event) {}, Helper: func() {},
	}, func(err error) { panic(err) }), name, p, nodes...)
}

// adopt gives a holder a broker of these nodes, which is always ready.
func adopt(h *holder, name string, p lease.Plan, nodes ...runtime.Node) *Broker {
	p.Name, p.Ready = name, succeeds
	b := &Broker{holder: h}
	b.bind(h.leases.Adopt("process", p, nodes...))
	return b
}

// firstBroker returns the whole of an Env's first cluster.
func firstBroker(e *Env) *Broker {
	b := &Broker{holder: e.holder}
	b.bind(e.leases.All()[0].Whole())
	return b
}

// idleNode is a node that does nothing.
type idleNode struct {
	*fakeNode
	name string
}

func (n idleNode) Name() string                 { return n.name }
func (idleNode) Kill(context.Context) error     { return nil }
func (idleNode) Address(string) (string, error) { return "", runtime.ErrNotRunning }

func idleNodes(names ...string) (nodes []runtime.Node) {
	for _, name := range names {
		nodes = append(nodes, idleNode{new(fakeNode), name})
	}
	return nodes
}

// echoRuntime runs echo servers as nodes, and counts the clusters that it has placed.
type echoRuntime struct {
	runtime.Runtime

	t              *testing.T
	scheduler      *scheduler.Scheduler
	turns          scheduler.Turnstile
	placed, probed atomic.Int32
}

func newEchoRuntime(t *testing.T) *echoRuntime {
	return &echoRuntime{t: t, scheduler: privateScheduler(t), turns: scheduler.Turnstile{Dir: t.TempDir(), Places: 1}}
}

func (*echoRuntime) Name() string { return "echo" }
func (*echoRuntime) Relays() bool { return false }

func (r *echoRuntime) Place(_ context.Context, p runtime.Placement) ([]runtime.Node, error) {
	r.placed.Add(1)
	at := broker.Site{Port: func(string) int { return 1 }, Peer: func(string, string) string { return "" }}
	launch := func() broker.Launch { return p.Nodes[0].Launch(at) }
	return []runtime.Node{&echoNode{fakeNode: &fakeNode{launch: launch}, address: linktest.Serve(r.t, linktest.Echo)}}, nil
}

// start leases a cluster of one node.
func (r *echoRuntime) start(e *Env, spec string) (b *Broker) {
	b = &Broker{holder: e.holder}
	e.endIf(e.leases.StartIn(r.scheduler, r, r.turns, lease.Plan{
		Name: "echo", Spec: spec, Concurrent: true,
		Nodes: []broker.Node{{
			Name: "kafka-1", Ports: []broker.Port{{Name: "client", Client: true}},
			Launch: func(broker.Site) broker.Launch { return broker.Launch{} },
		}},
		Handshakes: map[string]lease.Handshake{"client": echoes},
		Inspect:    func(string, *link.Link) {},
		Bind:       b.bind,
		Ready: func(ctx context.Context) error {
			r.probed.Add(1)
			return NoRetry(responds(b))(ctx)
		},
	}))
	return b
}

func responds(b *Broker) Probe {
	return func(ctx context.Context) error { return errors.Join(b.nodes.Handshakes(ctx)...) }
}

type echoNode struct {
	*fakeNode

	address string
	running atomic.Bool
}

func (n *echoNode) Start(context.Context) error     { n.running.Store(true); return nil }
func (n *echoNode) Kill(context.Context) error      { n.running.Store(false); return nil }
func (n *echoNode) Close(ctx context.Context) error { return n.Kill(ctx) }
func (*echoNode) Keep(context.Context) error        { return nil }
func (*echoNode) PID() int                          { return 0 }

func (n *echoNode) Address(string) (string, error) {
	if !n.running.Load() {
		return "", runtime.ErrNotRunning
	}
	return n.address, nil
}

// privateScheduler returns a scheduler whose clusters last until the test ends.
func privateScheduler(t *testing.T) *scheduler.Scheduler {
	s := scheduler.New(func() scheduler.Limits {
		return scheduler.Limits{Exclusive: 3, Dedicated: 3, CPUs: 2, IdleNodes: 9, IdleTime: time.Hour}
	})
	t.Cleanup(func() {
		for _, c := range s.Drain() {
			require.NoError(t, c.Stop(context.Background()))
		}
	})
	return s
}

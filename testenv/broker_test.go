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
	"github.com/brokerfault/brokerfault/testenv/internal/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/network/link/linktest"
)

// fakeBroker returns a broker of these nodes that belongs to an Env, which may be nil.
func fakeBroker(e *Env, name string, p plan, nodes ...runtime.Node) *Broker {
	if e == nil {
		e = &Env{}
	}
	l := &lease{cluster: newCluster(p), env: e, plan: p, ready: succeeds}
	l.grant, _ = scheduler.New(schedulerLimits).Acquire(context.Background(), scheduler.Request{})
	l.members = nodes
	l.state.join(e)
	l.whole = &Broker{lease: l, name: name, nodes: nodes, links: l.advertised}
	return l.whole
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
	e.scheduler = r.scheduler
	e.startIn(r, r.turns, plan{
		name: "echo", spec: spec, concurrent: true,
		nodes:      []broker.Node{{Name: "kafka-1", Ports: []broker.Port{{Name: "client", Client: true}}, Launch: func(broker.Site) broker.Launch { return broker.Launch{} }}},
		handshakes: map[string]handshake{"client": echoes},
		inspect:    func(string, *link.Link) {},
		attach:     func(whole *Broker) { b = whole },
		ready: func(ctx context.Context) error {
			r.probed.Add(1)
			return NoRetry(responds(b))(ctx)
		},
	})
	return b
}

func responds(b *Broker) Probe {
	return func(ctx context.Context) error { return errors.Join(b.handshakes(ctx)...) }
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

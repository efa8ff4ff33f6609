package hosted

import (
	"context"
	"fmt"
	"sync/atomic"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/broker"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/dist"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime"
)

// node is a [runtime.Node] of a borrowed cluster. All its progress messages go to the placement.
type node struct {
	cluster    *Cluster
	name       string
	advertised func(node, port string) string
	spec       atomic.Pointer[broker.Node]
	state      atomic.Pointer[nodeState]
}

func (n *node) Name() string          { return n.name }
func (n *node) LogFile() string       { return n.state.Load().LogFile }
func (n *node) Where() string         { return n.state.Load().Where }
func (n *node) PID() int              { return n.state.Load().PID }
func (n *node) Launch() broker.Launch { return n.spec.Load().Launch(n.site()) }

func (n *node) site() broker.Site {
	at := n.state.Load().Site
	return broker.Site{
		Node: n.name, Home: at.Home, Bind: at.Bind,
		Port:       func(port string) int { return at.Ports[port] },
		Peer:       func(node, port string) string { return at.Peers[node+"/"+port] },
		Advertised: func(port string) string { return n.advertised(n.name, port) },
	}
}

func (n *node) Address(port string) (string, error) {
	state := n.state.Load()
	if _, ok := state.Site.Ports[port]; !ok {
		return "", fmt.Errorf("%s has no port %q", n.name, port)
	}
	if state.Addresses[port] == "" {
		return "", fmt.Errorf("find port %q of %s: %w", port, n.name, runtime.ErrNotRunning)
	}
	return state.Addresses[port], nil
}

func (n *node) Start(ctx context.Context) error       { return n.do(ctx, opStart) }
func (n *node) Stop(ctx context.Context) error        { return n.do(ctx, opStop) }
func (n *node) Kill(ctx context.Context) error        { return n.do(ctx, opKill) }
func (n *node) Pause(ctx context.Context) error       { return n.do(ctx, opPause) }
func (n *node) Resume(ctx context.Context) error      { return n.do(ctx, opResume) }
func (n *node) DumpThreads(ctx context.Context) error { return n.do(ctx, opDumpThreads) }
func (n *node) Keep(ctx context.Context) error        { return n.do(ctx, opKeep) }
func (n *node) Rewrite(ctx context.Context) error     { return n.do(ctx, opRewrite) }
func (n *node) Wipe(ctx context.Context) error        { return n.do(ctx, opWipe) }
func (n *node) Close(ctx context.Context) error       { return n.do(ctx, opClose) }

// Disk returns the runtime's error: nodes that have a disk are not borrowed.
func (n *node) Disk() (runtime.Disk, error) { return nil, n.do(context.Background(), opDisk) }

func (n *node) Fetch(ctx context.Context, distribution dist.Distribution, _ func(string, ...any)) error {
	next := *n.spec.Load()
	next.Distribution = distribution
	return n.doAs(ctx, opFetch, next)
}

func (n *node) Become(ctx context.Context, next broker.Node, _ func(string, ...any)) error {
	if err := runtime.Fits(*n.spec.Load(), next); err != nil {
		return fmt.Errorf("change %s: %w", n.name, err)
	}
	if err := n.doAs(ctx, opBecome, next); err != nil {
		return err
	}
	n.spec.Store(&next)
	return nil
}

func (n *node) do(ctx context.Context, op operation) error { return n.doAs(ctx, op, *n.spec.Load()) }

func (n *node) doAs(ctx context.Context, op operation, spec broker.Node) error {
	rendered := render(spec, n.site())
	return n.cluster.call(ctx, request{Op: op, Node: &rendered})
}

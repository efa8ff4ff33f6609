package testenv

import (
	"context"
	"fmt"
	"maps"
	"net"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/broker"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/network/dial"
	"github.com/brokerfault/brokerfault/testenv/internal/network/link"
)

// Broker selects the nodes of a running cluster that a fault applies to: all of them, or some.
// Clients reach each node through a link, the proxy that injects network faults.
type Broker struct {
	*lease
	handle

	name  string
	nodes []runtime.Node
	links map[string]*link.Link // by node/port
}

// part returns the broker reduced to some of its nodes: what is done to it is done to
// them alone. It is ready when the whole broker is.
func (b *Broker) part(nodes ...string) *Broker {
	some := newSelection(b.lease, strings.Join(nodes, " and ")+b.suffix)
	b = b.current()
	for _, n := range b.nodes {
		if !slices.Contains(nodes, n.Name()) {
			continue
		}
		some.nodes = append(some.nodes, n)
		for _, port := range b.ports(n.Name()) {
			if port.Client {
				some.links[n.Name()+"/"+port.Name] = b.links[n.Name()+"/"+port.Name]
			}
		}
	}
	if len(some.nodes) < len(nodes) && b.env != nil {
		b.env.t.Helper()
		b.env.endUnproven(evidence.BadScenario, "there is no %s: the nodes are %s", some.name, strings.Join(b.nodeNames(), ", "))
	}
	return some
}

// present returns the selection without spares and removed nodes, which faults leave alone.
func (b *Broker) present() *Broker {
	b = b.current()
	some := *b
	some.nodes = slices.DeleteFunc(slices.Clone(b.nodes), func(n runtime.Node) bool { return b.isAbsent(n.Name()) })
	some.links = maps.Clone(b.links)
	maps.DeleteFunc(some.links, func(name string, _ *link.Link) bool { return b.isAbsent(path.Dir(name)) })
	return &some
}

func (b *Broker) nodeNames() (names []string) {
	for _, n := range b.nodes {
		names = append(names, n.Name())
	}
	return names
}

func (b *Broker) ports(node string) []broker.Port {
	if b.isAttached() {
		return []broker.Port{{Name: b.attached.Protocol.Port, Client: true}}
	}
	return b.plan.node(node).Ports
}

// address is where a port is reached: at its link, if it has one that no fault of the network blocks. So a
// broker can be started, stopped and frozen while clients are cut off. An attached broker is always reached past its links.
func (b *Broker) address(node, port string) (string, error) {
	if l := b.links[node+"/"+port]; l != nil && !l.Blocked() && !b.isAttached() {
		return l.Address(), nil
	}
	return b.pastLink(node, port)
}

// pastLink returns the address of a port itself.
func (b *Broker) pastLink(node, port string) (string, error) {
	for _, n := range b.current().nodes {
		if n.Name() == node {
			return n.Address(port)
		}
	}
	return "", fmt.Errorf("%s has no node %q", b.name, node)
}

// BytesFromClients returns the number of bytes that clients have sent to these nodes. If it does not grow
// while a client sends, that client is connected elsewhere, and faults of these nodes do not affect it.
func (b *Broker) BytesFromClients() int64 {
	n := int64(0)
	for _, l := range b.current().links {
		n += l.Counts().BytesUp
	}
	return n
}

// running returns the IDs, from 1 to brokers, of the brokers that are not down.
func (b *Broker) running(brokers int, nodeName func(id int) string) []int {
	return broker.Running(view{b}, brokers, nodeName)
}

// view implements broker.View without adding methods to the API.
type view struct{ b *Broker }

func (v view) Address(node, port string) (string, error) { return v.b.address(node, port) }
func (v view) Direct(node, port string) (string, error)  { return v.b.pastLink(node, port) }
func (v view) Advertised(node, port string) string       { return v.b.advertisedAddress(node, port) }
func (v view) Down(node string) bool                     { return v.b.state.isDown(node) }

func (v view) Handshake(ctx context.Context, node, port string, shake func(net.Conn) error) error {
	return v.b.shake(ctx, node, port, shake)
}

// handshakes makes a handshake at each port that has one, all at once, and returns
// what came of them.
func (b *Broker) handshakes(ctx context.Context) []error {
	var all []func() error
	for _, n := range b.nodes {
		for _, port := range b.ports(n.Name()) {
			shake := b.plan.handshakes[port.Name]
			if shake == nil {
				continue
			}
			all = append(all, func() error { return b.shake(ctx, n.Name(), port.Name, shake) })
		}
	}
	errs := make([]error, len(all))
	var done sync.WaitGroup
	for i, shake := range all {
		done.Go(func() { errs[i] = shake() })
	}
	done.Wait()
	return errs
}

// handshake makes a client's first round trip on a connection that nothing was sent on.
// It is a whole one: the answer comes from who has read the question.
type handshake func(conn net.Conn) error

// shake makes the round trip at a port of a node.
func (b *Broker) shake(ctx context.Context, node, port string, shake handshake) error {
	address, err := b.address(node, port)
	if err != nil {
		return err
	}
	return handshakeAt(ctx, address, shake)
}

// handshakeAt makes the round trip on a connection of its own.
func handshakeAt(ctx context.Context, address string, shake handshake) error {
	conn, err := dial.Within(ctx, address, dial.Limit)
	if err != nil {
		return err
	}
	defer conn.Close()
	return shake(conn)
}

package testenv

import (
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/lease"
)

// Broker selects the nodes of a running cluster that a fault applies to: all of them, or some.
// Clients reach each node through a link, the proxy that injects network faults.
type Broker struct {
	handle

	holder *holder
	nodes  *lease.Selection
}

// handle gives the field in Broker a name that is not exported.
type handle = hooks.Handle

// bind makes the broker select some nodes.
func (b *Broker) bind(nodes *lease.Selection) { b.nodes, b.handle = nodes, hooks.NewHandle(nodes) }

// selection returns nil if b is nil.
func (b *Broker) selection() *lease.Selection {
	if b == nil {
		return nil
	}
	return b.nodes
}

// part selects some of the nodes, or ends the test if one does not exist.
func (b *Broker) part(names ...string) *Broker {
	b.holder.Helper()
	nodes, err := b.nodes.Part(names...)
	b.holder.endIf(err)
	some := &Broker{holder: b.holder}
	some.bind(nodes)
	return some
}

func (b *Broker) isAttached() bool { return b.selection() != nil && b.nodes.IsAttached() }

// requireOwn ends the test if the broker is attached.
func (b *Broker) requireOwn(method string) {
	if b.isAttached() {
		b.holder.Helper()
		b.holder.endIf(b.nodes.CheckOwn(method))
	}
}

// requireControl ends the test unless the selected nodes can be paused or, with stops, also stopped.
func (b *Broker) requireControl(method string, stops bool) {
	b.holder.Helper()
	b.holder.endIf(b.nodes.CheckControl(method, stops))
}

// BytesFromClients returns the number of bytes that clients have sent to these nodes. If it does not grow
// while a client sends, that client is connected elsewhere, and faults of these nodes do not affect it.
func (b *Broker) BytesFromClients() int64 {
	n := int64(0)
	for _, l := range b.nodes.Links() {
		n += l.Counts().BytesUp
	}
	return n
}

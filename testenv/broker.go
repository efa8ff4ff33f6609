package testenv

import (
	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/support/settings"
)

// Broker selects the nodes of a running cluster that a fault applies to: all of them, or some. Clients reach each node
// through a link, which is the harness's proxy on 127.0.0.1 that injects faults.
type Broker struct {
	handle
	holderType //nolint:unused // hooks.NewHolder calls its method.

	holder *holder
	nodes  *lease.Selection
}

// These aliases keep the embedded fields of the brokers unexported.
type (
	handle         = hooks.Handle
	kafkaHandle    = hooks.KafkaHandle
	pulsarHandle   = hooks.PulsarHandle
	rocketMQHandle = hooks.RocketMQHandle
	holderType     = hooks.HolderType[holder] //nolint:unused // Broker embeds it.
)

func (b *Broker) bind(nodes *lease.Selection) {
	b.nodes = nodes
	b.handle = hooks.NewHandle(nodes)
}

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

// requireOwn ends the test if the broker is attached, because method needs a broker that the harness has started.
func (b *Broker) requireOwn(method string) {
	if b.isAttached() {
		b.holder.Helper()
		b.holder.endIf(b.nodes.CheckOwn(method))
	}
}

// requirePausable ends the test unless the selected nodes can be paused.
func (b *Broker) requirePausable(method string) {
	b.holder.Helper()
	const stops = false
	b.holder.endIf(b.nodes.CheckControl(method, stops))
}

// requireStoppable ends the test unless the selected nodes can be paused and stopped.
func (b *Broker) requireStoppable(method string) {
	b.holder.Helper()
	const stops = true
	b.holder.endIf(b.nodes.CheckControl(method, stops))
}

// Bypass returns the direct address (host:port) of the node behind a client address. Faults of the network and of
// single requests do not affect direct connections, so a helper client that uses them is never hit in place of the
// client under test, and cannot make a fault count as effective. The result may change when the broker restarts. Bypass
// also accepts the addresses that brokers advertise on direct connections.
func (b *Broker) Bypass(address string) (string, error) { return b.nodes.Bypass(address) }

// ConnectionCounts returns how many connections were made to the broker's client addresses, and how many are open now.
// It includes those with which the harness verifies faults, but not dials to a killed or unreachable broker.
func (b *Broker) ConnectionCounts() (made, open int) { return b.nodes.ConnectionCounts() }

// Upgrade returns the old and new version in the upgrade of a broker ("kafka", "pulsar" or "rocketmq") that faultgate
// compare is testing, or that BROKERFAULT_UPGRADE_FROM names, and reports whether there is one. Start the cluster with
// from.Version and from.Image, and upgrade it with [Broker.RestartWith](to). In the baseline run of a comparison, from
// and to are equal.
func (e *Env) Upgrade(broker string) (from, to Change, ok bool) {
	change := func(setting string) Change {
		if settings.IsImage(setting) {
			return Change{Image: setting}
		}
		return Change{Version: setting}
	}
	start := e.settings.UpgradeStart(broker)
	for _, b := range e.settings.Brokers() {
		if b.Broker == broker && start != "" {
			return change(start), change(b.Version), true
		}
	}
	return Change{}, Change{}, false
}

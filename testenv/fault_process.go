package testenv

import (
	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
)

// changeLimit is enough time to stop and start nodes.
const changeLimit = lease.ReadyLimit + lease.StopLimit

// takeDown returns a fault that ends the selected nodes, and heals by starting them.
func (b *Broker) takeDown(name string, apply Probe) Fault {
	return Fault{
		Name: name, Apply: apply, Bites: b.nodes.RefusesConnections, Heal: NoRetry(b.nodes.StartAgain),
		ofBroker: true, hits: b, endsUnhealed: true,
	}
}

// Kill returns the fault of a crash: all nodes get SIGKILL, open connections end, and new ones are
// refused. Healing restarts the nodes with their data, at the same client addresses.
//
// A killed Kafka may have to wait a few seconds until the controller ends its former session. If a bug needs an outage
// of some length, use [Fault.For], and do not rely on the time that a restart takes.
func (b *Broker) Kill() Fault {
	b.requireStoppable("Kill")
	return b.takeDown(b.nodes.Name()+" is killed", b.nodes.Kill)
}

// PowerOff returns the fault of a host that disappears: [Broker.Kill] and [Broker.Unreachable]
// together. The cluster fails over, but clients get no reset, and their dials time out.
func (b *Broker) PowerOff() Fault {
	b.requireStoppable("PowerOff")
	network, process := b.Unreachable(), b.Kill()
	f := process
	f.Name = b.nodes.Name() + " is powered off"
	f.Apply = poll.InOrder(network.Apply, process.Apply)
	f.Bites = poll.InOrder(network.Bites, process.Bites)
	f.Heal = poll.InOrder(network.Heal, process.Heal)
	return f
}

// Stop returns the fault of a graceful shutdown: the brokers get SIGTERM, then the bookies, and ZooKeeper last. New
// connections are refused. Healing restarts the nodes with their data, at the same client addresses.
//
// A node that takes longer than 20 s is killed, and the result says so. With [NoClient], it gets 40 s, and its kill
// fails the check broker/stops.
func (b *Broker) Stop() Fault {
	b.requireStoppable("Stop")
	f := b.takeDown(b.nodes.Name()+" is stopped", b.nodes.ShutDown)
	f.BitesWithin = lease.StopLimit
	return f.gracefully()
}

// Restart returns a one-shot fault: the broker is stopped (SIGTERM), started again with
// its data, and ready when Inject returns.
func (b *Broker) Restart() Fault {
	b.requireStoppable("Restart")
	f := Fault{Name: b.nodes.Name() + " is restarted", BitesWithin: changeLimit, ofBroker: true, hits: b}
	return f.gracefully().with(b.nodes.Restart())
}

// Pause returns the fault of a broker that hangs: its nodes are frozen, and their connections stay open. Healing
// resumes them.
func (b *Broker) Pause() Fault {
	b.requirePausable("Pause")
	return Fault{Name: b.nodes.Name() + " is paused", ofBroker: true, hits: b, freezes: true}.with(b.nodes.Pause())
}

// Change is the new version or configuration for [Broker.RestartWith]. It is relative to the spec that the broker was
// first started with, not to an earlier Change.
type Change struct {
	// Version is the new version. Empty keeps the original version.
	Version string
	// Image is a custom image, as in the broker's spec; Version may then be empty. A Version without an Image selects
	// that release, even if the broker was started from an image.
	Image string
	// Config overrides settings of the broker's configuration file. An empty value removes the setting.
	Config map[string]string
}

// String returns the change in words: "version 4.4.0 and auto.create.topics.enable=true".
func (c Change) String() string { return lease.Change(c).String() }

// RestartWith returns a one-shot fault: the broker is stopped (SIGTERM) and restarted with another version or
// configuration. It keeps its data and client addresses, and is ready when Inject returns. The fault takes effect if
// the broker reports the version and the requested settings; removed settings are not checked.
//
// On one node of several, such as [Kafka.Node], it is a step of a rolling upgrade. If all nodes are running, it takes
// effect once the node has caught up with the others. A Kafka broker with ZooKeeper keeps the protocol version of the
// other brokers, unless its settings say otherwise.
//
// The change is rejected if the new version needs other nodes or ports, as Kafka with and without ZooKeeper does. If
// the broker does not start, for example because it cannot read the data, the test ends as inconclusive and
// quotes the errors in the broker's log. With [NoClient], a failed upgrade within a major version, without other settings,
// fails the check broker/restarts instead.
func (b *Broker) RestartWith(c Change) Fault {
	b.requireOwn("RestartWith")
	f := Fault{Name: b.nodes.Name() + " is restarted with " + c.String(), ofBroker: true, hits: b, harms: true}
	f.BitesWithin = lease.PlaceLimit + changeLimit // The jars may have to be downloaded.
	return f.gracefully().with(b.nodes.RestartWith(lease.Change(c)))
}

// FillDisk returns the fault of a full disk: nothing more can be written to the broker's data directory, except into
// space that the broker frees. Healing frees the space that the fault took.
//
// It needs a broker that runs in a container with a DataLimit. It is rejected for any other broker, so that it never
// fills the host's disk.
//
// The fault takes effect however the broker reacts. A broker that exits because its disk is full, as Kafka does when
// its only log directory fails, does not end the test. Heal this fault, then inject [Broker.Restart] to start the
// broker.
//
// Pulsar 3.0.2 then finds no bookie for new ledgers, and RocketMQ 5.5.0 stores nothing. There is no fault for a slow
// disk, because a container's I/O limits do not apply to a tmpfs, and slowing down a file system takes privileges.
func (b *Broker) FillDisk() Fault {
	b.requireOwn("FillDisk")
	return Fault{Name: "the disk of " + b.nodes.Name() + " is full", ofBroker: true, harms: true}.with(b.nodes.FillDisk())
}

package testenv

import (
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
)

// changeLimit is ample for a stop and a start of nodes.
const changeLimit = lease.ReadyLimit + 2*lease.StopGrace

// takeDown returns a fault that ends the selected nodes, and heals by starting them.
func (b *Broker) takeDown(name string, apply Probe) Fault {
	return Fault{
		Name: name, Apply: apply, Bites: b.nodes.RefusesConnections, Heal: NoRetry(b.nodes.StartAgain),
		ofBroker: true, hits: b, endsUnhealed: true,
	}
}

// Kill returns the fault of a crash: all nodes get SIGKILL, open connections end, and new ones are
// refused. Healing restarts the nodes with their data, at the same client addresses.
func (b *Broker) Kill() Fault {
	b.requireControl("Kill", true)
	return b.takeDown(b.nodes.Name()+" is killed", b.nodes.Kill)
}

// PowerOff returns the fault of a host that disappears: [Broker.Kill] and [Broker.Unreachable]
// together. The cluster fails over, but clients get no reset, and their dials time out.
func (b *Broker) PowerOff() Fault {
	b.requireControl("PowerOff", true)
	network, process := b.Unreachable(), b.Kill()
	f := process
	f.Name = b.nodes.Name() + " is powered off"
	f.Apply = poll.InOrder(network.Apply, process.Apply)
	f.Bites = poll.InOrder(network.Bites, process.Bites)
	f.Heal = poll.InOrder(network.Heal, process.Heal)
	return f
}

// Stop returns the fault of a graceful shutdown: all nodes get SIGTERM, ZooKeeper last, and new
// connections are refused. A node that takes longer than 20 s is killed, which the timeline records.
// Healing restarts the nodes with their data, at the same client addresses.
func (b *Broker) Stop() Fault {
	b.requireControl("Stop", true)
	f := b.takeDown(b.nodes.Name()+" is stopped", b.nodes.ShutDown)
	f.BitesWithin = 2*lease.StopGrace + 30*time.Second
	return f
}

// Restart returns a one-shot fault: the broker is stopped (SIGTERM), started again with
// its data, and ready when Inject returns.
func (b *Broker) Restart() Fault {
	b.requireControl("Restart", true)
	return Fault{Name: b.nodes.Name() + " is restarted", BitesWithin: changeLimit, ofBroker: true, hits: b}.with(b.nodes.Restart())
}

// Pause returns the fault of a broker that hangs: its nodes are frozen, their
// connections stay open. It heals by letting them go on.
func (b *Broker) Pause() Fault {
	b.requireControl("Pause", false)
	return Fault{Name: b.nodes.Name() + " is paused", ofBroker: true, hits: b, freezes: true}.with(b.nodes.Pause())
}

// Change is what a broker is started with again. All fields are on top of what the
// broker was started with first, not of an earlier change.
type Change struct {
	// Version is another version; empty is the same.
	Version string
	// Image is another image of yours, as in the broker's spec; Version may then be empty. A Version
	// without an Image is that release, also of a broker that was started from an image.
	Image string
	// Config are settings of the broker's own file; one with an empty value is left out.
	Config map[string]string
}

// String returns the change in words: "version 4.4.0 and auto.create.topics.enable=true".
func (c Change) String() string { return lease.Change(c).String() }

// RestartWith is a one-shot fault: the broker is stopped (SIGTERM) and started again with another
// version or configuration, on its data and at the same client addresses, and is ready when
// Inject returns. It takes effect if the broker itself reports the version and the requested
// settings; a setting that the change leaves out, with an empty value, is not checked. At one
// node of many (Kafka's Node) it is a step of a rolling upgrade, and takes effect once the node has
// caught up with the others, if all of them run: a Kafka with a ZooKeeper then uses the protocol of the
// other brokers, unless its settings say otherwise.
//
// It is refused where the other version would have other nodes or ports, as Kafka with
// and without a ZooKeeper. Whether it can read the data is the broker's own matter: if it
// does not come up, the verdict is environment, with its last words.
func (b *Broker) RestartWith(c Change) Fault {
	b.requireOwn("RestartWith")
	f := Fault{Name: b.nodes.Name() + " is restarted with " + c.String(), ofBroker: true, hits: b, harms: true}
	f.BitesWithin = lease.PlaceLimit + changeLimit // The jars may have to be downloaded.
	return f.with(b.nodes.RestartWith(lease.Change(c)))
}

// FillDisk is the fault of a disk that is full: in the directory that the broker stores
// its data in, not a page more can be written. What the broker itself gives back it can use
// again. It heals by giving back the room that it took.
//
// It needs a broker that was started with a DataLimit, in a container, and is refused on
// any other: the disk of a machine is not to be filled.
//
// What the broker makes of it is not part of the proof. A broker that exits because its disk is
// full, as Kafka does when its only log directory fails, does not end the test. Heal this fault,
// then inject [Broker.Restart] to start the broker.
func (b *Broker) FillDisk() Fault {
	b.requireOwn("FillDisk")
	return Fault{Name: "the disk of " + b.nodes.Name() + " is full", ofBroker: true, harms: true}.with(b.nodes.FillDisk())
}

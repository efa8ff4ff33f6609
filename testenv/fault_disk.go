package testenv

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

package testenv

import (
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/fault"
	"github.com/brokerfault/brokerfault/testenv/internal/kafka"
)

// IDs returns the IDs of the cluster's brokers in ascending order, whether they run or not. It omits
// spares and removed brokers.
func (k *Kafka) IDs() []int { return k.control.IDs() }

// AddBroker returns a one-shot fault: one of [KafkaSpec.Spares], or a removed broker, joins the
// cluster. It takes effect once every broker lists it. It has no partitions until [Kafka.Reassign].
// It needs Kafka 2.4.
func (k *Kafka) AddBroker(id int) Fault {
	k.requireOwn("AddBroker")
	return changeOfMembers(kafka.NodeName(id)+" is added", k.control.AddBroker(id))
}

// RemoveBroker returns a one-shot fault: a broker's replicas move to the other brokers, and it shuts
// down and becomes a spare. It takes effect once no broker lists it and its address refuses
// connections. It needs Kafka 2.4, and from 3.3 on [KafkaSpec.DedicatedController].
func (k *Kafka) RemoveBroker(id int) Fault {
	k.requireOwn("RemoveBroker")
	return changeOfMembers(kafka.NodeName(id)+" is removed", k.control.RemoveBroker(id))
}

// RotateBrokers returns a one-shot fault: as many spares join as there are brokers, all partitions
// move to them, and the former brokers are removed. No former ID or address remains valid, except
// [Kafka.Bootstrap]. It needs Kafka 2.4.
func (k *Kafka) RotateBrokers() Fault {
	k.requireOwn("RotateBrokers")
	return changeOfMembers("all brokers are rotated", k.control.RotateBrokers())
}

// ReplaceBroker returns a one-shot fault: a broker is killed and returns with an empty disk, under
// the same ID and address. It takes effect once the broker has started without logs and has rejoined
// every ISR. It needs Kafka 2.4, a second replica of each of its partitions, and a controller quorum
// without it.
func (k *Kafka) ReplaceBroker(id int) Fault {
	k.requireOwn("ReplaceBroker")
	return changeOfMembers(kafka.NodeName(id)+" is replaced with an empty disk", k.control.ReplaceBroker(id))
}

func brokerNames(ids []int) string {
	if len(ids) == 0 {
		return "all brokers"
	}
	return strings.Join(kafka.NodeNames(ids), " and ")
}

func changeOfMembers(name string, steps fault.Steps) Fault {
	return Fault{Name: name, ofBroker: true, harms: true, BitesWithin: changeLimit}.with(steps)
}

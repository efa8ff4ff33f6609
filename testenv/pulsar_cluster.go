package testenv

import (
	"context"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/pulsar"
)

// Node returns one broker, with faults that hit it alone. IDs count from 1.
func (p *Pulsar) Node(id int) *Broker { return p.part(p.topology.BrokerName(id)) }

// Bookie returns one storage node of a cluster, for faults of its process and its disk. IDs count from 1.
// While a cluster's only bookie is down, the brokers accept connections but store nothing.
func (p *Pulsar) Bookie(id int) *Broker { return p.part(pulsar.BookieName(id)) }

// MetadataStore returns the ZooKeeper of a cluster, for faults of its process.
func (p *Pulsar) MetadataStore() *Broker { return p.part(pulsar.ZooKeeper) }

// Owner returns the ID of the broker that serves a topic without partitions, or one partition. A topic
// without an owner gets one. It is an error if the owner is down and has not yet lost the topic.
func (p *Pulsar) Owner(ctx context.Context, topic string) (int, error) {
	return p.control().Owner(ctx, topic)
}

// MoveTopic is a one-shot fault: a topic without partitions, or one partition, moves to another broker, as
// in load balancing. The other topics of its namespace bundle move too. It takes effect once a lookup
// returns the new owner.
func (p *Pulsar) MoveTopic(topic string) Fault {
	p.requireOwn("MoveTopic")
	f := Fault{Name: topic + " moves to another broker" + p.suffix, causesErrors: !p.opaque(), BitesWithin: time.Minute}
	return f.with(p.control().MoveTopic(topic))
}

package numbered

import (
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/observed"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
)

// demands returns what the links have seen of the group's fetches in each partition of a Kafka topic.
func (b *base) demands() []tally.Demand {
	all := make([]tally.Demand, b.traits.Partitions)
	for p := range all {
		all[p] = b.owners.Leases.Tally().Demand(b.groupName, tally.Partition{Topic: b.name, Number: int64(p)})
	}
	return all
}

// hasReconnected reports whether the latest fault has closed the client's connections. The broker then redelivers every
// message whose acknowledgement was lost, so a correct consumer leaves no gap.
func (b *base) hasReconnected() bool {
	i := b.owners.Faults.Recovering()
	if i == nil || i.Read == nil {
		return false
	}
	o := i.Observe()
	hitsAllNodes := o.HitsNodes && !o.SparesNodes
	hasLostConnections := o.Now.Hit.Lost > o.Start.Hit.Lost // Hit counts the connections to the fault's target nodes.
	return hitsAllNodes && hasLostConnections
}

// watchReceived returns a function that reports whether the links had seen, by the time of this call, that a Kafka
// consumer holds one of the reference client's messages.
func (b *base) watchReceived() func(history.ID) bool {
	demands := b.demands()
	return func(id history.ID) bool {
		at := b.pace.locationOf(id)
		return at != nil && demands[at.Partition].Holds(at.Offset)
	}
}

func (b *base) sendsUnconfirmed() bool {
	return slices.Contains(b.owners.Leases.Observed().Values(observed.Acks), "0")
}

// describeWork says what the links have seen of a consumer that has handled nothing, as in "the consumer has fetched messages".
// It returns "" unless a consumer has got messages.
func (b *base) describeWork() string {
	if b.owners.Leases.Tally().Read().Delivered.IsZero() || len(b.backend.Groups()) == 0 {
		return ""
	}
	var called []string
	for _, d := range b.owners.Leases.Dependencies() {
		if d.Link.Clients().Sent > 0 {
			called = append(called, d.Name)
		}
	}
	if len(called) == 0 {
		return "the consumer has fetched messages"
	}
	return "the consumer has fetched messages, and has called " + strings.Join(called, " and ")
}

// followsDeliveries reports whether the links have every delivery and acknowledgement so far.
func (b *base) followsDeliveries() bool {
	requests := b.owners.Leases.Tally().Read()
	return !requests.Unreadable && !requests.Forgets
}

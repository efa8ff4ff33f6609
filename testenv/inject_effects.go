package testenv

import (
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/network/link"
)

// judgesClient reports whether the links have to show that the client meets each fault. A suite has its own rules.
func (e *Env) judgesClient() bool { return !e.ofSuite && !e.c.Client.none && len(e.brokers) > 0 }

// watchClients returns the function that reads the effects of a fault. It must be called before the fault is applied.
func (e *Env) watchClients(f Fault) func() lifecycle.Reading {
	for _, b := range e.brokers {
		if b.plan.countErrors != nil {
			b.plan.countErrors()
		}
	}
	return func() lifecycle.Reading {
		r := lifecycle.Reading{All: e.clientCounts(), Activity: e.activity.Load(), BusyClients: int64(len(e.busy))}
		r.Traffic, r.Published = trafficOf(e.brokers), publishedTo(e.brokers)
		r.At, r.Hit = time.Now(), r.All
		if b := f.hits; b != nil {
			r.Hit, r.BehindOthers = b.clientCounts(), b.isBehindOthers()
			_, r.Open = b.ConnectionCounts()
		}
		for _, c := range e.busy {
			failed, slow := c.calls.troubles()
			r.FailedCalls += int64(failed)
			r.SlowCalls += int64(slow)
		}
		return r
	}
}

func (e *Env) clientCounts() (sum link.Clients) {
	for _, b := range e.brokers {
		sum = sum.Plus(b.clientCounts())
	}
	return sum
}

func (b *Broker) clientCounts() (sum link.Clients) {
	for _, l := range b.current().links {
		sum = sum.Plus(l.Clients())
	}
	return sum
}

// isBehindOthers reports whether clients reach these nodes only through other nodes, as they reach a bookie, or
// a RocketMQ broker through its proxy.
func (b *Broker) isBehindOthers() bool {
	if len(b.links) == 0 {
		return true
	}
	isGateway := func(name string) bool { return slices.Contains(b.plan.gateways, name) }
	for name := range b.links {
		if isGateway(name) {
			return false
		}
	}
	return b.hasGatewayClients()
}

// effectIf returns the text of an effect if it has happened, and otherwise "".
func effectIf(happened bool, text string) string {
	if !happened {
		return ""
	}
	return text
}

func plural(n int64, noun string) string { return lifecycle.Plural(n, noun) }

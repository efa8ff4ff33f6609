package testenv

import (
	"context"
	"errors"

	"github.com/brokerfault/brokerfault/testenv/internal/network/link"
)

// addressChange restarts nodes behind new client addresses.
type addressChange struct{ former []string }

// apply hands the links at the former addresses to keep, which has to close them when the test ends.
func (c *addressChange) apply(ctx context.Context, b *Broker, keep func(former *link.Link)) error {
	if err := b.shutDown(ctx); err != nil {
		return err
	}
	c.former = nil
	for _, l := range b.links {
		former, err := l.Move()
		if err != nil {
			return err
		}
		keep(former)
		c.former = append(c.former, former.Address())
	}
	return b.startUp(ctx)
}

// vacated is the probe that the former addresses refuse connections.
func (c *addressChange) vacated(ctx context.Context) error {
	if len(c.former) == 0 {
		return errors.New("no broker has moved")
	}
	for _, address := range c.former {
		if err := dialIsRefused(ctx, address); err != nil {
			return err
		}
	}
	return nil
}

// MoveBroker returns a one-shot fault: the broker with this ID restarts at a new address, with its name and data,
// like a rescheduled pod. Clients of the remoting protocol learn the address from the name server. The proxy keeps its
// route, so gRPC clients meet only a restart. It takes effect once the former address refuses connections.
func (r *RocketMQ) MoveBroker(id int) Fault {
	r.requireOwn("MoveBroker")
	r.env.t.Helper()
	var move addressChange
	node := r.Node(id)
	keep := func(former *link.Link) { r.env.CloseAtEnd("a former address", func() { _ = former.Close() }) }
	return Fault{
		Name: "a new address for " + node.name, ofBroker: true, hits: node, BitesWithin: readyLimit + 2*stopGrace,
		Apply: func(ctx context.Context) error { return move.apply(ctx, node, keep) },
		Bites: inOrder(move.vacated, r.roundTrip),
	}
}

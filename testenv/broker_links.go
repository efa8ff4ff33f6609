package testenv

import (
	"fmt"
	"path"

	"github.com/brokerfault/brokerfault/testenv/internal/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/network/rewrite"
)

// Bypass returns the address behind one of the broker's client addresses (host:port). Network and
// frame faults do not affect connections to it, so a reference client that uses it cannot absorb a
// fault or satisfy its proof. The result may change when the broker restarts. Bypass also accepts the
// addresses that brokers advertise on such connections.
func (b *Broker) Bypass(address string) (string, error) {
	if b.isAttached() {
		for _, n := range b.attached.Nodes() {
			if address == n.Link.Address() || address == n.Bypass.Address() {
				return n.Bypass.Address(), nil
			}
		}
	}
	for name, l := range b.links {
		if l.Address() == address || b.shared && b.advertised[name].Address() == address {
			return l.Target()
		}
	}
	return "", fmt.Errorf("%q is not a client address of %s", address, b.name)
}

// ConnectionCounts returns how many connections were made to the broker's client addresses, the proofs
// of faults included, and how many are open now. Dials to a killed or unreachable broker are not seen.
func (b *Broker) ConnectionCounts() (made, open int) {
	for _, l := range b.current().links {
		made += int(l.Counts().Accepted)
		open += l.Open()
	}
	return made, open
}

// openLinks gives the lease its links: the advertised ones, or private ones if the cluster is shared.
func (b *Broker) openLinks() error {
	b.links, b.clientsAtStart = map[string]*link.Link{}, map[string]link.Clients{}
	for name, l := range b.advertised {
		if b.shared {
			var err error
			if l, err = link.Listen(name); err != nil {
				return err
			}
			b.forward(l, name)
		}
		b.links[name], b.clientsAtStart[name] = l, l.Clients()
	}
	b.inspectLinks()
	b.enrolLinks()
	return nil
}

func (b *Broker) inspectLinks() {
	for name, l := range b.links {
		b.plan.inspect(path.Base(name), l)
		l.RecognizeNodes(b.nodeRecognizer())
	}
}

// routes maps the advertised addresses to the lease's private links. It is empty if there are none.
func (b *Broker) routes() rewrite.Routes {
	routes := rewrite.Routes{}
	if b.shared {
		for name, l := range b.whole.links {
			routes[b.advertised[name].Address()] = l.Address()
		}
	}
	return routes
}

// closeLinks ends the lease's use of its links. leftovers means that clients may still be running.
func (b *Broker) closeLinks(leftovers bool) {
	b.withdrawLinks()
	for _, l := range b.links {
		switch {
		case !b.shared:
			l.Inspect(nil)
		case leftovers:
			b.park(l)
		default:
			_ = l.Close()
		}
	}
}

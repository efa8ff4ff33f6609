package lease

import (
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"syscall"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/rewrite"
)

// openLinks gives the lease its links: the advertised ones, or private ones if the cluster is shared.
func (l *Lease) openLinks() error {
	l.whole.links = map[string]*link.Link{}
	l.clientsAtStart = map[string]link.Clients{}
	for name, at := range l.advertised {
		if l.shared {
			var err error
			if at, err = link.Listen(name); err != nil {
				return err
			}
			l.forward(at, name)
		}
		l.whole.links[name] = at
		l.clientsAtStart[name] = at.Clients()
	}
	for name, at := range l.whole.links {
		l.plan.Inspect(path.Base(name), at)
		at.RecognizeNodes(l.nodeRecognizer())
	}
	l.enrolLinks()
	return nil
}

// closeLinks releases the lease's links. If clients may still be running, private links are parked instead of closed.
func (l *Lease) closeLinks(clientsMayRun bool) {
	l.withdrawLinks()
	l.closeInstances(clientsMayRun)
	for _, at := range l.whole.links {
		switch {
		case !l.shared:
			at.Inspect(nil)
		case clientsMayRun:
			l.park(at)
		default:
			_ = at.Close()
		}
	}
}

// Routes maps the advertised addresses to the lease's private links, or to those of an instance. It is empty if there are
// none.
func (s *Selection) Routes() rewrite.Routes {
	var private map[string]*link.Link
	switch {
	case s.instance > 0:
		private = s.links
	case s.shared:
		private = s.whole.links
	}
	routes := rewrite.Routes{}
	for name, l := range private {
		routes[s.advertised[name].Address()] = l.Address()
	}
	return routes
}

// CopyLinks opens a second link to each of the named ports. It returns the copies, keyed by the address of the original
// link, and the routes from the advertised addresses to the copies.
func (s *Selection) CopyLinks(ports ...string) (map[string]*link.Link, rewrite.Routes, error) {
	copies, routes := map[string]*link.Link{}, rewrite.Routes{}
	for name, original := range s.links {
		if !slices.Contains(ports, path.Base(name)) {
			continue
		}
		l, err := link.Listen(name)
		if err != nil {
			for opened := range maps.Values(copies) {
				_ = opened.Close()
			}
			return nil, nil, err
		}
		s.forward(l, name)
		copies[original.Address()] = l
		routes[s.advertised[name].Address()] = l.Address()
	}
	return copies, routes, nil
}

// NewLinks opens an additional set of links, keyed by the client address that each one replaces. A client that bootstraps
// from them discovers only links of that set. faults inspects their connections, except gRPC connections. The caller must
// close the links.
func (l *Lease) NewLinks(faults link.Inspector) (map[string]*link.Link, error) {
	return l.plan.NewLinks(faults)
}

// Frames returns the rules for single frames on the links. For Kafka and Pulsar, it returns nil if the links see only
// encrypted bytes.
func (l *Lease) Frames() *framing.Rules { return l.plan.Frames() }

// CacheLookups makes the links respond to repeated lookups themselves, until stop is called. It does nothing for
// RocketMQ, or if the links see only encrypted bytes.
func (l *Lease) CacheLookups() (stop func()) {
	if l.plan.Cache == nil {
		return func() {}
	}
	return l.plan.Cache.Use()
}

// Bypass returns the address that reaches the node behind a client address without passing the test's link.
func (s *Selection) Bypass(address string) (string, error) {
	if s.IsAttached() {
		for _, n := range s.attached.Nodes() {
			if address == n.Link.Address() || address == n.Bypass.Address() {
				return n.Bypass.Address(), nil
			}
		}
	}
	for name, l := range s.allLinks() {
		if l.Address() == address || s.shared && s.advertised[name].Address() == address {
			return l.Target()
		}
	}
	return "", fmt.Errorf("%q is not a client address of %s", address, s.name)
}

// ListenOnIPv6 makes the links also listen on ::1.
func (s *Selection) ListenOnIPv6() error {
	for name, l := range s.links {
		if err := listenOnIPv6(l, s.set.o.Ports[name]); err != nil {
			return err
		}
	}
	return nil
}

// listenOnIPv6 makes l also listen on ::1. If the port is in use there, that is an error only if the user chose the
// port (chosen is not zero), because no client dials the other ports as localhost.
func listenOnIPv6(l *link.Link, chosen int) error {
	if err := l.ListenOnIPv6(); chosen != 0 || !errors.Is(err, syscall.EADDRINUSE) {
		return err
	}
	return nil
}

// Expose returns a stable address for a port that has no link. If number is zero, any free port is used.
func (s *Selection) Expose(node, port string, number int) (address string, err error) {
	l, err := link.ListenAt(node+"/"+port, number)
	if err != nil {
		return "", err
	}
	s.set.o.Scope.CloseAtEnd("the address of "+port, func() { _ = l.Close() })
	s.forward(l, node+"/"+port)
	return l.Address(), listenOnIPv6(l, number)
}

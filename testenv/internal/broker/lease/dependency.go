package lease

import (
	"context"
	"errors"
	"net"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/fault"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/aim"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/dial"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/stores"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/transport"
	"github.com/brokerfault/brokerfault/testenv/internal/support/retries"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// Dependency is a link to a server that is not a broker. The harness knows no handshake of that server, so the proof of
// each fault is the service's own traffic.
type Dependency struct {
	Name string
	Link *link.Link
	// Point sees the requests of the service before they reach the server.
	Point aim.Point

	set *Set
	// address is that of the server.
	address string

	mu sync.Mutex
	// cuts has a meter for each cut so far.
	cuts []*retries.Meter
}

// LinkTo opens a link to a running server. [Set.Stop] closes it, so that it outlasts the holder's clients.
func (s *Set) LinkTo(name, address string) (*Dependency, error) {
	_, port, _ := net.SplitHostPort(address)
	if _, err := strconv.ParseUint(port, 10, 16); err != nil {
		// The message leaves the address out, because it may be a URL with a password.
		return nil, evidence.Environmentf(evidence.BadScenario, "link to %s: its address must have the form host:port", name)
	}
	if err := tryDial(s.ctx(), address, s.o.Settings.Scaled(dial.Limit)); err != nil {
		return nil, evidence.Environmentf(evidence.BadScenario, "link to %s: start the server first: %v", name, err)
	}
	l, err := link.ListenOn(transport.Of(address), name, 0)
	if err != nil {
		return nil, evidence.Environmentf(evidence.NotStarted, "link to %s: %v", name, err)
	}
	d := &Dependency{Name: name, Link: l, set: s, address: address}
	l.Forward(func() (string, error) { return address, nil })
	d.Point.Name = name
	l.Inspect(stores.Inspector(&d.Point))
	s.dependencies = append(s.dependencies, d)
	return d, nil
}

// Dependencies returns the links that [Set.LinkTo] has opened.
func (s *Set) Dependencies() []*Dependency { return s.dependencies }

// Reach returns an error if the server accepts no connection now. It also works after the test's context has ended.
func (d *Dependency) Reach() error {
	return tryDial(context.WithoutCancel(d.set.ctx()), d.address, d.set.o.Settings.Scaled(dial.Limit))
}

// Cut returns a fault that resets all connections, open and new. handled returns how many messages the service has handled.
func (d *Dependency) Cut(handled func() int64) fault.Steps {
	var meter atomic.Pointer[retries.Meter]
	cut := func() {
		const batch = 0
		meter.Store(retries.Begin(handled(), batch))
		d.mu.Lock()
		defer d.mu.Unlock()
		d.cuts = append(d.cuts, meter.Load())
		d.Link.OnRefusal(meter.Load().Attempt)
		d.Link.Cut()
	}
	restore := func() {
		d.Link.Restore()
		meter.Load().End()
	}
	return d.untilHealed("cut", lostConnections, cut, restore)
}

// AcceptAndClose returns a fault that closes all connections gracefully, open and new.
func (d *Dependency) AcceptAndClose() fault.Steps {
	return d.untilHealed(acceptAndClose, lostConnections, func() { d.Link.SetEnding(true) }, func() { d.Link.SetEnding(false) })
}

// Outages returns how the service has retried during each cut.
func (d *Dependency) Outages() []retries.Outage {
	d.mu.Lock()
	defer d.mu.Unlock()
	return seq.Map(d.cuts, (*retries.Meter).Read)
}

// Latency returns a fault that delays each direction by delay.
func (d *Dependency) Latency(delay time.Duration) fault.Steps {
	steps := d.untilHealed("latency", withheldBytes, func() { d.Link.Delay(delay) }, func() { d.Link.Delay(0) })
	if err := checkLatency(delay); err != nil {
		steps.Apply = func(context.Context) error { return err }
	}
	return steps
}

// ResetConnections returns a fault that resets the open connections.
func (d *Dependency) ResetConnections() fault.Steps {
	return d.onOpenConnections(lostConnections, d.Link.Reset)
}

// SilenceConnections returns a fault that drops all data on the open connections.
func (d *Dependency) SilenceConnections() fault.Steps {
	steps := d.onOpenConnections(withheldBytes, d.Link.Silence)
	steps.Heal = func(context.Context) error {
		d.Link.ForgetSilent()
		return nil
	}
	return steps
}

// harm describes what the traffic of a link shows of a fault, or returns "". A text continues with the dependency's name.
type harm func(traffic link.Clients) string

func lostConnections(traffic link.Clients) string {
	return fault.EffectIf(traffic.Lost > 0, "lost "+evidence.Plural(traffic.Lost, "connection")+" to ")
}

func withheldBytes(traffic link.Clients) string {
	return fault.EffectIf(traffic.Withheld > 0, "waited for bytes that the fault withheld on the link to ")
}

// provenBy returns a fault that has taken effect once the traffic since apply shows the harm.
func (d *Dependency) provenBy(shows harm, apply func() error) fault.Steps {
	var before atomic.Pointer[link.Clients]
	before.Store(new(link.Clients))
	effect := func() string {
		text := shows(d.Link.Clients().Since(*before.Load()))
		return fault.EffectIf(text != "", text+d.Name)
	}
	return fault.Steps{
		Apply: func(context.Context) error {
			before.Store(new(d.Link.Clients()))
			return apply()
		},
		Proof: func(context.Context) error {
			if effect() == "" {
				return d.NotHit()
			}
			return nil
		},
		Effect: effect,
	}
}

// untilHealed returns a fault of which the link can have one of each kind.
func (d *Dependency) untilHealed(kind string, shows harm, apply, undo func()) fault.Steps {
	ports := []LinkPort{{Name: d.Name, Link: d.Link}}
	var isActive atomic.Bool
	steps := d.provenBy(shows, func() error {
		if err := d.set.linkFaults.take(ports, kind); err != nil {
			return err
		}
		isActive.Store(true)
		apply()
		return nil
	})
	steps.Heal = func(context.Context) error {
		if isActive.Swap(false) {
			undo()
			d.set.linkFaults.release(ports, kind)
		}
		return nil
	}
	return steps
}

// onOpenConnections returns a fault of the open connections. act applies it, and returns their number. A service may
// connect for each call, so the proof repeats act until it finds a connection.
func (d *Dependency) onOpenConnections(shows harm, act func() int) fault.Steps {
	var hasHit atomic.Bool
	steps := d.provenBy(shows, func() error {
		hasHit.Store(act() > 0)
		return nil
	})
	isShown := steps.Proof
	steps.Proof = func(ctx context.Context) error {
		if !hasHit.Load() && act() == 0 {
			return d.NotHit()
		}
		hasHit.Store(true)
		return isShown(ctx)
	}
	return steps
}

// NotHit returns why a fault has met no traffic.
func (d *Dependency) NotHit() error {
	if d.Link.Clients().Connected == 0 {
		return errors.New("nothing has connected to the link to " + d.Name + ": give the service the link's Address")
	}
	return errors.New("the service has not used " + d.Name + " during the fault: give its handler messages, as Feed does")
}

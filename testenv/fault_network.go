package testenv

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"os"
	"path"
	"slices"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/brokerfault/brokerfault/testenv/internal/network/dial"
	"github.com/brokerfault/brokerfault/testenv/internal/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
)

const (
	// silentFor is how long a handshake waits before its silence counts as such.
	silentFor = time.Second
	// maxLatency and maxRate bound what can be proven: above, a wait of minutes, or a
	// rate that a busy machine may well have without a throttle.
	maxLatency = time.Minute
	maxRate    = 16 << 20
)

// Cut returns the fault of a network that resets every connection between clients
// and broker. It heals by letting new connections through.
func (b *Broker) Cut() Fault {
	return b.onLinks("the links to "+b.name+" are cut", linkFault{
		kind:  "cut",
		apply: infallible((*link.Link).Cut),
		undo:  infallible((*link.Link).Restore),
		bites: func(ctx context.Context, at linkPort) error {
			return at.refuses(ctx, b.env.scaled(silentFor))
		},
	})
}

// Unreachable returns the fault of a network that drops all packets between clients and the broker:
// dials time out, and open connections go silent. The other brokers still reach it, so nothing fails
// over; for that, use [Broker.PowerOff]. Healing resets the connections that lost bytes. TCP
// keep-alive probes are still acknowledged.
func (b *Broker) Unreachable() Fault {
	return b.onLinks(b.name+" is unreachable", linkFault{
		kind:  "unreachable",
		apply: func(l *link.Link) error { return l.SetUnreachable(true) },
		undo:  func(l *link.Link) error { return l.SetUnreachable(false) },
		bites: func(ctx context.Context, at linkPort) error {
			switch err := tryDial(ctx, at.link.Address(), silentFor); {
			case err == nil:
				return fmt.Errorf("%s still accepts connections", at.name)
			case !timedOut(err):
				return found("a dial of %s did not time out: %w", at.name, err)
			}
			// The caller's deadline proves nothing.
			if end, bounded := ctx.Deadline(); bounded && !time.Now().Before(end) {
				return found("a dial of %s was cut short: %w", at.name, context.DeadlineExceeded)
			}
			return nil
		},
	})
}

func tryDial(ctx context.Context, address string, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	conn, err := dial.TCP(ctx, address)
	if err != nil {
		return err
	}
	return conn.Close()
}

// dialIsRefused succeeds if nothing listens at an address.
func dialIsRefused(ctx context.Context, address string) error {
	switch err := tryDial(ctx, address, dial.Limit); {
	case err == nil:
		return fmt.Errorf("%s still accepts connections", address)
	case !errors.Is(err, syscall.ECONNREFUSED):
		return err
	}
	return nil
}

// CutToBroker returns the fault of a network in which nothing that clients send reaches the
// broker, while they still receive what it sends. Connections stay open and new ones are
// accepted. When it heals, connections that have lost something are reset.
func (b *Broker) CutToBroker() Fault {
	return b.oneWay(link.Up, "nothing from clients reaches "+b.name)
}

// CutToClients returns the same the other way round: the broker gets and does what clients
// ask for, and they do not hear of it.
func (b *Broker) CutToClients() Fault {
	return b.oneWay(link.Down, "nothing from "+b.name+" reaches clients")
}

func (b *Broker) oneWay(d link.Direction, name string) Fault {
	swallowed := func(l *link.Link) int64 {
		if d == link.Up {
			return l.Counts().SwallowedUp
		}
		return l.Counts().SwallowedDown
	}
	return b.onLinks(name, linkFault{
		kind:  name,
		apply: infallible(func(l *link.Link) { l.Swallow(d) }),
		undo:  infallible(func(l *link.Link) { l.Deliver(d) }),
		bites: func(ctx context.Context, at linkPort) error {
			before := swallowed(at.link)
			ctx, cancel := context.WithTimeout(ctx, b.env.scaled(silentFor))
			defer cancel()
			if err := wasUnanswered(at.name, handshakeAt(ctx, at.link.Address(), at.shake)); err != nil {
				return err
			}
			if swallowed(at.link) == before {
				return fmt.Errorf("%s is silent, but its link swallowed nothing of that direction", at.name)
			}
			return nil
		},
	})
}

// Latency returns the fault of a slow network: what clients and broker send each other arrives d
// later, so that a round trip takes twice that. It takes 1 ms to a minute. When it heals,
// what is on its way arrives at once. The opening of connections is not delayed.
func (b *Broker) Latency(d time.Duration) Fault {
	f := b.onLinks(fmt.Sprintf("the links to %s add %v of latency", b.name, d), linkFault{
		kind: "latency",
		check: func() error {
			if d < time.Millisecond || d > maxLatency {
				return fmt.Errorf("a latency of %v: it can be 1ms to %v", d, maxLatency)
			}
			return nil
		},
		apply: infallible(func(l *link.Link) { l.Delay(d) }),
		undo:  infallible(func(l *link.Link) { l.Delay(0) }),
		bites: func(ctx context.Context, at linkPort) error {
			conn, err := dial.Within(ctx, at.link.Address(), 2*d+dial.Limit)
			if err != nil {
				return err
			}
			defer conn.Close()
			began := time.Now()
			if err := at.shake(conn); err != nil {
				return fmt.Errorf("handshake with %s: %w", at.name, err)
			}
			if took := time.Since(began); took < 2*d {
				return fmt.Errorf("a round trip to %s took %v, not %v", at.name, took.Round(time.Microsecond), 2*d)
			}
			if delay, _ := at.link.Shape(); delay != d {
				return at.onlySlow()
			}
			return nil
		},
	})
	f.BitesWithin, f.slows = 2*min(max(d, 0), maxLatency)+30*time.Second, true
	return f
}

// Throttle returns the fault of limited bandwidth: each direction of each connection passes that
// many bytes a second, which can be 1 to 16 Mi.
func (b *Broker) Throttle(bytesPerSecond int) Fault {
	rate := int64(bytesPerSecond)
	f := b.onLinks(fmt.Sprintf("the links to %s pass %d bytes a second", b.name, bytesPerSecond), linkFault{
		kind: "throttle",
		check: func() error {
			if rate < 1 || rate > maxRate {
				return fmt.Errorf("a throttle to %d bytes a second: it can be 1 to %d", rate, maxRate)
			}
			return nil
		},
		apply: infallible(func(l *link.Link) { l.Throttle(rate) }),
		undo:  infallible(func(l *link.Link) { l.Throttle(0) }),
		bites: func(ctx context.Context, at linkPort) error {
			// Few handshakes are long enough to be measured.
			n := max(1, rate/4)
			took, err := at.link.Echo(ctx, n)
			if err != nil {
				return err
			}
			if least := time.Second * time.Duration(n) / time.Duration(rate); took < least*9/10 {
				return fmt.Errorf("%d bytes took %v through the link to %s, not %v", n, took.Round(time.Microsecond), at.name, least)
			}
			if _, limit := at.link.Shape(); limit != rate {
				return at.onlySlow()
			}
			return nil
		},
	})
	f.slows = true
	return f
}

// onlySlow is the error of a proof whose measurement a busy machine has met.
func (at linkPort) onlySlow() error {
	return fmt.Errorf("the link to %s is slow, but not because of the fault", at.name)
}

// ResetConnections returns a one-shot fault: each connection between clients and broker is
// reset, and new ones are let through. It takes effect if a client was connected.
func (b *Broker) ResetConnections() Fault {
	return b.onOpenConnections("are reset", (*link.Link).Reset, func(_ linkPort, own net.Conn) error { return wasReset(own) })
}

// CloseConnections returns a one-shot fault: each connection between clients and broker is
// closed in an orderly way, as a load balancer does that is restarted, and new ones are let
// through. Both sides read the end of the stream, and one that still sends is reset. It takes
// effect if a client was connected.
func (b *Broker) CloseConnections() Fault {
	return b.onOpenConnections("are closed", (*link.Link).End, func(_ linkPort, own net.Conn) error { return wasClosed(own) })
}

// SilenceConnections returns the fault of a firewall or NAT that has forgotten the connections
// between clients and broker: nothing that either side sends on them arrives any more, no end
// and no reset, and new connections pass. It takes effect if a client was connected.
//
// Such connections do not come back, so the fault is [Fault.Lasting]: the clock of
// [Env.Recovers] starts at the injection. The clean-up, or Heal, resets them. TCP's own
// keep-alive probes are still answered: a client that relies on them alone does not notice here
// what it would notice in production, after two minutes with Go's defaults.
func (b *Broker) SilenceConnections() Fault {
	f := b.onOpenConnections("go silent", (*link.Link).Silence, func(at linkPort, own net.Conn) error {
		return at.swallowsAll(own, b.env.scaled(silentFor))
	})
	f.Heal = func(context.Context) error {
		for _, l := range b.current().links {
			l.ForgetSilent()
		}
		return nil
	}
	f.avoidable = true
	return f.Lasting()
}

// onOpenConnections returns the fault of the connections that are open now. The act returns
// how many there were, and seen is the proof that a connection of the harness's own was hit.
func (b *Broker) onOpenConnections(what string, act func(l *link.Link) int, seen func(at linkPort, own net.Conn) error) Fault {
	clients := 0
	return Fault{
		ofLinks: true,
		hits:    b,
		Name:    "the connections to " + b.name + " " + what,
		Apply: func(ctx context.Context) error {
			b.refreshMembers(ctx)
			ports, err := b.linkPorts()
			if err != nil {
				return err
			}
			clients = 0
			for _, at := range ports {
				own, err := at.connect(ctx)
				if err != nil {
					return err
				}
				n := act(at.link)
				err = seen(at, own)
				_ = own.Close()
				if err != nil {
					return fmt.Errorf("look at a connection to %s: %w", at.name, err)
				}
				clients += n - 1
			}
			return nil
		},
		Bites: func(ctx context.Context) error {
			if clients <= 0 {
				return Permanent(fmt.Errorf("no client was connected to %s", b.name))
			}
			return b.eachLink(ctx, func(ctx context.Context, at linkPort) error {
				return handshakeAt(ctx, at.link.Address(), at.shake)
			})
		},
	}
}

// RefuseConnections returns the fault of a broker that accepts no more connections: each new one
// is reset as soon as it is accepted, and open ones are not affected.
func (b *Broker) RefuseConnections() Fault {
	before := map[*link.Link]*opened{}
	return b.onLinks("new connections to "+b.name+" are refused", linkFault{
		kind: "refusal",
		prepare: func(ctx context.Context, at linkPort) error {
			conn, err := at.connect(ctx)
			if err == nil {
				before[at.link] = &opened{conn: conn}
			}
			return err
		},
		apply: infallible((*link.Link).Refuse),
		undo: infallible(func(l *link.Link) {
			l.Admit()
			if o := before[l]; o != nil {
				_ = o.conn.Close()
			}
		}),
		bites: func(ctx context.Context, at linkPort) error {
			if err := at.refuses(ctx, b.env.scaled(silentFor)); err != nil {
				return err
			}
			return before[at.link].goesOn(at)
		},
	})
}

// opened is a connection that was opened before a fault.
type opened struct {
	conn net.Conn
	went bool
}

// goesOn makes a handshake on the connection, once.
func (o *opened) goesOn(at linkPort) error {
	if o == nil {
		return fmt.Errorf("no connection to %s was open before", at.name)
	}
	if o.went {
		return nil
	}
	defer o.conn.Close()
	if err := at.shake(o.conn); err != nil {
		return Permanent(found("a connection to %s that was open before does not go on: %w", at.name, err))
	}
	o.went = true
	return nil
}

// wasReset succeeds if a connection was reset by its other side.
func wasReset(conn net.Conn) error {
	if err := conn.SetReadDeadline(time.Now().Add(dial.Limit)); err != nil {
		return err
	}
	// The broker may have spoken first.
	_, err := io.Copy(io.Discard, conn)
	if err == nil {
		err = io.EOF
	}
	if !errors.Is(err, syscall.ECONNRESET) {
		return found("the connection was not reset, but: %w", err)
	}
	return nil
}

// wasClosed succeeds if a connection was closed by its other side in an orderly way.
func wasClosed(conn net.Conn) error {
	if err := conn.SetReadDeadline(time.Now().Add(dial.Limit)); err != nil {
		return err
	}
	if _, err := io.Copy(io.Discard, conn); err != nil {
		return found("the connection was not closed in an orderly way: %w", err)
	}
	return nil
}

// swallowsAll succeeds if what is sent on a connection is swallowed and the connection does not
// end within the limit.
func (at linkPort) swallowsAll(conn net.Conn, limit time.Duration) error {
	before := at.link.Counts().SwallowedUp
	if err := conn.SetDeadline(time.Now().Add(limit)); err != nil {
		return err
	}
	// What the broker has said before the silence may still be read, and pass for an answer.
	shaken := at.shake(conn)
	if _, err := io.Copy(io.Discard, conn); !errors.Is(err, os.ErrDeadlineExceeded) {
		return found("the connection is not silent, but has ended: %w", errors.Join(shaken, err))
	}
	if at.link.Counts().SwallowedUp == before {
		return errors.New("the connection is not silent: the link has passed on what was sent")
	}
	return nil
}

// linkFault is what can be done to links.
type linkFault struct {
	// kind names a fault that a link can have only once at a time: if there were two of a kind,
	// the first to heal would weaken the other.
	kind string
	// check, if it is not nil, says what cannot be done at all.
	check func() error
	// prepare, if it is not nil, is done at each link before it is hurt.
	prepare func(ctx context.Context, at linkPort) error
	// apply injects the fault at a link, and undo removes it.
	apply, undo func(l *link.Link) error
	// bites proves it at one link. The links are asked at the same time.
	bites func(ctx context.Context, at linkPort) error
}

func infallible(change func(*link.Link)) func(*link.Link) error {
	return func(l *link.Link) error {
		change(l)
		return nil
	}
}

// linkPort is a link, and what makes a client's first round trip through it.
type linkPort struct {
	name  string
	link  *link.Link
	shake handshake
}

// activeFaults has the faults that lie on the links of an Env.
type activeFaults struct {
	lock sync.Mutex
	by   map[*link.Link]map[string]bool // link and kind
}

// take reserves a kind of fault on all of these links, or on none.
func (l *activeFaults) take(ports []linkPort, kind string) error {
	l.lock.Lock()
	defer l.lock.Unlock()
	for _, at := range ports {
		if l.by[at.link][kind] {
			return fmt.Errorf("the link to %s has such a fault already (%s): heal that one first", at.name, kind)
		}
	}
	for _, at := range ports {
		if l.by == nil {
			l.by = map[*link.Link]map[string]bool{}
		}
		if l.by[at.link] == nil {
			l.by[at.link] = map[string]bool{}
		}
		l.by[at.link][kind] = true
	}
	return nil
}

func (l *activeFaults) release(ports []linkPort, kind string) {
	l.lock.Lock()
	defer l.lock.Unlock()
	for _, at := range ports {
		delete(l.by[at.link], kind)
	}
}

// onLinks returns the fault of all of the broker's links.
func (b *Broker) onLinks(name string, f linkFault) Fault {
	var active []linkPort
	healLaterLinks := func() error { return nil }
	return Fault{
		ofLinks: true,
		hits:    b,
		Name:    name,
		Apply: func(ctx context.Context) error {
			if f.check != nil {
				if err := f.check(); err != nil {
					return err
				}
			}
			b.refreshMembers(ctx)
			ports, err := b.linkPorts()
			if err != nil {
				return err
			}
			if err := b.env.activeFaults.take(ports, f.kind); err != nil {
				return err
			}
			active = ports
			for _, at := range ports {
				if f.prepare == nil {
					continue
				}
				if err := f.prepare(ctx, at); err != nil {
					return err
				}
			}
			if b.isAttached() && b == b.whole {
				healLaterLinks, err = b.attached.OnEveryLink(f.apply, f.undo)
				return err
			}
			for _, at := range ports {
				if err := f.apply(at.link); err != nil {
					return err
				}
			}
			return nil
		},
		Bites: func(ctx context.Context) error { return b.eachLink(ctx, f.bites) },
		Heal: func(context.Context) error {
			for _, at := range active {
				if err := f.undo(at.link); err != nil {
					return err
				}
			}
			b.env.activeFaults.release(active, f.kind)
			active = nil
			return healLaterLinks()
		},
	}
}

// linkPorts returns the broker's links in a fixed order. It is an error if there is none, or if
// one cannot be connected to: then nothing could be proven there.
func (b *Broker) linkPorts() ([]linkPort, error) {
	links := b.present().links
	if len(links) == 0 {
		return nil, fmt.Errorf("%s has no port that clients use, so no link that could be hurt", b.name)
	}
	var all []linkPort
	for _, name := range slices.Sorted(maps.Keys(links)) {
		shake := b.plan.handshakes[path.Base(name)]
		if shake == nil {
			return nil, fmt.Errorf("%s has no port at which the fault could be proven: %s has no handshake", b.name, name)
		}
		all = append(all, linkPort{name, links[name], shake})
	}
	return all, nil
}

// eachLink does something at all links at the same time.
func (b *Broker) eachLink(ctx context.Context, act func(ctx context.Context, at linkPort) error) error {
	ports, err := b.linkPorts()
	if err != nil {
		return err
	}
	group, ctx := errgroup.WithContext(ctx)
	for _, at := range ports {
		group.Go(func() error { return act(ctx, at) })
	}
	return group.Wait()
}

// connect opens a connection and returns once it leads through the link to the broker.
func (at linkPort) connect(ctx context.Context) (net.Conn, error) {
	conn, err := dial.Within(ctx, at.link.Address(), time.Minute)
	if err != nil {
		return nil, err
	}
	_, err = poll.Until(ctx, poll.Options{Budget: dial.Limit, Every: time.Millisecond}, func(context.Context) error {
		if !at.link.Carries(conn.LocalAddr().String()) {
			return errors.New("the link has not connected it to the broker")
		}
		return nil
	})
	if err != nil {
		return nil, errors.Join(fmt.Errorf("connect to %s: %w", at.name, err), conn.Close())
	}
	return conn, nil
}

// refuses succeeds if a new connection is refused or reset, not merely silent.
func (at linkPort) refuses(ctx context.Context, limit time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	return wasRefused(at.name, handshakeAt(ctx, at.link.Address(), at.shake))
}

package lease

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/brokerfault/brokerfault/testenv/internal/fault"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/dial"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
)

const (
	// silentFor is how long a handshake waits before its peer counts as silent.
	silentFor = time.Second
	// MaxLatency and maxRate bound the faults whose effect the harness can verify. A higher latency needs a wait of
	// minutes, and a busy machine may not reach a higher rate even without a throttle.
	MaxLatency = time.Minute
	maxRate    = 16 << 20

	acceptAndClose = "accept and close"
)

// Cut returns a fault that resets all connections, open and new.
func (s *Selection) Cut() fault.Steps {
	return s.onLinks(linkFault{
		kind:  "cut",
		apply: infallible((*link.Link).Cut),
		undo:  infallible((*link.Link).Restore),
		proof: func(ctx context.Context, at LinkPort) error {
			return at.refuses(ctx, s.Scaled(silentFor))
		},
	})
}

// AcceptAndClose returns a fault that closes all connections gracefully, open and new.
func (s *Selection) AcceptAndClose() fault.Steps {
	return s.onLinks(linkFault{
		kind:  acceptAndClose,
		apply: infallible(func(l *link.Link) { l.SetEnding(true) }),
		undo:  infallible(func(l *link.Link) { l.SetEnding(false) }),
		proof: func(ctx context.Context, at LinkPort) error {
			conn, err := dial.Within(ctx, at.Link.Address(), s.Scaled(silentFor))
			if err != nil {
				return err
			}
			defer conn.Close()
			switch err := at.Handshake(conn); {
			case err == nil:
				return fmt.Errorf("%s still responds on new connections", at.Name)
			case timedOut(err):
				return fault.Found("%s is silent, and has not closed the connection: %w", at.Name, err)
			}
			return WasClosed(conn)
		},
	})
}

// Unreachable returns a fault that makes dials time out, and open connections go silent.
func (s *Selection) Unreachable() fault.Steps {
	return s.onLinks(linkFault{
		kind:  "unreachable",
		apply: func(l *link.Link) error { return l.SetUnreachable(true) },
		undo:  func(l *link.Link) error { return l.SetUnreachable(false) },
		proof: func(ctx context.Context, at LinkPort) error {
			switch err := tryDial(ctx, at.Link.Address(), silentFor); {
			case err == nil:
				return fmt.Errorf("%s still accepts connections", at.Name)
			case !timedOut(err):
				return fault.Found("a dial of %s did not time out: %w", at.Name, err)
			}
			// A timeout proves nothing if the caller's deadline caused it.
			if end, bounded := ctx.Deadline(); bounded && !time.Now().Before(end) {
				return fault.Found("a dial of %s was cut short: %w", at.Name, context.DeadlineExceeded)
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

// CutOneWay returns a fault with the given name that drops all data in one direction.
func (s *Selection) CutOneWay(d link.Direction, name string) fault.Steps {
	dropped := func(l *link.Link) int64 {
		if d == link.Up {
			return l.Counts().DroppedUp
		}
		return l.Counts().DroppedDown
	}
	return s.onLinks(linkFault{
		kind:  name,
		apply: infallible(func(l *link.Link) { l.Drop(d) }),
		undo:  infallible(func(l *link.Link) { l.Deliver(d) }),
		proof: func(ctx context.Context, at LinkPort) error {
			before := dropped(at.Link)
			ctx, cancel := context.WithTimeout(ctx, s.Scaled(silentFor))
			defer cancel()
			if err := wasUnanswered(at.Name, HandshakeAt(ctx, at.Link.Address(), at.Handshake)); err != nil {
				return err
			}
			if dropped(at.Link) == before {
				return fmt.Errorf("%s is silent, but its link dropped nothing in that direction", at.Name)
			}
			return nil
		},
	})
}

// Latency returns a fault that delays each direction by d.
func (s *Selection) Latency(d time.Duration) fault.Steps {
	return s.onLinks(linkFault{
		kind:  "latency",
		check: func() error { return checkLatency(d) },
		apply: infallible(func(l *link.Link) { l.Delay(d) }),
		undo:  infallible(func(l *link.Link) { l.Delay(0) }),
		proof: func(ctx context.Context, at LinkPort) error {
			conn, err := dial.Within(ctx, at.Link.Address(), 2*d+dial.Limit)
			if err != nil {
				return err
			}
			defer conn.Close()
			began := time.Now()
			if err := at.Handshake(conn); err != nil {
				return fmt.Errorf("handshake with %s: %w", at.Name, err)
			}
			if took := time.Since(began); took < 2*d {
				return fmt.Errorf("a round trip to %s took %v, not %v", at.Name, took.Round(time.Microsecond), 2*d)
			}
			if delay, _ := at.Link.Shape(); delay != d {
				return at.onlySlow()
			}
			return nil
		},
	})
}

func checkLatency(d time.Duration) error {
	if d < time.Millisecond || d > MaxLatency {
		return fmt.Errorf("a latency of %v: it can be 1ms to %v", d, MaxLatency)
	}
	return nil
}

// Throttle returns a fault that limits the bandwidth of each connection.
func (s *Selection) Throttle(bytesPerSecond int) fault.Steps {
	rate := int64(bytesPerSecond)
	return s.onLinks(linkFault{
		kind: "throttle",
		check: func() error {
			if rate < 1 || rate > maxRate {
				return fmt.Errorf("a throttle to %d bytes a second: it can be 1 to %d", rate, maxRate)
			}
			return nil
		},
		apply: infallible(func(l *link.Link) { l.Throttle(rate) }),
		undo:  infallible(func(l *link.Link) { l.Throttle(0) }),
		proof: func(ctx context.Context, at LinkPort) error {
			// The proof uses an echo, because most handshakes are too short to measure the rate.
			n := max(1, rate/4)
			took, err := at.Link.Echo(ctx, n)
			if err != nil {
				return err
			}
			least := time.Second * time.Duration(n) / time.Duration(rate)
			if took < least*9/10 {
				return fmt.Errorf("%d bytes took %v through the link to %s, not %v", n, took.Round(time.Microsecond), at.Name, least)
			}
			if _, limit := at.Link.Shape(); limit != rate {
				return at.onlySlow()
			}
			return nil
		},
	})
}

// onlySlow returns the error for a link that is slow because of the machine's load, not because of the fault.
func (at LinkPort) onlySlow() error {
	return fmt.Errorf("the link to %s is slow, but not because of the fault", at.Name)
}

// ResetConnections returns a fault that resets the open connections.
func (s *Selection) ResetConnections() fault.Steps {
	return s.onOpenConnections((*link.Link).Reset, func(_ LinkPort, own net.Conn) error { return WasReset(own) })
}

// CloseConnections returns a fault that closes the open connections gracefully.
func (s *Selection) CloseConnections() fault.Steps {
	return s.onOpenConnections((*link.Link).End, func(_ LinkPort, own net.Conn) error { return WasClosed(own) })
}

// SilenceConnections returns a fault that drops all data on the open connections.
func (s *Selection) SilenceConnections() fault.Steps {
	f := s.onOpenConnections((*link.Link).Silence, func(at LinkPort, own net.Conn) error {
		return at.DropsAll(own, s.Scaled(silentFor))
	})
	f.Heal = func(context.Context) error {
		for _, l := range s.allLinks() {
			l.ForgetSilent()
		}
		return nil
	}
	return f
}

// onOpenConnections returns a fault that affects only the currently open connections. act applies it to a link, and
// returns the number of affected connections. seen verifies the effect on a connection that the harness has opened.
func (s *Selection) onOpenConnections(act func(l *link.Link) int, seen func(at LinkPort, own net.Conn) error) fault.Steps {
	clients := 0
	return fault.Steps{
		Apply: func(ctx context.Context) error {
			s.RefreshMembers(ctx)
			ports, err := s.LinkPorts()
			if err != nil {
				return err
			}
			clients = 0
			for _, at := range ports {
				own, err := at.Connect(ctx)
				if err != nil {
					return err
				}
				n := act(at.Link)
				err = seen(at, own)
				_ = own.Close()
				if err != nil {
					return fmt.Errorf("check a connection to %s: %w", at.Name, err)
				}
				clients += n - 1 // One of the connections was the harness's own.
			}
			return nil
		},
		Proof: func(ctx context.Context) error {
			if clients <= 0 {
				return poll.Stop(fmt.Errorf("no client was connected to %s", s.name))
			}
			return s.eachLink(ctx, func(ctx context.Context, at LinkPort) error {
				return HandshakeAt(ctx, at.Link.Address(), at.Handshake)
			})
		},
	}
}

// RefuseConnections returns a fault that resets new connections only.
func (s *Selection) RefuseConnections() fault.Steps {
	before := map[*link.Link]*opened{}
	return s.onLinks(linkFault{
		kind: "refusal",
		prepare: func(ctx context.Context, at LinkPort) error {
			conn, err := at.Connect(ctx)
			if err == nil {
				before[at.Link] = &opened{conn: conn}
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
		proof: func(ctx context.Context, at LinkPort) error {
			if err := at.refuses(ctx, s.Scaled(silentFor)); err != nil {
				return err
			}
			return before[at.Link].stillWorks(at)
		},
	})
}

// opened is a connection from before the fault of [Selection.RefuseConnections], which must keep working.
type opened struct {
	conn    net.Conn
	checked bool
}

// stillWorks checks the connection with a handshake. After one success, later calls return nil.
func (o *opened) stillWorks(at LinkPort) error {
	if o == nil {
		return fmt.Errorf("no connection to %s was open before", at.Name)
	}
	if o.checked {
		return nil
	}
	defer o.conn.Close()
	if err := at.Handshake(o.conn); err != nil {
		return poll.Stop(fault.Found("a connection to %s that was open before the fault no longer works: %w", at.Name, err))
	}
	o.checked = true
	return nil
}

// WasReset returns nil if the peer has reset the connection.
func WasReset(conn net.Conn) error {
	if err := conn.SetReadDeadline(time.Now().Add(dial.Limit)); err != nil {
		return err
	}
	// Discard any data that the broker sent before the reset.
	_, err := io.Copy(io.Discard, conn)
	if err == nil {
		err = io.EOF
	}
	if !errors.Is(err, syscall.ECONNRESET) {
		return fault.Found("the connection ended without a reset: %w", err)
	}
	return nil
}

// WasClosed returns nil if the peer has closed the connection gracefully.
func WasClosed(conn net.Conn) error {
	if err := conn.SetReadDeadline(time.Now().Add(dial.Limit)); err != nil {
		return err
	}
	if _, err := io.Copy(io.Discard, conn); err != nil {
		return fault.Found("the connection was not closed in an orderly way: %w", err)
	}
	return nil
}

// DropsAll returns nil if the link drops the data sent on conn, and conn stays open until limit has passed.
func (at LinkPort) DropsAll(conn net.Conn, limit time.Duration) error {
	before := at.Link.Counts().DroppedUp
	if err := conn.SetDeadline(time.Now().Add(limit)); err != nil {
		return err
	}
	// Data from before the fault may still arrive, and look like a response.
	handshake := at.Handshake(conn)
	if _, err := io.Copy(io.Discard, conn); !errors.Is(err, os.ErrDeadlineExceeded) {
		return fault.Found("the connection is not silent, but has ended: %w", errors.Join(handshake, err))
	}
	if at.Link.Counts().DroppedUp == before {
		return errors.New("the connection is not silent: the link has passed on what was sent")
	}
	return nil
}

type linkFault struct {
	// kind names the type of fault. A link can have only one active fault of each kind, because healing one would weaken
	// the other.
	kind string
	// check rejects invalid arguments. It may be nil.
	check func() error
	// prepare runs at each link before the fault. It may be nil.
	prepare func(ctx context.Context, at LinkPort) error
	// apply injects the fault at a link, and undo removes it.
	apply, undo func(l *link.Link) error
	// proof verifies that the fault has taken effect. It runs at all links concurrently.
	proof func(ctx context.Context, at LinkPort) error
}

func infallible(change func(*link.Link)) func(*link.Link) error {
	return func(l *link.Link) error {
		change(l)
		return nil
	}
}

// LinkPort is a link with the handshake of its port.
type LinkPort struct {
	Name      string
	Link      *link.Link
	Handshake Handshake
}

type linkFaults struct {
	lock   sync.Mutex
	active map[activeFault]bool
}

type activeFault struct {
	link *link.Link
	kind string
}

// take marks a kind of fault as active on all these links. If one already has such a fault, it marks none and returns
// an error.
func (l *linkFaults) take(ports []LinkPort, kind string) error {
	l.lock.Lock()
	defer l.lock.Unlock()
	for _, at := range ports {
		if l.active[activeFault{at.Link, kind}] {
			return fmt.Errorf("the link to %s has such a fault already (%s): heal that one first", at.Name, kind)
		}
	}
	for _, at := range ports {
		l.active[activeFault{at.Link, kind}] = true
	}
	return nil
}

func (l *linkFaults) release(ports []LinkPort, kind string) {
	l.lock.Lock()
	defer l.lock.Unlock()
	for _, at := range ports {
		delete(l.active, activeFault{at.Link, kind})
	}
}

func (s *Selection) onLinks(f linkFault) fault.Steps {
	var active []LinkPort
	healLaterLinks := func() error { return nil }
	return fault.Steps{
		Apply: func(ctx context.Context) error {
			if f.check != nil {
				if err := f.check(); err != nil {
					return err
				}
			}
			s.RefreshMembers(ctx)
			ports, err := s.LinkPorts()
			if err != nil {
				return err
			}
			if err := s.set.linkFaults.take(ports, f.kind); err != nil {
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
			if s.IsAttached() && s == s.whole {
				healLaterLinks, err = s.attached.OnEveryLink(f.apply, f.undo)
				return err
			}
			for _, at := range ports {
				if err := f.apply(at.Link); err != nil {
					return err
				}
			}
			return nil
		},
		Proof: func(ctx context.Context) error { return s.eachLink(ctx, f.proof) },
		Heal: func(context.Context) error {
			for _, at := range active {
				if err := f.undo(at.Link); err != nil {
					return err
				}
			}
			s.set.linkFaults.release(active, f.kind)
			active = nil
			return healLaterLinks()
		},
	}
}

// LinkPorts returns the links in a fixed order. It returns an error if there are none, or if one has no handshake with
// which to verify a fault.
func (s *Selection) LinkPorts() ([]LinkPort, error) {
	present := s.Present()
	if len(present.links) == 0 {
		return nil, fmt.Errorf("%s has no port that clients use, so it has no link to inject a network fault at", s.name)
	}
	var all []LinkPort
	for name, l := range present.allLinks() {
		shake := s.plan.Handshakes[path.Base(name)]
		if shake == nil {
			return nil, fmt.Errorf("%s has no port at which the fault could be proven: %s has no handshake", s.name, name)
		}
		all = append(all, LinkPort{name, l, shake})
	}
	slices.SortStableFunc(all, func(a, b LinkPort) int { return strings.Compare(a.Name, b.Name) })
	return all, nil
}

func (s *Selection) eachLink(ctx context.Context, act func(ctx context.Context, at LinkPort) error) error {
	ports, err := s.LinkPorts()
	if err != nil {
		return err
	}
	group, ctx := errgroup.WithContext(ctx)
	for _, at := range ports {
		group.Go(func() error { return act(ctx, at) })
	}
	return group.Wait()
}

// Connect opens a connection and returns once the link has connected it to the broker.
func (at LinkPort) Connect(ctx context.Context) (net.Conn, error) {
	conn, err := dial.Within(ctx, at.Link.Address(), time.Minute)
	if err != nil {
		return nil, err
	}
	carried := poll.That("the link has not connected it to the broker", func() bool { return at.Link.Carries(conn.LocalAddr().String()) })
	_, err = poll.Until(ctx, poll.Options{Budget: dial.Limit, Every: time.Millisecond}, carried)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("connect to %s: %w", at.Name, err), conn.Close())
	}
	return conn, nil
}

// refuses returns nil if a new connection is refused or reset, not merely silent.
func (at LinkPort) refuses(ctx context.Context, limit time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	return wasRefused(at.Name, HandshakeAt(ctx, at.Link.Address(), at.Handshake))
}

// Redirect returns a fault that makes the link from, which listens at address, forward to the node behind target.
func Redirect(address string, from *link.Link, target LinkPort) fault.Steps {
	return fault.Steps{
		Apply: func(context.Context) error {
			if from.Redirected() {
				return fmt.Errorf("%s is already redirected: heal that fault first", address)
			}
			return from.Redirect(target.Link)
		},
		Proof: func(ctx context.Context) error {
			want, err := target.Link.Target()
			if err != nil {
				return err
			}
			conn, err := LinkPort{Name: address, Link: from}.Connect(ctx)
			if err != nil {
				return err
			}
			defer conn.Close()
			if got := from.Upstream(conn.LocalAddr().String()); !isAddressOf(ctx, want, got) {
				return fmt.Errorf("%s leads to %q, not to %s", address, got, want)
			}
			return target.Handshake(conn)
		},
		Heal: func(context.Context) error { return from.Redirect(nil) },
	}
}

// isAddressOf reports whether target resolves to address, which is an IP address with a port. The host in target can be a
// name if the broker is attached.
func isAddressOf(ctx context.Context, target, address string) bool {
	host, port, _ := net.SplitHostPort(target)
	ips, _ := net.DefaultResolver.LookupHost(ctx, host)
	return slices.ContainsFunc(ips, func(ip string) bool { return net.JoinHostPort(ip, port) == address })
}

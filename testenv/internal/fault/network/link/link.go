// Package link provides a link: a TCP proxy with a stable address in front of a broker's client-facing port.
//
// A broker advertises the address of its link. The link is opened first and keeps its address through restarts, kills
// and pauses of the broker, so that network faults affect the path that clients really use. The link forwards what the
// two sides do: bytes, half-closes and resets. Filters can inspect the bytes and hold them back, separately for each
// direction of a connection.
//
// Toxiproxy is not used: it leaks its goroutines when a write fails, its toxics cannot be changed
// while a receiver does not read (a stopped broker), and its bandwidth toxic drops bytes when it is
// changed during a stall of 5s.
package link

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/transport"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/valve"
)

const (
	// dialTimeout bounds the dial of a target that neither accepts nor refuses.
	dialTimeout = 10 * time.Second
	// lingerFor is how long the peer of a connection that was closed on arrival may still send without a reset.
	lingerFor = 5 * time.Second
)

var errNoTarget = errors.New("link has no target yet")

// Link is a TCP proxy that forwards connections from its address to a target.
type Link struct {
	name     string
	network  transport.Network
	host     host
	counts   counters
	clients  clientCounters
	dials    dialLog
	shape    atomic.Pointer[shape]
	dropping [2]atomic.Bool
	// reading is closed or nil while the link reads from clients.
	reading atomic.Pointer[chan struct{}]
	// valve is nil unless the clients' requests can be held.
	valve atomic.Pointer[valve.Valve]
	// These fields distinguish the client under test from nodes and witnesses, and lock it out.
	isNode                atomic.Pointer[func(first []byte) bool]
	witnessing, lockedOut atomic.Bool

	life   context.Context
	end    context.CancelFunc
	worker sync.WaitGroup

	// unsettled is set when the link resets or closes a connection. The next connection then locks settlement and calls
	// settled.
	unsettled  atomic.Bool
	settlement sync.Mutex

	closing    sync.Once
	closeError error

	mu       sync.Mutex
	target   func() (string, error)
	inspect  Inspector
	settled  func(ctx context.Context, address string)
	holdFor  func() time.Duration
	cut      bool
	refusing bool
	ending   bool
	closed   bool
	relayed  bool
	sessions map[*session]struct{}
}

// Listen opens the address on 127.0.0.1. Connections are reset until Forward is
// called. The name appears in errors only.
func Listen(name string) (*Link, error) { return ListenAt(name, 0) }

// ListenAt is like Listen, but on a port that package ports has reserved. Zero selects any free port.
func ListenAt(name string, number int) (*Link, error) { return ListenOn(transport.TCP, name, number) }

// ListenOn is like ListenAt, but on the given network, which should be that of the target.
func ListenOn(network transport.Network, name string, number int) (*Link, error) {
	life, end := context.WithCancel(context.Background())
	l := &Link{
		name:     name,
		network:  network,
		host:     host{unfollow: func() {}},
		life:     life,
		end:      end,
		target:   func() (string, error) { return "", errNoTarget },
		sessions: map[*session]struct{}{},
	}
	l.shape.Store(&shape{})
	p, err := openPort(network, nil, number, l.accept)
	if err != nil {
		end()
		return nil, fmt.Errorf("listen for link %q: %w", name, err)
	}
	l.host.port.Store(p)
	return l, nil
}

// Address returns the link's host:port. Only Move and MoveHost change it.
func (l *Link) Address() string { return l.host.port.Load().address.String() }

// Forward sets the target of new connections. The function is called for each connection, since a
// broker's real port may change with a restart. It must not block, because Close waits for it. An
// error resets the connection.
func (l *Link) Forward(target func() (string, error)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.target = target
}

// Target returns the address that a new connection would be forwarded to.
func (l *Link) Target() (string, error) {
	l.mu.Lock()
	target := l.target
	l.mu.Unlock()
	return target()
}

// Relayed declares that the target is behind a relay, such as Docker's port proxy, which accepts a connection and then
// closes it if the target refuses. The link then resets each new connection that ends before the target has sent a byte,
// as would happen without a relay. Clients treat the two cases differently: franz-go retries after a reset, but not after
// an immediate EOF (ErrFirstReadEOF). As a side effect, a connection that the target itself closes without sending a byte
// is reset too.
func (l *Link) Relayed() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.relayed = true
}

// Cut resets all open connections, and each new one as soon as it is accepted, until Restore. The
// listener stays open, so no other program can take the port.
func (l *Link) Cut() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.cut {
		return
	}
	l.cut = true
	for s := range l.sessions {
		s.hit().abort()
	}
}

// OnRefusal sets a function that is called for each new connection of a client during a Cut. The connection is reset after the
// duration that it returns. The function must not block.
func (l *Link) OnRefusal(holdFor func() time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.holdFor = holdFor
}

// Restore ends a Cut.
func (l *Link) Restore() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.cut = false
}

// Blocked reports whether a new connection gets no response from the target.
func (l *Link) Blocked() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.cut || l.refusing || l.ending || l.host.down.Load() || l.Unreachable() || l.Redirected() ||
		l.dropping[Up].Load() || l.dropping[Down].Load()
}

// Close resets all connections, closes the address and waits for the link's
// goroutines. Further calls return the first one's error.
func (l *Link) Close() error {
	l.closing.Do(func() {
		l.mu.Lock()
		l.closed = true
		for s := range l.sessions {
			s.abort()
		}
		l.mu.Unlock()
		l.end()
		l.host.mu.Lock()
		err := l.host.port.Load().close()
		l.host.mu.Unlock()
		if err != nil {
			l.closeError = fmt.Errorf("close link %q: %w", l.name, err)
		}
		l.worker.Wait()
	})
	return l.closeError
}

func (l *Link) accept(client transport.Conn, own bool) {
	l.counts.accepted.Add(1)
	to := cmp.Or(l.host.redirect.Load(), l)
	to.mu.Lock()
	target, inspect := to.target, to.inspect
	if to.settled != nil {
		target = to.settling(target, to.settled)
	}
	to.mu.Unlock()
	l.admit(client, l.countersFor(own), target, inspect)
}

// admit registers a connection before its target is dialled, so that a Cut during the dial resets
// it. A refused connection has no session.
func (l *Link) admit(client transport.Conn, counts *clientCounters, target func() (string, error), inspect Inspector) *session {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.cut || l.refusing || l.ending || l.closed {
		l.counts.refused.Add(1)
		counts.harm(&counts.lost, 1)
		l.turnAway(client, counts == &l.clients)
		return nil
	}
	s := newSession(l, client)
	s.relayed = l.relayed
	s.clients = counts
	s.dialogue.ofWitness = l.witnessing.Load()
	l.sessions[s] = struct{}{}
	l.worker.Go(func() {
		defer l.forget(s)
		s.serve(target, inspect)
	})
	return s
}

// turnAway ends a connection that was not admitted. The caller holds mu.
func (l *Link) turnAway(conn transport.Conn, isOfClient bool) {
	if resets := l.cut || l.refusing || l.closed; !resets {
		l.worker.Go(func() { closeGracefully(l.life, conn) })
		return
	}
	var hold time.Duration
	if isOfClient && l.holdFor != nil && !l.closed {
		hold = l.holdFor()
	}
	if hold == 0 {
		reset(conn)
		return
	}
	l.worker.Go(func() {
		poll.Sleep(l.life, hold)
		reset(conn)
	})
}

func (l *Link) forget(s *session) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.sessions, s)
}

// reset closes a connection so that its peer sees ECONNRESET rather than EOF.
func reset(conn transport.Conn) {
	_ = conn.SetLinger(0)
	_ = conn.Close()
}

// closeGracefully closes a connection so that its peer sees EOF. It first discards the peer's requests, because closing a
// socket with unread bytes sends a reset.
func closeGracefully(ctx context.Context, conn transport.Conn) {
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	_ = conn.CloseWrite()
	_ = conn.SetReadDeadline(time.Now().Add(lingerFor))
	_, _ = io.Copy(io.Discard, conn)
}

// Refuse resets each new connection as soon as it is accepted, until Admit. Open connections are
// not affected. As with a Cut the listener stays open, so no other program can take the port.
func (l *Link) Refuse() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.refusing = true
}

// Admit ends a Refuse.
func (l *Link) Admit() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.refusing = false
}

// Carries reports whether the connection from this client address is open through the link and
// has reached the target.
func (l *Link) Carries(client string) bool { return l.Upstream(client) != "" }

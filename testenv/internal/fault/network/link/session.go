package link

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/transport"
)

type session struct {
	link   *Link
	client transport.Conn
	life   context.Context
	end    context.CancelFunc
	up     *pipe
	down   *pipe
	// relayed means that a refusal by the target appears as an immediate EOF.
	relayed bool
	// silent means that both directions are dropped permanently. ended means that the link closed both connections.
	silent, ended atomic.Bool
	// clients holds the session's counters. counted means that its end must no longer be counted as a loss.
	clients  *clientCounters
	counted  atomic.Bool
	dialogue dialogue
	// hits is [Condition.Hits].
	hits atomic.Int64
	// isLost is [Condition.IsLost].
	isLost atomic.Bool

	mu      sync.Mutex
	target  transport.Conn
	aborted bool
}

func newSession(l *Link, client transport.Conn) *session {
	s := &session{link: l, client: client}
	s.life, s.end = context.WithCancel(l.life)
	s.up = newPipe(s, Up, &l.counts.up)
	s.down = newPipe(s, Down, &l.counts.down)
	return s
}

func (s *session) serve(target func() (string, error), inspect Inspector) {
	defer s.end()
	upstream, err := s.dial(target)
	if err != nil {
		s.refuse()
		return
	}
	if !s.attach(upstream) {
		reset(upstream)
		return
	}
	upOut := s.up.outlet(upstream)
	downOut := s.down.outlet(s.client)
	up, down := Filter(upOut), Filter(downOut)
	if inspect != nil {
		up, down = inspect(s, upOut.Pass, downOut.Pass)
	}
	var both sync.WaitGroup
	both.Go(func() { s.up.run(s.client, upstream, up, upOut) })
	both.Go(func() { s.down.run(upstream, s.client, down, downOut) })
	both.Wait()
	if s.up.lost.Load() || s.down.lost.Load() {
		<-s.life.Done() // The connections stay open until a reset, because an EOF would hide that bytes were dropped.
	}
	s.finish()
}

func (s *session) dial(target func() (string, error)) (transport.Conn, error) {
	address, err := target()
	if err != nil {
		return nil, err
	}
	conn, err := dialTarget(s.life, address)
	if err != nil && s.life.Err() == nil {
		s.link.dials.note(err)
	}
	return conn, err
}

func dialTarget(ctx context.Context, address string) (transport.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	return transport.Dial(ctx, address)
}

func (s *session) attach(target transport.Conn) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.aborted {
		return false
	}
	s.target = target
	return true
}

// refuse aborts a session that has not reached its target. Unless the session was over already, it is counted before
// the client can see the reset.
func (s *session) refuse() {
	if s.life.Err() == nil {
		s.link.counts.refused.Add(1)
	}
	s.abort()
}

// abort resets both connections; bytes still held back are dropped. It reports whether the session was still open.
func (s *session) abort() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.aborted {
		return false
	}
	s.aborted = true
	// The client may have closed its connection just before, and the link may have yet to read that.
	if s.target != nil && transport.IsClosedByPeer(s.client) {
		s.counted.Store(true)
	}
	s.countLossIfOpen()
	s.end()
	reset(s.client)
	if s.target != nil {
		reset(s.target)
		s.link.unsettled.Store(true)
	}
	s.nudge()
	return true
}

func (s *session) connected() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.target != nil && !s.aborted
}

func (s *session) finish() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.aborted {
		return
	}
	s.aborted = true
	_ = s.client.Close()
	_ = s.target.Close()
}

// nudge makes both directions read the link's shape again.
func (s *session) nudge() {
	s.up.nudge()
	s.down.nudge()
}

package link

import "time"

// shape is the delay and throttle of a link. It is replaced, never changed.
type shape struct {
	delay time.Duration
	rate  int64 // bytes per second; zero is unlimited
}

func (s shape) active() bool { return s != shape{} }

// Delay delays everything that is sent in either direction by d, on open connections too. It
// keeps the order, and delays the end of a stream as well, but not the opening of a connection.
// Zero or less removes the delay. A change also applies to bytes that are already held back.
func (l *Link) Delay(d time.Duration) {
	l.reshape(func(s *shape) { s.delay = max(d, 0) })
}

// Throttle limits each direction of each connection, open ones too, to bytesPerSecond. Zero or
// less removes the limit.
func (l *Link) Throttle(bytesPerSecond int64) {
	l.reshape(func(s *shape) { s.rate = max(bytesPerSecond, 0) })
}

// Shape returns the link's delay and throttle, which are zero if it has none.
func (l *Link) Shape() (delay time.Duration, bytesPerSecond int64) {
	s := l.shape.Load()
	return s.delay, s.rate
}

// reshape never blocks, whatever the connections do: it only notifies them of the change.
func (l *Link) reshape(change func(*shape)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	next := *l.shape.Load()
	change(&next)
	l.shape.Store(&next)
	for s := range l.sessions {
		s.nudge()
	}
}

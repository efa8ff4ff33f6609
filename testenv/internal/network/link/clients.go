package link

import "sync/atomic"

// Clients counts what has happened to the connections of clients since Listen. It leaves out the harness's own
// connections, which prove faults, and dials that the kernel refuses or drops.
type Clients struct {
	// Connected is the number of connections that the link has accepted.
	Connected int64
	// Lost is how many of them a fault or the target has refused or ended, while the client still kept them.
	Lost int64
	// Sent is the number of bytes that clients have sent.
	Sent int64
	// Withheld is the number of bytes, in either direction, that a fault has dropped, delayed or throttled.
	Withheld int64
	// Errors is the number of error responses that a filter has reported.
	Errors int64
}

// Plus returns the sums of both counts.
func (c Clients) Plus(other Clients) Clients {
	return Clients{c.Connected + other.Connected, c.Lost + other.Lost, c.Sent + other.Sent, c.Withheld + other.Withheld, c.Errors + other.Errors}
}

// Since returns how much the counts have grown since an earlier reading.
func (c Clients) Since(earlier Clients) Clients {
	return c.Plus(Clients{-earlier.Connected, -earlier.Lost, -earlier.Sent, -earlier.Withheld, -earlier.Errors})
}

type clientCounters struct{ connected, lost, sent, withheld, errors atomic.Int64 }

// Clients returns the counts so far.
func (l *Link) Clients() Clients {
	c := &l.clients
	return Clients{c.connected.Load(), c.lost.Load(), c.sent.Load(), c.withheld.Load(), c.errors.Load()}
}

// countersFor returns the counters of a new connection. Nobody reads those of the harness's own.
func (l *Link) countersFor(own bool) *clientCounters {
	if own {
		return new(clientCounters)
	}
	l.clients.connected.Add(1)
	return &l.clients
}

// countLoss counts the session as lost, once, unless the client has ended it first.
func (s *session) countLoss() {
	if !s.up.ended.Load() && !s.counted.Swap(true) {
		s.clients.lost.Add(1)
	}
}

// ErrorCounter is a [Conn] that counts the error responses which a filter has seen.
type ErrorCounter interface{ CountError() }

// CountError implements ErrorCounter.
func (s *session) CountError() { s.clients.errors.Add(1) }

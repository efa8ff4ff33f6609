package link

import (
	"sync/atomic"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/transport"
)

// Clients holds the counters of client connections since Listen. It excludes the harness's own connections.
type Clients struct {
	// Connected is the number of connections that the link has accepted.
	Connected int64
	// Lost is how many of those connections a fault or the target refused or ended before the client closed them, or whose
	// TLS handshake has failed.
	Lost int64
	// Sent is the number of bytes that clients have sent.
	Sent int64
	// Withheld is the number of bytes, in either direction, that a fault has dropped, delayed or throttled.
	Withheld int64
	// Errors is the number of error responses that a filter has reported.
	Errors int64
	// Denials is how many of those errors have rejected the client's credentials or denied it a permission.
	Denials int64
	// FailedDials is the number of dials that the kernel has refused, or dropped until they timed out. Only Linux reports them.
	FailedDials int64
	// Transfers is the number of requests that sent messages or asked for some, as a filter has reported them.
	Transfers int64
}

// Plus returns the sum of each counter.
func (c Clients) Plus(other Clients) Clients {
	return Clients{
		Connected:   c.Connected + other.Connected,
		Lost:        c.Lost + other.Lost,
		Sent:        c.Sent + other.Sent,
		Withheld:    c.Withheld + other.Withheld,
		Errors:      c.Errors + other.Errors,
		Denials:     c.Denials + other.Denials,
		FailedDials: c.FailedDials + other.FailedDials,
		Transfers:   c.Transfers + other.Transfers,
	}
}

// Since returns how much the counts have grown since an earlier reading.
func (c Clients) Since(earlier Clients) Clients {
	return Clients{
		Connected:   c.Connected - earlier.Connected,
		Lost:        c.Lost - earlier.Lost,
		Sent:        c.Sent - earlier.Sent,
		Withheld:    c.Withheld - earlier.Withheld,
		Errors:      c.Errors - earlier.Errors,
		Denials:     c.Denials - earlier.Denials,
		FailedDials: c.FailedDials - earlier.FailedDials,
		Transfers:   c.Transfers - earlier.Transfers,
	}
}

type clientCounters struct {
	connected, lost, sent, withheld, errors, denials, transfers atomic.Int64
	exchanged, harmed                                           occurrence
}

// harm adds n to a counter, and updates [Traffic.Harmed].
func (c *clientCounters) harm(counter *atomic.Int64, n int) {
	c.harmed.note()
	counter.Add(int64(n))
}

// Clients returns the counts so far.
func (l *Link) Clients() Clients {
	c := &l.clients
	failedDials := l.host.port.Load().harness.Failures()
	return Clients{
		Connected:   c.connected.Load(),
		Lost:        c.lost.Load(),
		Sent:        c.sent.Load(),
		Withheld:    c.withheld.Load(),
		Errors:      c.errors.Load(),
		Denials:     c.denials.Load(),
		FailedDials: failedDials,
		Transfers:   c.transfers.Load(),
	}
}

// countersFor returns the counters of a new connection. The harness's connections get throwaway counters.
func (l *Link) countersFor(own bool) *clientCounters {
	if own {
		return new(clientCounters)
	}
	l.clients.connected.Add(1)
	return &l.clients
}

// countLossIfOpen adds the session to [Clients.Lost] once, unless the client has closed it first or is a broker node.
func (s *session) countLossIfOpen() {
	if !s.up.ended.Load() && !s.counted.Swap(true) {
		s.CountLoss()
	}
}

func (s *session) CountLoss() {
	if !s.dialogue.ofNode.Load() && !s.isLost.Swap(true) {
		s.clients.harm(&s.clients.lost, 1)
	}
}

// Counts holds the counters of a link since Listen.
type Counts struct {
	// Accepted is the number of connections that the listener accepted, including refused ones.
	Accepted int64
	// Refused is how many of them were ended before they reached a target: during a cut or a
	// refusal, without a target, because the dial failed, or because a relay in between could not
	// reach the target.
	Refused int64
	// BytesUp and BytesDown are the bytes written to the target and to clients.
	BytesUp, BytesDown int64
	// DroppedUp and DroppedDown are the bytes dropped in each direction.
	DroppedUp, DroppedDown int64
}

type counters struct {
	accepted, refused, up, down atomic.Int64
	dropped                     [2]atomic.Int64 // by Direction
}

// Counts returns the numbers so far. The counters are read one after the other, so those of a
// connection in use may not be consistent.
func (l *Link) Counts() Counts {
	return Counts{
		Accepted:    l.counts.accepted.Load(),
		Refused:     l.counts.refused.Load(),
		BytesUp:     l.counts.up.Load(),
		BytesDown:   l.counts.down.Load(),
		DroppedUp:   l.counts.dropped[Up].Load(),
		DroppedDown: l.counts.dropped[Down].Load(),
	}
}

// Open returns the number of connections that neither side has ended.
func (l *Link) Open() int { return l.eachOpen(func(*session) bool { return true }) }

// OpenFromThisProcess is like the sum of [Link.Open], for the connections that clients in this process have opened.
func OpenFromThisProcess(links ...*Link) (open int) {
	local := transport.LocalAddresses()
	for _, l := range links {
		open += l.eachOpen(func(s *session) bool { return s.clients == &l.clients && local[s.client.RemoteAddr().String()] })
	}
	return open
}

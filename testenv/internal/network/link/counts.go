package link

import "sync/atomic"

// Counts has the counters of a link since Listen.
type Counts struct {
	// Accepted is the number of connections that the listener accepted, including refused ones.
	Accepted int64
	// Refused is how many of them were reset before they reached a target: during a cut or a
	// refusal, without a target, because the dial failed, or because a relay in between could not
	// reach the target.
	Refused int64
	// BytesUp and BytesDown are the bytes written to the target and to clients.
	BytesUp, BytesDown int64
	// SwallowedUp and SwallowedDown are the bytes dropped in each direction.
	SwallowedUp, SwallowedDown int64
}

type counters struct {
	accepted, refused, up, down atomic.Int64
	swallowed                   [2]atomic.Int64 // by Direction
}

// Counts returns the numbers so far. The counters are read one after the other, so those of a
// connection in use may not be consistent.
func (l *Link) Counts() Counts {
	return Counts{
		Accepted:      l.counts.accepted.Load(),
		Refused:       l.counts.refused.Load(),
		BytesUp:       l.counts.up.Load(),
		BytesDown:     l.counts.down.Load(),
		SwallowedUp:   l.counts.swallowed[Up].Load(),
		SwallowedDown: l.counts.swallowed[Down].Load(),
	}
}

// Open returns the number of connections that neither side has ended.
func (l *Link) Open() int { return l.eachOpen(func(*session) bool { return true }) }

package tally

import (
	"slices"
	"time"
)

// maxMoves bounds each list of [Moves]. The oldest entries are dropped.
const maxMoves = 1000

// Move is an offset of a request, and the time of that request.
type Move struct {
	Offset int64
	At     time.Time
}

// Resumption says that a consumer has asked for its group's position, and has then fetched the offsets From to To
// (exclusive) again, because From was that position. At is the time of the broker's response.
type Resumption struct {
	From, To int64
	At       time.Time
}

// Setback is a successful commit of the offset To, which the broker has stored after it had the higher offset From.
type Setback struct {
	From, To int64
	// After is when the broker confirmed From, and At is when it confirmed To.
	After, At time.Time
	// IsOfMember says that the commit names a generation of the group.
	IsOfMember bool
}

// Moves has what the links have seen of a group's position in one partition, apart from its steady advance.
type Moves struct {
	// Rewinds has the requests with which the client has taken the position back: a member's commits below the position
	// that the links had last seen, and Pulsar's seeks, whose offset is zero.
	Rewinds []Move
	// Anonymous has such commits that name no member. They may be the client's or an operator's.
	Anonymous []Move
	// Overtaken has the commits that had not succeeded when the next one was sent.
	Overtaken   []Move
	Resumptions []Resumption
	// Setbacks has the commits that are known to have taken the position back. Those in a transaction are left out.
	Setbacks []Setback
}

// position has a group's commits of a Kafka partition, and the committed offsets that the broker has returned to it.
type position struct {
	// confirmed is the latest successful commit, and highest is the highest one that the group has asked for.
	confirmed, highest int64
	// latest is the offset of the latest commit or OffsetFetch response.
	latest int64
	// pending is the latest commit until it succeeds.
	pending *commit
	// returned is the latest OffsetFetch response until a fetch uses it.
	returned *Move
	// peak is the highest offset that the broker has confirmed since the latest setback or OffsetFetch response.
	peak *peak
	Moves
}

// commit is a request to commit an offset.
type commit struct {
	Move
	conn       *Conn
	isOfMember bool
	// follows is the peak at the time of the request, or nil.
	follows *peak
}

// peak is an offset that the broker has stored, and the time of its response.
type peak struct {
	Move
	// conn has sent the commit. It is nil for an OffsetFetch response.
	conn *Conn
	// isUndone says that a [Setback] from this peak has been recorded.
	isUndone bool
}

func appendBounded[T any](list []T, item T) []T {
	return append(list[max(0, len(list)-maxMoves+1):], item)
}

func (p *position) noteCommit(c *commit) {
	c.follows = p.peak
	if p.pending != nil {
		p.Overtaken = appendBounded(p.Overtaken, p.pending.Move)
	}
	switch {
	case c.Offset >= p.latest:
	case c.isOfMember:
		p.Rewinds = appendBounded(p.Rewinds, c.Move)
	default:
		p.Anonymous = appendBounded(p.Anonymous, c.Move)
	}
	p.pending = c
	p.latest = c.Offset
	p.highest = max(p.highest, c.Offset)
}

func (p *position) noteSuccess(c *commit, now time.Time) {
	p.confirmed = c.Offset
	if p.pending == c {
		p.pending = nil
	}
	// The broker stores the commits of one connection in order. Commits of two connections have a known order only if one
	// had succeeded before the other was sent, so a commit that a fault has delayed is no setback here.
	earlier := c.follows
	if p.peak != nil && p.peak.conn == c.conn {
		earlier = p.peak
	}
	if earlier != nil && !earlier.isUndone && c.Offset < earlier.Offset {
		earlier.isUndone = true
		s := Setback{From: earlier.Offset, To: c.Offset, After: earlier.At, At: now, IsOfMember: c.isOfMember}
		p.Setbacks = appendBounded(p.Setbacks, s)
	}
	if p.peak == nil || p.peak.isUndone || p.peak.Offset < c.Offset {
		p.peak = &peak{Move: Move{Offset: c.Offset, At: now}, conn: c.conn}
	}
}

// noteFetch records a [Resumption] if a fetch begins at the offset that OffsetFetch has returned, and that offset is
// below end, up to which the partition was already delivered. A group without a committed offset may begin anywhere.
func (p *position) noteFetch(offset, end int64) {
	if p.returned == nil || p.returned.Offset >= 0 && p.returned.Offset != offset {
		return
	}
	if offset < end {
		p.Resumptions = appendBounded(p.Resumptions, Resumption{From: offset, To: end, At: p.returned.At})
	}
	p.returned = nil
}

// Moves returns the moves of a Kafka group in a partition.
func (t *Tally) Moves(group string, p Partition) Moves {
	t.mu.Lock()
	defer t.mu.Unlock()
	l := t.kafka.logs[p]
	if l == nil || l.groups[group] == nil {
		return Moves{}
	}
	m := l.groups[group].Moves
	return Moves{
		Rewinds: slices.Clone(m.Rewinds), Anonymous: slices.Clone(m.Anonymous),
		Overtaken: slices.Clone(m.Overtaken), Resumptions: slices.Clone(m.Resumptions),
		Setbacks: slices.Clone(m.Setbacks),
	}
}

// Seek notes that a Pulsar consumer has asked to move or delete its subscription.
func (c *Conn) Seek(source Source) {
	c.update(func(t *Tally, now time.Time) {
		s := t.stream(source)
		s.seeks = appendBounded(s.seeks, Move{At: now})
	})
}

// Seeks returns the moves of a Pulsar subscription in a partition.
func (t *Tally) Seeks(source Source) Moves {
	t.mu.Lock()
	defer t.mu.Unlock()
	if s := t.streams[source]; s != nil {
		return Moves{Rewinds: slices.Clone(s.seeks)}
	}
	return Moves{}
}

package tally

import (
	"cmp"
	"fmt"
	"time"
)

// maxRuns bounds the memory for the fetches of all partitions.
const maxRuns = 100_000

// Partition identifies a partition of a Kafka topic.
type Partition struct {
	Topic  string
	Number int64
}

// partitions has the offsets that Kafka's consumers have fetched and committed.
type partitions struct {
	names map[[16]byte]string
	logs  map[Partition]*partitionLog
	// runs counts the runs of all logs.
	runs     int
	sessions map[int32]*fetchSession
	// assignment is the latest one of any classic group, and assigned is its time.
	assignment []Partition
	assigned   time.Time
}

type partitionLog struct {
	runs []run
	// asked is the time of the latest fetch, apart from those of the sessions that still have the partition.
	asked time.Time
	// isRedirected says that the broker has made a consumer leave its offset, as after a truncation.
	isRedirected bool
	groups       map[string]*position
}

// run is a range of offsets that was delivered without a gap. to is exclusive. isAsked says that a fetch has named from.
type run struct {
	from, to int64
	isAsked  bool
}

type position struct {
	// confirmed is the latest commit that the broker has confirmed. confirmedAt is zero if there is none.
	confirmed   int64
	confirmedAt time.Time
	// highest is the highest commit that the client has asked for. inDoubt has those that the broker may yet apply.
	highest int64
	inDoubt map[int64]bool
	// changed is like [Reading.ChangedOffset].
	changed string
}

// updateLog changes the log of a partition, unless the tally is full.
func (c *Conn) updateLog(p Partition, change func(*Tally, *partitionLog)) {
	c.update(func(t *Tally, _ time.Time) {
		k := &t.kafka
		if k.runs >= maxRuns || len(k.logs) >= maxKeys {
			k.runs = maxRuns
			return
		}
		if k.logs == nil {
			k.logs = map[Partition]*partitionLog{}
		}
		if k.logs[p] == nil {
			k.logs[p] = &partitionLog{groups: map[string]*position{}}
		}
		before := len(k.logs[p].runs)
		change(t, k.logs[p])
		k.runs += len(k.logs[p].runs) - before
	})
}

func (l *partitionLog) position(group string) *position {
	if l.groups[group] == nil {
		l.groups[group] = &position{inDoubt: map[int64]bool{}}
	}
	return l.groups[group]
}

// latest returns the latest run, or nil.
func (l *partitionLog) latest() *run {
	if len(l.runs) == 0 {
		return nil
	}
	return &l.runs[len(l.runs)-1]
}

// NameTopic notes the name of a topic ID.
func (c *Conn) NameTopic(id [16]byte, name string) {
	c.update(func(t *Tally, _ time.Time) {
		if t.kafka.names == nil || len(t.kafka.names) > maxKeys {
			t.kafka.names = map[[16]byte]string{}
		}
		t.kafka.names[id] = name
	})
}

// TopicName returns the name of a topic ID, or "".
func (c *Conn) TopicName(id [16]byte) (name string) {
	c.update(func(t *Tally, _ time.Time) { name = t.kafka.names[id] })
	return name
}

// Fetch notes the offset that a fetch asks for.
func (c *Conn) Fetch(p Partition, offset int64) {
	c.updateLog(p, func(_ *Tally, l *partitionLog) {
		l.asked = time.Now()
		if r := l.latest(); r == nil || r.to != offset {
			l.runs = append(l.runs, run{offset, offset, true})
		}
	})
}

// DeliverRange notes a batch with the offsets first to last.
func (c *Conn) DeliverRange(p Partition, first, last int64) {
	c.updateLog(p, func(_ *Tally, l *partitionLog) {
		if r := l.latest(); r == nil || first > r.to {
			l.runs = append(l.runs, run{first, first, false})
		}
		l.latest().to = max(l.latest().to, last+1)
	})
}

// EndLog notes that the broker has told a consumer that its log ends at an offset, or with a negative one that the
// consumer's offset is out of range.
func (c *Conn) EndLog(p Partition, offset int64) {
	c.updateLog(p, func(_ *Tally, l *partitionLog) {
		l.isRedirected = l.isRedirected || offset < 0 || l.latest() != nil && offset < l.latest().to
	})
}

// CommitOffset notes a request to commit an offset. Call confirm once the commit is final.
func (c *Conn) CommitOffset(group string, p Partition, offset int64) (confirm func()) {
	c.updateLog(p, func(t *Tally, l *partitionLog) {
		at := l.position(group)
		at.highest, at.inDoubt[offset] = max(at.highest, offset), true
		if len(at.inDoubt) > maxRuns {
			t.kafka.runs = maxRuns
		}
	})
	return func() {
		c.updateLog(p, func(_ *Tally, l *partitionLog) {
			at := l.position(group)
			at.confirmed, at.confirmedAt = offset, time.Now()
			delete(at.inDoubt, offset)
		})
	}
}

// ReturnOffset notes the committed offset that the broker has returned, which is negative if there is none.
func (c *Conn) ReturnOffset(group string, p Partition, offset int64) {
	c.updateLog(p, func(t *Tally, l *partitionLog) {
		at, returned := l.position(group), "no offset"
		if offset >= 0 {
			returned = fmt.Sprint("offset ", offset)
		}
		switch isConfirmed := !at.confirmedAt.IsZero(); {
		case at.changed != "", at.inDoubt[offset], at.confirmedAt.After(c.asked):
		case isConfirmed && offset != at.confirmed:
			const format = "it has confirmed the commit of offset %d in partition %d, and later returned %s"
			at.changed = fmt.Sprintf(format, at.confirmed, p.Number, returned)
		case !isConfirmed && offset >= 0 && len(l.runs) > 0 && offset != l.runs[0].from:
			at.changed = fmt.Sprintf("it has returned %s for partition %d, which the client had not committed", returned, p.Number)
		}
		t.summary.ChangedOffset = cmp.Or(t.summary.ChangedOffset, at.changed)
	})
}

// Fate is what has last happened to a message between the broker and the client.
type Fate int

const (
	// Unseen means that the links cannot tell.
	Unseen Fate = iota
	// Awaited means that the client has asked for the message, and has not got it since.
	Awaited
	// Delivered means that the client has the message, and has not asked for it again.
	Delivered
	// Skipped means that the client has asked for later messages in its place.
	Skipped
	// PassedOver means that the broker has delivered later messages in its place.
	PassedOver
)

// Trail is what the links have seen of one stored message.
type Trail struct {
	Fate       Fate
	Deliveries int
	// From and To are the offsets between which the client has jumped if the message is [Skipped].
	From, To int64
	// IsOwed says that the client has not tried to commit or acknowledge the message.
	IsOwed bool
	// IsRepeatedUnasked says that the client may not have caused a further delivery.
	IsRepeatedUnasked bool
	// ChangedOffset is like [Reading.ChangedOffset], for the message's partition.
	ChangedOffset string
}

// Trail returns what a Kafka consumer group has got of an offset. The fate is [Unseen] if the broker has moved the
// consumer, and if another group reads the partition, because fetches do not name their group.
func (t *Tally) Trail(group string, p Partition, offset int64) (trail Trail) {
	t.mu.Lock()
	defer t.mu.Unlock()
	l := t.kafka.logs[p]
	if l == nil || t.kafka.runs >= maxRuns {
		return Trail{}
	}
	at, others := l.groups[group], len(l.groups)-1
	if at == nil {
		at, others = new(position), len(l.groups)
	}
	if at.changed != "" || l.isRedirected || others > 0 {
		return Trail{ChangedOffset: at.changed}
	}
	trail.IsOwed = at.highest <= offset
	trail.IsRepeatedUnasked = !trail.IsOwed && at.confirmed <= offset
	for i, r := range l.runs {
		switch {
		case r.to <= offset:
			trail.Fate = Awaited
		case r.from <= offset:
			trail.Fate = Delivered
			trail.Deliveries++
		case trail.Fate == Awaited && r.isAsked:
			trail.Fate, trail.From, trail.To = Skipped, l.runs[i-1].to, r.from
		case trail.Fate == Awaited:
			trail.Fate = PassedOver
		}
	}
	return trail
}

// TrailOf returns the trail of a message that the broker has dispatched. A delivery from before [Reading.Resumed] no
// longer counts, and neither does one that the broker repeats after a time.
func (r Reading) TrailOf(m Message) Trail {
	trail := Trail{Fate: Awaited, Deliveries: m.Deliveries, IsOwed: m.IsOwed, IsRepeatedUnasked: m.IsRepeatedUnasked}
	if !m.Acknowledged.IsZero() || m.IsInDoubt || m.Due.IsZero() && m.Delivered.After(r.Resumed) {
		trail.Fate = Delivered
	}
	return trail
}

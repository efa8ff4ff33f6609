package tally

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

const (
	// maxRemembered bounds the bytes of the messages that the streams keep. The counts still include all messages.
	maxRemembered = 32 << 20
	// messageBytes is about how much memory a message takes besides its body.
	messageBytes = 200
)

// Source identifies a consumer group and the topic that it consumes.
type Source struct {
	Group string
	// Topic is empty for a Kafka consumer group, whose fetches do not name the group.
	Topic string
}

// Stream counts a source's deliveries and acknowledgements over time.
type Stream struct {
	Source
	// Delivered counts the delivered messages. Acknowledged records Delivered's count at each acknowledgement or, for a
	// Kafka consumer group, the sum of its committed offsets.
	Delivered, Acknowledged Series
	// Repeated counts those of the deliveries whose message had been delivered before.
	Repeated Series
}

// Message is a message that a client has received.
type Message struct {
	// ID is unique in its source. On Kafka and Pulsar it is the offset.
	ID int64
	// Body is nil unless the decoder has read it.
	Body []byte
	// Delivered is when the client last received it.
	Delivered time.Time
	// Due is when the broker delivers it again unless it is acknowledged. It is zero if the broker has no such timer.
	Due time.Time
	// Acknowledged is zero until the message is acknowledged. IsInDoubt says that an unconfirmed acknowledgement may
	// have been applied.
	Acknowledged time.Time
	IsInDoubt    bool
	// IsForwarded says that the broker has moved it to the dead letters since its latest delivery, so that it is not due again.
	IsForwarded bool
	// Deliveries is how often the client has received it.
	Deliveries int
	// Times has the time of each delivery. It is nil if there was only one, or if there were many.
	Times []time.Time
	// IsOwed says that the client has not tried to acknowledge it since its latest delivery.
	IsOwed bool
	// IsRepeatedUnasked says that the broker has delivered it again although it was acknowledged, or was not due.
	IsRepeatedUnasked bool

	// left is the message's value in [debts].
	left []uint64
}

type stream struct {
	Stream
	// open and acknowledged map IDs to messages.
	open, acknowledged map[int64]Message
	owed               debts
	// asked and committed hold each partition's highest requested and confirmed commit offset.
	asked, committed map[string]int64
	highest          int64
	// commitsBack says that a commit was below an earlier one.
	commitsBack bool
}

func (t *Tally) stream(source Source) *stream {
	if t.streams == nil {
		t.streams = map[Source]*stream{}
	}
	if t.streams[source] == nil {
		t.streams[source] = &stream{
			Source: source, owed: debts{},
			open: map[int64]Message{}, acknowledged: map[int64]Message{}, asked: map[string]int64{}, committed: map[string]int64{},
		}
	}
	return t.streams[source]
}

// Streams returns the streams with at least one acknowledgement.
func (t *Tally) Streams() (all []Stream) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, s := range t.streams {
		if len(s.Acknowledged) > 0 {
			all = append(all, Stream{s.Source, slices.Clone(s.Delivered), slices.Clone(s.Acknowledged), slices.Clone(s.Repeated)})
		}
	}
	slices.SortFunc(all, func(a, b Stream) int { return cmp.Compare(a.Group+a.Topic, b.Group+b.Topic) })
	return all
}

// findGroups returns [Reading.Groups].
func (t *Tally) findGroups() map[string]bool {
	groups := map[string]bool{}
	for source, s := range t.streams {
		groups[source.Group] = groups[source.Group] || s.commitsBack
	}
	return groups
}

// Messages returns the messages that a group has received, unordered.
func (t *Tally) Messages(group string) []Message {
	return t.messagesWhere(func(s Source) bool { return s.Group == group })
}

// MessagesOf is like [Tally.Messages] for one source.
func (t *Tally) MessagesOf(source Source) []Message {
	return t.messagesWhere(func(s Source) bool { return s == source })
}

func (t *Tally) messagesWhere(isWanted func(Source) bool) (all []Message) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for source, s := range t.streams {
		if !isWanted(source) {
			continue
		}
		for _, messages := range []map[int64]Message{s.open, s.acknowledged} {
			for id, m := range messages {
				m.left, m.IsOwed = s.owed[id]
				all = append(all, m)
			}
		}
	}
	return all
}

// HasUnacknowledged reports whether a group has got a message that it has not tried to acknowledge.
func (t *Tally) HasUnacknowledged() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, s := range t.streams {
		for _, m := range s.open {
			if !m.IsInDoubt {
				return true
			}
		}
	}
	return false
}

// DeliverRecords notes a response with records that belong to no known group.
func (c *Conn) DeliverRecords() {
	c.update(func(t *Tally, now time.Time) { t.summary.Delivered = now })
}

// DeliverBatch records a response whose messages are not tracked individually, as one delivery.
func (c *Conn) DeliverBatch(source Source) {
	c.countDelivered(usualBatch)
	c.update(func(t *Tally, now time.Time) {
		t.summary.Delivered = now
		t.stream(source).Delivered.add(now, 1)
	})
}

// Push notes a message that the broker has pushed to the client, and does not redeliver after a timeout. If a fault
// drops the message, the client need not acknowledge it.
func (c *Conn) Push(source Source, id int64) {
	if c.link.Condition().DropsResponses {
		c.countDelivered(1)
		c.DeliverRecords()
		return
	}
	c.Deliver(source, id, nil, 0)
}

// Shorten makes the tally keep the result of a function in place of each body of a source. Otherwise a few hundred large
// messages would use up its memory.
func (t *Tally) Shorten(source Source, shorten func(body []byte) []byte) {
	t.shorteners.Store(source, shorten)
}

func (t *Tally) shortened(source Source, body []byte) []byte {
	if t == nil || body == nil {
		return body
	}
	if shorten, has := t.shorteners.Load(source); has {
		return shorten.(func([]byte) []byte)(body)
	}
	return body
}

// Deliver notes a message. hidden is the time after which the broker delivers it again, or zero.
func (c *Conn) Deliver(source Source, id int64, body []byte, hidden time.Duration) {
	c.countDelivered(1)
	body = c.tally.shortened(source, body)
	c.update(func(t *Tally, now time.Time) {
		t.summary.Delivered = now
		s := t.stream(source)
		s.Delivered.add(now, 1)
		if earlier, again := s.acknowledged[id]; again {
			s.Repeated.add(now, 1)
			t.noteReplay(earlier, now)
			earlier.Times = earlier.timesWith(now)
			earlier.Deliveries++
			earlier.IsRepeatedUnasked = true
			s.acknowledged[id] = earlier
			s.owed[id] = nil
			return
		}
		earlier, again := s.open[id]
		if again {
			s.Repeated.add(now, 1)
		}
		// IDs are ordered positions only on brokers without a redelivery timer.
		if !again && hidden == 0 && id < s.highest && !t.summary.Forgets {
			t.summary.Overtaken++
		}
		s.highest = max(s.highest, id)
		t.remembered += messageBytes + len(body)
		if t.remembered > maxRemembered {
			t.summary.Forgets = true
			return
		}
		m := Message{ID: id, Body: slices.Clone(body), Delivered: now, Deliveries: earlier.Deliveries + 1, Times: earlier.timesWith(now)}
		isDue := t.summary.Resumed.After(earlier.Delivered)
		if hidden > 0 {
			m.Due = now.Add(hidden)
			isDue = earlier.Due.Sub(now) < settleFor
		}
		_, isOwed := s.owed[id]
		isUnsettled := isOwed || earlier.IsInDoubt
		m.IsRepeatedUnasked = earlier.IsRepeatedUnasked || again && (!isDue || !isUnsettled)
		s.open[id] = m
		s.owed[id] = nil
	})
}

func (t *Tally) noteReplay(m Message, now time.Time) {
	r := &t.summary
	r.Replays++
	if r.Sought.After(m.Acknowledged) {
		r.SoughtReplays++
	}
	// A redelivery may have crossed the acknowledgement, or may have been due before it.
	wasInTime := now.Sub(m.Acknowledged) > settleFor && (m.Due.IsZero() || m.Due.Sub(m.Acknowledged) > settleFor)
	if wasInTime && (r.Replayed.IsZero() || m.Acknowledged.Before(r.Replayed)) {
		r.Replayed = m.Acknowledged
	}
}

// Acknowledge records an acknowledgement of the IDs first to last. The range is empty if no message is settled, as when
// only a part of a batch is acknowledged.
func (c *Conn) Acknowledge(source Source, first, last int64) {
	c.update(func(t *Tally, now time.Time) {
		s := t.stream(source)
		s.catchUp(now)
		ids := slices.Values([]int64{first})
		if first <= last {
			s.owed.pay(first, last)
		}
		if first < last {
			ids = maps.Keys(s.open)
		}
		for id := range ids {
			if m, open := s.open[id]; open && first <= id && id <= last {
				m.Acknowledged = now
				s.acknowledged[id] = m
				delete(s.open, id)
			}
		}
	})
}

// TryToAcknowledgeInDoubt is [Conn.TryToAcknowledge] for one message, whose acknowledgement the broker may apply although the
// request gets an error, or no response.
func (c *Conn) TryToAcknowledgeInDoubt(source Source, id int64) {
	c.update(func(t *Tally, _ time.Time) {
		if m, open := t.stream(source).open[id]; open {
			m.IsInDoubt = true
			t.stream(source).open[id] = m
		}
		t.stream(source).owed.pay(id, id)
	})
}

// Forward records that the broker has moved a message to the group's dead letters at the client's request.
func (c *Conn) Forward(source Source, id int64) {
	c.update(func(t *Tally, _ time.Time) {
		if m, open := t.stream(source).open[id]; open {
			m.IsForwarded = true
			t.stream(source).open[id] = m
		}
	})
}

func (s *stream) catchUp(now time.Time) {
	if fresh := s.Delivered.Count() - s.Acknowledged.Count(); fresh > 0 {
		s.Acknowledged.add(now, fresh)
	}
}

// MovePosition notes that the client has asked the broker to move its position.
func (c *Conn) MovePosition() {
	c.update(func(t *Tally, now time.Time) {
		t.noteRewind(now)
		t.summary.Sought = now
	})
}

func (t *Tally) noteRewind(now time.Time) { t.summary.Rewound = cmp.Or(t.summary.Rewound, now) }

// Commit records a request to commit a group's offset of a partition. Call confirm if the request succeeds.
func (c *Conn) Commit(source Source, partition string, offset int64) (confirm func()) {
	c.update(func(t *Tally, now time.Time) {
		s := t.stream(source)
		if offset < s.asked[partition] {
			t.noteRewind(now)
			s.commitsBack = true
		}
		s.asked[partition] = max(offset, s.asked[partition])
	})
	return func() {
		c.update(func(t *Tally, now time.Time) {
			s := t.stream(source)
			switch advance := offset - s.committed[partition]; {
			case advance <= 0:
			case source.Topic == "":
				s.Acknowledged.add(now, advance)
			default:
				s.catchUp(now)
			}
			s.committed[partition] = max(0, offset)
		})
	}
}

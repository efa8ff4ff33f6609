package tally

import (
	"fmt"
	"time"
)

// delivery is the latest delivery of a message.
type delivery struct {
	conn *Conn
	// serial numbers the deliveries of a source.
	serial int64
}

// debts has the messages of a source that the client has not tried to acknowledge since their latest delivery.
type debts struct {
	owed map[int64]delivery
	// paid has, for each open connection, the latest of its deliveries that the client has tried to acknowledge.
	paid       map[*Conn]int64
	deliveries int64
}

func (d *debts) owes(id int64) bool {
	_, isOwed := d.owed[id]
	return isOwed
}

func (d *debts) owe(c *Conn, id int64) {
	if d.owed == nil {
		d.owed = map[int64]delivery{}
		d.paid = map[*Conn]int64{}
	}
	if _, isKnown := d.paid[c]; !isKnown {
		d.paid[c] = 0
	}
	d.deliveries++
	d.owed[id] = delivery{c, d.deliveries}
}

// pay notes an attempt to acknowledge the ID first, and any others up to last.
func (d *debts) pay(first, last int64) {
	payOne := func(id int64) {
		got, isOwed := d.owed[id]
		if paid, isOpen := d.paid[got.conn]; isOwed && isOpen {
			d.paid[got.conn] = max(paid, got.serial)
		}
		delete(d.owed, id)
	}
	payOne(first)
	if first < last {
		for id := range d.owed {
			if first <= id && id <= last {
				payOne(id)
			}
		}
	}
}

// TryToAcknowledge notes a request to acknowledge the ID first, and any others up to last, whatever its outcome.
func (c *Conn) TryToAcknowledge(source Source, first, last int64) {
	c.update(func(t *Tally, _ time.Time) { t.stream(source).pay(first, last) })
}

// Owed is a message that the client has not tried to acknowledge since its latest delivery.
type Owed struct {
	ID int64
	// Body is nil unless the decoder has read it.
	Body []byte
	// IsPassedOver says that the connection which has delivered it is still open, and that the client has tried to
	// acknowledge a later delivery of that connection.
	IsPassedOver bool
}

// Owed returns the messages that the client owes a source, unordered.
func (t *Tally) Owed(source Source) (all []Owed) {
	t.mu.Lock()
	defer t.mu.Unlock()
	s := t.streams[source]
	if s == nil {
		return nil
	}
	for id, got := range s.owed {
		m, isOpen := s.open[id]
		if !isOpen {
			m = s.acknowledged[id]
		}
		all = append(all, Owed{ID: id, Body: m.Body, IsPassedOver: got.serial < s.paid[got.conn]})
	}
	return all
}

// Source returns the source of a share group's messages in the partition.
func (p Partition) Source(group string) Source {
	return Source{Group: group, Topic: fmt.Sprintf("%s/%d", p.Topic, p.Number)}
}

package tally

import (
	"fmt"
	"time"
)

// delivery is a delivery of a message that the client has yet to acknowledge.
type delivery struct {
	account *account
	at      time.Time
	// serial numbers the deliveries of a source, and nth those of the account.
	serial, nth int64
	// hasLapsed says that the broker has delivered the message again before the client tried to acknowledge it.
	hasLapsed bool
}

// followers counts the later deliveries of the same connection.
func (d *delivery) followers() int64 { return d.account.deliveries - d.nth }

// account counts the deliveries of a source on one connection.
type account struct {
	deliveries int64
	// paid is the serial of the latest one that the client has tried to acknowledge.
	paid     int64
	isClosed bool
}

// debts has the messages of a source that the client has not tried to acknowledge since their latest delivery.
type debts struct {
	owed map[int64]*delivery
	// accounts has the open connections.
	accounts   map[*Conn]*account
	deliveries int64
	// longestDelay and mostFollowers are the most by which an acknowledgement has trailed its delivery.
	longestDelay  time.Duration
	mostFollowers int64
}

func (d *debts) owes(id int64) bool { return d.owed[id] != nil }

func (d *debts) owe(c *Conn, id int64, now time.Time) {
	if d.owed == nil {
		d.owed = map[int64]*delivery{}
		d.accounts = map[*Conn]*account{}
	}
	if d.accounts[c] == nil {
		d.accounts[c] = &account{}
	}
	if earlier := d.owed[id]; earlier != nil {
		earlier.hasLapsed = true
	}
	a := d.accounts[c]
	a.deliveries++
	d.deliveries++
	d.owed[id] = &delivery{account: a, at: now, serial: d.deliveries, nth: a.deliveries}
}

// pay notes an attempt to acknowledge the ID first, and any others up to last.
func (d *debts) pay(first, last int64, now time.Time) {
	payOne := func(id int64) {
		if got := d.owed[id]; got != nil {
			got.account.paid = max(got.account.paid, got.serial)
			d.longestDelay = max(d.longestDelay, now.Sub(got.at))
			d.mostFollowers = max(d.mostFollowers, got.followers())
			delete(d.owed, id)
		}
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

func (d *debts) closeAccount(c *Conn) {
	if a := d.accounts[c]; a != nil {
		a.isClosed = true
		delete(d.accounts, c)
	}
}

// describe returns the state of a delivery. A consumer may send its acknowledgements after a time or after a number of
// messages. If its connection has acknowledged nothing later, a delivery is therefore late only if both its age and the
// number of later deliveries are well beyond what the group has needed so far.
func (d *debts) describe(id int64, now time.Time) Owed {
	got := d.owed[id]
	m := Owed{ID: id, Delivered: got.at, delivery: got}
	if got.account.isClosed {
		return m
	}
	for _, a := range d.accounts {
		m.IsBehind = m.IsBehind || got.serial < a.paid
	}
	isOld := now.Sub(got.at) > 2*d.longestDelay+settleFor
	isLate := isOld && got.followers() > 2*d.mostFollowers
	m.IsPassedOver = got.serial < got.account.paid
	m.IsNeglected = m.IsBehind && isLate
	return m
}

// TryToAcknowledge notes a request to acknowledge the ID first, and any others up to last, whatever its outcome.
func (c *Conn) TryToAcknowledge(source Source, first, last int64) {
	c.update(func(t *Tally, now time.Time) { t.stream(source).pay(first, last, now) })
}

// Owed is a message that the client has not tried to acknowledge since its latest delivery. Its flags are false once the
// connection of that delivery has closed.
type Owed struct {
	ID int64
	// Body is nil unless the decoder has read it.
	Body      []byte
	Delivered time.Time
	// IsBehind says that the client has tried to acknowledge a later delivery of any open connection. IsPassedOver says
	// that it has tried to acknowledge a later delivery of the same connection.
	IsBehind, IsPassedOver bool
	// IsNeglected says that it is behind, and has waited for more than twice the time and twice the further deliveries that
	// any acknowledgement of the source has taken.
	IsNeglected bool

	delivery *delivery
}

// Owed returns the messages that the client owes a source, unordered.
func (t *Tally) Owed(source Source) (all []Owed) {
	t.mu.Lock()
	defer t.mu.Unlock()
	s := t.streams[source]
	if s == nil {
		return nil
	}
	now := time.Now()
	for id := range s.owed {
		m, isOpen := s.open[id]
		if !isOpen {
			m = s.acknowledged[id]
		}
		owed := s.describe(id, now)
		owed.Body = m.Body
		all = append(all, owed)
	}
	return all
}

// HasLapsed reports whether the broker has delivered a message again before the client tried to acknowledge the delivery
// that [Tally.Owed] has returned.
func (t *Tally) HasLapsed(m Owed) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return m.delivery.hasLapsed
}

// Source returns the source of a share group's messages in the partition.
func (p Partition) Source(group string) Source {
	return Source{Group: group, Topic: fmt.Sprintf("%s/%d", p.Topic, p.Number)}
}

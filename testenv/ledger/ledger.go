// Package ledger tracks numbered messages, and reports which of them a client or its
// broker lost, repeated or reordered.
//
//	var orders ledger.Ledger
//	orders.Sent("eu", 1) // before the send
//	orders.Acknowledged("eu", 1)
//	// ... inject a fault, heal it, read the topic back, and then:
//	read := orders.Reader()
//	read.Read("eu", 1) // for each message, as it arrives
//	err := read.Check(ledger.Limits{})
//
// A message is identified by its key and its number. The key is whatever the client keeps in order: a message key, a
// partition, or a topic with a single partition. The numbers of a key ascend in the order in which its messages are
// sent.
//
// The package depends on no client or broker, and starts nothing.
package ledger

import (
	"fmt"
	"sync"
)

// Message identifies a message by its key and number.
type Message struct {
	Key    string
	Number int
}

// String returns the number, and the key if there is one.
func (m Message) String() string {
	if m.Key == "" {
		return fmt.Sprint(m.Number)
	}
	return fmt.Sprintf("%d of %q", m.Number, m.Key)
}

// Ledger records the outcome of each message that was sent. The zero value is an empty ledger. Its methods may be
// called concurrently; it must not be copied after its first use.
type Ledger struct {
	mu       sync.Mutex
	outcomes map[Message]outcome
	having   [acknowledged + 1]int // how many messages have each outcome
}

// outcome is what is known of a message. The order matters: a greater outcome replaces a lesser one.
type outcome int

const (
	unknown outcome = iota
	pending
	failed
	acknowledged
)

// Sent records that a message is about to be sent. Call it before the send if a reader runs concurrently, because the
// reader could otherwise see a message that the ledger does not know.
func (l *Ledger) Sent(key string, number int) { l.set(Message{key, number}, pending) }

// Acknowledged records that a message was acknowledged, and so must be stored. Later calls for the message do not
// change that.
func (l *Ledger) Acknowledged(key string, number int) { l.set(Message{key, number}, acknowledged) }

// Failed records that the send of a message returned an error. Such a message may or may not be stored, because the
// broker may have stored it before its response was lost.
func (l *Ledger) Failed(key string, number int) { l.set(Message{key, number}, failed) }

func (l *Ledger) set(m Message, to outcome) {
	l.mu.Lock()
	defer l.mu.Unlock()
	from := l.outcomes[m]
	if to <= from {
		return
	}
	if l.outcomes == nil {
		l.outcomes = map[Message]outcome{}
	}
	l.outcomes[m] = to
	l.having[to]++
	if from != unknown {
		l.having[from]--
	}
}

// Totals are counts of distinct messages.
type Totals struct {
	Sent         int // all messages, whatever their outcome
	Acknowledged int
	Failed       int // failed and never acknowledged
}

// Totals returns how many messages have each outcome. A message that is still pending counts only in Sent.
func (l *Ledger) Totals() Totals {
	l.mu.Lock()
	defer l.mu.Unlock()
	return Totals{
		Sent:         l.having[pending] + l.having[failed] + l.having[acknowledged],
		Acknowledged: l.having[acknowledged],
		Failed:       l.having[failed],
	}
}

// Reader records which of a ledger's messages one reader or consumer group has received. A topic that is read from its
// start a second time needs a second Reader. Its methods may be called concurrently, but the messages of a key have to
// be recorded in the order in which they arrived.
type Reader struct {
	ledger    *Ledger // its lock guards the reader, too
	reads     []delivery
	seen      map[Message]bool
	committed map[Message]bool
}

type delivery struct {
	Message
	committed bool // whether it was already committed when it arrived
}

// Reader returns a reader that has read nothing yet.
func (l *Ledger) Reader() *Reader {
	return &Reader{ledger: l, seen: map[Message]bool{}, committed: map[Message]bool{}}
}

// Read records that a message arrived.
func (r *Reader) Read(key string, number int) {
	r.ledger.mu.Lock()
	defer r.ledger.mu.Unlock()
	m := Message{key, number}
	r.reads = append(r.reads, delivery{m, r.committed[m]})
	r.seen[m] = true
}

// Committed records that the broker has confirmed that a message is consumed, by a committed offset
// or by an acknowledgement. From then on it must not arrive again, whatever [Limits] allow.
func (r *Reader) Committed(key string, number int) {
	r.ledger.mu.Lock()
	defer r.ledger.mu.Unlock()
	r.committed[Message{key, number}] = true
}

// Distinct returns how many distinct messages arrived.
func (r *Reader) Distinct() int {
	r.ledger.mu.Lock()
	defer r.ledger.mu.Unlock()
	return len(r.seen)
}

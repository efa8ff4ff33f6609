package framing

import (
	"bytes"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/link"
)

type connection struct {
	link.Conn
	rules *Rules
	link  *link.Link
	// foreign is set once one direction has seen bytes of another protocol.
	foreign atomic.Bool
	// mu guards the followers and replies of both directions.
	mu        sync.Mutex
	responses responseOrder
}

// direction is the filter of one direction of a connection.
type direction struct {
	conn *connection
	is   link.Direction
	read Reader

	opposite  *direction
	followers []Follower
	// replies holds the [Outcome.Reply] bytes to send after the current frame.
	replies []byte

	// mu guards the remaining fields, because replies are sent from another goroutine.
	mu   sync.Mutex
	next func([]byte)
	// queue is nil until the first frame is held back. From then on all bytes go through the
	// queue, because bytes that bypass it could overtake the frames in it.
	queue *queue
	// head is the start of a frame that is too short to parse yet.
	head []byte
	// left is how many bytes of the current frame are still to come, and dropping means that they are dropped.
	left     int
	dropping bool
	// whole collects the current frame. It is nil while a frame is streamed.
	whole []byte
	frame Frame
	// undecided means that the rules are applied once the current frame is complete.
	undecided bool
	// ended means that nothing more is forwarded.
	ended bool
	gated gated
}

// Pass implements link.Filter. It forwards unaffected bytes in the chunks in which they arrived.
func (d *direction) Pass(data []byte) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.head) > 0 {
		data = append(d.head, data...)
		d.head = nil
	}
	from, at := 0, 0 // data[from:at] is not yet forwarded
	flush := func() {
		if at > from {
			d.emit(data[from:at])
		}
		from = at
	}
	skip := func(n int) {
		if d.dropping {
			flush()
			from += n
		}
		at += n
	}
	for at < len(data) {
		rest := data[at:]
		if d.left > 0 {
			n := min(d.left, len(rest))
			d.left -= n
			skip(n)
			if d.whole != nil {
				d.whole = append(d.whole, rest[:n]...)
			}
			if d.left == 0 {
				d.endFrame(flush)
			}
			continue
		}
		d.dropping = false
		d.sendReplies(flush) // a later response must not overtake them
		if d.conn.foreign.Load() {
			skip(len(rest))
			continue
		}
		frame, err := d.read(rest)
		switch {
		case errors.Is(err, ErrIncomplete):
			flush()
			d.head = bytes.Clone(rest)
			return
		case err != nil:
			d.conn.foreign.Store(true)
		default:
			frame.link = d.conn.link
			d.beginFrame(frame, flush)
		}
	}
	flush()
}

// beginFrame applies the rules to a frame, or starts buffering it.
func (d *direction) beginFrame(frame Frame, flush func()) {
	d.left = frame.Bytes
	d.frame = frame
	d.undecided = d.conn.rules.inspects(frame, d.is)
	if !d.undecided {
		if rule := d.conn.rules.decide(nil, frame, d.is); rule != nil {
			flush()
			d.act(rule)
		}
	}
	if !d.dropping && (d.undecided || d.wantsWhole(frame.Type)) {
		d.dropping = true
		d.whole = []byte{}
	}
}

// endFrame edits a buffered frame, and sends pending replies.
func (d *direction) endFrame(flush func()) {
	if d.whole != nil && (!d.undecided || d.decideOnWhole()) {
		d.edit(d.frame.Type, d.whole)
	}
	d.whole = nil
	d.sendReplies(flush)
}

// decideOnWhole applies the rules to a buffered frame, and reports whether to forward it.
func (d *direction) decideOnWhole() bool {
	d.dropping = false
	if rule := d.conn.rules.decide(d.whole, d.frame, d.is); rule != nil {
		d.act(rule)
	}
	return !d.dropping
}

func (d *direction) sendReplies(flush func()) {
	if replies := d.takeReplies(); replies != nil {
		flush()
		d.emit(replies)
	}
}

func (d *direction) End() {
	d.gated.releasing.Wait()
	d.mu.Lock()
	defer d.mu.Unlock()
	d.emit(d.whole)
	d.emit(d.head)
	d.ended = true
	if d.queue != nil {
		d.queue.end()
	}
}

func (d *direction) act(rule *Rule) {
	switch rule.action.kind {
	case hold:
		d.put(item{rule: rule})
		d.done(rule)
	case delay:
		d.put(item{rule: rule, due: time.Now().Add(rule.action.delay)})
		d.done(rule)
	case drop:
		d.dropping = true
		d.done(rule)
	case lose:
		d.dropping = true
		reset := func() {
			d.conn.Reset()
			d.done(rule)
		}
		if d.queue == nil {
			reset()
			return
		}
		d.put(item{do: reset})
	}
}

func (d *direction) done(rule *Rule) {
	d.conn.Touched()
	rule.acted.Add(1)
	if rule.action.notify != nil {
		rule.action.notify()
	}
}

func (d *direction) emit(data []byte) {
	if d.ended || len(data) == 0 {
		return
	}
	if d.queue == nil {
		d.next(data)
		return
	}
	d.put(item{data: bytes.Clone(data)})
}

func (d *direction) put(i item) {
	if d.queue == nil {
		d.queue = newQueue(d.conn.Done(), d.next)
	}
	d.queue.items <- i
}

// maxQueued limits the queue of each direction to 32 MiB of the link's chunks. Beyond that, the sender is blocked.
const maxQueued = 1024

// queue forwards its items in order, and pauses where a rule holds or delays a frame.
type queue struct {
	items chan item
	over  <-chan struct{}
	next  func([]byte)
	ended chan struct{}
}

// item is data, a rule's pause, or a function to call.
type item struct {
	data []byte
	do   func()
	rule *Rule
	// due ends the pause. If it is zero, the pause lasts until the rule is removed.
	due time.Time
}

// newQueue starts a queue, which no longer pauses once the connection is closed.
func newQueue(over <-chan struct{}, next func([]byte)) *queue {
	q := &queue{items: make(chan item, maxQueued), over: over, next: next, ended: make(chan struct{})}
	go q.run()
	return q
}

func (q *queue) run() {
	defer close(q.ended)
	for i := range q.items {
		switch {
		case i.rule != nil:
			q.wait(i)
		case i.do != nil:
			i.do()
		default:
			q.next(i.data)
		}
	}
}

func (q *queue) wait(i item) {
	var due <-chan time.Time
	if !i.due.IsZero() {
		due = time.After(time.Until(i.due))
	}
	select {
	case <-due:
	case <-i.rule.removed:
	case <-q.over:
	}
}

func (q *queue) end() {
	close(q.items)
	<-q.ended
}

package framing

import (
	"time"
)

// mostItems bounds what a direction holds back: at most 32 MiB of the link's pieces. Then the
// sender gets back pressure.
const mostItems = 1024

// queue passes its items on in order, and pauses where a rule holds or delays a frame.
type queue struct {
	items chan item
	over  <-chan struct{}
	next  func([]byte)
	ended chan struct{}
}

// item is one of: bytes, a pause for a rule, a function to call.
type item struct {
	data []byte
	do   func()
	rule *Rule
	// due ends the pause; zero means that only the removal of the rule does.
	due time.Time
}

// newQueue starts a queue, which no longer pauses once the connection is closed.
func newQueue(over <-chan struct{}, next func([]byte)) *queue {
	q := &queue{items: make(chan item, mostItems), over: over, next: next, ended: make(chan struct{})}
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

// end returns once everything was passed on.
func (q *queue) end() {
	close(q.items)
	<-q.ended
}

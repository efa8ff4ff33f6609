package conformance

import (
	"slices"
	"strconv"
	"sync"
)

// reference is the caller of the records that the driver appends.
const reference = -1

type outcome int

const (
	unknown outcome = iota // pending or failed: the record may be stored or not
	acknowledged
	aborted
	abandoned // its send failed in a transaction, which was then aborted
	revoked   // its commit failed, and the client then reported a successful abort
)

// entry is the history of one record. Its value is its position in the history, counted from 1.
// Times are ticks of the history's logical clock; zero is never.
type entry struct {
	caller, call int
	length       int // of its payload, in bytes
	outcome      outcome
	deliveries   []delivery
	handled      int // when a handler first returned nil
	// rejected says that a handler has returned an error for it.
	rejected bool
	// elsewhere says that a reference member has committed it, and no other could have fetched it before.
	elsewhere bool
}

type delivery struct{ at, member int }

// commit is an observation of the committed offsets, recorded after the broker reported them.
type commit struct {
	at      int
	offsets []int64
}

// history records what the clients did. It has no wall-clock times, so its verdicts do not depend on load.
type history struct {
	mu      sync.Mutex
	clock   int
	entries []*entry
	commits []commit
	// resumed has the committed offsets at the start of each member that joined an empty group.
	resumed map[int][]int64
	// foreign are delivered values that nobody sent.
	foreign []string
	// waiting counts the acknowledged records that are not handled.
	waiting int
	// nextLength returns the length of a new record's payload. Nil is none.
	nextLength func() int
	// floor is a commit that the group must never go back behind. It has no offsets if there is none.
	floor commit
}

func (h *history) tick() int {
	h.clock++
	return h.clock
}

// find returns nil for a value that was never issued.
func (h *history) find(value string) *entry {
	n, err := strconv.Atoi(value)
	if err != nil || n < 1 || n > len(h.entries) {
		return nil
	}
	return h.entries[n-1]
}

// issue returns new values for one call.
func (h *history) issue(caller, n int) []string {
	h.mu.Lock()
	defer h.mu.Unlock()
	call, values := h.tick(), make([]string, n)
	for i := range values {
		e := &entry{caller: caller, call: call}
		if h.nextLength != nil {
			e.length = h.nextLength()
		}
		h.entries = append(h.entries, e)
		values[i] = strconv.Itoa(len(h.entries))
	}
	return values
}

func (h *history) resolve(values []string, o outcome) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, v := range values {
		e := h.find(v)
		if e.outcome = o; o == acknowledged && e.handled == 0 {
			h.waiting++
		}
	}
}

// deliver reports whether this is the record's first delivery.
func (h *history) deliver(member int, value string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	e := h.find(value)
	if e == nil {
		h.foreign = append(h.foreign, value)
		return false
	}
	e.deliveries = append(e.deliveries, delivery{h.tick(), member})
	return len(e.deliveries) == 1
}

func (h *history) reject(value string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if e := h.find(value); e != nil {
		e.rejected = true
	}
}

func (h *history) wasRejected(value string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	e := h.find(value)
	return e != nil && e.rejected
}

func (h *history) finish(value string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if e := h.find(value); e != nil {
		h.markHandled(e)
	}
}

// markHandled needs the lock.
func (h *history) markHandled(e *entry) {
	if e.handled == 0 {
		if e.handled = h.tick(); e.outcome == acknowledged {
			h.waiting--
		}
	}
}

func (h *history) observe(offsets []int64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if n := len(h.commits); n == 0 || !slices.Equal(h.commits[n-1].offsets, offsets) {
		h.commits = append(h.commits, commit{h.tick(), offsets})
	}
}

// setFloor makes the latest observed commit the floor, and returns its offsets.
func (h *history) setFloor() []int64 {
	h.mu.Lock()
	defer h.mu.Unlock()
	if n := len(h.commits); n > 0 {
		h.floor = commit{h.tick(), h.commits[n-1].offsets}
	}
	return h.floor.offsets
}

func (h *history) resume(member int, offsets []int64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.resumed == nil {
		h.resumed = map[int][]int64{}
	}
	h.resumed[member] = offsets
}

func (h *history) backlog() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.waiting
}

func (h *history) now() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.clock
}

func (h *history) size() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return len(h.entries)
}

// unhandled counts those of the first n records that are not handled.
func (h *history) unhandled(n int) int {
	h.mu.Lock()
	defer h.mu.Unlock()
	left := 0
	for _, e := range h.entries[:n] {
		if e.handled == 0 {
			left++
		}
	}
	return left
}

func (h *history) isKnown(value string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.find(value) != nil
}

func (h *history) isHandled(value string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.find(value).handled > 0
}

// acknowledged returns the values that are acknowledged so far.
func (h *history) acknowledged() []string {
	h.mu.Lock()
	defer h.mu.Unlock()
	var values []string
	for i, e := range h.entries {
		if e.outcome == acknowledged {
			values = append(values, strconv.Itoa(i+1))
		}
	}
	return values
}

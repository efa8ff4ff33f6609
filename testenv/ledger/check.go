package ledger

import (
	"cmp"
	"slices"
)

// Limits are the limits of what a client promises. The zero value is the strictest promise: each
// acknowledged message arrives, none arrives twice, and those of a key arrive in order.
type Limits struct {
	// Repeats says where a message may arrive more than once. Zero is [Never].
	Repeats Repeats
	// AnyOrder allows the messages of a key to arrive in any order.
	AnyOrder bool
	// MayLose allows acknowledged messages to be missing, as where a consumer commits before
	// it processes (at most once).
	MayLose bool
	// AnyFailed allows messages that were not acknowledged to arrive in any order and more than
	// once. Without it they may be missing, but those that arrive are held to the other limits.
	AnyFailed bool
}

// Repeats says where a message may arrive more than once.
type Repeats int

const (
	// Never is exactly once.
	Never Repeats = iota
	// InPlace allows a message to follow directly behind itself among those of its key. This
	// is what a producer that sends one message at a time and is not idempotent stores when
	// it sends again.
	InPlace
	// Anywhere allows a message to arrive again at any time until it is [Reader.Committed]: at
	// least once.
	Anywhere
)

// Check compares what was read with what was sent, and returns nil or an [*Error]. A message in
// flight counts as lost, so read to the end first, or check until it arrives.
func (r *Reader) Check(limits Limits) error {
	r.ledger.mu.Lock()
	defer r.ledger.mu.Unlock()
	var e Error
	if !limits.MayLose {
		e.Lost = r.lost()
		e.Unread = r.unread(e.Lost, limits.AnyOrder)
	}
	type place struct{ latest, greatest int }
	places := map[string]place{} // of each key
	came := map[Message]bool{}
	reported := map[Message]bool{} // as repeated or as never sent
	for _, d := range r.reads {
		m := d.Message
		outcome := r.ledger.outcomes[m]
		if outcome == unknown {
			if !reported[m] {
				e.NeverSent = append(e.NeverSent, m)
			}
			reported[m] = true
			continue
		}
		if limits.AnyFailed && outcome != acknowledged {
			continue
		}
		at, begun := places[m.Key]
		switch {
		case came[m]:
			allowed := limits.Repeats == Anywhere || limits.Repeats == InPlace && at.latest == m.Number
			if (!allowed || d.committed) && !reported[m] {
				e.Repeated = append(e.Repeated, m)
				reported[m] = true
			}
		case begun && m.Number < at.greatest && !limits.AnyOrder:
			e.Late = append(e.Late, Late{m, at.greatest})
		}
		came[m] = true
		if !begun {
			at.greatest = m.Number
		}
		places[m.Key] = place{m.Number, max(at.greatest, m.Number)}
	}
	if e.empty() {
		return nil
	}
	return &e
}

// lost returns the acknowledged messages that did not arrive, by key and number.
func (r *Reader) lost() []Message {
	var lost []Message
	for m, outcome := range r.ledger.outcomes {
		if outcome == acknowledged && !r.seen[m] {
			lost = append(lost, m)
		}
	}
	slices.SortFunc(lost, func(a, b Message) int {
		return cmp.Or(cmp.Compare(a.Key, b.Key), cmp.Compare(a.Number, b.Number))
	})
	return lost
}

// unread counts the missing messages beyond the greatest number that arrived of their key. Without an
// order a gap proves nothing, so all of a key count until its last message has arrived.
func (r *Reader) unread(missing []Message, anyOrder bool) int {
	greatest := map[string]int{}
	for m := range r.seen {
		if n, begun := greatest[m.Key]; !begun || m.Number > n {
			greatest[m.Key] = m.Number
		}
	}
	count, behind := 0, map[string]bool{}
	for _, m := range slices.Backward(missing) {
		if n, begun := greatest[m.Key]; !begun || m.Number > n || anyOrder && behind[m.Key] {
			count++
			behind[m.Key] = true
		}
	}
	return count
}

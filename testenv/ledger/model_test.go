package ledger

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// event is a message that was read or committed.
type event struct {
	Message
	commit bool
}

// history is what happened to a few messages.
type history struct {
	outcomes map[Message]outcome
	events   []event
	limits   Limits
}

// randomHistory uses few messages, so that events often share one; some numbers are negative. Half of the
// histories begin correctly, with each message once and in order.
func randomHistory(r *rand.Rand) history {
	h := history{outcomes: map[Message]outcome{}, limits: Limits{
		Repeats:  Repeats(r.IntN(3)),
		AnyOrder: r.IntN(4) == 0, MayLose: r.IntN(4) == 0, AnyFailed: r.IntN(4) == 0,
	}}
	orderly := r.IntN(2) == 0
	for n := range 1 + r.IntN(4) {
		for _, key := range []string{"a", "b"} {
			m := Message{key, n - 2}
			h.outcomes[m] = outcome(r.IntN(int(acknowledged) + 1))
			if orderly && h.outcomes[m] != unknown {
				h.events = append(h.events, event{m, false})
			}
		}
	}
	for range r.IntN(6) {
		e := event{Message{[]string{"a", "b"}[r.IntN(2)], r.IntN(4) - 2}, r.IntN(4) == 0}
		h.events = slices.Insert(h.events, r.IntN(len(h.events)+1), e)
	}
	return h
}

// expected computes what [Reader.Check] must find, message by message and without regard to speed.
func (h history) expected() (lost, repeated, late, neverSent map[Message]bool) {
	lost, repeated, late, neverSent = map[Message]bool{}, map[Message]bool{}, map[Message]bool{}, map[Message]bool{}
	for m, o := range h.outcomes {
		if o == acknowledged && !h.limits.MayLose && !slices.Contains(h.events, event{m, false}) {
			lost[m] = true
		}
	}
	var events []event // the events that the limits apply to
	for _, e := range h.events {
		switch o := h.outcomes[e.Message]; {
		case o == unknown && !e.commit:
			neverSent[e.Message] = true
		case o == acknowledged || o != unknown && !h.limits.AnyFailed:
			events = append(events, e)
		}
	}
	for i, e := range events {
		if e.commit {
			continue
		}
		var earlier []int // the numbers already read for this key
		for _, other := range events[:i] {
			if other.Key == e.Key && !other.commit {
				earlier = append(earlier, other.Number)
			}
		}
		if !slices.Contains(earlier, e.Number) {
			greater := func(n int) bool { return n > e.Number }
			if !h.limits.AnyOrder && slices.ContainsFunc(earlier, greater) {
				late[e.Message] = true
			}
			continue
		}
		committed := slices.Contains(events[:i], event{e.Message, true})
		inPlace := earlier[len(earlier)-1] == e.Number
		if committed || h.limits.Repeats == Never || h.limits.Repeats == InPlace && !inPlace {
			repeated[e.Message] = true
		}
	}
	return lost, repeated, late, neverSent
}

// found runs the history through a ledger.
func (h history) found() *Error {
	var l Ledger
	for m, o := range h.outcomes {
		switch o {
		case pending:
			l.Sent(m.Key, m.Number)
		case failed:
			l.Failed(m.Key, m.Number)
		case acknowledged:
			l.Acknowledged(m.Key, m.Number)
		}
	}
	r := l.Reader()
	for _, e := range h.events {
		if e.commit {
			r.Committed(e.Key, e.Number)
		} else {
			r.Read(e.Key, e.Number)
		}
	}
	if err := r.Check(h.limits); err != nil {
		return err.(*Error) //nolint:errorlint // Check wraps nothing, and another type has to fail here
	}
	return &Error{}
}

func set(messages []Message) map[Message]bool {
	all := map[Message]bool{}
	for _, m := range messages {
		all[m] = true
	}
	return all
}

func TestCheckAgreesWithASimpleModel(t *testing.T) {
	const histories = 10_000
	r := rand.New(rand.NewPCG(1, 2))
	var clean, broken int
	for range histories {
		h := randomHistory(r)
		lost, repeated, late, neverSent := h.expected()
		e := h.found()
		var after []Message
		for _, l := range e.Late {
			after = append(after, l.Message)
		}
		same := func(want map[Message]bool, got []Message, kind string) {
			if !maps.Equal(want, set(got)) || len(want) != len(got) { // require.Equal is slow
				require.Fail(t, "the checker and the model differ", "%s: %v, not %v, of %+v", kind, got, want, h)
			}
		}
		same(lost, e.Lost, "lost")
		same(repeated, e.Repeated, "repeated")
		same(late, after, "late")
		same(neverSent, e.NeverSent, "never sent")
		if e.empty() {
			clean++
		} else {
			broken++
		}
	}
	require.Greater(t, min(clean, broken), histories/20, "histories of both kinds are checked")
}

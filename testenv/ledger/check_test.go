package ledger

import (
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

// readOf returns a reader of a ledger in which the numbers 1 to 5 are acknowledged, 6 has failed
// and 7 has no outcome.
func readOf(numbers ...int) *Reader {
	var l Ledger
	for n := 1; n <= 7; n++ {
		l.Sent("", n)
	}
	for n := 1; n <= 5; n++ {
		l.Acknowledged("", n)
	}
	l.Failed("", 6)
	r := l.Reader()
	for _, n := range numbers {
		r.Read("", n)
	}
	return r
}

func TestCheckFindsWhatBreaksAPromise(t *testing.T) {
	for _, c := range []struct {
		name   string
		read   []int
		limits Limits
		want   string // the error text, or empty
	}{
		{"all that was acknowledged", []int{1, 2, 3, 4, 5}, Limits{}, ""},
		{"failed and pending ones too", []int{1, 2, 3, 4, 5, 6, 7}, Limits{}, ""},
		{"one is missing", []int{1, 2, 4, 5}, Limits{}, "messages acknowledged but lost: 1 (#3)"},
		{"one is missing where it may", []int{1, 2, 4, 5}, Limits{MayLose: true}, ""},
		{"nothing came", nil, Limits{}, "messages acknowledged but lost: 5 (#1, #2, #3, #4, #5)"},
		{"one came twice", []int{1, 2, 2, 3, 4, 5}, Limits{}, "messages repeated: 1 (#2)"},
		{"one came twice in place", []int{1, 2, 2, 3, 4, 5}, Limits{Repeats: InPlace}, ""},
		{"one came twice out of place", []int{1, 2, 3, 2, 4, 5}, Limits{Repeats: InPlace}, "messages repeated: 1 (#2)"},
		{"one came twice anywhere", []int{1, 2, 3, 4, 5, 2}, Limits{Repeats: Anywhere}, ""},
		{"two changed places", []int{1, 3, 2, 4, 5}, Limits{}, "messages out of order: 1 (#2 after #3)"},
		{"two changed places where they may", []int{1, 3, 2, 4, 5}, Limits{AnyOrder: true}, ""},
		{"repeats excuse no order", []int{1, 3, 2, 4, 5}, Limits{Repeats: Anywhere}, "messages out of order: 1 (#2 after #3)"},
		{"a failed one came twice", []int{1, 2, 3, 4, 5, 6, 6}, Limits{}, "messages repeated: 1 (#6)"},
		{"a failed one came early", []int{6, 1, 2, 3, 4, 5}, Limits{AnyFailed: true}, ""},
		{"one was never sent", []int{1, 2, 3, 4, 5, 8, 8}, Limits{AnyFailed: true}, "messages never sent: 1 (#8)"},
		{"all at once", []int{9, 2, 1, 1, 4}, Limits{},
			"messages acknowledged but lost: 2 (#3, #5); repeated: 1 (#1); out of order: 1 (#1 after #2); never sent: 1 (#9)"},
	} {
		t.Run(c.name, func(t *testing.T) {
			err := readOf(c.read...).Check(c.limits)
			if c.want == "" {
				require.NoError(t, err)
				return
			}
			require.EqualError(t, err, c.want)
		})
	}
}

func TestCommittedMessageMustNotComeAgain(t *testing.T) {
	r := readOf(1, 2, 2, 3, 4, 5)
	r.Committed("", 2)
	require.NoError(t, r.Check(Limits{Repeats: Anywhere}), "it came twice before")
	r.Read("", 3)
	require.NoError(t, r.Check(Limits{Repeats: Anywhere}), "another came again")
	r.Read("", 2)
	require.EqualError(t, r.Check(Limits{Repeats: Anywhere}), "messages repeated: 1 (#2)")
}

func TestKeysAndReadersAreIndependent(t *testing.T) {
	var l Ledger
	l.Acknowledged("a", 1)
	l.Acknowledged("a", 2)
	l.Acknowledged("b", 1)
	first, second := l.Reader(), l.Reader()
	for _, r := range []*Reader{first, second} {
		r.Read("a", 1)
		r.Read("a", 2)
	}
	first.Read("b", 1)
	require.NoError(t, first.Check(Limits{}))
	require.EqualError(t, second.Check(Limits{}), `messages acknowledged but lost: 1 (#1 of "b")`)
	require.Equal(t, 3, first.Distinct())
	require.Equal(t, 2, second.Distinct())
}

func TestErrorNamesTheFirstFewAndHasAll(t *testing.T) {
	var l Ledger
	for n := range 100 {
		l.Acknowledged("", n)
	}
	err := l.Reader().Check(Limits{})
	require.EqualError(t, err, "messages acknowledged but lost: 100 (#0, #1, #2, #3, #4, ...)")
	var all *Error
	require.ErrorAs(t, err, &all)
	require.Len(t, all.Lost, 100)
}

func TestAcknowledgementOutweighsOtherOutcomes(t *testing.T) {
	var l Ledger
	require.Equal(t, Totals{}, l.Totals())
	l.Sent("", 1)
	l.Sent("", 2)
	l.Failed("", 2)
	require.Equal(t, Totals{Sent: 2, Failed: 1}, l.Totals())
	l.Acknowledged("", 2)
	l.Failed("", 2)
	l.Sent("", 2)
	l.Acknowledged("", 2)
	require.Equal(t, Totals{Sent: 2, Acknowledged: 1}, l.Totals())
}

func TestManyGoroutinesSendAndRead(t *testing.T) {
	const each = 200
	var l Ledger
	r := l.Reader()
	var all sync.WaitGroup
	for _, key := range []string{"a", "b", "c", "d"} {
		messages := make(chan int, 1)
		all.Go(func() {
			defer close(messages)
			for n := range each {
				l.Sent(key, n)
				messages <- n
				l.Acknowledged(key, n)
			}
		})
		all.Go(func() {
			for n := range messages {
				r.Read(key, n)
				r.Committed(key, n)
				_, _ = l.Totals(), r.Distinct()
			}
		})
		all.Go(func() { _ = r.Check(Limits{}) })
	}
	all.Wait()
	require.NoError(t, r.Check(Limits{}))
	require.Equal(t, Totals{Sent: 4 * each, Acknowledged: 4 * each}, l.Totals())
}

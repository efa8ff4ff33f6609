package history

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"unsafe"

	"github.com/stretchr/testify/require"
)

func example() *History {
	h := New(Promises{Repeats: true})
	call := h.Send(3, 2)
	h.Append(Event{Kind: Injected, Name: "the network is cut"})
	h.Append(Event{Kind: Acknowledged, Span: call})
	h.Deliver(1, "2")
	h.Append(Event{Kind: Committed, Offsets: []int64{8}})
	h.Append(Event{Kind: Handled, Actor: 1, Span: One(2)})
	h.Deliver(1, "\xff"+strings.Repeat("x", 2*MaxText))
	h.Append(Event{Kind: Read, AsOf: 3, Partitions: [][]Stored{{h.Stored(7, "2"), h.Stored(8, "02")}}})
	return h
}

func saved(t testing.TB, h *History) string {
	var file bytes.Buffer
	require.NoError(t, h.Save(&file))
	return file.String()
}

func TestSavedHistoryLoadsWhole(t *testing.T) {
	h := example()
	loaded, err := Load(strings.NewReader(saved(t, h)))
	require.NoError(t, err)
	require.Equal(t, slices.Collect(h.Events()), slices.Collect(loaded.Events()))
	require.Equal(t, h.state, loaded.state)
}

func TestBacklogCountsAcknowledgedRecordsUntilHandledOrDeleted(t *testing.T) {
	h := New(Promises{})
	call := h.Send(0, 3)
	for _, step := range []struct {
		event Event
		want  int
	}{
		{Event{Kind: Handled, Span: One(1)}, 0},
		{Event{Kind: Acknowledged, Span: call}, 2},
		{Event{Kind: Acknowledged, Span: call}, 2},
		{Event{Kind: Handled, Span: One(2)}, 1},
		{Event{Kind: Expired}, 0},
		{Event{Kind: Handled, Span: One(3)}, 0},
	} {
		h.Append(step.event)
		require.Equal(t, step.want, h.Backlog(), "after %v", step.event)
	}
}

func TestOnlyTheSentSpellingOfAValueIsKnown(t *testing.T) {
	h := example()
	for _, value := range []string{"", "0", "3", "-1", "+1", "01", "1 "} {
		require.Zero(t, h.Stored(0, value).ID, value)
	}
}

func TestEventsOfRecordsAreSmall(t *testing.T) {
	require.EqualValues(t, 32, unsafe.Sizeof(packed{}))
	require.Nil(t, pack(Event{Kind: Delivered, Actor: 2, Span: One(7)}).whole)
	require.Len(t, example().state.Foreign[0], MaxText)
}

func TestTraceFollowsOneRecord(t *testing.T) {
	h := example()
	lines := func(id ID) (lines []string) {
		for _, s := range h.Trace(id, 8) {
			lines = append(lines, s.Kind+": "+s.Text)
		}
		return lines
	}
	const sent, cut = "sent: by caller 3, in one call with records 1 to 2", "injected: the network is cut"
	require.Equal(t, []string{sent, cut, "acknowledged: ", "not stored: the reference client reads the topic"}, lines(1))
	require.Equal(t, []string{
		sent, cut, "acknowledged: ", "delivered: to member 1", "committed: partition 0 is seen committed up to offset 8",
		"handled: by member 1", "stored: partition 0, offset 7",
	}, lines(2))
	for range 1000 {
		h.Deliver(1, "2")
	}
	require.Len(t, lines(2), maxSteps+1)
}

func TestInvalidHistoryIsRejected(t *testing.T) {
	const head = `{"history_format":1}` + "\n"
	for file, want := range map[string]string{
		"":                                "not a history",
		`{"format":1}`:                    "not a history",
		`{"history_format":2}`:            "format 2",
		head + `{"seq":1,"kind":"sen`:     "line 2",
		head + `{"seq":1,"kind":"slept"}`: `unknown kind of event "slept"`,
		head + `{"seq":1}`:                "no kind",
		head + `{"seq":2,"kind":"noted"}`: "event 2 follows event 0",
		head + `{"seq":1,"kind":"handled","id":1,"n":1}`:           "0 were sent",
		head + `{"seq":1,"kind":"sent","id":1,"n":1000000000000}`:  "too large",
		head + `{"seq":1,"kind":"read","partitions":[[{"id":1}]]}`: "reads record 1",
		head + `{"seq":1,"kind":"check-passed","ref":1}`:           "does not precede",
	} {
		_, err := Load(strings.NewReader(file))
		require.ErrorContains(t, err, want, file)
	}
}

func FuzzLoad(f *testing.F) {
	f.Add(saved(f, example()))
	f.Fuzz(func(t *testing.T, file string) {
		h, err := Load(strings.NewReader(file))
		if err != nil {
			return
		}
		again, err := Load(strings.NewReader(saved(t, h)))
		require.NoError(t, err)
		require.Equal(t, h.Backlog(), again.Backlog())
	})
}

func BenchmarkRecord(b *testing.B) {
	h := New(Promises{})
	for b.Loop() {
		call := h.Send(0, 1)
		h.Append(Event{Kind: Acknowledged, Span: call})
		h.Deliver(1, call.First.String())
		h.Append(Event{Kind: Handled, Actor: 1, Span: call})
	}
}

func TestRecordThatWasOnItsWayAtAnExpiryMayBeGone(t *testing.T) {
	for kind, want := range map[Kind]Kind{Expired: 0, TopicDeleted: Acknowledged, Truncated: Acknowledged} {
		h := New(Promises{})
		early := h.Send(Reference, 1)
		h.Append(Event{Kind: kind})
		late := h.Send(Reference, 1)
		for call, outcome := range map[Span]Kind{early: want, late: Acknowledged} {
			h.Append(Event{Kind: Acknowledged, Span: call})
			require.Equal(t, outcome, Query(h, func(s *State) Kind { got, _ := s.Outcome(call.First); return got }), "%v %v", kind, call)
		}
	}
}

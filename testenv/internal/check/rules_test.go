package check

import (
	"bytes"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// simulation builds the history of a correct client, to which a test adds one bug.
type simulation struct {
	*history.History
	log [][]history.Stored
}

func newSimulation(p history.Promises) *simulation {
	return &simulation{history.New(p), make([][]history.Stored, 2)}
}

func ids(s history.Span) []history.ID { return slices.Collect(s.IDs()) }

func (s *simulation) add(kind history.Kind, span history.Span) {
	s.Append(history.Event{Kind: kind, Span: span})
}

func (s *simulation) store(partition int, records ...history.ID) {
	for _, id := range records {
		r := history.Stored{Offset: int64(len(s.log[partition])), ID: id}
		if s.Promises().Keyed {
			r = r.With(history.Texts{OrderKey: (id % 2).String()})
		}
		s.log[partition] = append(s.log[partition], r)
	}
}

func (s *simulation) send(n int) []history.ID {
	call := s.Send(0, n)
	s.add(history.Acknowledged, call)
	return ids(call)
}

func (s *simulation) handle(member int, records ...history.ID) {
	for _, id := range records {
		s.Deliver(member, id.String())
		s.add(history.Handled, history.One(id))
	}
}

func (s *simulation) commit(offsets []int64) {
	s.Append(history.Event{Kind: history.Committed, Offsets: offsets})
}

func (s *simulation) resume(member int, offsets []int64) {
	s.Append(history.Event{Kind: history.Resumed, Actor: member, Offsets: offsets})
}

func (s *simulation) floor() { s.Append(history.Event{Kind: history.Floor}) }

func (s *simulation) ends() []int64 { return []int64{int64(len(s.log[0])), int64(len(s.log[1]))} }

func (s *simulation) read() *Topic { return Record(s.History, s.Now(), s.log) }

// simulate interleaves calls, failed calls that arrive late or never, deliveries, commits and restarts.
func simulate(seed uint64, p history.Promises) *simulation {
	random, s := rand.New(rand.NewPCG(seed, 0)), newSimulation(p)
	position, committed, member := make([]int64, 2), make([]int64, 2), 1
	var abandoned []history.ID
	consume := func(p int, n int64) {
		for end := min(position[p]+n, s.ends()[p]); position[p] < end; position[p]++ {
			s.handle(member, s.log[p][position[p]].ID)
		}
	}
	for range 200 {
		switch p := random.IntN(2); random.IntN(8) {
		case 0, 1:
			call := s.Send(random.IntN(3), 1+random.IntN(3))
			s.store(p, ids(call)...)
			consume(p, random.Int64N(3))
			s.add(history.Acknowledged, call)
		case 2:
			abandoned = ids(s.Send(random.IntN(3), 2))
		case 3:
			s.store(p, abandoned...)
		case 4:
			committed = slices.Clone(position)
			s.commit(committed)
		case 5:
			member, position = member+1, slices.Clone(committed)
			s.resume(member, committed)
		default:
			consume(p, 8)
		}
	}
	consume(0, 1000)
	consume(1, 1000)
	s.commit(s.ends())
	return s
}

func TestEachBugBreaksExactlyItsRuleAlsoWhenJudgedAgain(t *testing.T) {
	type promises = history.Promises
	parity := promises{Keyed: true}
	dropped := func(s *simulation) { s.send(1) }
	twice := func(s *simulation) { v := s.send(1); s.store(0, v...); s.store(1, v...) }
	swapped := func(s *simulation) { v := s.send(2); s.store(0, v[1], v[0]) }
	skipped := func(s *simulation) { s.store(0, s.send(1)...); s.commit(s.ends()) }
	redelivered := func(s *simulation) { v := s.send(1); s.store(0, v...); s.handle(0, v[0], v[0]) }
	// committed handles and commits a record, and delivers it again after an event.
	committed := func(event func(*simulation)) func(*simulation) {
		return func(s *simulation) {
			v := s.send(1)
			s.store(0, v...)
			s.handle(1, v...)
			s.commit(s.ends())
			event(s)
			s.handle(0, v...)
		}
	}
	then := func(bug func(*simulation), kind history.Kind) func(*simulation) {
		return func(s *simulation) { bug(s); s.add(kind, history.Span{}) }
	}
	strays := func(s *simulation) {
		for p, id := range s.send(2) {
			s.store(p, id)
			s.log[p][len(s.log[p])-1] = s.log[p][len(s.log[p])-1].With(history.Texts{Key: "key"})
		}
	}
	overtakes := func(by int) func(*simulation) {
		return func(s *simulation) { v := s.send(3); s.store(0, v...); s.handle(0, v[by], v[0]) }
	}
	overtakesRetry := func(s *simulation) {
		v := s.send(2)
		s.store(0, v...)
		s.Deliver(0, v[0].String())
		s.add(history.Rejected, history.One(v[0]))
		s.handle(0, v[1], v[0])
		s.commit(s.ends())
	}
	for name, test := range map[string]struct {
		bug      func(*simulation)
		promises promises
		want     string
	}{
		"correct":                      {func(*simulation) {}, promises{}, ""},
		"dropped":                      {dropped, promises{Repeats: true}, "topic/no-loss"},
		"expired":                      {then(dropped, history.Expired), promises{}, ""},
		"dropped after an expiry":      {func(s *simulation) { s.add(history.Expired, history.Span{}); dropped(s) }, promises{}, "topic/no-loss"},
		"stored twice":                 {twice, promises{}, "topic/no-duplicates"},
		"stored twice, not idempotent": {twice, promises{Repeats: true}, ""},
		"stored twice, waived": {func(s *simulation) {
			s.Append(history.Event{Kind: history.Waived, Name: TopicNoDuplicates.ID})
			twice(s)
		}, promises{}, ""},
		"swapped":                 {swapped, promises{}, "topic/order"},
		"swapped, not idempotent": {swapped, promises{Repeats: true}, ""},
		"calls swapped":           {func(s *simulation) { a, b := s.send(1), s.send(1); s.store(0, b[0], a[0]) }, promises{Repeats: true}, "topic/order"},
		"corrupted":               {func(s *simulation) { s.log[0] = append(s.log[0], s.Stored(1000, "-1")); s.Deliver(0, "-1") }, promises{}, "topic/no-phantoms"},
		"skipped":                 {skipped, promises{}, "consumer/no-early-commit"},
		"skipped before a reset":  {then(skipped, history.OffsetsReset), promises{}, ""},
		"committed while handled": {func(s *simulation) {
			v := s.send(1)[0]
			s.store(0, v)
			s.Deliver(0, v.String())
			s.commit(s.ends())
			s.add(history.Handled, history.One(v))
		}, promises{AnyOrder: true}, "consumer/no-early-commit"},
		"handled by another member": {func(s *simulation) {
			v := s.send(1)[0]
			s.store(0, v)
			s.add(history.HandledElsewhere, history.One(v))
			s.commit(s.ends())
		}, promises{}, ""},
		"overtaken":                 {overtakes(1), promises{}, "consumer/order"},
		"overtaken by another key":  {overtakes(1), parity, ""},
		"overtaken by its key":      {overtakes(2), parity, "consumer/order"},
		"overtaken, any order":      {overtakes(2), promises{AnyOrder: true}, ""},
		"overtaken in a truncation": {then(overtakes(1), history.Truncated), promises{}, ""},
		"overtaken, but given up by the broker": {func(s *simulation) {
			v := s.send(2)
			s.store(0, v...)
			s.handle(0, v[1], v[0])
			s.add(history.Discarded, history.One(v[0]))
		}, promises{}, ""},
		"retry overtaken":          {overtakesRetry, promises{RetriesInOrder: true}, "consumer/retry-order"},
		"retry overtaken, allowed": {overtakesRetry, promises{}, ""},
		"transaction marker":       {func(s *simulation) { s.Deliver(0, "\x00") }, promises{}, "consumer/no-phantoms"},
		"aborted": {func(s *simulation) {
			call := s.Send(history.Reference, 1)
			s.add(history.Aborted, call)
			s.handle(0, call.First)
		}, promises{}, "consumer/no-phantoms"},
		"replayed":                        {committed(func(s *simulation) { s.resume(0, s.ends()) }), promises{}, "consumer/no-replay"},
		"redelivered without a floor":     {committed(func(*simulation) {}), promises{}, ""},
		"rewound":                         {committed((*simulation).floor), promises{}, "consumer/no-rewind"},
		"commit rewound":                  {func(s *simulation) { s.floor(); s.commit([]int64{0, 0}) }, promises{}, "consumer/no-rewind"},
		"redelivered above the floor":     {func(s *simulation) { s.floor(); redelivered(s) }, promises{}, ""},
		"key in two partitions":           {strays, parity, "topic/key-affinity"},
		"key moved by new partitions":     {then(strays, history.PartitionsAdded), parity, ""},
		"key in two partitions, no order": {strays, promises{}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			for seed := range uint64(20) {
				s, broken := simulate(seed, test.promises), ""
				test.bug(s)
				for _, r := range s.read().Judge(Stored, Consumed) {
					broken += r.Check.ID
					s.Append(r.Event())
				}
				require.Equal(t, test.want, broken, "seed %d", seed)
				if seed == 0 {
					s.add(history.TopicDeleted, history.Span{}) // a later event changes no earlier result
					require.Equal(t, test.want, judgedAgain(t, s.History))
				}
			}
		})
	}
}

func TestStoredHistoryWithoutStrictKeepsItsWarnings(t *testing.T) {
	s := simulate(0, history.Promises{})
	s.floor()
	s.commit([]int64{0, 0})
	passed := s.read().Evaluate(ConsumerNoRewind)
	passed.Violations = nil // An earlier rule has missed the rewind.
	s.Append(passed.Event())
	s.Append(history.Event{Kind: history.Concluded, Name: string(evidence.Recovered)})
	var file strings.Builder
	require.NoError(t, s.Save(&file))
	for saved, want := range map[string]evidence.Verdict{
		file.String(): evidence.NotRecovered,
		strings.Replace(file.String(), `"strict":true`, "", 1): evidence.Recovered,
	} {
		h, err := history.Load(strings.NewReader(saved))
		require.NoError(t, err)
		all, err := Rejudge(h)
		require.NoError(t, err)
		verdict, _, err := Verdict(h, all)
		require.NoError(t, err)
		require.Equal(t, want, verdict)
	}
}

func judgedAgain(t *testing.T, h *history.History) (broken string) {
	t.Helper()
	var file bytes.Buffer
	require.NoError(t, h.Save(&file))
	loaded, err := history.Load(&file)
	require.NoError(t, err)
	all, err := Rejudge(loaded)
	require.NoError(t, err)
	for _, j := range all {
		require.Equal(t, j.Recorded.Text, j.Again.Event().Text)
		if j.Again.Err() != nil {
			broken += j.Again.Check.ID
		}
	}
	return broken
}

func TestRecordIsAwaitedUntilHandledAndCommitted(t *testing.T) {
	s := simulate(1, history.Promises{})
	records := s.send(2)
	s.store(1, records...)
	topic := s.read()
	left := func() []int {
		return []int{s.Backlog(), len(topic.Query(Outstanding)), len(topic.Query(Uncommitted))}
	}
	require.Equal(t, []int{2, 2, 2}, left())
	s.handle(0, records...)
	require.Equal(t, []int{0, 0, 2}, left())
	s.commit(s.ends())
	require.Equal(t, []int{0, 0, 0}, left())
}

func TestRecordAcknowledgedDuringTheReadIsNotLost(t *testing.T) {
	s := newSimulation(history.Promises{})
	before := s.Now()
	s.send(1)
	require.Empty(t, Record(s.History, before, s.log).Judge(Stored))
}

func TestOnlyLossOfReferenceRecordsBlamesTheBroker(t *testing.T) {
	s := simulate(1, history.Promises{})
	s.send(1)
	own := s.Send(history.Reference, 1)
	s.add(history.Acknowledged, own)
	require.Equal(t, []Violation{{own.First, own.First.String()}}, s.read().Query(LostByBroker))
}

func TestTransactionIsVisibleEntirelyOrNotAtAll(t *testing.T) {
	s := newSimulation(history.Promises{Transactional: true})
	whole, _, partial, aborted := s.Send(0, 2), s.Send(0, 2), s.Send(0, 2), s.Send(0, 2)
	s.add(history.Aborted, aborted)
	s.store(0, whole.First, partial.First, aborted.First)
	s.store(1, whole.Last())
	require.Equal(t, []Violation{{6, "6"}}, s.read().Evaluate(TopicAtomic).Violations)
	require.Equal(t, []Violation{{7, "7"}}, s.read().Evaluate(TopicNoAborted).Violations)
}

func TestPartlyVisibleTransactionIsTornUnlessAnotherRuleCoversItsOutcome(t *testing.T) {
	for outcome, want := range map[history.Kind][]Violation{
		history.Failed: {{2, "2"}}, history.Revoked: {{2, "2"}}, history.Acknowledged: nil, history.Abandoned: nil,
	} {
		s := newSimulation(history.Promises{Transactional: true})
		partial := s.Send(0, 2)
		s.add(outcome, partial)
		s.store(0, partial.First)
		require.Equal(t, want, s.read().Evaluate(TopicAtomic).Violations, outcome)
	}
}

func TestSkippedRecordIsNamedWithItsPlace(t *testing.T) {
	s := newSimulation(history.Promises{})
	s.store(0, s.send(2)...)
	s.add(history.HandledElsewhere, history.One(1))
	s.commit(s.ends())
	require.EqualError(t, s.read().Evaluate(ConsumerNoEarlyCommit).Err(),
		"committed before they were handled: 2 (partition 0, offset 1) [never delivered]")
}

func TestLossOrPhantomNeverOnlyWarns(t *testing.T) {
	for _, c := range All() {
		findsSkipped := c.Rule != nil && reflect.ValueOf(c.Rule).Pointer() == reflect.ValueOf(Unhandled).Pointer()
		if c.Symptom == evidence.Loss || c.Symptom == evidence.Phantom || findsSkipped {
			assert.False(t, c.Warns(), c.ID)
		}
	}
}

package conformance

import (
	"errors"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

// simulation builds the history of a correct client, to which a test adds one bug.
type simulation struct {
	history
	log [][]Record
}

func (s *simulation) store(partition int, values ...string) {
	for _, v := range values {
		s.log[partition] = append(s.log[partition], Record{Offset: int64(len(s.log[partition])), Value: v})
	}
}

func (s *simulation) send(n int) []string {
	values := s.issue(0, n)
	s.resolve(values, acknowledged)
	return values
}

func (s *simulation) handle(member int, values ...string) {
	for _, v := range values {
		s.deliver(member, v)
		s.finish(v)
	}
}

func (s *simulation) ends() []int64 { return []int64{int64(len(s.log[0])), int64(len(s.log[1]))} }

// simulate interleaves calls, failed calls that arrive late or never, deliveries, commits and restarts.
func simulate(seed uint64) *simulation {
	random, s := rand.New(rand.NewPCG(seed, 0)), &simulation{log: make([][]Record, 2)}
	position, committed, member := make([]int64, 2), make([]int64, 2), 1
	var abandoned []string
	consume := func(p int, n int64) {
		for end := min(position[p]+n, s.ends()[p]); position[p] < end; position[p]++ {
			s.handle(member, s.log[p][position[p]].Value)
		}
	}
	for range 200 {
		switch p := random.IntN(2); random.IntN(8) {
		case 0, 1:
			values := s.issue(random.IntN(3), 1+random.IntN(3))
			s.store(p, values...)
			consume(p, random.Int64N(3))
			s.resolve(values, acknowledged)
		case 2:
			abandoned = s.issue(random.IntN(3), 2)
		case 3:
			s.store(p, abandoned...)
		case 4:
			committed = slices.Clone(position)
			s.observe(committed)
		case 5:
			member, position = member+1, slices.Clone(committed)
			s.resume(member, committed)
		default:
			consume(p, 8)
		}
	}
	consume(0, 1000)
	consume(1, 1000)
	s.observe(s.ends())
	return s
}

func (s *simulation) validator(p Promises) *validator {
	return newValidator(&s.history, p, s.acknowledged(), s.log)
}

func TestEachBugBreaksExactlyItsRule(t *testing.T) {
	parity := Promises{Key: func(v string) string { return string('0' + v[len(v)-1]%2) }}
	twice := func(s *simulation) { v := s.send(1); s.store(0, v...); s.store(1, v...) }
	swapped := func(s *simulation) { v := s.send(2); s.store(0, v[1], v[0]) }
	strays := func(s *simulation) {
		for p, value := range s.send(2) {
			s.store(p, value)
			s.log[p][len(s.log[p])-1].Key = "key"
		}
	}
	overtakes := func(by int) func(*simulation) {
		return func(s *simulation) { v := s.send(3); s.store(0, v...); s.handle(0, v[by], v[0]) }
	}
	for name, test := range map[string]struct {
		bug      func(*simulation)
		promises Promises
		want     string
	}{
		"correct":                      {func(*simulation) {}, Promises{}, ""},
		"dropped":                      {func(s *simulation) { s.send(1) }, Promises{Repeats: true}, "topic/no-loss"},
		"stored twice":                 {twice, Promises{}, "topic/no-duplicates"},
		"stored twice, not idempotent": {twice, Promises{Repeats: true}, ""},
		"swapped":                      {swapped, Promises{}, "topic/order"},
		"swapped, not idempotent":      {swapped, Promises{Repeats: true}, ""},
		"calls swapped":                {func(s *simulation) { a, b := s.send(1), s.send(1); s.store(0, b[0], a[0]) }, Promises{Repeats: true}, "topic/order"},
		"corrupted":                    {func(s *simulation) { s.store(0, "-1"); s.handle(0, "-1") }, Promises{}, "topic/no-phantoms"},
		"skipped":                      {func(s *simulation) { s.store(0, s.send(1)...); s.observe(s.ends()) }, Promises{}, "consumer/no-early-commit"},
		"committed while handled": {func(s *simulation) {
			v := s.send(1)[0]
			s.store(0, v)
			s.deliver(0, v)
			s.observe(s.ends())
			s.finish(v)
		}, Promises{AnyOrder: true}, "consumer/no-early-commit"},
		"overtaken":                {overtakes(1), Promises{}, "consumer/order"},
		"overtaken by another key": {overtakes(1), parity, ""},
		"overtaken by its key":     {overtakes(2), parity, "consumer/order"},
		"overtaken, any order":     {overtakes(2), Promises{AnyOrder: true}, ""},
		"transaction marker":       {func(s *simulation) { s.handle(0, "\x00") }, Promises{}, "consumer/no-phantoms"},
		"aborted": {func(s *simulation) {
			v := s.issue(reference, 1)
			s.resolve(v, aborted)
			s.handle(0, v...)
		}, Promises{}, "consumer/no-phantoms"},
		"replayed":                    {func(s *simulation) { s.resume(0, s.ends()); s.handle(0, s.acknowledged()[0]) }, Promises{}, "consumer/no-replay"},
		"redelivered without a floor": {func(s *simulation) { s.handle(0, s.acknowledged()[0]) }, Promises{}, ""},
		"rewound":                     {func(s *simulation) { s.setFloor(); s.handle(0, s.acknowledged()[0]) }, Promises{}, "consumer/no-rewind"},
		"commit rewound":              {func(s *simulation) { s.setFloor(); s.observe([]int64{0, 0}) }, Promises{}, "consumer/no-rewind"},
		"redelivered above the floor": {func(s *simulation) {
			s.setFloor()
			v := s.send(1)
			s.store(0, v...)
			s.handle(0, v[0], v[0])
		}, Promises{}, ""},
		"key in two partitions":           {strays, parity, "topic/key-affinity"},
		"key in two partitions, no order": {strays, Promises{}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			for seed := range uint64(20) {
				s, broken := simulate(seed), ""
				test.bug(s)
				v := s.validator(test.promises)
				for _, rule := range slices.Concat(topicRules, consumerRules, []rule{keyRule, rewindRule}) {
					if len(v.list(rule.offenders)) > 0 {
						broken += rule.id
					}
				}
				require.Equal(t, test.want, broken, "seed %d", seed)
			}
		})
	}
}

func TestRecordIsAwaitedUntilHandledAndCommitted(t *testing.T) {
	s := simulate(1)
	values := s.send(2)
	s.store(1, values...)
	v := s.validator(Promises{})
	left := func() []int { return []int{s.backlog(), len(v.outstanding()), len(v.uncommitted())} }
	require.Equal(t, []int{2, 2, 2}, left())
	s.handle(0, values...)
	require.Equal(t, []int{0, 0, 2}, left())
	s.observe(s.ends())
	require.Equal(t, []int{0, 0, 0}, left())
}

func TestOnlyLossOfReferenceRecordsBlamesTheBroker(t *testing.T) {
	s := simulate(1)
	s.send(1)
	own := s.issue(reference, 1)
	s.resolve(own, acknowledged)
	require.Equal(t, own, s.validator(Promises{}).lostByBroker())
}

func TestTransactionIsVisibleEntirelyOrNotAtAll(t *testing.T) {
	s := &simulation{log: make([][]Record, 2)}
	whole, _, torn, dropped := s.issue(0, 2), s.issue(0, 2), s.issue(0, 2), s.issue(0, 2)
	s.resolve(dropped, aborted)
	s.store(0, whole[0], torn[0], dropped[0])
	s.store(1, whole[1])
	require.Equal(t, torn[1:], s.validator(Promises{}).torn())
	require.Equal(t, dropped[:1], s.validator(Promises{}).visibleThoughAborted())
}

func TestViolationComesWithTheSettingThatMayExplainIt(t *testing.T) {
	r, violated := &run{client: Client{LossHint: "acks=all"}}, errors.New("violated")
	for id, want := range map[string]string{"topic/no-loss": "acks=all", "topic/no-duplicates": "Client.Repeats"} {
		var hinted *evidence.HintedError
		require.ErrorAs(t, r.hinted(id, violated), &hinted)
		require.Contains(t, hinted.Hint, want)
		require.NoError(t, r.hinted(id, nil))
	}
	r.withheldAcks = true
	require.Same(t, violated, r.hinted("topic/no-loss", violated))
}

func TestCheckTakesTheAliasThatAnEntryNames(t *testing.T) {
	aliases := Aliases{"producer/resumes": {"sends on", "sends again"}}
	require.Equal(t, "sends again", aliases.listed("producer/resumes", []testenv.Combination{{Fails: "sends again"}}))
	require.Empty(t, aliases.listed("producer/resumes", []testenv.Combination{{}, {Fails: "sends"}, {Fails: "sends on", Check: "topic/order"}}))
}

func TestRecordHandledByAnotherMemberIsNotSkipped(t *testing.T) {
	var h history
	values := h.issue(reference, 2)
	h.finish(values[0])
	h.observe([]int64{2})
	v := newValidator(&h, Promises{}, nil, [][]Record{{{Offset: 0, Value: values[0]}, {Offset: 1, Value: values[1]}}})
	require.Equal(t, []string{"2 (partition 0, offset 1) [never delivered]"}, v.committedEarly())
}

package explore

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/episode"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/costs"
	"github.com/brokerfault/brokerfault/testenv/internal/history"
	"github.com/brokerfault/brokerfault/testenv/internal/schedule"
)

const oneLoss = "producer_start.send.response-lost.x1"

// givingUp returns a session whose producer promises no retries. When a response is lost, givesUp decides whether the
// send fails.
func givingUp(t *testing.T, givesUp func(n int64) bool) *session {
	s, b := newFakeSession(t)
	var losses atomic.Int64
	b.newProducer = func(path *Path, setup episode.Setup) (episode.Producer, error) {
		return episode.Producer{Send: func(_ context.Context, value string) error {
			if b.loses(path) && givesUp(losses.Add(1)) {
				return errLost
			}
			b.topic(setup.Topic).store(value)
			return nil
		}}, nil
	}
	return s
}

func screened(s *session, suspects ...costs.Suspect) (left []costs.Suspect) {
	var mu sync.Mutex
	s.screen(suspects, time.Minute, func(suspect costs.Suspect) {
		mu.Lock()
		defer mu.Unlock()
		left = append(left, suspect)
	})
	return left
}

func TestErrorBecomesABoundOnlyIfTheBaseNeverHasItAndTheHeadRepeatsIt(t *testing.T) {
	t.Parallel()
	never, always := func(int64) bool { return false }, func(int64) bool { return true }
	for name, c := range map[string]struct {
		base, head func(int64) bool
		want       []string
	}{
		"regression":       {never, always, []string{oneLoss + "_max.send-errors.0"}},
		"flaky regression": {never, func(n int64) bool { return n%2 == 1 }, []string{oneLoss + "_max.send-errors.0"}},
		"same version":     {always, always, nil},
		"rare on the base": {func(n int64) bool { return n == 8 }, always, nil},
		"accident":         {never, func(n int64) bool { return n == 1 }, nil},
		"repeated twice":   {never, func(n int64) bool { return n <= 3 }, nil},
	} {
		head := givingUp(t, c.head)
		suspect, is := head.playAll([]schedule.Schedule{parse(t, oneLoss)}, limits{until: t.Context()})[0].suspect()
		require.True(t, is, name)
		unknown := costs.Suspect{Schedule: "producer_1ms.fetch.lost.x1", Head: suspect.Head}
		var got []string
		for _, s := range screened(head, screened(givingUp(t, c.base), suspect, unknown)...) {
			got = append(got, s.Schedule)
		}
		require.Equal(t, c.want, got, name)
	}
}

func TestBoundFailsIfAQuarterOfTheReplaysExceedIt(t *testing.T) {
	t.Parallel()
	for exceeding, want := range map[int64]int{4: 0, 5: 5} {
		s := givingUp(t, func(n int64) bool { return n <= exceeding })
		outcomes, undecided := s.replay(parse(t, oneLoss+"_max.send-errors.0"), func(failure) bool { return true })
		require.Zero(t, undecided)
		require.Len(t, outcomes, 20)
		require.Len(t, slices.DeleteFunc(outcomes, func(o *outcome) bool {
			return !o.has("costs/bounded: send-errors exceeds 0") || !strings.Contains(o.failures[0].detail, errLost.Error())
		}), want)
	}
}

func TestEpisodeCountsWhatItCosts(t *testing.T) {
	t.Parallel()
	costOf := func(s *session, plan string) costs.Costs {
		return s.playAll([]schedule.Schedule{parse(t, plan)}, limits{until: t.Context()})[0].costs
	}
	s, b := newFakeSession(t)
	s.requests = append(slices.Clone(fakeRequests), Request{Name: "ping", Sent: func(*Path) int { return 7 }})
	b.newProducer = func(*Path, episode.Setup) (episode.Producer, error) {
		return episode.Producer{MayLose: true, Send: func(context.Context, string) error { return nil }, Close: func() {
			for began := s.responsiveNow(); s.responsiveNow()-began < 200*time.Millisecond; {
				time.Sleep(time.Millisecond)
			}
		}}, nil
	}
	slow := costOf(s, "producer")
	require.GreaterOrEqual(t, slow["close-ms"], 200)
	require.Equal(t, 7, slow["ping-requests"])
	group := costOf(s, "consumer_start.warm-up_0ms.fail-handler.a.x2")
	require.Equal(t, 2, group["delivery-duplicates"])
	for kind, counted := range map[schedule.Kind]costs.Costs{schedule.Producer: slow, schedule.Consumer: group} {
		require.Subset(t, s.generator(kind).costNames(kind), slices.Collect(maps.Keys(counted)))
	}
}

func TestErrorCountsUnlessAFaultIsFatal(t *testing.T) {
	for _, c := range []struct {
		hit, fatal bool
		want       int
	}{{true, false, 1}, {false, false, 1}, {true, true, 0}} {
		r := new(session).newRun(parse(t, "producer"), limits{until: t.Context()}, func() {})
		r.triggers.fired.Store(c.hit)
		r.setup.Fatal = c.fatal
		r.countError(sendErrors, errLost)
		r.countError(sendErrors, nil)
		require.Equal(t, c.want, r.costs[sendErrors], c)
		require.Equal(t, c.fatal, r.costs[costs.Excused] == 1, c)
	}
}

func TestBugOfBothVersionsHidesNoNewFailureOfTheSameCheck(t *testing.T) {
	t.Parallel()
	const shared = "producer_buffer=1_start.send.response-lost.x1"
	base, _ := newFakeSession(t, "duplicates")
	head, b := newFakeSession(t, "duplicates")
	b.newProducer = func(path *Path, setup episode.Setup) (episode.Producer, error) {
		episode.Pick(setup, "buffer", 100, 1)
		setup.Choose = func(string, []string) int { return 1 } // now any buffer has the bug
		return b.producer(path, setup), nil
	}
	var suspects []costs.Suspect
	for _, o := range head.playAll([]schedule.Schedule{parse(t, shared), parse(t, oneLoss)}, limits{until: t.Context()}) {
		suspect, is := o.suspect()
		require.True(t, is)
		suspects = append(suspects, suspect)
	}
	left := screened(head, screened(base, suspects...)...)
	require.Len(t, left, 1)
	require.Equal(t, oneLoss+"_max.topic-no-duplicates-failures.0", left[0].Schedule)
	bounded := []schedule.Schedule{parse(t, left[0].Schedule)}
	require.Empty(t, keys(base.playAll(bounded, limits{until: t.Context()})[0]))
	failed := head.playAll(bounded, limits{until: t.Context()})[0]
	require.Equal(t, []string{"costs/bounded: topic-no-duplicates-failures exceeds 0"}, keys(failed))
	require.Equal(t, "records violate topic/no-duplicates", failed.failures[0].detail)
}

func TestAnyFailureOfTheBaseClearsASuspect(t *testing.T) {
	base, _ := newFakeSession(t, "corrupts")
	require.Empty(t, screened(base, costs.Suspect{Schedule: oneLoss, Head: costs.Costs{sendErrors: 1}}))
}

func TestProducerThatStaysBrokenOrIsReplacedNeedlesslyCostsAFatalError(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		err         error
		fatal       bool
		times, want int
	}{{errLost, true, 1, 0}, {ReplacedError{errLost}, false, 1, 1}, {ReplacedError{errLost}, true, 1, 0}, {errLost, true, fatalAttempts, 1}} {
		s, b := newFakeSession(t)
		s.requests = []Request{{Name: "send", Faults: []Fault{{Name: "denied", Fatal: c.fatal, Inject: func(_ context.Context, in Injection) error { in.Hit(); return nil }}}}}
		b.newProducer = func(*Path, episode.Setup) (episode.Producer, error) {
			return episode.Producer{MayLose: true, Transact: func(context.Context, []string, bool) error {
				if c.times--; c.times < 0 {
					return nil
				}
				return c.err
			}}, nil
		}
		plan := schedule.Schedule{Kind: schedule.Transactions, Steps: []schedule.Step{{Action: "send.denied"}}}
		require.Equal(t, c.want, s.playAll([]schedule.Schedule{plan}, limits{until: t.Context()})[0].costs[fatalErrors], c)
	}
}

// retrying returns a session whose producer stores a record in each of a limited number of attempts.
func retrying(t *testing.T, attempts int) *session {
	s, b := newFakeSession(t)
	b.newProducer = func(path *Path, setup episode.Setup) (episode.Producer, error) {
		return episode.Producer{Send: func(_ context.Context, value string) error {
			for range attempts {
				if b.topic(setup.Topic).store(value); !b.loses(path) {
					return nil
				}
				time.Sleep(time.Millisecond)
			}
			return errLost
		}}, nil
	}
	return s
}

func TestErrorIsNoRegressionIfTheBaseOnlyJustHasEnoughRetries(t *testing.T) {
	t.Parallel()
	suspect := costs.Suspect{Schedule: "producer_start.send.response-lost.x3", Head: costs.Costs{sendErrors: 1}}
	require.Empty(t, screened(retrying(t, 6), suspect))
	require.Len(t, screened(retrying(t, 7), suspect), 1)
	require.Equal(t, "producer_start.send.response-lost.60ms_1ms.send.a.x2", doubled(parse(t, "producer_start.send.response-lost.30ms_1ms.send.a.x2")).String())
}

func TestEpisodeCountsRetriesTheirDuplicatesAndAMissingSignOff(t *testing.T) {
	t.Parallel()
	s := retrying(t, 100_000)
	s.requests = slices.Clone(fakeRequests)
	for n, name := range []string{"leave", "unregister"} {
		s.requests = append(s.requests, Request{Name: name, Weights: Weights(1, 0, 0), Causes: []string{closeClient}, Sent: func(*Path) int { return n }})
	}
	outcomes := s.playAll([]schedule.Schedule{parse(t, "producer"), parse(t, "producer_start.send.response-lost.100ms")}, limits{until: t.Context()})
	quiet, faulty := outcomes[0].costs, outcomes[1].costs
	require.Positive(t, faulty[faultRetries])
	require.GreaterOrEqual(t, faulty[storedTwice], faulty[faultRetries])
	require.Equal(t, []int{1, 0, 0}, []int{quiet["leave-omissions"], quiet["unregister-omissions"], faulty["leave-omissions"]})
	require.Subset(t, s.generator(schedule.Producer).costNames(schedule.Producer), slices.Collect(maps.Keys(quiet.Max(faulty))))
}

func TestErrorOfATransactionIsNoCostIfItIsCommitted(t *testing.T) {
	t.Parallel()
	for committed, want := range map[bool]int{true: 0, false: 1} {
		s, b := newFakeSession(t)
		b.newProducer = func(path *Path, setup episode.Setup) (episode.Producer, error) {
			return episode.Producer{Transact: func(_ context.Context, values []string, _ bool) (err error) {
				if b.loses(path) {
					err = errLost
				}
				if err == nil || committed {
					b.topic(setup.Topic).store(values...)
				}
				return err
			}}, nil
		}
		o := s.playAll([]schedule.Schedule{parse(t, "transactions_start.send.response-lost.x1_0ms.commit.x3")}, limits{until: t.Context()})[0]
		require.Equal(t, want, o.costs[sendErrors], committed)
	}
}

func TestFaultsEntitleAClientToSomeCosts(t *testing.T) {
	for _, c := range []struct {
		hit, forgets, promised bool
		want                   []string
	}{
		{false, false, false, []string{"close-ms", storedTwice}}, {true, false, false, []string{storedTwice}}, {true, true, true, []string{"close-ms"}},
	} {
		r := new(session).newRun(parse(t, "producer"), limits{until: t.Context()}, func() {})
		r.history, r.forgets, r.costs = history.New(history.Promises{}), c.forgets, costs.Costs{"close-ms": 900, storedTwice: 9}
		r.triggers.fired.Store(c.hit)
		r.holdFaults(0, episode.Promises{ClosesInOutage: c.promised})()
		require.Equal(t, c.want, slices.Sorted(maps.Keys(r.totalCosts(nil))), c)
	}
}

func TestSuspectWhoseReplaysAreAbandonedIsNotCompared(t *testing.T) {
	t.Parallel()
	for abandoned, want := range map[bool]int{false: 1, true: 0} {
		var s *session
		s = givingUp(t, func(n int64) bool {
			if abandoned && n == 2 {
				s.abort(nil)
			}
			return false
		})
		require.Equal(t, want, s.screen([]costs.Suspect{{Schedule: oneLoss, Head: costs.Costs{sendErrors: 1}}}, time.Minute, func(costs.Suspect) {}))
	}
}

func TestDenialThatIsRetriedInSilenceIsARegressionIfTheBaseReportsIt(t *testing.T) {
	t.Parallel()
	denied := func(attempts int) *session {
		s, denial := retrying(t, attempts), fakeRequests[0].Faults[0]
		denial.Fatal, denial.Denies = true, true
		s.requests = []Request{{Name: "send", Faults: []Fault{denial}}}
		return s
	}
	for _, c := range []struct{ base, times, want int }{{1, 3, 1}, {1, silentDenials, 0}, {9, 3, 0}} {
		head, plan := denied(9), fmt.Sprint("producer_start.send.response-lost.x", c.times)
		suspect, _ := head.playAll([]schedule.Schedule{parse(t, plan)}, limits{until: t.Context()})[0].suspect()
		left := screened(head, screened(denied(c.base), suspect)...)
		require.Len(t, left, c.want, c)
		for _, s := range left {
			require.Equal(t, plan+"_max.error-omissions.0", s.Schedule)
		}
	}
}

func TestReducedScheduleOfAWarningBecomesASuspect(t *testing.T) {
	t.Parallel()
	head, _ := newFakeSession(t, "surfaces")
	spent, end := context.WithCancel(t.Context())
	end()
	var suspects []costs.Suspect
	s := &search{
		session: head, isKnown: func(failure, schedule.Schedule) bool { return false }, drawing: spent, shrinking: t.Context(),
		played: map[schedule.Kind]int{}, keep: func(suspect costs.Suspect) { suspects = append(suspects, suspect) },
	}
	s.record(head.playAll([]schedule.Schedule{parse(t, oneLoss+"_2ms.flush.b")}, limits{until: t.Context()})[0])
	s.tasks.Wait()
	require.Len(t, suspects, 2)
	require.Equal(t, costs.Suspect{Schedule: oneLoss, Head: costs.Costs{"calls-errors-hidden-failures": 1}}, suspects[1])
}

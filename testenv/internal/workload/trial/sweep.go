package trial

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/sweep"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/built"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/support/settings"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/claims"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/conformance"
)

type sweeper[D conformance.Driver] struct {
	Sweep[D]
	t       *testing.T
	subject claims.Subject
	name    string
	pacer   *pacer
	listing bool
	// failed maps each trial's name to a func() bool that runs it at most once and reports whether it failed.
	failed sync.Map
}

// Test runs the selected trials as subtests, or all trials if there are no selectors. BROKERFAULT_TRIALS overrides the
// selectors.
func (s Sweep[D]) Test(t *testing.T, subject claims.Subject, selectors []string) {
	t.Helper()
	config, err := settings.FromEnvironment()
	if err = errors.Join(err, sweep.CheckSettings(config)); err != nil {
		t.Fatal(err)
	}
	if config.List || config.Trials == "" && len(selectors) == 0 {
		selectors = []string{"*"}
	} else if config.Trials != "" {
		selectors = strings.Split(config.Trials, ",")
	}
	client := s.check(t, subject, selectors)
	name := path.Join(built.TestPackageName(), sweep.Claim, client)
	w := &sweeper[D]{Sweep: s, t: t, subject: subject, name: name, pacer: newPacer(s.Limit), listing: config.List}
	defer w.pacer.running.Wait()
	var singles []sweep.Trial
	names := slices.DeleteFunc(slices.Clone(selectors), sweep.IsPattern)
	t.Attr("trials", strconv.Itoa(len(names)))
	for i, name := range names {
		trial, _ := sweep.Parse(name)         // it was checked
		if slices.Contains(names[:i], name) { // faultgate repeats a trial by repeating its name
			w.pacer.start(func() { w.run(trial) })
			continue
		}
		singles = append(singles, trial[:1])
		w.pacer.start(func() { w.fails(trial) })
	}
	if slices.ContainsFunc(selectors, sweep.IsPattern) {
		singles = append(singles, w.runSingles(selectors)...)
	}
	if config.SweepBudget > 0 && len(singles) > 0 {
		w.runSequences(singles, config.SweepBudget, config.SweepSeed)
	}
}

// Trial runs one trial as the case PKG/TRIAL/CLIENT.
func (s Sweep[D]) Trial(t testing.TB, subject claims.Subject, name string) {
	t.Helper()
	trial, err := sweep.Parse(name)
	if err != nil {
		t.Fatal(err)
	}
	s.test(t, path.Join(built.TestPackageName(), name, s.check(t, subject, []string{name})), subject, trial)
}

// check validates the selectors and the keys of KnownBad and KnownGood, and returns the client's name. A selector or
// key that can match no trial fails the test.
func (s Sweep[D]) check(t testing.TB, subject claims.Subject, selectors []string) string {
	t.Helper()
	name, err := subject.CheckedName()
	if err != nil {
		t.Fatal(err)
	}
	keys := slices.Concat(slices.Sorted(maps.Keys(subject.KnownBad)), slices.Sorted(maps.Keys(subject.KnownGood)))
	keys = slices.DeleteFunc(keys, func(key string) bool { return !sweep.IsKey(key) || key == sweep.Claim })
	for _, selector := range slices.Concat(selectors, keys) {
		if err := s.checkSelector(selector); err != nil {
			t.Fatal(err)
		}
	}
	return name
}

func (s Sweep[D]) checkSelector(selector string) error {
	if sweep.IsPattern(selector) {
		if !slices.ContainsFunc(s.possible(), func(t sweep.Trial) bool { return t.Matches(selector) }) {
			return fmt.Errorf("no single-fault trial of %s matches %q", s.Broker, selector)
		}
		return nil
	}
	trial, err := sweep.Parse(selector)
	if err == nil {
		_, _, err = s.resolve(trial)
	}
	return err
}

// runSingles starts the selected trials while the fault-free run finds them, and returns them.
func (w *sweeper[D]) runSingles(selectors []string) (singles []sweep.Trial) {
	possible := w.possible()
	queue := make(chan sweep.Trial, len(possible))
	over := make(chan struct{})
	go func() {
		defer close(over)
		defer close(queue)
		surveyed, total := false, 0
		found := func(trial sweep.Trial) {
			if trial.Matches(selectors...) {
				total++
				queue <- trial
			}
		}
		w.t.Run(sweep.Claim, func(t *testing.T) {
			surveyed = true
			t.Attr(evidence.KindAttr, string(evidence.SweepCase))
			if w.listing {
				w.listKnown(t)
			}
			c := w.newCase(w.name, "the client recovers from each fault of each request that it makes", w.subject)
			c.KnownBad = w.subject.KnownBad[sweep.Claim]
			c.KnownGood = w.subject.KnownGood[sweep.Claim]
			env := claims.NewEnv(t, c)
			w.survey(t, env, found)
			w.t.Attr("trials", strconv.Itoa(total))
			if total == 0 {
				env.Unsupported("not reached: the client makes no request that the trials %v apply to", selectors)
			}
		})
		if !surveyed { // go test's -run selects the trials
			for _, trial := range possible {
				found(trial)
			}
		}
	}()
	if w.Limit == 1 {
		<-over
	}
	for trial := range queue {
		singles = append(singles, trial)
		w.pacer.start(func() { w.fails(trial) })
	}
	return singles
}

func (w *sweeper[D]) listKnown(t *testing.T) {
	known := maps.Clone(w.subject.KnownBad)
	maps.DeleteFunc(known, func(key string, _ []testenv.Combination) bool { return !sweep.IsKey(key) })
	text, err := json.Marshal(known)
	if err != nil {
		t.Fatal(err)
	}
	evidence.Attrs(t.Name(), "known_trials", string(text), t.Attr)
}

// runSequences starts random sequences until the budget is spent, and reduces those that fail.
func (w *sweeper[D]) runSequences(singles []sweep.Trial, budget time.Duration, seed uint64) {
	singles = slices.DeleteFunc(singles, func(t sweep.Trial) bool { return t[0].Request == Cluster || t[0].Extent == sweep.Long })
	w.t.Logf("sequences for %v with BROKERFAULT_SWEEP_SEED=%d", budget, seed)
	random := rand.New(rand.NewPCG(seed, 0))
	for end := time.Now().Add(budget); len(singles) > 0 && time.Now().Before(end); {
		trial := w.sequence(random, singles)
		w.pacer.start(func() {
			if !w.fails(trial[:1]) && time.Now().Before(end) && w.fails(trial) {
				w.t.Logf("the fewest faults of %s that fail: %s", trial, reduce(trial, w.fails))
			}
		})
	}
}

func (w *sweeper[D]) fails(trial sweep.Trial) bool {
	once, _ := w.failed.LoadOrStore(trial.String(), sync.OnceValue(func() bool { return !w.run(trial) }))
	return once.(func() bool)()
}

// run runs a trial as a subtest, and reports whether it passed or was skipped.
func (w *sweeper[D]) run(trial sweep.Trial) bool {
	return w.t.Run(trial.String(), func(t *testing.T) {
		t.Attr(evidence.KindAttr, string(evidence.TrialCase))
		w.test(t, path.Join(w.name, trial.String()), w.subject, trial)
	})
}

func (s Sweep[D]) newCase(name, claim string, subject claims.Subject) testenv.Case {
	return testenv.Case{Name: name, Claim: claim, Broker: s.Broker, Client: subject.Client, Concurrent: true}
}

func (s Sweep[D]) test(t testing.TB, name string, subject claims.Subject, trial sweep.Trial) {
	t.Helper()
	points, _, err := s.resolve(trial)
	if err != nil {
		t.Fatal(err)
	}
	c := s.newCase(name, trial.Claim(), subject)
	c.KnownBad = knownBadOf(trial, subject.KnownBad)
	c.KnownGood = subject.KnownGood[trial.String()]
	c.Concurrent = !slices.ContainsFunc(points, func(p point[D]) bool { return p.fault.Exclusive })
	env := claims.NewEnv(t, c)
	d, client := s.Start(t, env, trial)()
	s.Try(t, env, trial, d, client)
}

// knownBadOf returns the KnownBad entries under the trial's name. Entries that match by a pattern or by some of its
// faults are added with Sometimes, which allows a failure but does not predict one.
func knownBadOf(trial sweep.Trial, listed map[string][]testenv.Combination) []testenv.Combination {
	entries := slices.Clone(listed[trial.String()])
	for _, key := range slices.Sorted(maps.Keys(listed)) {
		if key != trial.String() && trial.Contains(key) {
			for _, entry := range listed[key] {
				entry.Sometimes = true
				entries = append(entries, entry)
			}
		}
	}
	return entries
}

// Names returns the names of all possible single-fault trials, in start order.
func (s Sweep[D]) Names() []string { return seq.Map(s.possible(), sweep.Trial.String) }

// sequence returns a random sequence that begins with one of the single faults. A client mostly
// recovers by repeating the request or by doing what it did at its start, so the later faults hit those.
func (s Sweep[D]) sequence(random *rand.Rand, singles []sweep.Trial) sweep.Trial {
	trial := slices.Clone(pick(random, singles))
	_, part, _ := s.resolve(trial)
	length := 2 + random.IntN(4)/3 // One sequence in four has three faults, and the others have two.
	for len(trial) < length {
		var next sweep.Step
		switch n := random.IntN(20); {
		case n == 0 && len(s.Events) > 0:
			fault := pick(random, s.Events)
			next = sweep.Step{Request: Cluster, Fault: fault.Name, Extent: pick(random, fault.extents(sweep.Recovery))}
		case n < 10:
			next = s.randomStep(random, func(q Request[D]) bool { return q.Name == trial[0].Request })
		default:
			next = s.randomStep(random, func(q Request[D]) bool {
				hitsRequest := func(t sweep.Trial) bool { return t[0].Request == q.Name }
				return q.Of == part && (q.Recovers || slices.ContainsFunc(singles, hitsRequest))
			})
		}
		next.Phase = sweep.Recovery
		trial = append(trial, next)
	}
	return trial
}

func (s Sweep[D]) randomStep(random *rand.Rand, wanted func(Request[D]) bool) sweep.Step {
	q := pick(random, slices.DeleteFunc(slices.Clone(s.Requests), func(q Request[D]) bool { return !wanted(q) }))
	fault := pick(random, q.Faults)
	return sweep.Step{Request: q.Name, Fault: fault.Name, Extent: pick(random, fault.extents(sweep.Recovery))}
}

func pick[T any](random *rand.Rand, from []T) T { return from[random.IntN(len(from))] }

// reduce returns the shortest part of a failed sequence that also fails.
func reduce(trial sweep.Trial, fails func(sweep.Trial) bool) sweep.Trial {
	shorter := trial.Shorter()
	if i := slices.IndexFunc(shorter, fails); i >= 0 {
		return shorter[i]
	}
	return trial
}

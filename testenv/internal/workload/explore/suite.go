package explore

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/episode"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/schedule"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/sweep"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/built"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/support/settings"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/findings"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/claims"
)

const (
	defaultBudget = 10 * time.Second
	// warmUpPatience multiplies the warm-up's stall limit, because the broker may have just started.
	warmUpPatience = 4
)

// Suite explores one client on one kind of broker.
type Suite struct {
	// Broker is "kafka", "pulsar" or "rocketmq".
	Broker string
	// Client names the cases and the library.
	Client claims.Subject
	Subject
	KnownBad []testenv.Combination
	// Requests lists the broker's request types. Connection faults are added automatically.
	Requests []Request
	// Start starts the cluster, or shares one.
	Start func(t testing.TB, env *testenv.Env) Driver
}

// Complete fills an API's missing constructors from basic, and returns it with its Subject.
func Complete[Cluster any](api, basic episode.API[Cluster]) (episode.API[Cluster], Subject) {
	var s Subject
	add := func(kind schedule.Kind, own, isBasic bool) {
		if own || isBasic {
			s.Kinds = append(s.Kinds, kind)
		}
		if !own {
			s.Untuned = append(s.Untuned, kind)
		}
	}
	add(schedule.Producer, api.Producer != nil, basic.Producer != nil)
	add(schedule.Transactions, api.Transactor != nil, basic.Transactor != nil)
	add(schedule.Consumer, api.Consumer != nil, basic.Consumer != nil)
	if api.Producer == nil {
		api.Producer = basic.Producer
	}
	if api.Transactor == nil {
		api.Transactor = basic.Transactor
	}
	if api.Consumer == nil {
		api.Consumer = basic.Consumer
	}
	return api, s
}

type explorer struct {
	Suite
	settings settings.Settings
	// client is the last element of the case names.
	client string
	// patterns holds the compiled Fails of each KnownBad entry, in the same order.
	patterns  []*regexp.Regexp
	knownGood []testenv.Combination
	// firstOfLibrary is the index in KnownBad from which the entries are open bugs of the library that the user has not
	// listed. It is the length of KnownBad in brokerfault's own packages.
	firstOfLibrary int
}

func (s Suite) explorer(t testing.TB) *explorer {
	t.Helper()
	e := &explorer{Suite: s, firstOfLibrary: len(s.KnownBad)}
	e.Requests = append(slices.Clip(s.Requests), connections)
	e.Client.Empty = len(s.Kinds) == 0
	var settingsErr, err error
	e.settings, settingsErr = settings.FromEnvironment()
	e.client, err = e.Client.CheckedName()
	for _, bad := range s.KnownBad {
		pattern, invalid := regexp.Compile(bad.Fails)
		if _, exists := check.Find(bad.Check); invalid != nil || !exists {
			err = errors.Join(err,
				fmt.Errorf("invalid entry of API.KnownBad: Check (%q) must be the ID of a check, and Fails (%q) a regular expression",
					bad.Check, bad.Fails))
		}
		e.patterns = append(e.patterns, pattern)
	}
	if err = errors.Join(settingsErr, sweep.CheckSettings(e.settings), err, generator{requests: e.Requests}.validateCauses()); err != nil {
		t.Fatal(err)
	}
	return e
}

// Explore runs random episodes as the case PKG/explore/CLIENT, and replays each discovery as a case below it. If
// schedules are named, it replays those instead. The settings override the argument.
func (s Suite) Explore(t *testing.T, named []string) {
	t.Helper()
	e := s.withLibraryBugs().explorer(t)
	if built.IsUsersPackage() {
		e.firstOfLibrary = len(s.KnownBad)
	}
	name := path.Join(built.TestPackageName(), sweep.Explore, e.client)
	var discoveries []*discovery
	if e.settings.Trials != "" || e.settings.ExploreBudget > 0 {
		named = slices.DeleteFunc(strings.Split(e.settings.Trials, ","), func(trial string) bool { return !schedule.IsNamed(trial) })
	}
	if len(named) == 0 || e.settings.List {
		named = nil
		t.Run(sweep.Explore, func(t *testing.T) {
			t.Attr(evidence.KindAttr, string(evidence.ExplorationCase))
			discoveries = e.search(t, name)
		})
	}
	var cases sync.WaitGroup
	defer cases.Wait()
	run := func(plan schedule.Schedule, found []*discovery) {
		cases.Go(func() {
			t.Run(plan.String(), func(t *testing.T) {
				t.Attr(evidence.KindAttr, string(evidence.TrialCase))
				e.replay(t, path.Join(name, plan.String()), plan, found)
			})
		})
	}
	for _, text := range named {
		run(e.parse(t, text), nil)
	}
	byPlan := map[string][]*discovery{}
	for _, f := range discoveries {
		byPlan[f.plan.String()] = append(byPlan[f.plan.String()], f)
	}
	t.Attr("trials", fmt.Sprint(len(named)+len(byPlan)))
	for _, found := range byPlan {
		run(found[0].plan, found)
	}
}

// Replay plays one schedule as the case PKG/SCHEDULE/CLIENT.
func (s Suite) Replay(t testing.TB, text string) {
	t.Helper()
	e := s.explorer(t)
	// Without this entry, an open bug that is listed for the library's claims would excuse the same check here.
	if len(s.KnownBad) == 0 {
		e.knownGood = []testenv.Combination{{}}
	}
	e.replay(t, path.Join(built.TestPackageName(), text, e.client), e.parse(t, text), nil)
}

func (e *explorer) parse(t testing.TB, text string) schedule.Schedule {
	t.Helper()
	plan, err := schedule.Parse(text)
	if err == nil {
		err = generator{requests: e.Requests}.validate(plan)
	}
	if err != nil {
		t.Fatal(err)
	}
	return plan
}

func (e *explorer) newEnv(t testing.TB, name, claim string, known []testenv.Combination) *testenv.Env {
	t.Helper()
	return claims.NewEnv(t, testenv.Case{
		Name: name, Claim: claim, Broker: e.Broker, Client: e.Client.Client, Concurrent: true,
		KnownBad: known, KnownGood: e.knownGood,
	})
}

func (e *explorer) newSession(t testing.TB, env *testenv.Env) *session {
	t.Helper()
	d := e.Start(t, env)
	env.Witness("the reference client is served", testenv.Independent(d.Ping))
	s := newSession(env.Context(), e.Subject, d, e.Requests, e.settings.Scale)
	go crashOnBusyLoop(s.ctx)
	s.work.Go(func() {
		for poll.Sleep(s.ctx, time.Second) {
			hooks.Of(env).Leases.TrimLogs()
		}
	})
	return s
}

// warmUp plays an episode without faults of each kind, and returns the outcomes of the kinds that the client has.
// If the client does not even start, the test ends as inconclusive.
func (e *explorer) warmUp(r reporter, s *session, kinds []schedule.Kind) []*outcome {
	var plans []schedule.Schedule
	for _, kind := range kinds {
		if slices.Contains(e.Kinds, kind) {
			plans = append(plans, schedule.Schedule{Kind: kind, Steps: []schedule.Step{{Action: warmUp}}})
		}
	}
	l := limits{until: s.ctx, patience: warmUpPatience, firstUse: true}
	if len(e.Untuned) == len(schedule.Kinds) {
		l.patience = 1
	}
	outcomes := s.playAll(plans, l)
	reason := errors.New("the client has no such constructor")
	r.requireHarness(s)
	for _, o := range outcomes {
		reason = cmp.Or(o.unsupported, reason)
	}
	outcomes = slices.DeleteFunc(outcomes, func(o *outcome) bool { return o.unsupported != nil })
	if len(outcomes) == 0 {
		r.Env.Unsupported("no episode of the kinds %v can run: %v", kinds, reason)
	}
	for _, o := range outcomes {
		for _, f := range o.failures {
			if f.symptom == evidence.Stall && f.check.ID != check.ProducerCloses.ID && f.check.ID != check.ConsumerCloses.ID {
				claim := fmt.Sprintf("a %s episode without faults passes", o.plan.Kind)
				r.fail(o, f, f.check.Saying(claim).At(check.Required), errors.New(f.cause))
			}
		}
	}
	return outcomes
}

func (e *explorer) search(t testing.TB, name string) []*discovery {
	env := e.newEnv(t, name, "random episodes of calls, settings and faults run; each failure is a case of its own", nil)
	r := newReporter(t, env)
	s := &search{session: e.newSession(t, env), shrinkers: make(chan struct{}, 2), played: map[schedule.Kind]int{}}
	defer s.close()
	s.isKnown = e.isKnown
	s.announce = func(f *discovery) { env.Note("found %s in %s", f.key(), f.plan) }
	for text := range strings.SplitSeq(e.settings.ExploreAvoid, ",") {
		if plan, err := schedule.Parse(text); err == nil { // only an empty setting is invalid
			s.crashed = append(s.crashed, plan)
			env.Note("episodes like %s are skipped", plan)
		}
	}
	kinds := seq.Map(e.warmUp(r, s.session, schedule.Kinds), func(o *outcome) schedule.Kind { return o.plan.Kind })
	budget := cmp.Or(e.settings.ExploreBudget, defaultBudget)
	env.Note("episodes for %v with BROKERFAULT_EXPLORE_SEED=%d", budget, e.settings.ExploreSeed)
	s.explore(kinds, budget, e.settings.ExploreSeed)
	r.requireHarness(s.session)
	for _, kind := range kinds {
		env.RecordCount(string(kind)+" episodes", s.played[kind])
	}
	if n := s.abandoned.Load(); n > 0 {
		env.Note("%d episodes had no verdict long after the budget: the machine is overloaded, or the client is in a busy loop", n)
		env.RecordCount("abandoned episodes", int(n))
	}
	var proof error
	if s.hits.Load() == 0 {
		proof = errors.New("no fault of any episode took effect: raise the budget")
	}
	r.nameWaivers(s.session)
	r.RecordFaults("random calls and faults", proof)
	r.requireBroker(s.driver)
	return s.discoveries
}

// entry returns the entry of KnownBad that accepts a failure. Only the user's own entries accept corrupted data.
func (e *explorer) entry(f failure, plan schedule.Schedule) (testenv.Combination, bool) {
	if f.symptom.CorruptsData() {
		return e.entryAmong(e.firstOfLibrary, f, plan)
	}
	return e.entryAmong(len(e.KnownBad), f, plan)
}

// entryAmong returns the one of the first n entries that describes a failure, preferably one for the client's version.
func (e *explorer) entryAmong(n int, f failure, plan schedule.Schedule) (found testenv.Combination, listed bool) {
	text := f.cause + ": " + plan.String()
	for i, bad := range e.KnownBad[:n] {
		if bad.Check == f.check.ID && e.patterns[i].MatchString(text) {
			found, listed = bad, true
			if evidence.Combination(bad).Covers(e.Client.Client.Version()) {
				break
			}
		}
	}
	return found, listed
}

// isKnown reports whether KnownBad lists a failure for the client's version.
func (e *explorer) isKnown(f failure, plan schedule.Schedule) bool {
	bad, listed := e.entry(f, plan)
	return listed && evidence.Combination(bad).Covers(e.Client.Client.Version())
}

// listedClaim returns the check text for a failure that a KnownBad entry lists. A case gets its entries before it knows
// its failures, and matches them by this text.
func listedClaim(bad testenv.Combination) string {
	c, _ := check.Find(bad.Check)
	return evidence.EpisodeClaim(c.Text, bad.Fails)
}

// replay replays a schedule as a test case. found has the search's discoveries for that schedule, if any.
func (e *explorer) replay(t testing.TB, name string, plan schedule.Schedule, found []*discovery) {
	t.Helper()
	var known []testenv.Combination
	for _, bad := range e.KnownBad {
		bad.Fails = listedClaim(bad)
		bad.Check = ""
		bad.Sometimes = true
		known = append(known, bad)
	}
	env := e.newEnv(t, name, "the client survives the episode "+plan.String(), known)
	r, s := newReporter(t, env), e.newSession(t, env)
	defer s.close()
	var seen []*observation
	for _, f := range found {
		seen = append(seen, &observation{failure: f.failure, example: f.first, found: f})
	}
	var outcomes []*outcome
	var undecided int
	if found == nil {
		e.warmUp(r, s, []schedule.Kind{plan.Kind})
	}
	if found == nil || slices.ContainsFunc(found, func(f *discovery) bool { return !f.known }) {
		outcomes, undecided = s.replay(plan, e.wants(plan, found))
		r.requireHarness(s)
	}
	if found == nil && len(outcomes) > 0 {
		e.requireReached(t, env, s, plan, outcomes)
	}
	for _, o := range outcomes {
		for _, f := range o.failures {
			i := slices.IndexFunc(seen, func(other *observation) bool { return other.key() == f.key() })
			if i < 0 {
				i = len(seen)
				seen = append(seen, &observation{failure: f})
			}
			seen[i].failure = f
			seen[i].example = o
			seen[i].count++
		}
	}
	for _, line := range plan.Lines() {
		env.Note("%s", line)
	}
	env.RecordCount("replays", len(outcomes))
	r.nameWaivers(s)
	words := strings.Fields(strings.Join(plan.Lines(), "; "))
	r.RecordFaults(strings.Join(words, " "), nil)
	e.report(r, plan, seen, len(outcomes))
	if undecided > 0 {
		r.failHarness("every replay has a verdict", fmt.Errorf(
			"%d replays have not ended in time: the machine is overloaded, or the client is in a busy loop", undecided))
	}
	r.requireBroker(s.driver)
}

// wants returns which failures a replay looks for: those that the search has found, or else any that fails the case.
func (e *explorer) wants(plan schedule.Schedule, found []*discovery) func(failure) bool {
	if found == nil {
		return func(f failure) bool { return (!f.check.Warns() || f.isForbiddenBy(plan)) && !e.isKnown(f, plan) }
	}
	return func(f failure) bool {
		return slices.ContainsFunc(found, func(other *discovery) bool { return other.key() == f.key() })
	}
}

// requireReached ends the test if a schedule that the user has named could not be played as written.
func (e *explorer) requireReached(t testing.TB, env *testenv.Env, s *session, plan schedule.Schedule, outcomes []*outcome) {
	t.Helper()
	if err := outcomes[0].unsupported; err != nil {
		env.Unsupported("%v", err)
	}
	has := s.discover(plan)
	for _, set := range plan.Settings {
		if !slices.Contains(has.settings[set.Name], set.Value) {
			t.Fatalf("the client has no setting %s=%s; it has %v", set.Name, set.Value, has.settings)
		}
	}
	for _, step := range plan.Steps {
		if has.lacksOther(step) {
			env.Unsupported("the client has no %s; it has %v", step.Action, has.others)
		}
	}
	reached := slices.ContainsFunc(outcomes, func(o *outcome) bool { return o.hit || len(o.failures) > 0 })
	if !reached && slices.ContainsFunc(plan.Steps, schedule.Step.IsFault) {
		env.Unsupported("not reached: no fault of the schedule took effect in %d episodes", len(outcomes))
	}
}

// withLibraryBugs adds the unfixed bugs of the client's library to KnownBad. [Suite.Replay] omits them, so that a test
// written from a failure fails as long as the bug exists.
func (s Suite) withLibraryBugs() Suite {
	s.KnownBad = slices.Clone(s.KnownBad)
	l := built.Find(s.Client.Client.Module, s.Client.Client.Symbol).Library(s.Broker)
	for _, entry := range findings.OfEpisodes(l.Module, cmp.Or(built.BaseOf(l), l.Source.String())) {
		s.KnownBad = append(s.KnownBad, testenv.Combination(entry))
	}
	return s
}

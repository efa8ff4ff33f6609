package testenv

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/testenv/internal/busy"
	"github.com/brokerfault/brokerfault/testenv/internal/commits"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/judge"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
)

// fetchGap is more than the time between two fetches of a consumer at work.
const fetchGap = 6 * time.Second

// groupCommits checks that a group which committed before the fault commits after it, where no numbered topic does.
// A group's position is the sum of its offsets here.
type groupCommits struct {
	env *Env
	k   *Kafka
	commits.Timeline
	began time.Time
	// opaque is a copy, because new links write the field that it comes from.
	opaque bool

	mu   sync.Mutex
	logs map[string]*commits.Log
}

func watchCommits(e *Env, k *Kafka) {
	if !e.judge.JudgesClient() || k.Before(0, 10, 2) { // Older brokers cannot list the offsets of a group.
		return
	}
	g := &groupCommits{env: e, k: k, Timeline: commits.Timeline{Of: &e.faults}, began: time.Now(), logs: map[string]*commits.Log{}}
	g.opaque = k.control.Opaque()
	// The check may close the busy clients, so it follows theirs.
	e.judge.BeforeEachFault(g.NoteFault)
	e.judge.BeforeFault(func() { e.judge.AtEnd(g.judge) })
	e.scope.Go(func() {
		for e.scope.Pause(2 * commits.Interval) {
			g.discover(e.Context())
			for _, log := range g.watched() {
				_ = log.Update(e.Context()) // The broker may be down.
			}
		}
	})
}

// discover begins to watch the groups that have got a member. Commits from before that are the case's preparation.
func (g *groupCommits) discover(ctx context.Context) {
	k, names := g.k, g.env.Observed("group")
	if g.opaque { // No other test uses such a cluster meanwhile.
		names, _ = k.control.Reference.Groups(ctx)
	}
	for _, name := range names {
		if g.logs[name] != nil || !g.hasMember(ctx, name) {
			continue
		}
		g.mu.Lock()
		g.logs[name] = commits.NewLog(func(ctx context.Context) ([]int64, error) {
			positions, err := k.control.Reference.Positions(ctx, name)
			sum := []int64{0}
			for _, p := range positions {
				sum[0] += p.Offset
			}
			return sum, err
		})
		g.mu.Unlock()
	}
}

func (g *groupCommits) hasMember(ctx context.Context, name string) bool {
	described, err := g.k.control.Reference.Describe(ctx, name)
	return err == nil && described.Clients > 0
}

func (g *groupCommits) watched() map[string]*commits.Log {
	g.mu.Lock()
	defer g.mu.Unlock()
	logs := maps.Clone(g.logs)
	maps.DeleteFunc(logs, func(name string, _ *commits.Log) bool { return g.env.judge.IsClaimed(name) })
	return logs
}

func (g *groupCommits) judge() {
	g.env.t.Helper()
	logs := g.watched()
	for _, name := range slices.Sorted(maps.Keys(logs)) {
		if g.env.judge.IsPassing() && commits.ArePossible(g.Of) {
			g.requireCommit(name, logs[name])
		}
	}
}

// requireCommit waits until the group commits, or has no reason to.
func (g *groupCommits) requireCommit(name string, log *commits.Log) {
	k, e := g.k, g.env
	e.t.Helper()
	o := commits.Observation{Began: g.began, Readings: log.Readings(), Faults: g.Faults()}
	s := commits.Silence{Budget: g.Budget(), Opaque: g.opaque, Busy: len(e.busy.All()) > 0, Alone: len(e.Observed("group")) == 1}
	s.Rhythm = o.Rhythm(func(r commits.Reading) int64 { return r.Offsets[0] - o.Readings[0].Offsets[0] })
	if s.Rhythm.Commits == 0 {
		return
	}
	var fetches, attempts, backlog recentChange
	for began := time.Now(); ; e.scope.Pause(time.Second) {
		if o.Readings = log.Readings(); o.HasAdvanced(0, e.faults.Clock.Start) {
			return
		}
		ctx, cancel := context.WithTimeout(e.Context(), e.settings.Scaled(10*time.Second))
		uncommitted, err := k.control.Reference.Uncommitted(ctx, name)
		s.HasMember = g.hasMember(ctx, name)
		cancel()
		if err != nil {
			e.Note("the commits of %q are not checked: %v", name, err)
			return
		}
		s.Lasted, s.Uncommitted = time.Since(began), int64(uncommitted)
		s.Grows = backlog.within(2*time.Second, uncommitted)
		s.Fetches = fetches.within(fetchGap, k.Requests(kmsg.Fetch.Int16()))
		s.Tries = attempts.within(s.Rhythm.Patience(), k.Requests(kmsg.OffsetCommit.Int16()))
		if finding := s.Finding(); finding != commits.Undecided {
			if finding != commits.Idle {
				g.report(name, log, s)
			}
			return
		}
	}
}

// report blames the client only if it is known to consume, or if a fresh busy client commits in its place.
func (g *groupCommits) report(name string, log *commits.Log, s commits.Silence) {
	e := g.env
	e.t.Helper()
	e.record.PreserveGoroutines()
	check := judge.Check{ID: "consumer/commits", Advisory: !e.faults.Strict}
	proof, advice := "the group's coordinator responds", commits.Hint
	switch {
	case s.Finding() == commits.Stopped:
	case slices.ContainsFunc(e.busy.All(), func(c *busy.Client) bool { return g.commitsWhenFresh(c, log, s.Rhythm) }):
		proof = "a fresh client commits"
	case s.HasMember:
		check.Advisory = true
		proof, advice = "", "the links cannot tell whether the case still consumes, so use a numbered topic to check its commits"
	default:
		return // The case has closed the consumer.
	}
	witness := log.Update
	if proof == "" {
		witness = nil
	}
	defer e.judge.WithWitness(proof, witness)()
	err := fmt.Errorf("group %q has committed nothing for %v, and is %d records behind; %v",
		name, time.Since(e.faults.Clock.Start).Round(time.Second), s.Uncommitted, s.Rhythm)
	privateEnv{e}.Conclude(check, commits.Claim, WithSymptom(Stall, &evidence.HintedError{Err: err, Hint: advice}))
}

// commitsWhenFresh replaces a busy client with a fresh one, and reports whether the group commits then.
func (g *groupCommits) commitsWhenFresh(c *busy.Client, log *commits.Log, rhythm commits.Rhythm) bool {
	e := g.env
	e.t.Helper()
	c.Retire(e.Context()) // A commit at its close says nothing.
	closed := time.Now()
	if log.Update(e.Context()) != nil || e.judge.Ask(c.Witness()).Outcome != verdict.Succeeded {
		return false
	}
	_, err := poll.Until(e.Context(), poll.Options{Budget: rhythm.Patience()}, func(context.Context) error {
		if o := (commits.Observation{Readings: log.Readings()}); !o.HasAdvanced(0, closed) {
			return errors.New("the group has not committed")
		}
		return nil
	})
	return err == nil
}

// recentChange follows a counter. Its first value counts as a change.
type recentChange struct {
	value int
	at    time.Time
}

// within notes the counter's value, and reports whether it has changed within a duration.
func (c *recentChange) within(d time.Duration, value int) bool {
	if c.at.IsZero() || value != c.value {
		c.value, c.at = value, time.Now()
	}
	return time.Since(c.at) < d
}

package explore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/episode"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/monitor"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/schedule"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

type limits struct {
	// until is a context whose end abandons the episode.
	until context.Context
	// patience multiplies the time for which the client may make no progress. Zero means 1.
	patience float64
	// firstUse excuses the goroutines that a library starts once for the whole process.
	firstUse bool
}

type failure struct {
	check   check.Check
	symptom evidence.Symptom
	// cause is equal for failures that look alike. detail has what differs between them, and may be empty.
	cause, detail string
	// result is that of the rule. It is nil for a check without one.
	result *check.Result
}

// isLeak reports whether the failure was found after Close.
func (f failure) isLeak() bool {
	return f.check.ID == check.GoroutinesReleased.ID || f.check.ID == check.ConnectionsReleased.ID
}

func (f failure) isForbiddenBy(plan schedule.Schedule) bool {
	return plan.Forbids == schedule.Word(f.check.ID)
}

func (f failure) key() string { return f.check.ID + ": " + f.cause }

type outcome struct {
	// plan has only the settings that the client has asked for.
	plan     schedule.Schedule
	failures []failure
	// unsupported is the constructor's error if the client cannot run this kind of episode.
	unsupported error
	// hit says that a fault took effect.
	hit bool
	// The evidence is kept only after a failure.
	history         *history.History
	log, goroutines string
}

// has reports whether the episode was judged and has a failure with this key.
func (o *outcome) has(key string) bool {
	return o != nil && slices.ContainsFunc(o.failures, func(f failure) bool { return f.key() == key })
}

var episodeIDs atomic.Int64

type run struct {
	*session
	limits
	id   int64
	plan schedule.Schedule
	name string
	ctx  context.Context
	end  context.CancelFunc
	// releaseSlot lets another episode start. It is called once the client is closed, or the episode has run for longer
	// than maxSlotTime.
	releaseSlot func()
	// began is the start on the responsiveTime clock.
	began   time.Duration
	topic   *sharedTopic
	setup   episode.Setup
	history *history.History
	log     clientLog
	// changed wakes the episode's goroutine, and progress is when the client last made progress.
	changed  chan struct{}
	progress atomic.Int64
	triggers triggers
	// hasForgotten says that a fault with [Fault.Forgets] has hit.
	hasForgotten atomic.Bool
	// steps counts the unfinished steps.
	steps atomic.Int64
	// constructorFailed says that a constructor has returned an error, and so nothing that could be closed.
	constructorFailed atomic.Bool
	// closing counts the pending Close calls on each path for which [run.holdFaults] holds the faults. A path's
	// persistent faults do not end while its count is positive.
	closing [schedule.Actors + 1]atomic.Int64

	paths   pathSet
	pending pendingCalls
	// released says that the client is known to have no goroutines left. Only the episode's goroutine uses it.
	released bool

	mu sync.Mutex
	// chosen has the value of each setting that the client has asked for.
	chosen  map[string]string
	outcome outcome
}

func (s *session) newRun(plan schedule.Schedule, l limits, releaseSlot func()) *run {
	r := &run{
		session: s, limits: l, id: episodeIDs.Add(1), plan: plan, name: plan.String(), releaseSlot: releaseSlot, began: s.responsiveNow(),
		changed: make(chan struct{}, 1), chosen: map[string]string{},
		history: history.New(history.Promises{Transactional: plan.Kind == schedule.Transactions, Ledgers: s.Ledgers}),
	}
	r.ctx, r.end = context.WithCancel(l.until)
	return r
}

// play runs the episode and returns its outcome, or nil if it was abandoned.
func (r *run) play() *outcome {
	defer r.releaseSlot()
	defer r.end()
	dedicated := false
	for _, step := range r.plan.Steps {
		f, _ := generator{requests: r.requests}.find(step.Action)
		dedicated = dedicated || f.Dedicated
		r.setup.Failover = r.setup.Failover || f.Failover
		r.setup.Silent = r.setup.Silent || f.Silent
		r.setup.Fatal = r.setup.Fatal || f.Fatal
	}
	use := Use{Kind: r.plan.Kind, Failover: r.setup.Failover, Dedicated: dedicated}
	// The topic outlives this episode, so it is not created with its context.
	topic, err := r.topics.acquire(r.session.ctx, use)
	if !r.must(err) {
		return nil
	}
	defer r.topics.release(r.session.ctx, use, topic)
	r.topic = topic
	r.setup.Topic = topic.Name()
	r.setup.Group = fmt.Sprint(baseName(topic.Name()), "-", r.id)
	r.setup.Defaults = r.plan.Defaults
	r.setup.Choose = r.choose
	if r.plan.Kind == schedule.Consumer {
		r.consume()
	} else {
		r.produce()
	}
	r.releaseSlot()
	return r.conclude()
}

func baseName(topic string) string { return topic[strings.LastIndexByte(topic, '/')+1:] }

func (r *run) conclude() *outcome {
	r.mu.Lock()
	abandoned := r.ctx.Err() != nil
	r.end()
	o, chosen := r.outcome, maps.Clone(r.chosen)
	r.mu.Unlock()
	paths := r.paths.all()
	for _, p := range paths {
		if r.released {
			p.close()
		} else {
			go r.invoke("Close", 0, noError(p.CloseRest)) //nolint:errcheck // The episode is over.
			r.park(p)
		}
	}
	if abandoned {
		return nil
	}
	o.plan = r.plan
	o.plan.Settings = slices.DeleteFunc(slices.Clone(r.plan.Settings), func(s schedule.Setting) bool { return chosen[s.Name] == "" })
	r.learned[r.plan.Kind].addEpisode(chosen, sentRequests(r.requests, paths))
	o.hit = r.triggers.fired.Load()
	if o.hit {
		r.hits.Add(1)
	}
	if len(o.failures) > 0 {
		o.history = r.history
		o.log = r.log.String()
	}
	return &o
}

// must reports whether err, an error of the harness, is nil. An error ends the session, unless the episode is over.
func (r *run) must(err error) bool {
	if err != nil && r.ctx.Err() == nil {
		r.abort(err)
		r.end()
	}
	return err == nil
}

func (r *run) choose(setting string, values []string) int {
	setting, words := schedule.Word(setting), make([]string, len(values))
	for i, v := range values {
		words[i] = schedule.Word(v)
	}
	r.learned[r.plan.Kind].addSetting(setting, words)
	index := 0
	if i := slices.IndexFunc(r.plan.Settings, func(s schedule.Setting) bool { return s.Name == setting }); i >= 0 {
		index = max(0, slices.Index(words, r.plan.Settings[i].Value)) // a replay reports an unknown value
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.chosen[setting] = words[index]
	return index
}

// fail records a failure, unless one with the same cause has been recorded, or its check is waived.
func (r *run) fail(f failure) {
	f.symptom = cmp.Or(f.symptom, f.check.Symptom, evidence.Violation)
	if r.history.IsWaived(f.check.ID) {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.outcome.has(f.key()) && r.ctx.Err() == nil {
		r.outcome.failures = append(r.outcome.failures, f)
	}
	r.wake()
}

func (r *run) broken() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.ctx.Err() != nil || r.outcome.unsupported != nil ||
		slices.ContainsFunc(r.outcome.failures, func(f failure) bool { return f.symptom == evidence.Panic || f.symptom == evidence.Stall })
}

// retry calls try, with growing pauses, until it succeeds, is unsupported or ctx ends.
func retry(ctx context.Context, try func() error) error {
	isUnsupported := func(err error) bool { return errors.Is(err, errors.ErrUnsupported) }
	return poll.Retry(ctx, poll.Backoff{First: 5 * time.Millisecond, Longest: 500 * time.Millisecond, IsFinal: isUnsupported}, try)
}

// create calls a constructor until it succeeds, as a restarting service does.
func (r *run) create(ctx context.Context, name string, who int, construct func() error) bool {
	err := retry(ctx, func() error {
		err := r.call(name, who, construct)
		if err != nil {
			r.constructorFailed.Store(true)
		}
		return err
	})
	if errors.Is(err, errors.ErrUnsupported) {
		r.mu.Lock()
		r.outcome.unsupported = err
		r.mu.Unlock()
	}
	return err == nil
}

func (r *run) applyRules(topic *check.Topic, stage check.Stage) {
	for _, result := range topic.Judge(stage) {
		cause := "records violate " + result.Check.ID
		r.fail(failure{check: result.Check, cause: cause, detail: result.Err().Error(), result: &result})
	}
}

// closeRest calls [Path.CloseRest] on all paths, and reports whether the calls have returned.
func (r *run) closeRest(c check.Check) bool {
	for _, p := range r.paths.all() {
		if p.CloseRest != nil {
			r.spawn(func() { _ = r.call("Close", 0, noError(p.CloseRest)) }) // a panic is recorded
		}
	}
	return r.finish(c, because("Close does not return"))
}

func (r *run) keepStacks(stacks []monitor.Stack) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, s := range stacks {
		r.outcome.goroutines += s.Text + "\n\n"
	}
}

const maxLog = 128 << 10

type clientLog struct {
	testenv.Log
	size atomic.Int64
}

func (l *clientLog) Write(p []byte) (int, error) {
	if before := l.size.Add(int64(len(p))) - int64(len(p)); before < maxLog {
		return l.Log.Write(p)
	}
	return len(p), nil
}

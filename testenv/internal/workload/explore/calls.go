package explore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"runtime/debug"
	"runtime/pprof"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/episode"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/monitor"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/schedule"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/panicking"
)

// call is a pending call of the client, or a pending callback.
type call struct {
	name     string
	callback bool
	who      int
	// seq is the Seq of its event.
	seq int
	// began is the start on the responsiveTime clock.
	began time.Duration
}

func (r *run) begin(name string, who int, callback bool) *call {
	c := &call{name: name, callback: callback, who: who, began: r.responsiveNow()}
	if callback {
		name = "the callback of " + name
	}
	c.seq = r.history.Append(history.Event{Kind: history.Called, Actor: who, Name: name})
	r.pending.add(c)
	return c
}

func (r *run) complete(c *call, err error) bool {
	r.history.Append(history.Event{Kind: history.Returned, Ref: c.seq, Text: text(err)})
	defer r.wake()
	return r.pending.remove(c)
}

func text(err error) string {
	if err == nil {
		return ""
	}
	return cmp.Or(err.Error(), "an error without text")
}

func (r *run) call(name string, who int, f func() error) error {
	c := r.begin(name, who, false)
	err := r.invoke(name, who, f)
	r.complete(c, err)
	return err
}

// cancelPatience is how long a call may outlast its context or its timeout. The longest faults last three times as long.
const cancelPatience = 500 * time.Millisecond

// callWith is [run.call] for a function that takes a context. With the promise Cancels, the call must end with ctx.
func (r *run) callWith(ctx context.Context, p episode.Promises, name string, who int, f func(context.Context) error) error {
	var ended atomic.Pointer[time.Duration]
	defer context.AfterFunc(ctx, func() { ended.Store(new(r.responsiveNow())) })()
	err := r.call(name, who, func() error { return f(ctx) })
	if at := ended.Load(); at != nil && p.Cancels {
		r.requirePrompt(name+" outlasts its context", *at)
	}
	return err
}

// requirePrompt fails a call that has just completed if it is well past due, a time on the responsiveTime clock.
func (r *run) requirePrompt(cause string, due time.Duration) {
	if limit := time.Duration(float64(cancelPatience) * r.scale); r.responsiveNow()-due > limit {
		r.fail(failure{check: check.CallsCancel, cause: cause, detail: fmt.Sprint("by more than ", limit)})
	}
}

// invoke runs the client call f with the episode's pprof labels, which new goroutines inherit. A panic fails the
// episode.
func (r *run) invoke(name string, who int, f func() error) (err error) {
	defer func() {
		if value := recover(); value != nil {
			at, _ := panicking.Where()
			err = &panicking.Client{Function: name, Value: value, At: at}
			r.keepStacks([]monitor.Stack{{Text: string(debug.Stack())}})
			r.fail(failure{check: check.CallsNoPanic, cause: fmt.Sprintf("%s panics at %s", name, at), detail: fmt.Sprint(value)})
		}
	}()
	labels := pprof.Labels(episodeLabel, strconv.FormatInt(r.id, 10), schedule.Label, r.name, callLabel, callOf(name, who))
	pprof.Do(r.ctx, labels, func(context.Context) { err = f() })
	return err
}

// callback returns the function that the client has to call exactly once. It passes the first outcome to then.
func (r *run) callback(name string, who int, then func(error)) func(error) {
	c := r.begin(name, who, true)
	var once sync.Once
	return func(err error) {
		once.Do(func() { then(err) })
		if !r.complete(c, err) {
			r.fail(failure{
				check:  check.CallsOnce,
				cause:  "the callback of " + name + " is called twice",
				detail: "the second time with: " + cmp.Or(text(err), "nil"),
			})
		}
	}
}

// stalled fails the episode because the client has made no progress. A call that has long been pending, if any, is
// reported as the cause instead.
func (r *run) stalled(c check.Check, cause string) { r.stalledFor(r.limit(), c, cause) }

func (r *run) stalledFor(limit time.Duration, c check.Check, cause string) {
	if r.broken() {
		return
	}
	suspect, stacks := r.pending.suspect(), stacksOf(r.id)
	r.keepStacks(stacks)
	f := failure{check: c, symptom: evidence.Stall, cause: cause, detail: fmt.Sprintf("no progress for %v on a responsive broker", limit)}
	switch {
	case suspect == nil || r.responsiveNow()-suspect.began < r.limit()/2:
		// A recent call is not the cause, because a retry loop keeps making new calls.
	case suspect.callback:
		f.check = check.CallsComplete
		f.cause = "the callback of " + suspect.name + " is never called"
	default:
		f.check = check.CallsComplete
		f.cause = suspect.name + " does not return"
		if closes := suspect.name == "Close" || suspect.name == "Run"; closes && r.plan.Kind == schedule.Consumer {
			f.check = check.ConsumerCloses
		} else if closes {
			f.check = check.ProducerCloses
		}
		runsSuspect := func(s monitor.Stack) bool {
			isInCall := strings.Contains(s.Text, panicking.FunctionName((*run).invoke)) // Its goroutines inherit the label.
			return isInCall && s.Label(callLabel) == callOf(suspect.name, suspect.who)
		}
		if i := slices.IndexFunc(stacks, runsSuspect); i >= 0 {
			f.cause += " from " + functionsOf(stacks[i])[0]
		}
	}
	r.fail(f)
}

// varying matches what differs between two occurrences of an error: numbers, and the names and addresses that have them.
var varying = regexp.MustCompile(`[^\s"(),=]*\d[^\s"(),]*|\bepisodes-\w+`)

// joined separates the parts of an error, such as those of several partitions.
var joined = regexp.MustCompile(`; |\n`)

// normalizeError returns an error's text without varying or repeated parts.
func normalizeError(err error) string {
	var kept string
	for i, part := range joined.Split(varying.ReplaceAllString(text(err), "#"), -1) {
		if i == 0 {
			kept = part
		} else if !strings.Contains(kept, part) {
			kept += "; " + part
		}
	}
	return fmt.Sprintf("%.160s", evidence.OneLine(kept))
}

// surfaced records an error that the client should have hidden.
func (r *run) surfaced(name string, err error) {
	if err != nil && !r.setup.Fatal && !errors.As(err, new(*panicking.Client)) {
		r.fail(failure{check: check.CallsErrorsHidden, cause: fmt.Sprintf("%s fails with %q", name, normalizeError(err))})
	}
}

// callOther makes the step's custom call, if the client offers it with the current settings.
func (r *run) callOther(others episode.Calls, step schedule.Step) {
	if call := others[step.Action]; call != nil {
		_ = r.call(step.Action, step.Who, noError(func() { call(r.ctx) })) // a panic is recorded
	}
}

func noError(f func()) func() error {
	return func() error {
		if f != nil {
			f()
		}
		return nil
	}
}

// pendingCalls holds an episode's incomplete calls, the oldest first.
type pendingCalls struct {
	mu    sync.Mutex
	calls []*call
}

func (p *pendingCalls) add(c *call) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.calls = append(p.calls, c)
}

func (p *pendingCalls) remove(c *call) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	i := slices.Index(p.calls, c)
	if i >= 0 {
		p.calls = slices.Delete(p.calls, i, i+1)
	}
	return i >= 0
}

// suspect returns the call that is most likely to hold up the others, or nil.
func (p *pendingCalls) suspect() *call {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.calls) == 0 {
		return nil
	}
	// A pending Close comes first, because it should have ended the other calls.
	if i := slices.IndexFunc(p.calls, func(c *call) bool { return c.name == "Close" }); i >= 0 {
		return p.calls[i]
	}
	return p.calls[max(0, slices.IndexFunc(p.calls, func(c *call) bool { return c.callback }))]
}

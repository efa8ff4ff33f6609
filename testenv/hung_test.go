package testenv

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/semaphore"

	"github.com/brokerfault/brokerfault/internal/testdouble"
)

// hangPlaces are the places where a call can block for a long time. Only one counts as a hung client call.
var hangPlaces = map[string]struct {
	hang       func(t *testing.T, wait func() bool)
	isOfClient bool
}{
	"in the client":           {func(t *testing.T, wait func() bool) { t.Helper(); assert.Condition(t, wait) }, true},
	"in the code of the test": {func(_ *testing.T, wait func() bool) { wait() }, false},
	"beside a goroutine of the client that it has started": {func(t *testing.T, wait func() bool) {
		t.Helper()
		go assert.Condition(t, wait)
		wait()
	}, false},
}

func sleepsLong() bool {
	time.Sleep(10 * time.Minute)
	return true
}

func assertNamesCall(t *testing.T, d *testdouble.T, want bool) {
	t.Helper()
	d.RequireVerdict(t, "not recovered")
	if want {
		assert.Contains(t, d.Attrs()["failed_checks"], "assert.Condition")
	} else {
		assert.NotContains(t, d.Attrs()["failed_checks"], "assert.Condition")
	}
}

func TestHungProbeNamesOnlyItsOwnCallOfTheClient(t *testing.T) {
	for name, c := range hangPlaces {
		for kind, wait := range map[string]func(*Env, Probe){
			"Recovers": func(e *Env, p Probe) { e.Recovers("it works", time.Minute, p) },
			"Within":   func(e *Env, p Probe) { e.Within("it works", time.Minute, p) },
			"Holds":    func(e *Env, p Probe) { e.Holds("it works", time.Minute, p) },
		} {
			t.Run(kind+" "+name, func(t *testing.T) {
				d := timedScenario(t, func(tb testing.TB) {
					e := New(tb, Case{Client: testify})
					e.Inject(harmless.Lasting())
					wait(e, func(context.Context) error { c.hang(t, sleepsLong); return nil })
				})
				assertNamesCall(t, d, c.isOfClient)
			})
		}
	}
}

func TestHungBusyClientNamesOnlyItsOwnCallOfTheClient(t *testing.T) {
	for name, c := range hangPlaces {
		t.Run(name, func(t *testing.T) {
			s := &simulated{outcome: func(_ context.Context, n int, _ time.Duration) error {
				if n == 1 {
					c.hang(t, sleepsLong)
				}
				return nil
			}}
			d := timedScenario(t, func(tb testing.TB) { New(tb, Case{Client: testify}).Busy(s.open).Survives(10*time.Second, s.fault()) })
			assertNamesCall(t, d, c.isOfClient)
		})
	}
}

func TestHungProbeIsNotBlamedForTheCallOfABusyClient(t *testing.T) {
	s := &simulated{outcome: func(context.Context, int, time.Duration) error {
		assert.Condition(t, sleepsLong)
		return nil
	}}
	d := timedScenario(t, func(tb testing.TB) {
		e := New(tb, Case{Client: testify})
		e.Busy(s.open)
		e.Inject(s.fault())
		e.Inject(harmless.Lasting())
		e.Within("it works", time.Minute, func(context.Context) error { sleepsLong(); return nil })
	})
	assertNamesCall(t, d, false)
}

func TestStallNamesTheCallsOfTheCaseWithTheirLines(t *testing.T) {
	const line = `hung_test\.go:\d+ \(testenv\.\S+\)`
	inLibrary := func(ctx context.Context) { _ = semaphore.NewWeighted(0).Acquire(ctx, 1) }
	stall := func(e *Env) { e.Within("it works", time.Minute, times) }
	for want, run := range map[string]func(*Env){
		`call: +a goroutine of env.Go waits in semaphore.\(\*Weighted\).Acquire, called at ` + line: func(e *Env) {
			e.Go(inLibrary)
			stall(e)
		},
		`call: +a goroutine waits in a receive from a channel at ` + line: func(e *Env) {
			released := make(chan struct{})
			context.AfterFunc(e.Context(), func() { close(released) })
			go func() { <-released }()
			stall(e)
		},
		`call: +the wait's function waits in time.Sleep, called at ` + line: func(e *Env) {
			e.Within("it works", time.Minute, func(context.Context) error { sleepsLong(); return nil })
		},
		`call: +when the time ran out, the wait's function was in semaphore.\S+, called at ` + line: func(e *Env) {
			e.Within("it works", time.Minute, func(ctx context.Context) error { inLibrary(ctx); return ctx.Err() })
		},
		`close it: .*; the closing of a client waits in time.Sleep, called at ` + line: func(e *Env) {
			e.CloseAtEnd("it", func() { sleepsLong() })
			stall(e)
		},
	} {
		d := timedScenario(t, func(tb testing.TB) {
			e := New(tb, Case{})
			e.Inject(harmless.Lasting())
			run(e)
		})
		assert.Regexp(t, want, d.Text())
		assert.LessOrEqual(t, strings.Count(d.Text(), "  call: "), 1, d.Text())
	}
}

func TestStallLeavesOutAWaitForAContext(t *testing.T) {
	for name, idle := range map[string]func(context.Context){
		"its own context": func(ctx context.Context) { <-ctx.Done() },
		"a derived one": func(ctx context.Context) {
			derived, cancel := context.WithCancel(ctx)
			defer cancel()
			<-derived.Done()
		},
		"that of a session": func(ctx context.Context) {
			session := new(http.Request).WithContext(ctx)
			<-session.Context().Done()
		},
	} {
		d := timedScenario(t, func(tb testing.TB) {
			e := New(tb, Case{})
			e.RunService(func(ctx context.Context) error {
				go idle(ctx)
				idle(ctx)
				return nil
			})
			e.Go(idle)
			e.Inject(harmless.Lasting())
			e.Within("it works", time.Minute, times)
		})
		d.RequireVerdict(t, "not recovered")
		assert.NotContains(t, d.Text(), "  call: ", name)
	}
}

func TestStallNamesAGoroutineThatIsBlockedInTheLibrary(t *testing.T) {
	const blocked = `call: a goroutine is blocked in the library, in a send on a channel at errgroup\.go:\d+ \(errgroup\.\(\*Group\)\.Go\)`
	library := Client{Module: "golang.org/x/sync", Symbol: errgroup.WithContext}
	for name, tt := range map[string]struct {
		client  Client
		run     func(full *errgroup.Group)
		isNamed bool
	}{
		"it runs only the library":    {library, func(g *errgroup.Group) { go g.Go(func() error { return nil }) }, true},
		"it is idle":                  {library, func(g *errgroup.Group) { go g.Wait() }, false}, //nolint:errcheck // It has no error.
		"the library is not a client": {testify, func(g *errgroup.Group) { go g.Go(func() error { return nil }) }, false},
	} {
		d := timedScenario(t, func(tb testing.TB) {
			e := New(tb, Case{Client: tt.client})
			var full errgroup.Group
			full.SetLimit(1)
			full.Go(func() error {
				<-e.Context().Done()
				return nil
			})
			tt.run(&full)
			e.Inject(harmless.Lasting())
			e.Within("it works", time.Minute, times)
		})
		text := strings.Join(strings.Fields(d.Text()), " ")
		if tt.isNamed {
			assert.Regexp(t, blocked, text, name)
		} else {
			assert.NotContains(t, text, "blocked in the library", name)
		}
	}
}

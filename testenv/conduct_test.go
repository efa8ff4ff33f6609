package testenv

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/testdouble"
	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/monitor/spintest"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/framing/framingtest"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
)

// requireCheck requires that a case has failed one check with the client at fault, or has passed if id is empty.
func requireCheck(t *testing.T, d *testdouble.T, id string) {
	t.Helper()
	if id == "" {
		d.RequireVerdict(t, "recovered")
		assert.False(t, d.Failed(), d.Text())
		return
	}
	d.RequireVerdict(t, "not recovered")
	assert.True(t, d.Failed())
	assert.Contains(t, d.Text(), "[check "+id+"]")
	assert.Equal(t, "client", d.Attrs()["at_fault"], d.Text())
}

func TestCloseThatHangsAtTheEndFailsTheCase(t *testing.T) {
	closesIn := func(d time.Duration) func(*Env) {
		return func(e *Env) { e.CloseAtEnd("the consumer", func() { time.Sleep(d) }) }
	}
	stopsIn := func(d time.Duration) func(*Env) {
		return func(e *Env) {
			e.RunService(func(ctx context.Context) error { <-ctx.Done(); time.Sleep(d); return nil })
		}
	}
	down := harmless
	down.endsUnhealed = true
	for name, tt := range map[string]struct {
		c     Case
		steps func(*Env)
		check string
	}{
		"Close hangs":         {steps: closesIn(10 * time.Minute), check: "client/closes"},
		"Close is slow":       {steps: closesIn(time.Minute)},
		"the service hangs":   {steps: stopsIn(time.Minute), check: "service/closes"},
		"the service is slow": {steps: stopsIn(25 * time.Second)},
		"no client is tested": {c: Case{Client: NoClient}, steps: closesIn(10 * time.Minute)},
		"Close is slow, and the broker stays down": {steps: func(e *Env) {
			closesIn(time.Minute)(e)
			e.Inject(down.Lasting())
		}},
		"a later Close ends it": {steps: func(e *Env) {
			closed := make(chan struct{})
			e.CloseAtEnd("the client", func() { close(closed) })
			e.CloseAtEnd("its consumer", func() { <-closed })
		}},
	} {
		t.Run(name, func(t *testing.T) {
			d := timedScenario(t, func(tb testing.TB) {
				e := New(tb, tt.c)
				e.Inject(harmless).Heal()
				tt.steps(e)
				e.Recovers("it works", time.Minute, succeeds)
			})
			requireCheck(t, d, tt.check)
		})
	}
}

func TestCloseThatHangsWhileANodeIsDownHasNoVerdict(t *testing.T) {
	down := harmless
	down.endsUnhealed = true
	d := timedScenario(t, func(tb testing.TB) {
		e := New(tb, Case{})
		e.CloseAtEnd("the consumer", func() { time.Sleep(10 * time.Minute) })
		e.Inject(down.Lasting())
		e.Recovers("it works", time.Minute, succeeds)
	})
	d.RequireVerdict(t, "environment")
	assert.Contains(t, d.Attrs()["reason"], "heal that fault")
}

func TestKnownHangOfCloseCanBeListed(t *testing.T) {
	d := timedScenario(t, func(tb testing.TB) {
		e := New(tb, Case{KnownBad: []Combination{{Check: "client/closes", Symptom: Stall, Open: "on purpose"}}})
		e.CloseAtEnd("the consumer", func() { time.Sleep(10 * time.Minute) })
		e.Inject(harmless).Heal()
		e.Recovers("it works", time.Minute, succeeds)
	})
	d.RequireVerdict(t, "not recovered")
	assert.True(t, d.Skipped() && !d.Failed(), d.Text())
}

// receive makes the tally of a case count messages that its client has received.
func receive(t *testing.T, e *Env, messages int) {
	decode := func(c *tally.Conn) (requests, responses tally.Reader) {
		c.DeliverRange(tally.Partition{}, 1, int64(messages))
		return nil, nil
	}
	framingtest.Through(t, e.leases.Tally().Tap(decode, link.Unchanged))
}

func TestRequestAfterTheFailureDoesNotChangeTheSide(t *testing.T) {
	const budget = 10 * time.Second
	for after, want := range map[time.Duration]string{budget - time.Second: "unknown", budget + 100*time.Millisecond: "client"} {
		d := timedScenario(t, func(tb testing.TB) {
			t := tb.(*testdouble.T).TB.(*testing.T) // Its clean-up runs on the virtual clock.
			e := New(tb, Case{})
			e.Witness("a fresh client works", succeeds)
			e.Go(func(ctx context.Context) { <-ctx.Done() }) // The failure takes its time to sample the stack of this goroutine.
			var conn *tally.Conn
			keep := func(c *tally.Conn) (requests, responses tally.Reader) { conn = c; return nil, nil }
			framingtest.Through(t, e.leases.Tally().Tap(keep, link.Unchanged))
			e.Inject(harmless).Heal()
			time.AfterFunc(after, func() { conn.Fail(tally.Kind{Name: "Produce"}, tally.Code{Name: "INVALID_RECORD", Final: true}) })
			e.Recovers("it works", budget, func(context.Context) error { return errors.New("no message") })
		})
		assert.Equal(t, want, d.Attrs()["at_fault"], d.Text())
	}
}

// callOften calls a dependency n times, at 100,000 calls a second.
func callOften(ctx context.Context, db *Dependency, n int) {
	for ; n > 0 && poll.Sleep(ctx, time.Millisecond); n -= 100 {
		for range 100 {
			_ = db.Call()
		}
	}
}

func TestBacklogAllowsOnlyTheRetriesOfMessagesThatAreSetAside(t *testing.T) {
	const backlog = 50_000
	loops := func(ctx context.Context, db *Dependency) { callOften(ctx, db, 4*backlog) }
	for name, tt := range map[string]struct {
		retry func(context.Context, *Dependency)
		// isRedelivered says that the client receives its backlog twice.
		isRedelivered bool
		check         string
	}{
		"a loop on the first message": {retry: loops, check: "retries/back-off"},
		"each message is nacked":      {retry: loops, isRedelivered: true},
		"each message is kept": {retry: func(ctx context.Context, db *Dependency) {
			callOften(ctx, db, backlog)
			poll.Sleep(ctx, 300*time.Millisecond)
			callOften(ctx, db, backlog)
		}},
		"each message has a timer": {retry: func(ctx context.Context, db *Dependency) {
			var retry func()
			retry = func() {
				if db.Call() != nil && ctx.Err() == nil {
					time.AfterFunc(100*time.Millisecond, retry)
				}
			}
			for i := range backlog / 10 {
				time.AfterFunc(time.Duration(i)*20*time.Microsecond, retry)
			}
		}},
	} {
		t.Run(name, func(t *testing.T) {
			d := timedScenario(t, func(tb testing.TB) {
				t := tb.(*testdouble.T).TB.(*testing.T) // Its clean-up runs on the virtual clock.
				e := New(tb, Case{})
				db := e.Dependency("the database")
				receive(t, e, backlog)
				e.Go(func(ctx context.Context) { tt.retry(ctx, db) })
				e.Inject(db.Down().For(2 * time.Second))
				if tt.isRedelivered {
					receive(t, e, backlog)
				}
				for range backlog {
					e.judge.NoteResult()
				}
				e.Recovers("it works", time.Minute, succeeds)
			})
			requireCheck(t, d, tt.check)
		})
	}
}

func TestRedeliveredBatchesAllowRetriesForEachOfTheirMessages(t *testing.T) {
	const batches, backlog = 50, 50_000
	d := timedScenario(t, func(tb testing.TB) {
		t := tb.(*testdouble.T).TB.(*testing.T) // Its clean-up runs on the virtual clock.
		e := New(tb, Case{})
		db := e.Dependency("the database")
		e.Go(func(ctx context.Context) { callOften(ctx, db, 4*backlog) })
		e.Inject(db.Down().For(2 * time.Second))
		deliverTwice := func(c *tally.Conn) (requests, responses tally.Reader) {
			source := tally.Source{Group: "billing", Topic: "orders"}
			for n := range int64(2 * batches) {
				c.Push(source, n%batches)
			}
			c.Acknowledge(source, 0, batches-1)
			return nil, nil
		}
		framingtest.Through(t, e.leases.Tally().Tap(deliverTwice, link.Unchanged))
		for range backlog {
			e.judge.NoteResult()
		}
		e.Recovers("it works", time.Minute, succeeds)
	})
	requireCheck(t, d, "")
}

func TestDependencyMustBeRetriedWithAPause(t *testing.T) {
	for name, tt := range map[string]struct {
		workers, batch int
		pause          time.Duration
		check          string
	}{
		"no pause":                     {workers: 1, batch: 1_000, pause: time.Millisecond, check: "retries/back-off"},
		"no pause, and slow logging":   {workers: 1, batch: 50, pause: time.Millisecond, check: "retries/back-off"},
		"a short pause":                {workers: 1, batch: 1, pause: 10 * time.Millisecond},
		"a large batch before a pause": {workers: 1, batch: 5_000, pause: 10 * time.Millisecond},
		"a pool":                       {workers: 100, batch: 1, pause: 10 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			// The virtual clock only advances in a sleep, so a millisecond stands for the time that the calls take.
			d := timedScenario(t, func(tb testing.TB) {
				e := New(tb, Case{})
				db := e.Dependency("the database")
				for worker := range tt.workers {
					e.Go(func(ctx context.Context) {
						time.Sleep(time.Duration(worker) * tt.pause / time.Duration(tt.workers))
						for poll.Sleep(ctx, tt.pause) {
							for range tt.batch {
								_ = db.Call()
							}
						}
					})
				}
				e.Inject(db.Down().For(2 * time.Second))
				e.Recovers("it works", time.Minute, succeeds)
			})
			requireCheck(t, d, tt.check)
		})
	}
}

func TestRetryStormOfACaseIsJudgedAgainFromItsEvidence(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("TMPDIR", dir)
	t.Setenv("BROKERFAULT_KEEP", "1")
	timedScenario(t, func(tb testing.TB) {
		tb.(*testdouble.T).Artifacts = filepath.Join(dir, "artifacts") // With -artifacts too, the evidence is below dir.
		require.NoError(tb, os.Mkdir(filepath.Join(dir, "artifacts"), 0o700))
		e := New(tb, Case{})
		db := e.Dependency("the database")
		e.Go(func(ctx context.Context) { callOften(ctx, db, 200_000) })
		e.Inject(db.Down().For(2 * time.Second))
		e.Recovers("it works", time.Minute, succeeds)
	})
	files, err := filepath.Glob(filepath.Join(dir, "*", history.FileName))
	require.NoError(t, err)
	require.Len(t, files, 1)
	saved, err := os.ReadFile(files[0])
	require.NoError(t, err)
	h, err := history.Load(bytes.NewReader(saved))
	require.NoError(t, err)
	all, err := check.Rejudge(h)
	require.NoError(t, err)
	require.Len(t, all, 1)
	require.ErrorContains(t, all[0].Again.Err(), "the database is down: ")
	assert.False(t, all[0].Changed())
}

// ofSpintest is a case whose client library is package spintest.
var ofSpintest = Case{Client: Client{Module: spintest.Module, Symbol: (*spintest.Buffer).Close}}

// duringCut runs a case whose client loses its connection, and calls steps during the cut.
func duringCut(t *testing.T, before func(*Env), steps func(*Env)) *testdouble.T {
	d, _ := scenario(t, func(tb testing.TB) {
		e := New(tb, ofSpintest)
		b := echoBroker(t, e, "one")
		connected(t, b, "one")
		before(e)
		call := roundTrip(b.nodes.Links()["one/client"])
		cut := e.Inject(b.Cut())
		steps(e)
		cut.Heal()
		e.Recovers("it works", time.Minute, call)
	})
	return d
}

// A busy machine slows a real loop down to any rate, so the test adds the attempts to the counts of the links.
func TestBrokerMustBeRetriedWithAPause(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		perSecond link.Clients
		workers   int
		check     string
	}{
		"dials without a pause":    {perSecond: link.Clients{FailedDials: 4_000}, check: "retries/back-off"},
		"resets without a pause":   {perSecond: link.Clients{Lost: 4_000}, check: "retries/back-off"},
		"requests without a pause": {perSecond: link.Clients{Errors: 2_000}, check: "retries/back-off"},
		"a pause of 10 ms":         {perSecond: link.Clients{Lost: 900, Errors: 200}},
		"a pool with that pause":   {perSecond: link.Clients{Lost: 4_000}, workers: 20},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			startPool := func(e *Env) {
				for range tt.workers {
					e.Go(func(ctx context.Context) { <-ctx.Done() })
				}
			}
			d := duringCut(t, startPool, func(e *Env) {
				cut := e.faults.Latest()
				read := cut.Read
				cut.Read = func() lifecycle.Reading {
					r := read()
					for range time.Since(cut.Began) / time.Second {
						r.All = r.All.Plus(tt.perSecond)
					}
					return r
				}
				e.scope.Pause(3 * time.Second)
			})
			requireCheck(t, d, tt.check)
		})
	}
}

// A busy machine decides only whether a real loop fails or has no verdict.
func TestRealLoopNeverPasses(t *testing.T) {
	d, _ := scenario(t, func(tb testing.TB) {
		e := New(tb, Case{})
		b := echoBroker(t, e, "one")
		connected(t, b, "one")
		call := roundTrip(b.nodes.Links()["one/client"])
		cut := e.Inject(b.Cut())
		e.Go(func(ctx context.Context) {
			for ctx.Err() == nil && call(ctx) != nil {
				continue
			}
		})
		cut.Last(2 * time.Second)
		cut.Heal()
		e.Recovers("it works", time.Minute, call)
	})
	assert.True(t, d.Failed(), d.Text())
	assert.Contains(t, d.Attrs()["reason"], "retries")
}

func TestClientsMustNotPileUp(t *testing.T) {
	t.Parallel()
	const errorsInCut = 5
	for name, tt := range map[string]struct {
		closesFormer, isPool bool
		check                string
	}{
		"it abandons a client at each error": {check: "resources/bounded"},
		"it closes the former client":        {closesFormer: true},
		"its pool grows":                     {isPool: true},
	} {
		t.Run(name, func(t *testing.T) {
			var current *spintest.Client
			open := func(e *Env) {
				current = spintest.Open()
				t.Cleanup(current.Close)
				if tt.isPool {
					e.CloseAtEnd("a client of the pool", current.Close)
				}
			}
			d := duringCut(t, func(e *Env) {
				open(e)
				e.CloseAtEnd("the client", func() {
					current.Close()
					e.settings.Scale = 0.01 // This shortens the wait for the goroutines that are left.
				})
			}, func(e *Env) {
				for range errorsInCut {
					if tt.closesFormer {
						current.Close()
					}
					open(e)
				}
			})
			requireCheck(t, d, tt.check)
		})
	}
}

// A program has no goroutines in this process, and neither has a function whose library the case does not name.
func TestConnectionsOfAServiceMustNotPileUp(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		outages int
		// connections returns how many the service has after a number of outages.
		connections func(outages int) int
		check       string
	}{
		"one more after each outage": {8, func(n int) int { return 1 + n }, "resources/bounded"},
		"many after one outage":      {1, func(n int) int { return 1 + 40*n }, "resources/bounded"},
		"a pool that fills up":       {8, func(n int) int { return min(1+2*n, 8) }, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d, _ := scenario(t, func(tb testing.TB) {
				e := New(tb, Case{})
				b := echoBroker(t, e, "one")
				e.RunService(func(ctx context.Context) error { <-ctx.Done(); return nil })
				connected(t, b, "one")
				for outage := range tt.outages {
					e.Inject(b.Cut()).Heal()
					for range tt.connections(outage + 1) {
						connected(t, b, "one")
					}
				}
				e.Recovers("it works", time.Minute, roundTrip(b.nodes.Links()["one/client"]))
				e.judge.AtEnd(func() { e.settings.Scale = 0.01 }) // This shortens the wait for the connections to end.
			})
			requireCheck(t, d, tt.check)
		})
	}
}

func TestServiceMustNotSpin(t *testing.T) {
	tier.Harness(t) // It keeps a CPU busy for 15 s.
	for name, tt := range map[string]struct {
		handles, spinsOnlyAtEnd bool
		check                   string
	}{
		"a goroutine spins":                  {check: "goroutines/no-busy-loop"},
		"a handler computes":                 {handles: true},
		"a loop spins after a deferred call": {spinsOnlyAtEnd: true},
	} {
		t.Run(name, func(t *testing.T) {
			var turns atomic.Int64
			d := duringCut(t, func(*Env) {}, func(e *Env) {
				start := make(chan struct{})
				e.Go(func(ctx context.Context) {
					<-start
					for ctx.Err() == nil {
						if turns.Add(1)%1_000_000 == 0 && tt.handles {
							e.judge.NoteWork()
						}
					}
				})
				if tt.spinsOnlyAtEnd {
					e.judge.AtEnd(func() { close(start); e.scope.Pause(3 * time.Second) })
					return
				}
				close(start)
				e.scope.Pause(4 * time.Second)
			})
			requireCheck(t, d, tt.check)
		})
	}
}

func TestHandlerMustNotSpinBetweenMessages(t *testing.T) {
	tier.Harness(t) // It keeps a CPU busy for 15 s.
	for name, tt := range map[string]struct {
		waits bool
		check string
	}{
		"it spins":                     {check: "goroutines/no-busy-loop"},
		"it computes for each message": {waits: true},
	} {
		t.Run(name, func(t *testing.T) {
			var turns atomic.Int64
			d := duringCut(t, func(*Env) {}, func(e *Env) {
				e.RunService(func(ctx context.Context) error {
					for ctx.Err() == nil {
						switch {
						case turns.Add(1)%1_000_000 != 0:
						case !e.judge.WantsQuiet(): // The feed has a further message.
							e.judge.NoteWork()
						case tt.waits:
							<-ctx.Done()
						}
					}
					return nil
				})
				e.scope.Pause(4 * time.Second)
			})
			requireCheck(t, d, tt.check)
		})
	}
}

func TestPanicInAGoroutineOfTheCaseGetsAVerdict(t *testing.T) {
	stalls := func(context.Context) error { return errors.New("no message") }
	for name, tt := range map[string]struct {
		after time.Duration
		probe Probe
	}{
		"before the fault":   {0, succeeds},
		"during a wait":      {time.Minute, stalls},
		"no wait notices it": {1500 * time.Millisecond, succeeds},
		"when the test ends": {time.Hour, succeeds},
	} {
		t.Run(name, func(t *testing.T) {
			d := timedScenario(t, func(tb testing.TB) {
				e := New(tb, Case{})
				e.Go(func(ctx context.Context) {
					poll.Sleep(ctx, tt.after)
					panic("the handler panics")
				})
				time.Sleep(time.Second)
				e.Inject(harmless.For(time.Second))
				e.Recovers("it works", 10*time.Minute, tt.probe)
			})
			d.RequireVerdict(t, "not recovered")
			assert.Equal(t, "panic", d.Attrs()["reason_kind"])
			assert.Regexp(t, `the function of env.Go panicked at conduct_test.go:\d+: the handler panics`, d.Attrs()["reason"])
		})
	}
}

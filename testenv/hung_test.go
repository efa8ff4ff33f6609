package testenv

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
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

func assertNamesCall(t *testing.T, d *double, want bool) {
	t.Helper()
	d.requireVerdict(t, "not recovered")
	if want {
		assert.Contains(t, d.attrs["failed_checks"], "assert.Condition")
	} else {
		assert.NotContains(t, d.attrs["failed_checks"], "assert.Condition")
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

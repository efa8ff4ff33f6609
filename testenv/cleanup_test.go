package testenv

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/panicking"
)

// A client may be deaf to its context (pulsar-client-go v0.11.1 inside Send).
func TestHungProbeIsToldAndLeftBehind(t *testing.T) {
	closed := false
	var took time.Duration
	d := timedScenario(t, func(tb testing.TB) {
		began := time.Now()
		tb.Cleanup(func() { took = time.Since(began) })
		e := New(tb, Case{})
		e.CloseAtEnd("the client", func() { closed = true })
		e.Inject(harmless).Heal()
		e.Recovers("it sends", short, func(context.Context) error {
			time.Sleep(time.Minute)
			return nil
		})
	})
	require.Less(t, took, 5*time.Second)
	require.True(t, d.Failed())
	d.requireVerdict(t, "not recovered")
	require.Contains(t, d.attrs["reason"], "did not return")
	require.True(t, closed, "the clean-up went on")
}

func TestFaultsAreHealedInReverseOrderAfterAFailure(t *testing.T) {
	var healed []string
	fault := func(name string, err error) Fault {
		return Fault{Name: name, Apply: succeeds, Bites: succeeds, Heal: func(context.Context) error {
			healed = append(healed, name)
			return err
		}}
	}
	d, _ := scenario(t, func(tb testing.TB) {
		e := New(tb, Case{})
		e.CloseAtEnd("the client", func() { healed = append(healed, "closed") })
		e.Inject(fault("first", nil))
		e.Inject(fault("healed already", nil)).Heal()
		e.Inject(fault("second", errors.New("the broker is away")))
		half := fault("half applied", nil)
		half.Apply = times
		e.Inject(half)
	})
	require.True(t, d.Failed())
	d.requireVerdict(t, "environment")
	require.Equal(t, []string{"healed already", "half applied", "second", "first", "closed"}, healed)
	require.Contains(t, d.text(), "heal second")
	require.Contains(t, d.text(), "the broker is away")
}

func TestSecondHealDoesNothing(t *testing.T) {
	healed := 0
	scenario(t, func(tb testing.TB) {
		f := harmless
		f.Heal = func(context.Context) error { healed++; return nil }
		i := New(tb, Case{}).Inject(f)
		i.Heal()
		i.Heal()
	})
	require.Equal(t, 1, healed)
}

func TestPanicLeavesTimelineAndVerdict(t *testing.T) {
	ended := make(chan struct{})
	healed := false
	d, panicked := scenario(t, func(tb testing.TB) {
		e := New(tb, Case{})
		e.Go(func(ctx context.Context) {
			<-ctx.Done()
			close(ended)
		})
		f := harmless
		f.Heal = func(context.Context) error { healed = true; return nil }
		e.Inject(f)
		panic("index out of range")
	})
	require.Equal(t, "index out of range", panicked)
	require.True(t, healed)
	<-ended
	d.requireVerdict(t, "not recovered")
	require.Regexp(t, `^the test panicked at cleanup_test\.go:\d+$`, d.attrs["reason"])
	require.Contains(t, d.text(), "the quota is exceeded: took effect")
}

// It must not be taken for the recovery that came before it.
func TestPanicAfterARecoveryIsNone(t *testing.T) {
	d, panicked := scenario(t, func(tb testing.TB) {
		e := New(tb, Case{})
		e.Inject(harmless).Heal()
		e.Recovers("it sends", 5*time.Second, succeeds)
		index := func() map[string]int { return nil }
		index()["x"] = 1
	})
	require.NotNil(t, panicked)
	d.requireVerdict(t, "not recovered")
	require.Regexp(t, `^the test panicked at cleanup_test\.go:\d+$`, d.attrs["reason"])
}

func TestNeitherAFailureNorARecoveredPanicIsAPanic(t *testing.T) {
	d, _ := scenario(t, func(tb testing.TB) {
		e := New(tb, Case{})
		func() {
			defer func() { _ = recover() }()
			panic("the client's own business")
		}()
		e.Inject(harmless).Heal()
		e.Recovers("it sends", 5*time.Second, succeeds)
	})
	d.requireVerdict(t, "recovered")
	d, _ = scenario(t, func(tb testing.TB) {
		New(tb, Case{}).Inject(harmless).Heal()
		tb.FailNow()
	})
	require.Equal(t, "an assertion of the test failed", d.attrs["reason"])
}

func TestPanicOfAProbeIsAnError(t *testing.T) {
	d, panicked := scenario(t, func(tb testing.TB) {
		e := New(tb, Case{})
		e.Inject(harmless).Heal()
		e.Recovers("it sends", time.Second, func(context.Context) error { panic("nil map") })
	})
	require.Nil(t, panicked)
	d.requireVerdict(t, "not recovered")
	require.Regexp(t, `^it sends: it panicked at cleanup_test\.go:\d+: nil map$`, d.attrs["reason"])
	require.NotContains(t, d.attrs["reason"], "goroutine")
	require.Contains(t, d.text(), "TestPanicOfAProbeIsAnError", "the stack")
}

func TestPanicOfTheClientIsItsFaultAlsoBeforeAFault(t *testing.T) {
	for name, faults := range map[string]int{"before": 0, "after": 1} {
		t.Run(name, func(t *testing.T) {
			d, _ := scenario(t, func(tb testing.TB) {
				e := New(tb, Case{})
				for range faults {
					e.Inject(harmless).Heal()
				}
				e.Within("it sends", time.Second, func(context.Context) error {
					return Permanent(&panicking.Client{Function: "Send", Value: "no more", At: "bus.go:34"})
				})
			})
			d.requireVerdict(t, "not recovered")
			require.Equal(t, "client", d.attrs["at_fault"])
			require.Equal(t, "it sends: Send panicked at bus.go:34: no more: the client is at fault", d.attrs["reason"])
		})
	}
}

func TestPanicOfTheClientsOwnCloseIsItsFault(t *testing.T) {
	d, _ := scenario(t, func(tb testing.TB) {
		e := New(tb, Case{})
		e.CloseAtEnd("the bus", func() { panic(&panicking.Client{Function: "Close", Value: "closed twice", At: "bus.go:34"}) })
		e.Inject(harmless).Heal()
		e.Recovers("it sends", 5*time.Second, succeeds)
	})
	d.requireVerdict(t, "not recovered")
	require.Equal(t, "client", d.attrs["at_fault"])
	require.Equal(t, "close the bus: Close panicked at bus.go:34: closed twice: the client is at fault", d.attrs["reason"])
}

func TestPanicOfACloseOrAHealFailsTheTest(t *testing.T) {
	for what, add := range map[string]func(e *Env){
		"close the bus": func(e *Env) { e.CloseAtEnd("the bus", func() { panic("closed twice") }) },
		"heal the lock": func(e *Env) {
			lock := harmless
			lock.Name, lock.Heal = "the lock", func(context.Context) error { panic("closed twice") }
			e.Inject(lock.Lasting())
		},
	} {
		d, panicked := scenario(t, func(tb testing.TB) {
			e := New(tb, Case{})
			e.Inject(harmless).Heal()
			add(e)
			e.Recovers("it sends", 5*time.Second, succeeds)
		})
		require.Nil(t, panicked)
		d.requireVerdict(t, "not recovered")
		require.Regexp(t, "^"+what+`: it panicked at cleanup_test\.go:\d+: closed twice$`, d.attrs["reason"])
	}
}

// A fresh client of a release with a fault may do what is claimed, and hang in its close (franz-go v1.21.2).
func TestWitnessIsClosedAfterItHasBlamedTheClient(t *testing.T) {
	var closed string
	d := timedScenario(t, func(tb testing.TB) {
		e := New(tb, Case{})
		e.Witness("a fresh client sends", func(context.Context) error {
			e.CloseAtEnd("the witness", func() { closed = string(e.judge.Outcome().AtFault) })
			return nil
		})
		e.Inject(harmless).Heal()
		e.Recovers("it sends", short, func(context.Context) error { return errors.New("dead") })
	})
	require.Equal(t, "client", closed)
	require.Equal(t, "client", d.attrs["at_fault"])
}

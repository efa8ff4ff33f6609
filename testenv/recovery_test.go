package testenv

import (
	"context"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/testdouble"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/judge"
)

// roundTrip returns a probe that opens a new connection for each call.
func roundTrip(l *link.Link) Probe {
	return func(context.Context) error {
		conn, err := net.Dial("tcp", l.Address())
		if err != nil {
			return err
		}
		defer conn.Close()
		return echoes(conn)
	}
}

// afterCut runs the end of a case whose client has lost its connection.
func afterCut(t *testing.T, end func(e *Env, cut *Injected, call Probe)) *testdouble.T {
	d, _ := scenario(t, func(tb testing.TB) {
		e := New(tb, Case{})
		b := echoBroker(t, e, "one")
		connected(t, b, "one")
		end(e, e.Inject(b.Cut()), roundTrip(b.nodes.Links()["one/client"]))
	})
	return d
}

func TestRecoveryNeedsAnExchangeAfterTheFault(t *testing.T) {
	t.Parallel()
	const short = time.Second
	for name, tt := range map[string]struct {
		end        func(e *Env, call Probe)
		isUnproven bool
	}{
		"a round trip": {end: func(e *Env, call Probe) { e.Recovers("it works", time.Minute, call) }},
		"an error, and then a round trip": {end: func(e *Env, call Probe) {
			e.Recovers("the call returns", time.Minute, isReady)
			e.Recovers("it works", time.Minute, call)
		}},
		"only Close, as declared": {end: func(e *Env, _ Probe) {
			e.MaySkip("fault/recovery-seen")
			e.Within("it closes", time.Minute, isReady)
		}},
		"no traffic": {isUnproven: true, end: func(e *Env, _ Probe) { e.Recovers("it works", short, isReady) }},
		"the traffic of a witness": {isUnproven: true, end: func(e *Env, call Probe) {
			e.Recovers("it works", short, isReady)
			e.judge.Ask(&judge.Witness{Probe: call})
		}},
		"traffic only after the next fault": {isUnproven: true, end: func(e *Env, call Probe) {
			e.Recovers("it works", short, isReady)
			e.Inject(firstBroker(e).Cut()).Heal()
			e.Recovers("it works", time.Minute, call)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := afterCut(t, func(e *Env, cut *Injected, call Probe) {
				cut.Heal()
				tt.end(e, call)
			})
			assert.Equal(t, tt.isUnproven, d.Failed(), d.Text())
			assert.Equal(t, tt.isUnproven, d.Attrs()["reason_kind"] == string(evidence.RecoveryNotSeen), d.Text())
		})
	}
}

func TestCaseThatEndsDuringItsFaultNeedsNoTrafficAndHasNoControl(t *testing.T) {
	d := afterCut(t, func(e *Env, _ *Injected, _ Probe) { e.Within("it closes", time.Minute, isReady) })
	d.RequireVerdict(t, "recovered")
	assert.Empty(t, d.Attrs()["warnings"])
	assert.NotContains(t, d.Attrs()["details"], "faults_ended")
}

func TestControlKeepsTheBrokerFromTheClientAfterTheLastFault(t *testing.T) {
	key, value, _ := strings.Cut(evidence.LockOuts{"": {"double": 2}}.Variable(), "=")
	t.Setenv(key, value)
	d := afterCut(t, func(e *Env, cut *Injected, call Probe) {
		cut.Heal()
		e.Recovers("it works after the first", time.Minute, call)
		e.Inject(firstBroker(e).Cut()).Heal()
		e.Recovers("it works after the last", time.Second, call)
	})
	d.RequireVerdict(t, "not recovered")
	assert.Equal(t, "it works after the last", d.Attrs()["failed_wait"])
	assert.Contains(t, d.Attrs()["details"], `"faults_ended":2`)
}

func TestClientIsBlamedOnlyIfItCouldHaveSucceeded(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		fault   func(*Broker) Fault
		atFault string
	}{
		"a cut that is over": {func(b *Broker) Fault { return b.Cut().For(time.Millisecond) }, "client"},
		"silent connections": {(*Broker).SilenceConnections, "client"},
		"a lasting cut":      {func(b *Broker) Fault { return b.Cut().Lasting() }, "unknown"},
		"a lasting throttle": {func(b *Broker) Fault { return b.Throttle(1000).Lasting() }, "unknown"},
	} {
		d, _ := scenario(t, func(tb testing.TB) {
			e := New(tb, Case{})
			b := echoBroker(t, e, "one")
			connected(t, b, "one")
			e.Inject(tt.fault(b))
			e.Witness("a fresh client works", succeeds)
			hooks.Of(e).Judge.WithWitness("the reference client works", isReady)
			e.Check("it works", func(context.Context) error { return WithSymptom(Stall, errRejected) })
		})
		assert.Equal(t, tt.atFault, d.Attrs()["at_fault"], "%s: %s", name, d.Text())
	}
}

func TestBusyClientThatTheCaseNeverAsksAboutHasToWorkAgain(t *testing.T) {
	hangs := func(ctx context.Context, _ time.Duration) error { <-ctx.Done(); return nil }
	fails := func(context.Context, time.Duration) error { return errRejected }
	isLate := func(_ context.Context, since time.Duration) error { return rejectedIf(since < 40*time.Second) }
	for name, tt := range map[string]struct {
		call    func(ctx context.Context, sinceFault time.Duration) error
		healed  bool
		verdict string
	}{
		"it hangs":                  {hangs, true, "not recovered"},
		"it hangs during the fault": {hangs, false, "not recovered"},
		"it fails":                  {fails, true, "environment"},
		"it fails during the fault": {fails, false, "recovered"},
		"it recovers late":          {isLate, true, "recovered"},
	} {
		s := &simulated{outcome: func(ctx context.Context, client int, since time.Duration) error {
			if client > 1 {
				return nil
			}
			return tt.call(ctx, since)
		}}
		d := timedScenario(t, func(tb testing.TB) {
			e, f := New(tb, Case{}), s.fault()
			f.Heal = isReady
			e.Busy(s.open)
			if injected := e.Inject(f); tt.healed {
				injected.Heal()
			}
			e.Check("something else holds", isReady)
		})
		require.Equal(t, tt.verdict, d.Attrs()["verdict"], "%s: %s", name, d.Text())
	}
}

func TestReferenceClientNeverNamesTheClient(t *testing.T) {
	for _, symptom := range []Symptom{Stall, Loss, Duplicates, Order, Violation} {
		for side, reference := range map[string]Probe{"unknown": succeeds, "broker": NoRetry(times)} {
			d := timedScenario(t, func(tb testing.TB) {
				e := New(tb, Case{})
				e.Inject(harmless.Lasting())
				hooks.Of(e).Judge.WithWitness("the reference client works", reference)
				e.Check("it works", func(context.Context) error { return WithSymptom(symptom, errRejected) })
			})
			assert.Equal(t, side, d.Attrs()["at_fault"], "%s: %s", symptom, d.Text())
		}
	}
}

package testenv

import (
	"context"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestBrokerIsSharedUntilItIsHarmed(t *testing.T) {
	shares, nothing := Case{Shares: true}, func(*Env, *Broker) {}
	for name, test := range map[string]struct {
		first  func(e *Env, b *Broker)
		next   Case
		spec   string
		reused bool
	}{
		"unharmed":                       {nothing, shares, "", true},
		"for a Concurrent case":          {nothing, Case{Concurrent: true}, "", true},
		"for a case that does not share": {nothing, Case{}, "", false},
		"for another spec":               {nothing, shares, "other", false},
		"killed and healed":              {func(e *Env, b *Broker) { e.Inject(b.Kill()).Heal() }, shares, "", true},
		"not run":                        {func(e *Env, _ *Broker) { e.Unsupported("no such feature") }, shares, "", true},
		"left killed":                    {func(e *Env, b *Broker) { e.Inject(b.Kill().Lasting()) }, shares, "", false},
		"unresponsive":                   {func(e *Env, b *Broker) { _ = b.nodes.Processes()[0].Kill(e.Context()) }, shares, "", false},
		"possibly at fault":              {func(e *Env, _ *Broker) { e.t.FailNow() }, shares, "", false},
		"with a client left connected": {func(e *Env, b *Broker) {
			for _, l := range b.nodes.Links() {
				conn, err := new(net.Dialer).DialContext(e.Context(), "tcp", l.Address())
				require.NoError(e.t, err)
				t.Cleanup(func() { _ = conn.Close() })
			}
			e.Within("the link has accepted it", time.Minute, responds(b))
		}, shares, "", false},
		"reconfigured": {func(e *Env, b *Broker) {
			f := b.RestartWith(Change{})
			f.Apply, f.Bites = succeeds, succeeds
			e.Inject(f)
		}, shares, "", false},
	} {
		t.Run(name, func(t *testing.T) {
			rt := newEchoRuntime(t)
			scenario(t, func(tb testing.TB) {
				e := New(tb, shares)
				b := rt.start(e, "")
				e.Inject(b.Cut()).Heal()
				test.first(e, b)
				e.Recovers("the client recovers", time.Minute, succeeds)
			})
			d, _ := scenario(t, func(tb testing.TB) {
				e := New(tb, test.next)
				b := rt.start(e, test.spec)
				e.Inject(b.Cut()).Heal()
				e.Recovers("the broker responds", time.Minute, responds(b))
			})
			d.requireVerdict(t, "recovered")
			require.Equal(t, test.reused, rt.placed.Load() == 1)
		})
	}
}

func TestFailedConcurrentCasesNeitherProbeNorRetireTheCluster(t *testing.T) {
	const cases = 60
	rt := newEchoRuntime(t)
	for round := 1; round <= 2; round++ {
		var all, started sync.WaitGroup
		started.Add(cases)
		for range cases {
			all.Go(func() {
				d, _ := scenario(t, func(tb testing.TB) {
					e := New(tb, Case{Concurrent: true})
					b := rt.start(e, "")
					started.Done()
					started.Wait()
					e.Check("the faults of others have no effect", responds(b))
					e.Inject(b.Cut())
					tb.FailNow()
				})
				assert.Equal(t, "not recovered", d.attrs["verdict"], d.text())
			})
		}
		all.Wait()
		require.EqualValues(t, 1, rt.placed.Load())
		require.EqualValues(t, round, rt.probed.Load())
	}
}

// stopIdleBrokers stops what earlier tests have left for later ones.
func stopIdleBrokers(t *testing.T) {
	t.Helper()
	for _, c := range processScheduler.Drain() {
		require.NoError(t, c.Stop(t.Context()))
	}
}

// What is not closed would talk to the broker beside a later test.
func TestBrokerIsNobodysWhileSomethingOfTheTestIsLeftBehind(t *testing.T) {
	t.Parallel()
	for name, leave := range map[string]func(e *Env, until <-chan struct{}){
		"nothing":     func(*Env, <-chan struct{}) {},
		"a client":    func(e *Env, until <-chan struct{}) { e.CloseAtEnd("the client", func() { <-until }) },
		"a goroutine": func(e *Env, until <-chan struct{}) { e.Go(func(context.Context) { <-until }) },
	} {
		t.Run(name, func(t *testing.T) {
			release := make(chan struct{})
			defer close(release)
			var e *Env
			d, _ := scenario(t, func(tb testing.TB) {
				e = New(tb, Case{})
				e.scope.SetDeadline(time.Now().Add(2 * time.Second)) // the clean-up waits for nothing for long
				leave(e, release)
				e.Inject(harmless).Heal()
				e.Recovers("it sends", short, succeeds)
			})
			d.requireVerdict(t, "recovered")
			require.Equal(t, name != "nothing", e.scope.HasLeftovers())
		})
	}
}

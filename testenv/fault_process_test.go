package testenv

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/lease"
)

// process is a node that says no when it is asked for what a real one cannot do.
type process struct {
	*fakeNode

	runs bool
}

func (p *process) Start(context.Context) error {
	if p.runs {
		return errors.New("it is already running")
	}
	p.runs = true
	return nil
}

func (p *process) Kill(context.Context) error {
	p.runs = false
	return nil
}

func (p *process) Pause(context.Context) error { return nil }

func (p *process) Resume(context.Context) error {
	if !p.runs {
		return runtime.ErrNotRunning
	}
	return nil
}

func TestPauseHealsAlthoughTheNodeWasKilledMeanwhile(t *testing.T) {
	d, _ := scenario(t, func(tb testing.TB) {
		e, p := New(tb, Case{}), &process{fakeNode: &fakeNode{log: filepath.Join(t.TempDir(), "log")}, runs: true}
		b := fakeBroker(e, "kafka", lease.Plan{}, p)
		inject := func(f Fault) *Injected {
			f.Bites = succeeds
			return e.Inject(f)
		}
		paused, killed := inject(b.Pause()), inject(b.Kill())
		paused.Heal()
		require.False(tb, p.runs)
		killed.Heal()
		require.True(tb, p.runs)
		e.Recovers("it is there", time.Second, succeeds)
	})
	d.requireVerdict(t, "recovered")
}

func TestNodeIsNotPausedTwice(t *testing.T) {
	d, _ := scenario(t, func(tb testing.TB) {
		e, p := New(tb, Case{}), &process{fakeNode: &fakeNode{log: filepath.Join(t.TempDir(), "log")}, runs: true}
		b := fakeBroker(e, "kafka", lease.Plan{}, p)
		pause := func() *Injected {
			f := b.Pause()
			f.Bites = succeeds
			return e.Inject(f)
		}
		pause().Heal()
		pause()
		pause()
	})
	d.requireVerdict(t, "environment")
	require.Contains(t, d.attrs["reason"], "is paused already: heal that fault first")
}

func TestBrokerThatWasKilledTwiceHealsTwice(t *testing.T) {
	d, _ := scenario(t, func(tb testing.TB) {
		e, p := New(tb, Case{}), &process{fakeNode: &fakeNode{log: filepath.Join(t.TempDir(), "log")}, runs: true}
		b := fakeBroker(e, "kafka", lease.Plan{}, p)
		kill := func() *Injected {
			f := b.Kill()
			f.Bites = succeeds
			return e.Inject(f)
		}
		first, second := kill(), kill()
		second.Heal()
		require.True(tb, p.runs)
		first.Heal()
		e.Recovers("it is there", time.Second, succeeds)
	})
	d.requireVerdict(t, "recovered")
}

func TestRestartThatFailsShowsTheBrokersLog(t *testing.T) {
	log := filepath.Join(t.TempDir(), "log")
	require.NoError(t, os.WriteFile(log, []byte("waiting for the controller\n"), 0o600))
	d, _ := scenario(t, func(tb testing.TB) {
		e := New(tb, Case{})
		b := fakeBroker(e, "kafka", lease.Plan{}, &process{fakeNode: &fakeNode{log: log}, runs: true})
		b.nodes.Plan().Ready = NoRetry(func(context.Context) error { return errors.New("no coordinator") })
		kill := b.Kill()
		kill.Bites = succeeds
		e.Inject(kill).Heal()
	})
	d.requireVerdict(t, "environment")
	require.Contains(t, d.text(), "waiting for the controller")
}

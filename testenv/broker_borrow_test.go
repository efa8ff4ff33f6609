package testenv

import (
	"context"
	"maps"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime/auto"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime/hosted"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/scheduler"
)

// hostClusters makes this process the host of its own clusters until the test ends.
func hostClusters(t *testing.T, newRuntime hosted.NewRuntime) {
	t.Helper()
	host, err := hosted.Listen(t.Context(), newRuntime)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, host.Close()) })
	t.Setenv(hosted.Variable, host.Socket())
}

// inOwnBinary runs a scenario with a scheduler of its own, and then gives up its clusters as the end of a test binary does.
func inOwnBinary(t *testing.T, c Case, run func(e *Env, s *scheduler.Scheduler)) *double {
	t.Helper()
	s := privateScheduler(t)
	d, panicked := scenario(t, func(tb testing.TB) {
		e := New(tb, c)
		e.holder.scheduler = s
		run(e, s)
	})
	require.Nil(t, panicked)
	for _, idle := range s.Drain() {
		require.NoError(t, idle.Stop(t.Context()))
	}
	return d
}

func TestNextTestBinaryGetsAClusterThatNothingSpeaksAgainst(t *testing.T) {
	shares, concurrent, nothing := Case{Shares: true}, Case{Concurrent: true}, func(*Env, *Broker) {}
	for name, test := range map[string]struct {
		first, next Case
		do          func(e *Env, b *Broker)
		starts      int32
	}{
		"unharmed":               {shares, concurrent, nothing, 1},
		"killed and healed":      {shares, shares, func(e *Env, b *Broker) { e.Inject(b.Kill()).Heal() }, 1},
		"first one dedicated":    {Case{}, shares, nothing, 2},
		"second one dedicated":   {shares, Case{}, nothing, 2},
		"left killed":            {shares, shares, func(e *Env, b *Broker) { e.Inject(b.Kill().Lasting()) }, 2},
		"unresponsive":           {shares, shares, func(e *Env, b *Broker) { _ = b.nodes.Processes()[0].Kill(e.Context()) }, 2},
		"shared, maybe at fault": {concurrent, concurrent, func(e *Env, _ *Broker) { e.t.FailNow() }, 2},
		"at another address": {shares, shares, func(e *Env, b *Broker) {
			killed := e.Inject(b.Kill())
			for _, l := range b.nodes.Links() {
				former, err := l.Move()
				require.NoError(e.t, err)
				require.NoError(e.t, former.Close())
			}
			killed.Heal()
		}, 2},
	} {
		t.Run(name, func(t *testing.T) {
			rt := newEchoRuntime(t)
			hostClusters(t, func(context.Context, auto.Choice) (runtime.Runtime, error) { return rt, nil })
			play := func(c Case, do func(*Env, *Broker)) *double {
				return inOwnBinary(t, c, func(e *Env, s *scheduler.Scheduler) {
					rt.scheduler = s
					b := rt.start(e, "")
					e.Inject(b.Cut()).Heal()
					do(e, b)
					e.Recovers("the client recovers", time.Minute, succeeds)
				})
			}
			play(test.first, test.do)
			play(test.next, nothing).requireVerdict(t, "recovered")
			require.Equal(t, test.starts, rt.placed.Load())
		})
	}
}

func TestTestThatWaitsToStartAClusterTakesOneThatAnotherBinaryReturns(t *testing.T) {
	first := newEchoRuntime(t)
	hostClusters(t, func(context.Context, auto.Choice) (runtime.Runtime, error) { return first, nil })
	play := func(rt *echoRuntime) *double {
		d, _ := scenario(t, func(tb testing.TB) {
			e := New(tb, Case{Shares: true})
			b := rt.start(e, "")
			e.Inject(b.Cut()).Heal()
			e.Recovers("the broker responds", time.Minute, responds(b))
		})
		return d
	}
	play(first).requireVerdict(t, "recovered")

	next := newEchoRuntime(t)
	leave, err := next.turns.Enter(t.Context(), "a start that never ends", func(scheduler.Turn) {})
	require.NoError(t, err)
	defer leave()
	result := make(chan *double)
	go func() { result <- play(next) }()
	require.Eventually(t, func() bool { return first.placed.Load() == 2 }, time.Minute, time.Millisecond)
	require.NoError(t, first.scheduler.Drain()[0].Stop(t.Context()))
	(<-result).requireVerdict(t, "recovered")
}

func TestEveryBrokerOutlivesItsTestBinary(t *testing.T) {
	tier.Harness(t)
	stopIdleBrokers(t)
	wanted := maps.Clone(kinds)
	delete(wanted, "kafka with zookeeper")
	for _, place := range places(t) {
		t.Run("in a "+place, func(t *testing.T) {
			t.Setenv("BROKERFAULT_BACKEND", place)
			requireRuntime(t)
			t.Run("runs", func(t *testing.T) {
				hostClusters(t, auto.New)
				eachKind(t, place, wanted, outlivesItsTestBinary)
			})
			requireNothingLeft(t, place)
		})
	}
}

func outlivesItsTestBinary(t *testing.T, _ string, start func(*Env) runningBroker) {
	inOwnBinary(t, Case{Shares: true}, func(e *Env, _ *scheduler.Scheduler) {
		s := start(e)
		e.Inject(s.broker.Cut()).Heal()
		e.Recovers("something is stored", 30*time.Second, s.put)
	}).requireVerdict(t, "recovered")
	inOwnBinary(t, Case{Shares: true}, func(e *Env, _ *scheduler.Scheduler) {
		s := start(e)
		e.Inject(s.broker.Pause()).Heal()
		e.Inject(s.broker.Kill()).Heal()
		e.Recovers("what the other binary stored is there", 30*time.Second, s.kept)
	}).requireVerdict(t, "recovered")
}

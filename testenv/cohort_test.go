package testenv

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/fault"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
)

func TestOneKillServesACohortWhoseMembersHaveSeparateVerdicts(t *testing.T) {
	rt := newEchoRuntime(t)
	var kills, calls atomic.Int32
	kill := func(e *Env, b *Broker) *Injected {
		f := b.Kill()
		f.Apply = poll.InOrder(f.Apply, func(context.Context) error { kills.Add(1); return nil })
		killed := e.Inject(f.Then(func(context.Context) error { calls.Add(1); return nil }))
		e.Check("its own address refuses dials", func(ctx context.Context) error {
			return fault.DialIsRefused(ctx, b.nodes.Links()["kafka-1/client"].Address())
		})
		return killed
	}
	recovers := func(e *Env, b *Broker) {
		kill(e, b).Heal()
		e.Recovers("the broker responds", time.Minute, responds(b))
	}
	members := []struct {
		verdict string
		run     func(*Env, *Broker)
	}{
		{"recovered", recovers},
		{"recovered", recovers},
		{"not run", func(e *Env, _ *Broker) { e.Unsupported("no such feature") }},
		{"not recovered", func(e *Env, b *Broker) { kill(e, b); e.t.FailNow() }},
	}
	var all, started sync.WaitGroup
	started.Add(len(members))
	for _, member := range members {
		all.Go(func() {
			d, _ := scenario(t, func(tb testing.TB) {
				e := New(tb, Case{Shares: true, Cohort: "killed"})
				b := rt.start(e, "")
				started.Done()
				started.Wait()
				member.run(e, b)
			})
			assert.Equal(t, member.verdict, d.attrs["verdict"], d.text())
		})
	}
	all.Wait()
	require.EqualValues(t, 1, rt.placed.Load())
	require.EqualValues(t, 1, kills.Load())
	require.EqualValues(t, 3, calls.Load(), "each member that injects makes its own call")
}

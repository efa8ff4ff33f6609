package monitor

import (
	"fmt"
	"runtime"
	"runtime/pprof"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/client/monitor/spintest"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/panicking"
)

func callOnce(call func()) { call() }

func probeOnce(probe func()) { probe() }

func TestLoopCountsInTheClientAndInTheCodeAroundIt(t *testing.T) {
	const nothing, inClient = `^map\[\]$`, `:spintest.\(\*Buffer\).Reserve at spintest.go:\d+\]$`
	for name, tt := range map[string]struct {
		start   func(b *spintest.Buffer, stop *atomic.Bool)
		running string
	}{
		"a goroutine of the client": {
			func(b *spintest.Buffer, _ *atomic.Bool) { b.ReserveInBackground() }, `\[spintest\..*` + inClient,
		},
		"a call of the harness": {func(b *spintest.Buffer, _ *atomic.Bool) { go callOnce(b.Reserve) }, `\[a call of .*` + inClient},
		"a call of the case":    {func(b *spintest.Buffer, _ *atomic.Bool) { go func() { b.Reserve() }() }, inClient},
		"a call of a probe":     {func(b *spintest.Buffer, _ *atomic.Bool) { go probeOnce(b.Reserve) }, inClient},
		"the case's handler":    {func(b *spintest.Buffer, stop *atomic.Bool) { b.Handle(func() { spin(stop) }) }, `:monitor.spin at`},
		"a probe's own code":    {func(_ *spintest.Buffer, stop *atomic.Bool) { go probeOnce(func() { spin(stop) }) }, nothing},
		"the client of another test": {
			func(b *spintest.Buffer, _ *atomic.Bool) { panicking.Label("other"); b.ReserveInBackground() }, nothing,
		},
	} {
		t.Run(name, func(t *testing.T) {
			var b spintest.Buffer
			var stop atomic.Bool
			defer b.Close()
			defer stop.Store(true)
			b.IsFull.Store(true)
			run, _ := pprof.Label(panicking.LabelRun(t.Name(), t), panicking.RunLabel)
			tt.start(&b, &stop)
			panicking.Label("the observer")
			client := Suspect{
				Test: t.Name(), Run: run, Modules: []string{spintest.Module}, IsOfService: func(runtime.Frame) bool { return false },
				Caller: panicking.FunctionName(callOnce), Prober: panicking.FunctionName(probeOnce),
			}
			require.EventuallyWithT(t, func(c *assert.CollectT) {
				profile := Profile()
				assert.Regexp(c, `\(\*Buffer\)\.Reserve\+|monitor\.spin\+`, profile)
				assert.Regexp(c, tt.running, fmt.Sprint(client.RunningIn(profile)))
			}, time.Minute, 10*time.Millisecond)
		})
	}
}

func TestGoroutineAtALockIsNamed(t *testing.T) {
	var lock sync.Mutex
	lock.Lock()
	defer lock.Unlock()
	run, _ := pprof.Label(panicking.LabelRun(t.Name(), t), panicking.RunLabel)
	go awaitLock(&lock)
	go func() { <-t.Context().Done() }()
	client := Suspect{Test: t.Name(), Run: run, IsOfService: func(runtime.Frame) bool { return false }}
	panicking.Label("the observer")
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		names := client.AtLocksIn(Profile())
		assert.Equal(c, []string{"monitor.awaitLock"}, names)
	}, time.Minute, 10*time.Millisecond)
}

func awaitLock(lock sync.Locker) { lock.Lock() }

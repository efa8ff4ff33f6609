package conformance

import (
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func spin(stop *atomic.Bool) {
	for !stop.Load() {
		_ = time.Now()
	}
}

func TestOnlyAGoroutineThatNeverWaitsIsRunning(t *testing.T) {
	var stop atomic.Bool
	spinner, waiter := newOwner(), newOwner()
	read, write, err := os.Pipe()
	require.NoError(t, err)
	defer read.Close()
	var all sync.WaitGroup
	defer all.Wait()
	defer write.Close()
	defer stop.Store(true)
	start := func(o owner, work func()) { all.Go(func() { o.newInstance(t.Context())(); work() }) }
	start(spinner, func() { spin(&stop) })
	start(waiter, func() { _, _ = syscall.Read(int(read.Fd()), make([]byte, 1)) })
	start(waiter, func() {
		for !stop.Load() {
			time.Sleep(time.Millisecond)
		}
	})
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		profile := goroutineProfile()
		assert.Len(c, waiter.stacks(profile), 2)
		assert.Empty(c, waiter.runningIn(profile))
		assert.Regexp(c, `\.spin\b`, spinner.runningIn(profile))
	}, time.Minute, 10*time.Millisecond)
}

func TestBusyLoopNeedsManySamples(t *testing.T) {
	for pattern, busy := range map[string]bool{"rrrrrrrr": true, "rrrr.rrrrrr": true, "rrrrrrr....": false, "rr.rr.rr.rr.rr.rr.rr..": false} {
		var b busyLoops
		for _, sample := range pattern {
			b.sample(map[rune]map[string]string{'r': {"loop": "loop"}}[sample])
		}
		_, undecided := b.decided(t.Context())
		require.NoError(t, undecided, pattern)
		require.Equal(t, busy, b.none(t.Context()) != nil, pattern)
	}
}

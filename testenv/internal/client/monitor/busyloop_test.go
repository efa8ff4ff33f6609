package monitor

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
	spinner, waiter := NewOwner(), NewOwner()
	read, write, err := os.Pipe()
	require.NoError(t, err)
	defer read.Close()
	var all sync.WaitGroup
	defer all.Wait()
	defer write.Close()
	defer stop.Store(true)
	start := func(o Owner, work func()) { all.Go(func() { o.NewInstance(t.Context())(); work() }) }
	start(spinner, func() { spin(&stop) })
	start(waiter, func() { _, _ = syscall.Read(int(read.Fd()), make([]byte, 1)) })
	start(waiter, func() {
		for !stop.Load() {
			time.Sleep(time.Millisecond)
		}
	})
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		profile := Profile()
		assert.Len(c, waiter.Stacks(profile), 2)
		assert.Empty(c, waiter.RunningIn(profile))
		assert.Regexp(c, `\.spin\b`, spinner.RunningIn(profile))
	}, time.Minute, 10*time.Millisecond)
}

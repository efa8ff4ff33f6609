package conformance

import (
	"cmp"
	"runtime"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/parallel"
)

const (
	// busyFor is how long a trial counts as using the CPU. One that takes longer waits for a timeout.
	busyFor = 8 * time.Second
	// maxTrials bounds memory and connections.
	maxTrials = 120
)

// pacer runs trials concurrently. Those that only wait do not keep others from starting.
type pacer struct {
	busy, open chan struct{}
	running    sync.WaitGroup
}

func newPacer(limit int) *pacer {
	return &pacer{busy: make(chan struct{}, min(20*runtime.GOMAXPROCS(0), 80)), open: make(chan struct{}, cmp.Or(limit, parallel.Asked(), maxTrials))}
}

// start waits for room, and runs a trial on a new goroutine.
func (p *pacer) start(trial func()) {
	p.open <- struct{}{}
	p.busy <- struct{}{}
	p.running.Go(func() {
		defer func() { <-p.open }()
		release := sync.OnceFunc(func() { <-p.busy })
		defer release()
		defer time.AfterFunc(busyFor, release).Stop()
		trial()
	})
}

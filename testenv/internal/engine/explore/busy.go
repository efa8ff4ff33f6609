package explore

import (
	"sync"
	"time"
)

// busyTime measures for how long a producer has had pending sends without a break. One send's age says too little, since
// it may have joined a batch on its last attempt. Load only lengthens this time, so it needs no clock of stalls.
type busyTime struct {
	mu      sync.Mutex
	pending int
	since   time.Time
	failed  bool
}

func (b *busyTime) begin() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.pending++; b.pending == 1 {
		b.since = time.Now()
	}
}

// end takes the outcome of a send, and reports whether it is the first failure and has come within a time. Later ones
// may be consequences of the first.
func (b *busyTime) end(err error, within time.Duration) (early bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	early = err != nil && !b.failed && time.Since(b.since) < within
	b.pending, b.failed = b.pending-1, b.failed || err != nil
	return early
}

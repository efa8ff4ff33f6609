package scheduler

import (
	"context"
	"sync"
	"time"
)

// SharedTurn is one turn among the processes of a run, which any number of tests of this process have together.
type SharedTurn struct {
	mu      sync.Mutex
	holders int
	leave   func()
}

// Join waits until this process has the turn, which ends when all holders have called their function. The turn
// only saves time, so the holders go ahead without it after patience, or if the tickets cannot be used.
func (t *SharedTurn) Join(ctx context.Context, among Turnstile, patience time.Duration, who string, blocked func(Turn)) (leave func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.holders++; t.holders == 1 {
		ctx, cancel := context.WithTimeout(ctx, patience)
		defer cancel()
		t.leave, _ = among.ofRun().enter(ctx, who, blocked)
	}
	return func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		if t.holders--; t.holders == 0 && t.leave != nil {
			t.leave()
		}
	}
}

package conformance

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/brokerfault/brokerfault/testenv"
)

// A goroutine that waits for work is parked, however long the machine then keeps it waiting for a CPU.
// Only one that has used up its time slice is seen in the middle of its code. So this check counts
// goroutine profiles, not CPU time, and load does not change its verdict.
const (
	// busySamples is how many profiles, a second apart, must show a function running.
	busySamples = 8
	// maxQuietTicks is the most events between two profiles that leave a client with nothing much to do.
	maxQuietTicks = 500
)

// busyLoops scores the client's goroutines by entry function.
type busyLoops struct {
	mu     sync.Mutex
	scores map[string]int
	// found describes those that have reached busySamples.
	found map[string]string
	// profiles counts those that were taken, whether or not they were sampled.
	profiles atomic.Int64
}

// sample raises the score of the running functions, and lowers the others twice as fast. A loop may be parked now and then.
func (b *busyLoops) sample(running map[string]string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.scores == nil {
		b.scores, b.found = map[string]int{}, map[string]string{}
	}
	for function := range b.scores {
		if _, runs := running[function]; !runs {
			b.scores[function] = max(0, b.scores[function]-2)
		}
	}
	for function, innermost := range running {
		if b.scores[function]++; b.scores[function] >= busySamples {
			b.found[function] = fmt.Sprintf("%s (last seen in %s)", function, innermost)
		}
	}
}

// decided is the goal that no function is a suspect.
func (b *busyLoops) decided(context.Context) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for function, score := range b.scores {
		if score > 1 && len(b.found) == 0 {
			return 1, fmt.Errorf("%s may be in a busy loop", function)
		}
	}
	return 0, nil
}

// observed returns the goal that enough profiles have been taken from now on to make a new loop a suspect.
func (b *busyLoops) observed() goal {
	enough := b.profiles.Load() + 2
	return func(context.Context) (int, error) {
		if left := enough - b.profiles.Load(); left > 0 {
			return int(left), errors.New("too few profiles")
		}
		return 0, nil
	}
}

func (b *busyLoops) none(context.Context) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	return testenv.WithSymptom(testenv.Violation, offence("goroutines that keep running without work", slices.Sorted(maps.Values(b.found))))
}

func (r *run) watchBusyLoops(ctx context.Context) {
	for ctx.Err() == nil {
		before := r.history.now()
		if running := r.owner.runningIn(sharedProfile()); r.history.now()-before <= maxQuietTicks {
			r.busy.sample(running)
		}
		r.busy.profiles.Add(1)
	}
}

// awaitBusyLoops keeps everything as it is until a suspicion is confirmed or cleared.
func (r *run) awaitBusyLoops() { r.allow(patience, r.busy.decided) }

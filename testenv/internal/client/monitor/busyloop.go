package monitor

import (
	"fmt"
	"maps"
	"slices"
	"sync"
)

// A goroutine that waits for work is parked, however long the machine then keeps it waiting for a CPU.
// Only one that has used up its time slice is seen in the middle of its code. So this check counts
// goroutine profiles, not CPU time, and load does not change its verdict.

// busySamples is how many profiles, a second apart, must show a function running.
const busySamples = 8

// suspectScore is the lowest score of a function that is still watched at the end.
const suspectScore = 2

// BusyLoops scores the client's goroutines by entry function.
type BusyLoops struct {
	mu     sync.Mutex
	scores map[string]int
	// credit is the part of a function's score that its work explains.
	credit map[string]int
	// found describes the functions whose score, less their credit, reached busySamples.
	found   map[string]string
	excused bool
	// isClosed says that only the functions that have a score can gain further points.
	isClosed bool
}

// Excuse discards all samples, also later ones. The goroutines of a retry storm are running in some
// profiles and waiting for a response in others, so chance would decide whether it also counts as a busy loop.
func (b *BusyLoops) Excuse() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.scores = nil
	b.found = nil
	b.excused = true
}

// Sample scores one result of [Owner.RunningIn] or [Owner.RunningInstances]. Running functions gain a point. The others
// lose two points and not their whole score, because even a busy loop is occasionally parked.
func (b *BusyLoops) Sample(running map[string]string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.excused {
		return
	}
	if b.scores == nil {
		b.scores = map[string]int{}
		b.credit = map[string]int{}
		b.found = map[string]string{}
	}
	for function := range b.scores {
		if _, runs := running[function]; !runs {
			b.scores[function] -= 2
			if b.scores[function] <= 0 {
				delete(b.scores, function)
			}
		}
	}
	for function, innermost := range running {
		if b.isClosed && b.scores[function] == 0 {
			continue
		}
		b.scores[function]++
		if b.scores[function]-b.credit[function] >= busySamples {
			b.found[function] = fmt.Sprintf("%s (last seen in %s)", function, innermost)
		}
	}
}

// Forget resets the scores of the functions that have done work, which explains why they were running.
func (b *BusyLoops) Forget(hasWorked func(function string) bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	maps.DeleteFunc(b.scores, func(function string, _ int) bool { return hasWorked(function) })
}

// Postpone is like [BusyLoops.Forget] for one function, but that function remains a suspect until it is seen waiting.
func (b *BusyLoops) Postpone(function string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.postpone(function)
}

// PostponeAll is [BusyLoops.Postpone] for work that any function may have done.
func (b *BusyLoops) PostponeAll() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for function := range b.scores {
		b.postpone(function)
	}
}

func (b *BusyLoops) postpone(function string) {
	if b.scores[function] >= suspectScore {
		b.scores[function] = suspectScore
		b.credit[function] = suspectScore
	}
}

// Close limits the further samples to the functions that are suspects now.
func (b *BusyLoops) Close() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.isClosed = true
	maps.DeleteFunc(b.scores, func(_ string, score int) bool { return score < suspectScore })
}

// HasScore reports whether a function was running in recent samples.
func (b *BusyLoops) HasScore(function string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.scores[function] > 0
}

// Has reports whether a sampled function or instance is in a busy loop.
func (b *BusyLoops) Has(key string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.found[key] != ""
}

// Decided reports whether a loop was found, or no function is a suspect.
func (b *BusyLoops) Decided() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, score := range b.scores {
		if score >= suspectScore {
			return len(b.found) > 0
		}
	}
	return true
}

// Found describes the functions that are in a busy loop.
func (b *BusyLoops) Found() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Sorted(maps.Values(b.found))
}

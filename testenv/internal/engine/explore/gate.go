package explore

import "sync"

// gate keeps calls from overlapping with Close, if the client forbids that.
type gate struct {
	mu               sync.Mutex
	anytime, closing bool
	calls            sync.WaitGroup
}

// enter reports whether a call may be made. If so, leave must follow it.
func (g *gate) enter() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.anytime {
		return true
	}
	if !g.closing {
		g.calls.Add(1)
	}
	return !g.closing
}

func (g *gate) leave() {
	if !g.anytime {
		g.calls.Done()
	}
}

// shut waits for the calls in progress, and reports whether Close may be called.
func (g *gate) shut() bool {
	g.mu.Lock()
	first := !g.closing
	g.closing = true
	g.mu.Unlock()
	if first {
		g.calls.Wait()
	}
	return first || g.anytime
}

func (g *gate) isShut() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.closing
}

func (g *gate) through(f func()) {
	if g.enter() {
		defer g.leave()
		f()
	}
}

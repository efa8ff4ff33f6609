// Package valve holds back the requests with which a service stores its work, so that a fault can stop the service with
// messages in hand.
package valve

import (
	"slices"
	"sync"
)

// Valve blocks the callers of [Valve.Pass] while it is closed. The zero value is open, and safe for concurrent use.
type Valve struct {
	mu       sync.Mutex
	isClosed bool
	// held has a channel for each blocked request, the oldest first. It receives whether the request may continue.
	held []chan bool
}

// Pass blocks while the valve holds a request, and reports whether the request may continue. It returns false if the
// request is dropped, or if abandoned is closed first. abandoned may be nil.
func (v *Valve) Pass(abandoned <-chan struct{}) bool {
	v.mu.Lock()
	if !v.isClosed {
		v.mu.Unlock()
		return true
	}
	outcome := make(chan bool, 1)
	v.held = append(v.held, outcome)
	v.mu.Unlock()
	select {
	case passes := <-outcome:
		return passes
	case <-abandoned:
		v.mu.Lock()
		defer v.mu.Unlock()
		v.held = slices.DeleteFunc(v.held, func(other chan bool) bool { return other == outcome })
		return false
	}
}

// Close holds every request from now on.
func (v *Valve) Close() {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.isClosed = true
}

// IsClosed reports whether the valve would hold a request now.
func (v *Valve) IsClosed() bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.isClosed
}

// Held returns how many requests the valve holds.
func (v *Valve) Held() int {
	v.mu.Lock()
	defer v.mu.Unlock()
	return len(v.held)
}

// Step releases the requests that are held now. A closed valve holds the next ones.
func (v *Valve) Step() {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.release(0, true)
}

// KeepOne opens the valve for all requests except the oldest one that it holds.
func (v *Valve) KeepOne() { v.open(1, true) }

// Open releases all requests, and holds no more.
func (v *Valve) Open() { v.open(0, true) }

// Drop is like Open, but discards the requests that are held, because their sender has been killed.
func (v *Valve) Drop() { v.open(0, false) }

func (v *Valve) open(kept int, passes bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.isClosed = false
	v.release(kept, passes)
}

// release ends the wait of all but the oldest kept requests. The caller holds mu.
func (v *Valve) release(kept int, passes bool) {
	kept = min(kept, len(v.held))
	for _, outcome := range v.held[kept:] {
		outcome <- passes
	}
	v.held = v.held[:kept]
}

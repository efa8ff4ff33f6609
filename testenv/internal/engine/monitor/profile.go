package monitor

import (
	"bytes"
	"runtime/pprof"
	"sync"
	"time"
)

// Profile returns the goroutines of the process in text form.
func Profile() string {
	var profile bytes.Buffer
	_ = pprof.Lookup("goroutine").WriteTo(&profile, 1) // a Buffer returns no error
	return profile.String()
}

// Profiler lets concurrent callers share a profile, since each one stops the world.
type Profiler[T any] struct {
	Take func() T
	// Pause is the least time between two calls of Take.
	Pause time.Duration

	mu      sync.Mutex
	latest  time.Time
	waiting []chan<- T
}

var shared = Profiler[string]{Take: Profile, Pause: time.Second}

// SharedProfile is [Profile] for frequent callers. It may wait a second.
func SharedProfile() string { return shared.Next() }

// Next returns a profile that was taken after the call began.
func (p *Profiler[T]) Next() T {
	profile := make(chan T, 1)
	p.mu.Lock()
	if p.waiting = append(p.waiting, profile); len(p.waiting) > 1 {
		p.mu.Unlock()
		return <-profile
	}
	due := p.latest.Add(p.Pause)
	p.mu.Unlock()

	time.Sleep(time.Until(due))
	p.mu.Lock()
	waiting := p.waiting
	p.latest, p.waiting = time.Now(), nil
	p.mu.Unlock()
	taken := p.Take()
	for _, caller := range waiting {
		caller <- taken
	}
	return taken
}

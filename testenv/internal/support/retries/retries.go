// Package retries measures how a service retries while its dependency is down.
package retries

import (
	"sync"
	"time"
)

const (
	// minPause ends a batch of attempts.
	minPause = 5 * time.Millisecond
	// minRest is longer than a busy machine usually interrupts a loop.
	minRest = 200 * time.Millisecond
	// A count of the callers holds their attempts for countTime. The attempts grow by countFactor until the next count.
	countTime, countFactor = 250 * time.Millisecond, 4
	// firstCount is fewer retries than any limit allows.
	firstCount = 256
)

// Outage is what the callers of a dependency did while it was down.
type Outage struct {
	// Began is when the dependency went down, and Latest is the time of the latest attempt.
	Began, Latest time.Time
	// Held is how much of the time until Latest the meter has held the callers.
	Held time.Duration
	// Handled is how many messages the service had handled when the outage began.
	Handled int64
	// Retries counts the attempts, without those of a batch.
	Retries int
	// Callers is the most callers that were seen to retry concurrently. It is zero if there were few retries.
	Callers int
	// Rests counts how often all callers have stopped for a while, after many retries.
	Rests int
}

// Meter measures one outage. It is safe for concurrent use.
//
// The rate of the attempts does not tell a loop from a pool whose workers pause, and neither do open connections or goroutines,
// which may be idle. The meter therefore holds the attempts for a moment once there are many, and counts their callers.
type Meter struct {
	batch int

	mu   sync.Mutex
	seen Outage
	// streak counts the attempts since the latest pause.
	streak int
	// nextCount is the number of retries at which the callers are counted again. The latest count ends at heldUntil, and has
	// found held callers.
	nextCount, held int
	heldUntil       time.Time
	isOver          bool
}

// Begin returns the meter of an outage that begins now. The first batch attempts after each pause are no retries, because a
// service may try each message of a batch before it pauses.
func Begin(handled int64, batch int) *Meter {
	return &Meter{batch: batch, seen: Outage{Began: time.Now(), Handled: handled}, nextCount: firstCount}
}

// Attempt records an attempt, and returns how long its caller has to wait for the error.
func (m *Meter) Attempt() (hold time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	now := time.Now()
	if m.noteGap(now) >= minPause {
		m.streak = 0
	}
	m.seen.Held += max(0, min(m.heldUntil.Sub(m.seen.Latest), now.Sub(m.seen.Latest)))
	m.seen.Latest = now
	m.streak++
	if m.streak > m.batch {
		m.seen.Retries++
	}
	if m.seen.Retries >= m.nextCount && !now.Before(m.heldUntil) {
		m.nextCount = countFactor * max(m.seen.Retries, m.batch)
		m.heldUntil = now.Add(countTime)
		m.held = 0
	}
	if !now.Before(m.heldUntil) {
		return 0
	}
	m.held++
	m.seen.Callers = max(m.seen.Callers, m.held)
	return m.heldUntil.Sub(now)
}

// noteGap returns for how long the callers have been free to retry, and have not.
func (m *Meter) noteGap(now time.Time) time.Duration {
	gap := min(now.Sub(m.seen.Latest), now.Sub(m.heldUntil))
	if gap >= minRest && m.seen.Callers > 0 && !m.isOver {
		m.seen.Rests++
	}
	return gap
}

// End records that the outage is over. Further calls do nothing.
func (m *Meter) End() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.noteGap(time.Now())
	m.isOver = true
}

// Read returns what the callers have done so far.
func (m *Meter) Read() Outage {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.seen
}

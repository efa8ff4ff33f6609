// Package retries measures how a service retries while its dependency is down.
package retries

import (
	"context"
	"sync"
	"time"
)

const (
	// minPause ends a batch of attempts.
	minPause = 5 * time.Millisecond
	// batchDelays is above loopDelays, because a single gap that passes for a pause excuses a whole batch.
	batchDelays = 2 * loopDelays
	// A rest lasts for minRest, and for restTicks of a [Watch], which a machine that interrupts the callers does not run either.
	minRest, restTicks = 200 * time.Millisecond, 8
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
	// Stalled is [Watch.Stalled].
	Stalled time.Duration
	// Handled is how many messages the service had handled when the outage began.
	Handled int64
	// Retries counts the attempts, without those of a batch.
	Retries int
	// Doubtful counts the further attempts that are retries if the machine has caused the pauses between their batches.
	Doubtful int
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
	watch *Watch

	mu   sync.Mutex
	seen Outage
	// streak counts the attempts since the latest pause, and doubtfulStreak those since one that the machine cannot have caused.
	streak, doubtfulStreak int
	// activity grows with each attempt, and whenever the watch finds the callers held.
	activity int
	// ticks is the watch's count at the latest attempt.
	ticks int
	// nextCount is the number of retries at which the callers are counted again. The latest count ends at heldUntil, and has
	// found held callers.
	nextCount, held int
	heldUntil       time.Time
	isOver          bool
}

// Begin returns the meter of an outage that begins now. The first batch attempts after each pause are no retries, because a
// service may try each message of a batch before it pauses. Once there has been an attempt, the caller must call [Meter.End].
func Begin(handled int64, batch int) *Meter {
	m := &Meter{batch: batch, seen: Outage{Began: time.Now(), Handled: handled}, nextCount: firstCount}
	m.watch = &Watch{ctx: context.Background(), attempts: m.readActivity}
	return m
}

// readActivity keeps the watch from taking a hold for a gap between attempts.
func (m *Meter) readActivity() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	if time.Now().Before(m.heldUntil) {
		m.activity++
	}
	return m.activity
}

// Attempt records an attempt, and returns how long its caller has to wait for the error.
func (m *Meter) Attempt() (hold time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.activity == 0 {
		m.watch.schedule()
	}
	now := time.Now()
	ticks, delay := m.watch.pace()
	gap := m.noteGap(now, ticks)
	if gap >= minPause {
		m.streak = 0
	}
	if gap >= minPause+batchDelays*delay {
		m.doubtfulStreak = 0
	}
	m.ticks = ticks
	m.activity++
	m.seen.Held += max(0, min(m.heldUntil.Sub(m.seen.Latest), now.Sub(m.seen.Latest)))
	m.seen.Latest = now
	m.streak++
	m.doubtfulStreak++
	switch {
	case m.streak > m.batch:
		m.seen.Retries++
	case m.doubtfulStreak > m.batch:
		m.seen.Doubtful++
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
func (m *Meter) noteGap(now time.Time, ticks int) time.Duration {
	gap := min(now.Sub(m.seen.Latest), now.Sub(m.heldUntil))
	isRest := gap >= minRest && ticks-m.ticks >= restTicks
	if isRest && m.seen.Callers > 0 && !m.isOver {
		m.seen.Rests++
	}
	return gap
}

// End records that the outage is over. Further calls do nothing.
func (m *Meter) End() {
	m.mu.Lock()
	defer m.mu.Unlock()
	ticks, _ := m.watch.pace()
	m.noteGap(time.Now(), ticks)
	m.watch.Stop()
	m.isOver = true
}

// Read returns what the callers have done so far.
func (m *Meter) Read() Outage {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.seen.Stalled = m.watch.Stalled()
	return m.seen
}

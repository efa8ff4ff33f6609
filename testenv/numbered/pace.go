package numbered

import (
	"math"
	"slices"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/history"
)

const (
	// feedInterval is the shortest time between two messages of a partition.
	feedInterval = 50 * time.Millisecond
	// paceSpan is the time over which the consumer's speed is measured.
	paceSpan = 2 * time.Second
	// longPause is more than most consumers take to store a batch.
	longPause = 10 * time.Second
	// A partition with a full backlog is fed trickle times slower than it was consumed. Feeding cannot stop, because
	// the consumer may have skipped that backlog.
	trickle = 20
	// settledRounds is how often a large backlog has to recur before it counts as the consumer's batch.
	settledRounds = 3
)

// pace decides when a partition gets its next message. A slow consumer must not get more than it can handle within a
// budget, and a consumer that handles only full batches must get enough to fill them. Callers pass in the time.
type pace struct {
	mu         sync.Mutex
	places     map[history.ID]place
	partitions []progress
	// began is the time of the first call of wants.
	began time.Time
	// recent holds the times of the messages handled within paceSpan of the latest one. peak is its greatest length.
	recent []time.Time
	peak   int
	// batch is the smallest backlog that is known to make the consumer handle a message. keepsBatch says that batch is
	// final.
	batch      int
	keepsBatch bool
	// A round lasts until a message is handled that was appended in it. deepest is its greatest backlog after an append.
	round, deepest int
}

// place is where and when the reference client has appended a message. The index counts from 1 in each partition.
type place struct {
	partition, index, round int
	// offset is negative unless Kafka has reported it.
	offset int64
}

type progress struct {
	// appended and handled are the highest indexes. failed counts the failed appends since handled last advanced.
	appended, handled, failed int
	appendedAt                time.Time
}

func (p progress) backlog() int { return max(0, p.appended-p.handled-p.failed) }

func newPace(partitions int) *pace {
	return &pace{places: map[history.ID]place{}, partitions: make([]progress, partitions)}
}

// wants reports whether a partition needs a message.
func (p *pace) wants(partition int, now time.Time) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.began.IsZero() {
		p.began = now
	}
	at := p.partitions[partition]
	limit, pause := p.opening(now), time.Second
	if p.peak > 0 {
		limit = p.window()
		if p.mayAwaitBatch(now) {
			limit = max(limit, p.batch)
		}
		pause = max(pause, trickle*paceSpan*time.Duration(len(p.partitions))/time.Duration(p.peak))
		// The peak overrates a consumer that works in bursts, so the trickle slows as the backlog grows.
		pause = time.Duration(float64(pause) * float64(at.backlog()) / float64(1+limit/len(p.partitions)))
	}
	if at.handled == 0 { // The consumer may have started at the end of the partition.
		pause = min(pause, paceSpan*time.Duration(len(p.partitions)))
	}
	return at.backlog()*len(p.partitions) < limit || now.Sub(at.appendedAt) >= pause
}

// mayAwaitBatch reports whether the consumer has been idle so long that it may be waiting for a full batch. While the
// batch size is measured, a short pause must not refill the backlog.
func (p *pace) mayAwaitBatch(now time.Time) bool {
	silence := now.Sub(p.recent[len(p.recent)-1])
	return silence > longPause || p.keepsBatch && silence > paceSpan
}

// opening returns the backlog limit for a consumer that has handled nothing yet. It is small during the seconds of a
// usual start, and then fills any batch: 13 messages after 5 s, 100 after 10 s and 800 after 20 s.
func (p *pace) opening(now time.Time) int {
	if p.began.IsZero() {
		return 0
	}
	return 1 + int(math.Pow(now.Sub(p.began).Seconds(), 3)/10)
}

// window returns the backlog limit for a running consumer. It exceeds the peak, so that the peak can grow.
func (p *pace) window() int { return p.peak*3/2 + 1 }

func (p *pace) backlog() (sum int) {
	for _, at := range p.partitions {
		sum += at.backlog()
	}
	return sum
}

// noteAppended records an append. Call it before the broker gets the message, because the consumer may be faster than
// the broker's response.
func (p *pace) noteAppended(id history.ID, partition int, now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	at := &p.partitions[partition]
	at.appended++
	at.appendedAt = now
	p.places[id] = place{partition: partition, index: at.appended, round: p.round, offset: -1}
	p.deepest = max(p.deepest, p.backlog())
}

func (p *pace) noteFailed(partition, messages int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.partitions[partition].failed += messages
}

func (p *pace) noteHandled(id history.ID, now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	message, appended := p.places[id]
	if !appended {
		return
	}
	if message.round == p.round {
		p.endRound(now)
	}
	if at := &p.partitions[message.partition]; message.index > at.handled {
		at.handled = message.index
		at.failed = 0
	}
	p.recent = append(p.recent, now)
	for now.Sub(p.recent[0]) >= paceSpan {
		p.recent = p.recent[1:]
	}
	p.peak = max(p.peak, len(p.recent))
}

func (p *pace) endRound(now time.Time) {
	switch {
	case p.round == 0:
		// A backlog larger than Feed allows comes from Append.
		fed := p.opening(now) + len(p.partitions)*int(1+min(now.Sub(p.began), time.Minute).Seconds())
		p.batch = min(p.deepest, fed)
	case !p.keepsBatch:
		p.batch = min(p.batch, p.deepest)
	}
	p.round++
	p.deepest = 0
}

// keepBatch fixes the batch size before a fault. Afterward, redeliveries fill part of each batch, which then looks
// smaller.
func (p *pace) keepBatch() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.keepsBatch = true
}

// isSettled reports whether the backlog from before the consumer's start no longer inflates the estimated batch size.
func (p *pace) isSettled() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.batch <= p.window()+len(p.partitions) || p.round > settledRounds
}

// firstUnreached returns a partition of which no message was handled, or -1.
func (p *pace) firstUnreached() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.IndexFunc(p.partitions, func(at progress) bool { return at.handled == 0 })
}

func (p *pace) placeOf(id history.ID) (place, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	at, appended := p.places[id]
	return at, appended
}

func (p *pace) noteOffset(id history.ID, offset int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	at := p.places[id]
	at.offset = offset
	p.places[id] = at
}

// locationOf returns where Kafka has stored a message of the reference client, or nil.
func (p *pace) locationOf(id history.ID) *location {
	at, appended := p.placeOf(id)
	if !appended || at.offset < 0 {
		return nil
	}
	return &location{at.partition, at.offset}
}

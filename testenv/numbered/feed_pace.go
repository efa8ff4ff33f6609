package numbered

import (
	"cmp"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/backend"
)

const (
	// maxFeedRate is the most messages in a second for all partitions. Each is a request, so more would keep the broker busy.
	maxFeedRate = 400
	// trickleFactor is how many times slower than the consumer's speed a partition is fed while its backlog is full.
	// Feeding must not stop then: if the consumer has skipped the backlog, only a new message shows that it still reads.
	trickleFactor = 20
	// settledRounds is after how many rounds the estimate of the batch size is trusted, even if it is large.
	settledRounds = 3
)

// pace decides when a partition gets its next message. A slow consumer must not get more than it can handle within a
// budget, and a consumer that handles only full batches must get enough to fill them. Callers pass in the time.
//
// The backlog is the number of messages that are appended and not yet handled. A partition is fed at full speed while
// its backlog is below its share of a limit, and otherwise gets only a trickle. The limit follows from two estimates:
//
//   - The consumer's speed is the most messages that it has handled within one [waits.PaceSpan].
//   - Its batch size is measured in rounds. A round ends when the consumer handles a message that was appended during
//     that round. The round's largest backlog was therefore enough to fill a batch.
type pace struct {
	mu         sync.Mutex
	places     places
	partitions []progress
	// minInterval lengthens the time between two messages of a partition, unless it is zero.
	minInterval time.Duration
	// began is the time of the first call of wants.
	began time.Time

	// reachedAt is the latest time at which the consumer has handled its first message of a partition.
	reachedAt time.Time

	// recent holds the times of the messages handled within [waits.PaceSpan] of the latest one, counted from origin.
	recent []time.Duration
	origin time.Time
	// latest is the message that was handled last.
	latest history.ID
	// topSpeed is the greatest length that recent has had. It is zero until a message is handled.
	topSpeed int
	// maxSpeed bounds topSpeed, unless it is zero.
	maxSpeed int

	// round is the number of rounds that have ended.
	round int
	// roundBacklog is the largest backlog of the current round.
	roundBacklog int
	// batchSize is the smallest roundBacklog of the rounds that have ended. The consumer's batches are no larger.
	batchSize int
	// isBatchSizeFrozen says that further rounds do not change batchSize.
	isBatchSizeFrozen bool
}

// progress is how far the feed and the consumer have got in one partition.
type progress struct {
	// appended and handled are the highest indexes of the partition's appended and handled messages.
	appended, handled int
	// beforeRound is the value of appended when the current round began.
	beforeRound int
	// failed counts the failed appends since handled last advanced.
	failed     int
	appendedAt time.Time
	// first is the first message that was handled, and newest the one with the highest index. Both may be zero.
	first, newest history.ID
}

func (p progress) backlog() int { return max(0, p.appended-p.handled-p.failed) }

// interval returns the shortest time between two messages of a partition.
func (p *pace) interval() time.Duration {
	return max(waits.Feed, p.minInterval, time.Duration(len(p.partitions))*time.Second/maxFeedRate)
}

// wants reports whether a partition needs a message.
func (p *pace) wants(partition int, now time.Time) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.began.IsZero() {
		p.began = now
	}
	at := p.partitions[partition]
	limit := p.backlogLimit(now)
	hasRoom := at.backlog()*len(p.partitions) < limit // Each partition has an equal share of the limit.
	return hasRoom || now.Sub(at.appendedAt) >= p.trickleInterval(at, limit)
}

// backlogLimit returns the backlog of all partitions up to which they are fed at full speed.
func (p *pace) backlogLimit(now time.Time) int {
	switch {
	case p.topSpeed == 0:
		return p.startingLimit(now)
	case p.mayAwaitBatch(now):
		return max(p.runningLimit(), p.batchSize)
	}
	return p.runningLimit()
}

// trickleInterval returns the time between two messages of a partition whose share of the backlog limit is used up.
func (p *pace) trickleInterval(at progress, limit int) time.Duration {
	if p.topSpeed == 0 {
		return waits.Trickle
	}
	// The consumer handles topSpeed messages of all partitions in one [waits.PaceSpan]. It therefore handles that many of each
	// partition in one [waits.PaceSpan] times the number of partitions.
	spanOfAll := waits.PaceSpan * time.Duration(len(p.partitions))
	interval := max(waits.Trickle, trickleFactor*spanOfAll/time.Duration(p.topSpeed))

	// The top speed overrates a consumer that works in bursts, whose backlog then keeps growing. A backlog of twice the
	// partition's share therefore doubles the interval. The share is rounded up, so that it is never zero.
	share := 1 + limit/len(p.partitions)
	interval = time.Duration(float64(interval) * float64(at.backlog()) / float64(share))

	if at.handled == 0 {
		// The consumer may have started at the end of the partition, so that only a new message can reach it.
		return min(interval, spanOfAll)
	}
	return interval
}

// mayAwaitBatch reports whether the consumer has been idle so long that it may be waiting for a full batch. Until the
// batch size is frozen, only a long pause counts. Refilling the backlog after each short one would keep the backlog of
// every round large, and the estimate could never shrink.
func (p *pace) mayAwaitBatch(now time.Time) bool {
	silence := now.Sub(p.origin) - p.recent[len(p.recent)-1]
	return silence > waits.Batch || p.isBatchSizeFrozen && silence > waits.PaceSpan
}

// startingLimit returns the backlog limit for a consumer that has handled nothing yet. It grows with the cube of the
// time, so it is small during the seconds of a usual start, and then fills any batch: 13 messages after 5 s, about 100
// after 10 s, and about 800 after 20 s.
func (p *pace) startingLimit(now time.Time) int {
	if p.began.IsZero() {
		return 0
	}
	return 1 + int(math.Pow(now.Sub(p.began).Seconds(), 3)/10)
}

// runningLimit returns the backlog limit for a running consumer. It exceeds the top speed by half, so that the consumer
// has enough messages to show that it can be faster.
func (p *pace) runningLimit() int { return p.topSpeed*3/2 + 1 }

func (p *pace) backlog() (sum int) {
	for _, at := range p.partitions {
		sum += at.backlog()
	}
	return sum
}

// load returns the consumer's speed and its backlog.
func (p *pace) load() (speed, backlog int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.topSpeed, p.backlog()
}

// burstSize returns how many messages a burst has in each partition that it uses, and how many partitions it needs.
func (p *pace) burstSize() (each, partitions int) {
	speed, _ := p.load()
	each = min(max(minBurst, speed/len(p.partitions)), maxBurst)
	return each, speed / each
}

// noteAppended records an append. Call it before the broker gets the message, because the consumer may be faster than
// the broker's response.
func (p *pace) noteAppended(id history.ID, partition int, now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	at := &p.partitions[partition]
	at.appended++
	at.appendedAt = now
	p.places.add(id, partition, at.appended)
	p.roundBacklog = max(p.roundBacklog, p.backlog())
}

func (p *pace) noteFailed(partition, messages int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.partitions[partition].failed += messages
}

func (p *pace) noteHandled(id history.ID, now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	message, appended := p.places.of(id)
	if !appended {
		return
	}
	at := &p.partitions[message.partition]
	if message.index > at.beforeRound {
		p.endRound(now)
	}
	if message.index > at.handled {
		if at.first == 0 {
			at.first = id
			p.reachedAt = now
		}
		at.handled = message.index
		at.newest = id
		at.failed = 0
	}
	p.latest = id
	p.origin = cmp.Or(p.origin, now)
	latest := now.Sub(p.origin)
	p.recent = append(p.recent, latest)
	for latest-p.recent[0] >= waits.PaceSpan {
		p.recent = p.recent[1:]
	}
	p.topSpeed = min(max(p.topSpeed, len(p.recent)), cmp.Or(p.maxSpeed, math.MaxInt))
}

// limitSpeed records that the consumer has needed some time for a number of messages. The speed overrates a slow consumer
// whose results arrive in batches.
func (p *pace) limitSpeed(messages int, took time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.maxSpeed = max(len(p.partitions), int(float64(messages)*waits.PaceSpan.Seconds()/took.Seconds()))
	p.topSpeed = min(p.topSpeed, p.maxSpeed)
}

// endRound lowers the estimate of the batch size to the backlog of the round, and begins the next round.
func (p *pace) endRound(now time.Time) {
	switch {
	case p.round == 0:
		// Any backlog beyond what Feed can have appended comes from Append, and says nothing about the consumer.
		p.batchSize = min(p.roundBacklog, p.maxFedAtStart(now))
	case !p.isBatchSizeFrozen:
		p.batchSize = min(p.batchSize, p.roundBacklog)
	}
	for i, at := range p.partitions {
		p.partitions[i].beforeRound = at.appended
	}
	p.round++
	p.roundBacklog = 0
}

// maxFedAtStart returns how many messages Feed can have appended for a consumer that has handled nothing yet: the
// starting limit, and the trickle of one message a second for each partition. It counts at most a minute of the trickle.
func (p *pace) maxFedAtStart(now time.Time) int {
	trickled := int(1 + min(now.Sub(p.began), time.Minute).Seconds())
	return p.startingLimit(now) + len(p.partitions)*trickled
}

// freezeBatchSize ends the measurement of the batch size. Call it before a fault, after which redeliveries fill part of
// each batch and make it look smaller.
func (p *pace) freezeBatchSize() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.isBatchSizeFrozen = true
}

// isSettled reports whether the estimate of the batch size can be used. The first estimate is often too large, because
// it is the backlog that has built up before the consumer's start. It is harmless once it is hardly above the running
// limit, and probably true if several rounds have not lowered it that far.
func (p *pace) isSettled() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.batchSize <= p.runningLimit()+len(p.partitions) || p.round > settledRounds
}

// firstUnreached returns a partition of which no message was handled, or -1.
func (p *pace) firstUnreached() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.IndexFunc(p.partitions, func(at progress) bool { return at.handled == 0 })
}

// lastReached returns when the consumer began with the last of the partitions that it has reached.
func (p *pace) lastReached() time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.reachedAt
}

// firstHandled returns the first handled message of a partition, or zero.
func (p *pace) firstHandled(partition int) history.ID {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.partitions[partition].first
}

// newestHandled returns the handled message of a partition that was appended last, or zero.
func (p *pace) newestHandled(partition int) history.ID {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.partitions[partition].newest
}

// latestHandled returns the message that was handled last, or zero.
func (p *pace) latestHandled() history.ID {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.latest
}

func (p *pace) placeOf(id history.ID) (place, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.places.of(id)
}

func (p *pace) noteOffset(id history.ID, offset int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.places.locate(id, offset)
}

// locationOf returns where Kafka has stored a message of the reference client, or nil.
func (p *pace) locationOf(id history.ID) *backend.Place {
	at, appended := p.placeOf(id)
	if !appended || at.offset < 0 {
		return nil
	}
	return &backend.Place{Partition: at.partition, Offset: at.offset}
}

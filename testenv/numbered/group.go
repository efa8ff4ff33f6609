package numbered

import (
	"context"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/commits"
	"github.com/brokerfault/brokerfault/testenv/internal/history"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
)

// readLimit is how long a handler waits for the group's position and members. The broker may be down.
const readLimit = time.Second

// group is what a topic has observed of its consumer group.
type group struct {
	*commits.Log
	commits.Timeline
	// began is when the topic's history began.
	began time.Time
	// earlier is how often the latest handled message had been handled before, and repeats counts all redeliveries.
	earlier atomic.Int64
	repeats atomic.Int64
	// unresponsive says that a handler's read of the position failed, and no read has succeeded since.
	unresponsive atomic.Bool
	// shared says that the group was seen with more than one of the case's consumers.
	shared atomic.Bool
	// judgedFaults and judgedRepeats count the faults and redeliveries that have been checked.
	judgedFaults  int
	judgedRepeats int64
	// watchedUntil is when the latest [Spec.WatchFor] period ended.
	watchedUntil time.Time
	// settledAt is when the latest RequireHandled had watched the consumer for WatchFor and settleFor.
	settledAt time.Time
	// warnedSetbacks counts the small setbacks that have been reported.
	warnedSetbacks int
	// hasGap says that unacknowledged messages have been reported.
	hasGap bool
	// hasSurplus says that messages have been reported that were handled more often than they were delivered.
	hasSurplus bool
	arrears    []arrears
	// excused has the numbers of the messages that the result counts as excused.
	excused map[int]bool

	mu sync.Mutex
	// unconfirmed has the times at which redeliveries began while the client's latest commit had no successful response.
	// unread has the times at which they began while the group's position could not be read.
	unconfirmed, unread []time.Time
	// reads has the periods in which a handler waited for the group's state to be read.
	reads []commits.Read
	// runs has the runs of redeliveries, by the message with which each began.
	runs map[history.ID][]redeliveryRun
}

// redeliveryRun says when a run of redeliveries began, and what the group's position was at that time.
type redeliveryRun struct {
	at       time.Time
	position []int64
}

// noteRedeliveryRun records that a run of redeliveries begins with a message. isRead says that the position was just read.
func (g *group) noteRedeliveryRun(id history.ID, isRead bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !isRead {
		g.unread = append(g.unread, time.Now())
		return
	}
	if g.runs == nil {
		g.runs = map[history.ID][]redeliveryRun{}
	}
	g.runs[id] = append(g.runs[id], redeliveryRun{at: time.Now(), position: g.Position()})
}

// noteRead records that a handler has waited for a read since began.
func (g *group) noteRead(began time.Time) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.reads = append(g.reads, commits.Read{Began: began, Ended: time.Now()})
}

func (g *group) redeliveryRuns() map[history.ID][]redeliveryRun {
	g.mu.Lock()
	defer g.mu.Unlock()
	return maps.Clone(g.runs)
}

// noteRedeliveries records the time at which redeliveries begin, if the client's latest commit has no successful
// response.
func (g *group) noteRedeliveries(requests tally.Reading) {
	if commit := requests.Of(tally.Acknowledge); commit.Asked.After(commit.Succeeded) {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.unconfirmed = append(g.unconfirmed, time.Now())
	}
}

func (t *Topic) readPosition(ctx context.Context) ([]int64, error) {
	offsets, err := t.Committed(ctx)
	if err != nil || t.backend.keepsCommits {
		return offsets, err
	}
	for p, former := range t.group.Position() {
		if offsets[p] < 0 { // A subscription is not listed while its topic loads.
			offsets[p] = former
		}
	}
	return offsets, nil
}

func (t *Topic) watchPosition(ctx context.Context) {
	for ; ctx.Err() == nil; poll.Sleep(ctx, commits.Interval) {
		if !t.used.Load() {
			continue
		}
		if err := t.group.Update(ctx); err == nil { // The broker may be down.
			t.group.unresponsive.Store(false)
		}
	}
}

// beforeHandled reads the group's position when a run of redeliveries begins, since a redelivery can follow a commit
// within microseconds. A second read at the end of the run shows whether the consumer commits messages before handling
// them.
func (t *Topic) beforeHandled(id history.ID) {
	g := &t.group
	earlier := history.Query(t.history, func(s *history.State) int64 { return int64(len(s.Record(id).Deliveries)) })
	if earlier > 0 {
		g.repeats.Add(1)
	}
	if t.spec.Repeats {
		return
	}
	previous := g.earlier.Swap(earlier)
	if previous == earlier { // No run of redeliveries begins or ends with this message.
		return
	}
	defer g.noteRead(time.Now())
	owners := hooks.Of(t.env)
	if earlier > 0 {
		g.noteRedeliveries(owners.Leases.Tally().Read())
	}
	ctx, cancel := context.WithTimeout(t.env.Context(), owners.Settings.Scaled(readLimit))
	defer cancel()
	isRead := false
	if !g.unresponsive.Load() {
		err := g.Update(ctx)
		isRead = err == nil
	}
	g.unresponsive.Store(!isRead)
	if earlier > 0 {
		g.noteRedeliveryRun(id, isRead)
	}
	if isRead {
		t.noteIfShared(ctx)
	}
}

// noteIfShared asks Kafka for the group's members, and marks the group as shared if it has more than one.
func (t *Topic) noteIfShared(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, hooks.Of(t.env).Settings.Scaled(readLimit))
	defer cancel()
	if t.backend.kind != onKafka {
		return
	}
	if members := t.backend.members(ctx); members > 1 {
		t.group.shared.Store(true)
	}
}

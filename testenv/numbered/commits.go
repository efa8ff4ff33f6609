package numbered

import (
	"context"
	"errors"
	"maps"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/commits"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/check"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/history"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/judge"
	"github.com/brokerfault/brokerfault/testenv/internal/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
)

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
	if earlier > 0 {
		g.noteRedeliveries(hooks.Of(t.env).Leases.Tally().Read())
	}
	ctx, cancel := context.WithTimeout(t.env.Context(), time.Second)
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
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	if t.backend.kind != onKafka {
		return
	}
	if members := t.backend.members(ctx); members > 1 {
		t.group.shared.Store(true)
	}
}

// largeTopic is the number of messages above which the test process uses more memory for the topic than for all the rest.
const largeTopic = 100_000

// observe returns the input for the commit checks, without the messages that are stored twice.
func (t *Topic) observe(topic *check.Topic) commits.Observation {
	if t.history.Len() > largeTopic {
		// The observation needs as much memory as the history. The garbage collector lets the heap grow to twice the
		// memory that was live at its last run, so a run while both are live would allow twice their sum. Collecting
		// now makes it unlikely that the next run starts while the observation is in use.
		debug.FreeOSMemory()
	}
	g := &t.group
	o := commits.Observation{Began: g.began, Faults: slices.Clone(g.Faults())}
	o.Partitions = make([][]commits.Message, t.messages.Partitions())
	g.mu.Lock()
	o.Unconfirmed = slices.Clone(g.unconfirmed)
	o.Unread = slices.Clone(g.unread)
	g.mu.Unlock()
	mayBeWorkerPool := t.spec.AnyOrder || t.spec.Keys > 0
	isSoleKafkaMember := t.backend.kind == onKafka && !g.shared.Load()
	o.Sequential = isSoleKafkaMember && !mayBeWorkerPool && !t.backend.hidesDelivered()
	byNumber := make([]*commits.Message, t.history.Len()+1)
	for p, records := range topic.Read.Partitions {
		o.Partitions[p] = make([]commits.Message, len(records))
		for i, r := range records {
			if topic.Copies(r.ID) == 1 {
				o.Partitions[p][i] = commits.Message{Number: int(r.ID), Partition: p, Offset: r.Offset}
				byNumber[r.ID] = &o.Partitions[p][i]
			}
		}
	}
	for e := range t.history.EventsOf(history.Sent, history.Handled) {
		for id := range e.IDs() {
			if int(id) >= len(byNumber) || byNumber[id] == nil {
				continue // The read did not find exactly one copy of the message.
			}
			message := byNumber[id]
			at := g.began.Add(e.At)
			if e.Kind == history.Sent {
				message.Sent = at
			} else {
				message.Handled = append(message.Handled, at)
			}
		}
	}
	for p, messages := range o.Partitions {
		o.Partitions[p] = slices.DeleteFunc(messages, func(m commits.Message) bool { return len(m.Handled) == 0 })
	}
	o.Readings = g.Readings()
	return o
}

// judgeAtEnd checks the group for the faults and redeliveries that no RequireHandled has covered.
func (t *Topic) judgeAtEnd() {
	t.report.T.Helper()
	g, owners := &t.group, hooks.Of(t.env)
	hasNewFaults := len(g.Faults()) > g.judgedFaults
	hasNewRepeats := len(g.Faults()) > 0 && g.repeats.Load() > g.judgedRepeats
	if (hasNewFaults || hasNewRepeats) && history.Query(t.history, hasDeliveries) {
		restoreWitness := t.takeWitness()
		defer restoreWitness()
		if hasNewFaults {
			t.requireCommits(g.Injections.Clock.Start, owners.Judge.Budget())
		}
		if topic, err := t.readWithoutAppending(bestEffortLimit); err != nil {
			for _, c := range []check.Check{check.ConsumerNoStaleCommit, check.ConsumerNoRewind, check.ConsumerNoReplay} {
				owners.Judge.NotChecked(c.ID, err.Error())
			}
		} else {
			t.judgeDuplicates(t.restoreHandled(topic))
			t.judgeAcknowledgements(topic, owners.Judge.Budget())
		}
	}
	if t.used.Load() && !t.checked && !owners.Judge.HasFailures() {
		owners.Reject("the messages of %q were never checked: end the case with RequireHandled or RequireStored", t.Name)
	}
}

// requireCommits waits until the group has committed a message that it handled after since, in each partition in which
// it committed before the fault, and until the client's other requests work again. If a [Spec.WatchFor] period ended
// after since, the group has to commit a message that it handled after that period.
func (t *Topic) requireCommits(since time.Time, budget time.Duration) {
	t.report.T.Helper()
	g, owners := &t.group, hooks.Of(t.env)
	g.judgedFaults = len(g.Faults())
	if g.judgedFaults == 0 || owners.Judge.HasFailures() {
		return
	}
	if !commits.ArePossible(g.Injections) || t.isReadOnly() {
		owners.Judge.NotChecked(commits.ID, "the lasting fault may stop the commits of any client")
		return
	}
	if err := g.Err(); err != nil {
		owners.Judge.NotChecked(commits.ID, err.Error())
		return
	}
	stopFeeding := t.feedUntilCommitted()
	defer stopFeeding()
	afterWatch := tally.Later(since, g.watchedUntil)
	if !t.backend.hidesDelivered() { // Otherwise only the links show the acknowledgements.
		// AwaitCommits polls readDebts at least once, so afterwards latest is the observation that ended the wait.
		var latest commits.Observation
		readDebts := func() []commits.Debt {
			latest = t.observeCommits()
			return latest.Debts(afterWatch)
		}
		debt, isOverdue := owners.Judge.AwaitCommits(afterWatch, budget, readDebts)
		if isOverdue {
			c := check.ConsumerCommits.Saying(commits.Claim)
			c.Symptom = evidence.Stall
			t.report.Conclude(c, judge.WithSigns(t.signsOfDebt(debt), errors.New(debt.String())))
		} else if latest.IsUnproven(since) {
			const why = "the group had no pattern of commits before the fault, and has committed no new message"
			owners.Judge.NotChecked(commits.ID, why)
		}
	}
	owners.EndIf(owners.Judge.RequireRequests(afterWatch, budget))
}

// feedUntilCommitted feeds the topic until stop is called, because a consumer may commit only after a number of messages.
func (t *Topic) feedUntilCommitted() (stop func()) {
	ctx, stop := context.WithCancel(t.env.Context())
	if !t.feeding {
		t.env.Go(func(context.Context) {
			if poll.Sleep(ctx, time.Second) {
				hooks.Of(t.env).Record.Timeline().Add("note", "the reference client feeds %q until the group has committed", t.Name)
				t.feed(ctx)
			}
		})
	}
	return stop
}

// observeCommits returns an observation whose last reading is new. It is zero if the broker cannot be read.
func (t *Topic) observeCommits() commits.Observation {
	t.report.T.Helper()
	topic := t.readBack(func(context.Context) (*check.Topic, error) { return t.readWithoutAppending(check.ConsumerLimit) })
	if topic == nil {
		return commits.Observation{}
	}
	ctx, cancel := context.WithTimeout(t.env.Context(), hooks.Of(t.env).Settings.Scaled(check.UsualLimit))
	defer cancel()
	read := t.backend.store.Committed
	if t.backend.kind == onPulsar && !t.hasReconnected() {
		read = t.backend.pulsar.Acknowledged
	}
	offsets, err := read(ctx, t.messages.Partitions())
	if err != nil {
		hooks.Of(t.env).Judge.NotChecked(commits.ID, err.Error())
		return commits.Observation{}
	}
	o := t.observe(t.restoreHandled(topic))
	o.Readings = append(o.Readings, commits.Reading{At: time.Now(), Offsets: offsets})
	return o
}

// hasReconnected reports whether the latest fault has closed the client's connections. The broker then redelivers every
// message whose acknowledgement was lost, so a correct consumer leaves no gap.
func (t *Topic) hasReconnected() bool {
	i := t.group.Injections.Recovering()
	if i == nil || i.Read == nil {
		return false
	}
	o := i.Observe()
	hitsAllNodes := o.HitsNodes && !o.SparesNodes
	hasLostConnections := o.Now.Hit.Lost > o.Start.Hit.Lost // Hit counts the connections to the fault's target nodes.
	return hitsAllNodes && hasLostConnections
}

func (t *Topic) judgeDuplicates(topic *check.Topic) {
	t.report.T.Helper()
	t.group.judgedRepeats = t.group.repeats.Load()
	t.env.RecordCount("handled again", countStored(topic, func(p check.Placed) bool { return len(p.Deliveries) > 1 }))
	if t.spec.Repeats {
		return
	}
	passed := t.judgePosition(topic)
	if !passed || !t.spec.ExactlyOnce {
		return
	}
	once := check.ConsumerNoReplay.Saying("no message is handled twice")
	once.Heading = "handled twice"
	hasDuplicate := func() bool { return len(topic.Evaluate(once).Violations) > 0 }
	if err := t.awaitRedeliveries(hasDuplicate); err != nil {
		once = once.At(check.Advisory).Saying("the case outlasts the redeliveries that are due")
		once.Symptom = evidence.Violation
		t.report.Conclude(once, judge.Unexplained("the case has ended before their delivery", err))
		return
	}
	t.judgeWith(topic, once, t.signsOfRepeat)
}

// redeliveryDelay is how long a broker may take to redeliver a message whose invisible time has expired.
const redeliveryDelay = 10 * time.Second

// awaitRedeliveries waits until each message delivered so far is acknowledged or past its redelivery time, or until a
// duplicate is found. It returns an error if redeliveries are still pending at the time limit.
func (t *Topic) awaitRedeliveries(hasDuplicate func() bool) error {
	owners := hooks.Of(t.env)
	switch {
	case !t.backend.hidesDelivered():
		return nil
	case owners.Leases.Tally().Read().Unreadable:
		return errors.New("the links cannot see which messages are still unacknowledged")
	}
	var horizon time.Time
	for _, m := range owners.Leases.Tally().Messages(t.Group) {
		horizon = tally.Later(horizon, m.Due)
	}
	isDue := func(m tally.Message) bool {
		return m.Acknowledged.IsZero() && !m.Due.After(horizon) && time.Since(m.Due) < owners.Settings.Scaled(redeliveryDelay)
	}
	isSettled := func() bool {
		return hasDuplicate() || !slices.ContainsFunc(owners.Leases.Tally().Messages(t.Group), isDue)
	}
	t.await(owners.Settings.Scaled(check.ConsumerLimit), isSettled)
	if !isSettled() {
		return errors.New("redeliveries of unacknowledged messages are still due; shorten their invisible time")
	}
	return nil
}

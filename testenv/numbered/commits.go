package numbered

import (
	"context"
	"errors"
	"fmt"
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
	"github.com/brokerfault/brokerfault/testenv/internal/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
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

	mu sync.Mutex
	// unconfirmed is [commits.Observation.Unconfirmed].
	unconfirmed []time.Time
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
		if offsets[p] <= 0 { // A subscription is not listed while its topic loads.
			offsets[p] = former
		}
	}
	return offsets, nil
}

func (t *Topic) watchPosition(ctx context.Context) {
	for ; ctx.Err() == nil; poll.Sleep(ctx, commits.Interval) {
		if t.used.Load() && t.group.Update(ctx) == nil { // The broker may be down.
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
	if t.spec.Repeats || g.earlier.Swap(earlier) == earlier {
		return
	}
	if earlier > 0 {
		g.noteRedeliveries(hooks.Of(t.env).Leases.Tally().Read())
	}
	if g.unresponsive.Load() {
		return
	}
	ctx, cancel := context.WithTimeout(t.env.Context(), time.Second)
	defer cancel()
	g.unresponsive.Store(g.Update(ctx) != nil)
	t.countMembers(ctx)
}

func (t *Topic) countMembers(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	if t.backend.kind == onKafka && t.backend.members(ctx) > 1 {
		t.group.shared.Store(true)
	}
}

// largeTopic is the number of messages above which a topic's memory exceeds that of the test binary.
const largeTopic = 100_000

// observe returns the input for the commit checks, without the messages that are stored twice.
func (t *Topic) observe(topic *check.Topic) commits.Observation {
	if t.history.Len() > largeTopic {
		// The result is as large as the history. If a collection ran while it is in use, the heap could then grow to twice
		// their sum. A collection now makes that unlikely.
		debug.FreeOSMemory()
	}
	g := &t.group
	o := commits.Observation{Began: g.began, Faults: g.Faults(), Partitions: make([][]commits.Message, t.messages.Partitions())}
	g.mu.Lock()
	o.Unconfirmed = slices.Clone(g.unconfirmed)
	g.mu.Unlock()
	isPool := t.spec.AnyOrder || t.spec.Keys > 0
	o.Sequential = t.backend.kind == onKafka && !g.shared.Load() && !isPool && !t.backend.hidesDelivered()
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
			switch at := g.began.Add(e.At); {
			case int(id) >= len(byNumber) || byNumber[id] == nil:
			case e.Kind == history.Sent:
				byNumber[id].Sent = at
			default:
				byNumber[id].Handled = append(byNumber[id].Handled, at)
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
		defer t.takeWitness()()
		if hasNewFaults {
			t.requireCommits(g.Of.Clock.Start, owners.Judge.Budget())
		}
		if topic, err := t.readWithoutAppending(lookLimit); err != nil {
			t.skipChecksOfPosition(err.Error(), true)
		} else {
			t.judgeDuplicates(topic)
		}
	}
	if t.used.Load() && !t.checked && !owners.Judge.HasFailures() {
		owners.Reject("the messages of %q were never checked: end the case with RequireHandled or RequireStored", t.Name)
	}
}

// requireCommits waits until the group has committed a message that it handled after since, in each partition in which
// it committed before the fault, and until the client's other requests work again.
func (t *Topic) requireCommits(since time.Time, budget time.Duration) {
	t.report.T.Helper()
	g, owners := &t.group, hooks.Of(t.env)
	g.judgedFaults = len(g.Faults())
	if g.judgedFaults == 0 || owners.Judge.HasFailures() {
		return
	}
	if !commits.ArePossible(g.Of) || t.isReadOnly() {
		owners.Judge.NotChecked(commits.ID, "the lasting fault may stop the commits of any client")
		return
	}
	if err := g.Err(); err != nil {
		owners.Judge.NotChecked(commits.ID, err.Error())
		return
	}
	ctx, stopFeeding := context.WithCancel(t.env.Context())
	defer stopFeeding()
	if !t.feeding {
		t.env.Go(func(context.Context) { // The consumer may commit only after a number of messages.
			if poll.Sleep(ctx, time.Second) {
				owners.Record.Timeline().Add("note", "the reference client feeds %q until the group has committed", t.Name)
				t.feed(ctx)
			}
		})
	}
	if !t.backend.hidesDelivered() { // Otherwise only the links show the acknowledgements.
		if debt, isOverdue := owners.Judge.AwaitCommits(since, budget, func() []commits.Debt { return t.debts(since) }); isOverdue {
			c := check.ConsumerCommits.Saying(commits.Claim)
			c.Symptom = evidence.Stall
			t.report.Conclude(c, judge.WithSigns(t.signsOfDebt(debt), errors.New(debt.String())))
		}
	}
	owners.EndIf(owners.Judge.RequireRequests(since, budget))
}

// debts returns the outstanding commits: one for each partition that has shown a commit pattern, but in which no message
// first handled after since is committed. It returns nil if the broker cannot be read.
func (t *Topic) debts(since time.Time) []commits.Debt {
	t.report.T.Helper()
	topic := t.readBack(func(context.Context) (*check.Topic, error) { return t.readWithoutAppending(check.ConsumerLimit) })
	if topic == nil {
		return nil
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
		return nil
	}
	o := t.observe(topic)
	o.Readings = append(o.Readings, commits.Reading{At: time.Now(), Offsets: offsets})
	return o.Debts(since)
}

// hasReconnected reports whether the latest fault has closed the client's connections. The broker then redelivers every
// message whose acknowledgement was lost, so a correct consumer leaves no gap.
func (t *Topic) hasReconnected() bool {
	i := t.group.Of.Recovering()
	if i == nil || i.Read == nil {
		return false
	}
	o := i.Observe()
	return o.HitsNodes && !o.SparesNodes && o.Now.Hit.Lost > o.Start.Hit.Lost
}

func (t *Topic) judgeDuplicates(topic *check.Topic) {
	t.report.T.Helper()
	t.group.judgedRepeats = t.group.repeats.Load()
	t.env.RecordCount("handled again", countStored(topic, func(p check.Placed) bool { return len(p.Deliveries) > 1 }))
	if !t.spec.Repeats && t.judgePosition(topic) && t.spec.ExactlyOnce {
		once := check.ConsumerNoReplay.Saying("no message is handled twice")
		once.Heading = "handled twice"
		if err := t.awaitRedeliveries(func() bool { return len(topic.Evaluate(once).Violations) > 0 }); err != nil {
			once = once.At(check.Advisory).Saying("the case outlasts the redeliveries that are due")
			once.Symptom = evidence.Violation
			t.report.Conclude(once, judge.Unexplained("the case has ended before their delivery", err))
			return
		}
		t.judgeWith(topic, once, t.signsOfRepeat)
	}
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
	if t.await(owners.Settings.Scaled(check.ConsumerLimit), isSettled); !isSettled() {
		return errors.New("redeliveries of unacknowledged messages are still due; shorten their invisible time")
	}
	return nil
}

// judgePosition checks that neither the group's position nor the consumer has gone back behind a commit.
func (t *Topic) judgePosition(topic *check.Topic) bool {
	t.report.T.Helper()
	if err := t.group.Err(); err != nil {
		hooks.Of(t.env).Judge.NotChecked(check.ConsumerNoStaleCommit.ID, err.Error())
	}
	o := t.observe(topic)
	owners, stale, replay := hooks.Of(t.env), check.ConsumerNoStaleCommit.At(check.Required), check.ConsumerNoReplay
	requests, window := owners.Judge.Requests()
	setbacks, hasSought := o.Setbacks(), requests.HasSought(window)
	// A Kafka client's commits show whether it has asked for an earlier position. So does a Pulsar client's seek.
	isUnasked := len(setbacks) > 0 && t.backend.kind != onRocketMQ && !requests.Unreadable &&
		(requests.Rewound.IsZero() || requests.Rewound.After(setbacks[0].At))
	switch excuse := t.excuseOfSetbacks(setbacks, isUnasked); {
	case excuse == "":
	case hasSought: // No fault excuses a rewind after the client's own seek.
		setbacks = slices.DeleteFunc(setbacks, func(s commits.Setback) bool { return s.At.Before(requests.Sought) })
	default:
		t.skipChecksOfPosition(excuse, !t.spec.ExactlyOnce)
		return true
	}
	position := t.history.Promises().Position
	wentBack := check.Listing("the group's committed position went back", seq.Map(setbacks, func(s commits.Setback) string {
		return fmt.Sprintf("partition %d from %s to %s", s.Partition, position(s.From), position(s.To))
	}))
	// A share group's position waits for its acknowledgements, but that of a group on RocketMQ runs ahead of them.
	if t.backend.hidesDelivered() && t.backend.kind == onRocketMQ && wentBack == nil {
		const why = "the group's position does not follow its acknowledgements"
		if owners.Judge.NotChecked(stale.ID, why); !t.spec.ExactlyOnce {
			owners.Judge.NotChecked(replay.ID, why)
		}
		return t.judgeRewind(topic)
	}
	if !owners.Judge.ListsClaim(stale.Text) { // KnownBad entries may name the text of the claims.
		stale = stale.Saying("the group's committed position never goes back")
	}
	if wentBack != nil {
		wentBack = judge.WithSigns(t.withHandled(t.facts(nil).ofSetback(setbacks[0])), wentBack)
	}
	if !t.report.Conclude(stale, wentBack) || !t.judgeRewind(topic) {
		return false
	}
	if t.spec.ExactlyOnce { // ExactlyOnce has a stricter check.
		return true
	}
	replay = replay.Saying("a message below a confirmed commit is not handled again")
	repeated := o.Repeated()
	const what = "messages came again although the broker had confirmed their commit"
	err := check.Listing(what, seq.Map(repeated, func(m commits.Message) string {
		return fmt.Sprintf("%d (partition %d, %s)", m.Number, m.Partition, position(m.Offset))
	}))
	if err != nil {
		err = judge.WithSigns(t.signsOfRepeat(topic, history.ID(repeated[0].Number)), err)
	}
	return t.report.Conclude(replay, err)
}

// excuseOfSetbacks explains how the faults could have moved the committed position back, or returns "". isUnasked says
// that the client did not request the move.
func (t *Topic) excuseOfSetbacks(setbacks []commits.Setback, isUnasked bool) string {
	faults := hooks.Of(t.env).Faults
	delays := func(i *lifecycle.Injection) bool { return i.OfLinks || i.Freezes }
	switch {
	case !t.backend.keepsCommits && faults.MayForget():
		return "the fault may have made the broker forget acknowledgements"
	case isUnasked && t.backend.keepsCommits && faults.Any(delays):
		return "a commit that the fault has delayed may have overwritten a later one"
	case slices.ContainsFunc(setbacks, func(s commits.Setback) bool { return s.ByFault }):
		return "the fault may have undone commits"
	}
	return ""
}

// skipChecksOfPosition lists the checks of judgePosition as not checked. ExactlyOnce has its own check of replays.
func (t *Topic) skipChecksOfPosition(why string, skipsReplays bool) {
	t.report.T.Helper()
	j := hooks.Of(t.env).Judge
	j.NotChecked(check.ConsumerNoStaleCommit.ID, why)
	j.NotChecked(check.ConsumerNoRewind.ID, why)
	if skipsReplays {
		j.NotChecked(check.ConsumerNoReplay.ID, why)
	}
}

// judgeRewind checks that messages handled well before the first fault were not redelivered.
func (t *Topic) judgeRewind(topic *check.Topic) bool {
	t.report.T.Helper()
	c := check.ConsumerNoRewind.Saying("messages that were handled well before the fault are not handled again")
	c.Heading = "handled again"
	result := topic.Evaluate(c)
	err := t.report.Describe(result)
	isViolation := func(p check.Placed) bool {
		return slices.ContainsFunc(result.Violations, func(v check.Violation) bool { return v.ID == p.ID })
	}
	wasCommitted := func(v *check.View) bool {
		return len(v.Where(func(p check.Placed) bool { return p.Below(t.positionAtFault) && isViolation(p) })) > 0
	}
	if err != nil && !check.Query(topic, wasCommitted) {
		// A consumer with a long commit interval or large batches commits them eventually.
		floor := history.Query(t.history, func(s *history.State) []int64 { return s.Floor.Offsets })
		left := commits.LongestInterval - time.Since(t.group.Faults()[0].Began)
		t.await(max(time.Second, left), func() bool { return t.group.Reaches(floor) })
		if t.group.Reaches(floor) {
			return true
		}
		c.ID = check.ConsumerDeliversOnce.ID
		err = fmt.Errorf("%w; the committed position of %q never advanced past them", err, t.Group)
	}
	if err != nil {
		err = judge.WithSigns(t.signsOfRepeat(topic, result.Violations[0].ID), err)
	}
	return t.report.ConcludeAt(c, &result, err)
}

package numbered

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/judge"
)

const (
	// groupCalm is how long a group of several members has to work without a change. It outlasts the usual back-off of a member
	// that has left, and gives a new one its share of the messages.
	groupCalm = 10 * time.Second
	// maxCalm bounds that time for a group whose changes were far apart.
	maxCalm = 20 * time.Second
	// groupInterval is the time between two descriptions of a group during a wait.
	groupInterval = 250 * time.Millisecond
)

// ofMembership has the errors with which a healthy broker responds to the changes of a group.
var ofMembership = []string{
	"REBALANCE_IN_PROGRESS", "UNKNOWN_MEMBER_ID", "ILLEGAL_GENERATION", "FENCED_MEMBER_EPOCH", "STALE_MEMBER_EPOCH",
	"FENCED_INSTANCE_ID", "UNRELEASED_INSTANCE_ID", "ConsumerBusy",
}

// calmNeeded returns how long the group must go without a join, given its joins since a fault. A single member that has
// joined once needs no more than the usual watch.
func calmNeeded(joins tally.Series, hasSeveral bool) time.Duration {
	calm := settleFor
	if hasSeveral {
		calm = groupCalm
	}
	for i := 1; i < len(joins); i++ {
		calm = max(calm, 2*poll.Between(joins[i-1].At, joins[i].At))
	}
	return min(calm, maxCalm)
}

// requireSettled checks that each instance is in the group, and that the group then works for a time without a change. The
// topic is fed meanwhile, so the checks that follow cover the messages of every member. It reports whether it had to wait.
func (t *Topic) requireSettled(limit time.Duration) (hasWaited bool) {
	t.report.T.Helper()
	faults := t.owners.Faults
	mayUnsettle := func(i *lifecycle.Injection) bool { return i.IsActive() && (i.Slows || i.Instance > 0) }
	if !t.owners.Judge.JudgesClient() || t.owners.Judge.HasFailures() || !faults.AllowWork() || faults.Any(mayUnsettle) {
		return false
	}
	w := &groupWatch{instances: t, began: time.Now(), limit: limit}
	defer w.end()
	if t.requireMembers(w, limit) {
		t.awaitNewInstance(w, limit)
		t.requireCalm(w, limit)
	}
	t.settledAt = time.Now()
	return w.stopFeed != nil
}

// groupWatch feeds a topic from the first time that a check has to wait for its group.
type groupWatch struct {
	instances *Topic
	began     time.Time
	// limit is the budget of the case, and hasJudgedRequests says that the watch has outlasted it.
	limit             time.Duration
	hasJudgedRequests bool
	// stopFeed is nil until then.
	stopFeed func()
}

// pause waits for the next description of the group, and reports whether the case is still running.
func (w *groupWatch) pause() bool {
	in := w.instances
	in.report.T.Helper()
	if w.stopFeed == nil {
		in.env.Note("the check waits for the group %q to settle, while the reference client feeds %q", in.groupName, in.name)
		w.stopFeed = in.startFeed()
	}
	// A wait for the group may outlast the budget, which must not give a request that keeps failing more time to recover.
	if !w.hasJudgedRequests && poll.Since(w.began) > w.limit {
		w.hasJudgedRequests = true
		in.owners.EndIf(in.owners.Judge.RequireRequests(w.began, 0))
	}
	return poll.Sleep(in.env.Context(), groupInterval)
}

func (w *groupWatch) end() {
	if w.stopFeed != nil {
		w.stopFeed()
	}
}

// since returns the beginning of the usual watch, which has preceded this one.
func (w *groupWatch) since() time.Time { return w.began.Add(-settleFor) }

// read describes the group.
func (w *groupWatch) read() groupState { return w.instances.readGroup(w.since()) }

// requireCalm waits until no rebalance is pending, and no member has joined for some time. Each member may join, and take
// part in both rounds of a cooperative rebalance, however late. The group fails only for further joins after the limit.
func (t *Topic) requireCalm(w *groupWatch, limit time.Duration) {
	t.report.T.Helper()
	since := tally.Later(t.owners.Faults.Clock.Start, t.settledAt)
	began := time.Now()
	steadyFrom := w.since()
	size := 1
	for {
		g := w.read()
		size = max(size, g.size)
		joins := g.joins.Since(since)
		latest := g.joins.Latest().At
		if latest.After(steadyFrom) { // A rebalance is a reason to handle a message again.
			steadyFrom = latest
			t.results.beginSteadyPeriod()
		}
		isCalm := poll.Since(latest) >= calmNeeded(joins, size > 1)
		switch waited := poll.Since(tally.Later(began, latest)); {
		case isCalm && !g.isRebalancing:
			t.report.Conclude(check.ConsumerSettles, nil)
			return
		case t.hasShortSessions(g, size):
			if size == 1 || poll.Since(began) >= groupCalm { // A new member still gets the time for its share.
				return
			}
		case poll.Between(began, latest) > limit && joins.Count() > int64(2*size):
			t.failForJoins(joins.Since(began).Count(), began)
			return
		case g.isRebalancing && waited > t.patience(limit):
			t.failForRebalance(waited)
			return
		}
		if !w.pause() {
			return
		}
	}
}

// hasShortSessions reports whether the consumer joins again on purpose: the case says so, or it did so before the first
// fault without making other members rebalance.
func (t *Topic) hasShortSessions(g groupState, size int) bool {
	early := g.joins
	if faults := t.owners.Faults.All(); len(faults) > 0 {
		early = early.Until(faults[0].Began)
	}
	disturbsOthers := t.backend.kind == onKafka && size > 1
	return t.spec.ShortSessions || early.Count() > int64(size) && !disturbsOthers
}

func (t *Topic) failForJoins(joins int64, since time.Time) {
	t.report.T.Helper()
	if t.owners.Leases.Tally().Read().Stale.IsPersistent() {
		return // Each rejection makes the member join again. The checks of commits and of generations fail for that cause.
	}
	c := check.ConsumerSettles
	c.Hint = cmp.Or(t.adviseOnFencing(), "keep the client open when its partitions are revoked; "+
		"if the consumer connects anew for each batch on purpose, set ShortSessions in the topic's Spec")
	signs := verdict.Signs{ClientAct: "it keeps joining the group again, although the broker works"}
	for _, e := range t.owners.Leases.Tally().Read().Errors {
		if e.Since(since).Count() > 1 && !slices.Contains(ofMembership, e.Code.Name) {
			signs = verdict.Signs{Unexplained: fmt.Sprintf("the broker keeps responding to %s with %s", e.Kind.Name, e.Code.Name)}
		}
	}
	when := "although no fault is active"
	if t.owners.Faults.AnyActive() {
		when = "although the consumer had recovered"
	}
	defer t.takeWitness()()
	t.report.Conclude(c, judge.WithSigns(signs, fmt.Errorf("the members keep leaving and joining the group %q, %s: %d times in %v",
		t.groupName, when, joins, poll.Since(since).Round(time.Second))))
}

func (t *Topic) failForRebalance(waited time.Duration) {
	t.report.T.Helper()
	c := check.ConsumerSettles
	c.Hint = "look for a member that blocks its rebalance; if the group's timeouts are longer, raise the budget"
	err := fmt.Errorf("after %v, a rebalance of the group %q is still pending", waited.Round(time.Second), t.groupName)
	defer t.takeWitness()()
	t.report.Conclude(c, judge.Unexplained("the run does not show whether a member or the coordinator delays it", err))
}

package numbered

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/judge"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/backend"
)

// ofMembership has the errors with which a healthy broker responds to the changes of a group.
var ofMembership = []string{
	"REBALANCE_IN_PROGRESS", "UNKNOWN_MEMBER_ID", "ILLEGAL_GENERATION", "FENCED_MEMBER_EPOCH", "STALE_MEMBER_EPOCH",
	"FENCED_INSTANCE_ID", "UNRELEASED_INSTANCE_ID", "ConsumerBusy",
}

// calmNeeded returns how long the group must go without a join, given its joins since a fault. A single member that has
// joined once needs no more than the usual watch.
func (t *Topic) calmNeeded(joins tally.Series, hasSeveral bool) time.Duration {
	calm := t.scaled(waits.Settle)
	if hasSeveral {
		calm = t.scaled(waits.Calm)
	}
	for i := 1; i < len(joins); i++ {
		calm = max(calm, 2*poll.Between(joins[i-1].At, joins[i].At))
	}
	return min(calm, t.scaled(waits.LongestCalm))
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
	w := &groupWatch{Topic: t, began: time.Now(), limit: limit}
	w.since = w.began.Add(-t.scaled(waits.Settle))
	if w.requireMembers() {
		w.awaitNewInstance()
		w.requireCalm()
	}
	t.settledAt = time.Now()
	return w.hasWaited
}

// groupWatch is one call of [Topic.requireSettled].
type groupWatch struct {
	*Topic
	// since is the beginning of the usual watch, which has preceded this one.
	since, began time.Time
	// limit is the budget of the case, and hasJudgedRequests says that the watch has outlasted it.
	limit                        time.Duration
	hasWaited, hasJudgedRequests bool
}

// awaitGroup runs the loop until a description of the group meets a condition. It reports whether one has.
func (w *groupWatch) awaitGroup(budget time.Duration, meets func(backend.Group, error) bool) bool {
	w.report.T.Helper()
	_, holds := w.await(goal{budget: budget, feeds: true, every: waits.AtGroup, holds: func() bool {
		w.report.T.Helper()
		if meets(w.readGroup(w.since)) {
			return true
		}
		if !w.hasWaited {
			w.hasWaited = true
			w.env.Note("the check waits for the group %q to settle, while the reference client feeds %q", w.groupName, w.name)
		}
		// A wait for the group may outlast the budget, which must not give a request that keeps failing more time to recover.
		if !w.hasJudgedRequests && poll.Since(w.began) > w.limit {
			w.hasJudgedRequests = true
			w.owners.EndIf(w.owners.Judge.RequireRequests(w.began, 0))
		}
		return false
	}})
	return holds
}

// requireCalm waits until no rebalance is pending, and no member has joined for some time. Each member may join, and take
// part in both rounds of a cooperative rebalance, however late. The group fails only for further joins after the limit.
func (w *groupWatch) requireCalm() {
	w.report.T.Helper()
	since := tally.Later(w.owners.Faults.Clock.Start, w.settledAt)
	began := time.Now()
	steadyFrom := w.since
	size := 1
	w.awaitGroup(unlimited, func(g backend.Group, _ error) bool {
		w.report.T.Helper()
		size = max(size, g.Size)
		joins := g.Joins.Since(since)
		latest := g.Joins.Latest().At
		if latest.After(steadyFrom) { // A rebalance is a reason to handle a message again.
			steadyFrom = latest
			w.results.beginSteadyPeriod()
		}
		switch waited := poll.Since(tally.Later(began, latest)); {
		case poll.Since(latest) >= w.calmNeeded(joins, size > 1) && !g.IsRebalancing:
			w.report.Conclude(check.ConsumerSettles, nil)
		case w.hasShortSessions(g, size):
			return size == 1 || poll.Since(began) >= w.scaled(waits.Calm) // A new member still gets the time for its share.
		case poll.Between(began, latest) > w.limit && joins.Count() > int64(2*size):
			w.failForJoins(joins.Since(began).Count(), began)
		case g.IsRebalancing && waited > w.patience(w.limit):
			w.failForRebalance(waited)
		default:
			return false
		}
		return true
	})
}

// requireRejoin checks that the rebalance which has begun at a time ends because the members have joined again, and not because
// the broker has given up waiting for one.
func (t *Topic) requireRejoin(began time.Time) {
	t.report.T.Helper()
	waited, hasEnded := t.await(goal{budget: t.patience(0), every: waits.AtGroup, holds: func() bool {
		g, _ := t.readGroup(began) // The next check reports a broker that does not respond.
		return !g.IsRebalancing
	}})
	if !hasEnded {
		t.failForRebalance(poll.Since(began))
		return
	}
	isRemoval := func(e tally.Errors) bool { return e.Code.Name == "UNKNOWN_MEMBER_ID" && e.Since(began).Count() > 0 }
	wasRemoved := func() bool { return slices.ContainsFunc(t.owners.Leases.Tally().Read().Errors, isRemoval) }
	// After a short rebalance, that error is one of a client which has left on purpose.
	if waited < t.scaled(waits.Calm) || !t.awaitThat(waits.Calm, wasRemoved) {
		return
	}
	c := check.ConsumerSettles
	c.Hint = "end the member's session when the group rebalances, and join again within the rebalance timeout"
	err := fmt.Errorf("a member of the group %q has not joined again in a rebalance, until the broker removed it", t.groupName)
	defer t.takeWitness()()
	t.report.Conclude(c, judge.WithSigns(omission("it has not joined its group again within its rebalance timeout"), err))
}

// hasShortSessions reports whether the consumer joins again on purpose: the case says so, or it kept doing so until the first
// fault without making other members rebalance.
func (t *Topic) hasShortSessions(g backend.Group, size int) bool {
	until := time.Now()
	if faults := t.owners.Faults.All(); len(faults) > 0 {
		until = faults[0].Began
	}
	early := g.Joins.Until(until)
	disturbsOthers := t.traits.Rebalances && size > 1
	return t.spec.ShortSessions || early.Count() > int64(size) && !disturbsOthers && t.isInUsualSession(early, until)
}

// isInUsualSession reports whether the session of the latest join was, at a time, at most twice as long as an earlier one. A
// session may end after a time, or after a number of messages.
func (t *Topic) isInUsualSession(joins tally.Series, at time.Time) bool {
	if joins.ContinuesAt(at, 0) {
		return true
	}
	handled := make([]int, len(joins)+1) // The index is the number of joins that precede the message.
	for e := range t.history.EventsOf(history.Handled) {
		if when := t.began.Add(e.At); when.Before(at) {
			handled[len(joins.Until(when))]++
		}
	}
	return handled[len(joins)] <= 2*slices.Max(handled[:len(joins)])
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

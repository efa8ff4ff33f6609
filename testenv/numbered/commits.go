package numbered

import (
	"context"
	"errors"
	"slices"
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
// after since, the group has to commit a message that it handled after that period. A case with NoFault has no
// such point in time, so its group has to commit what it had handled when the watch ended.
func (t *Topic) requireCommits(since time.Time, budget time.Duration) {
	t.report.T.Helper()
	g, owners := &t.group, hooks.Of(t.env)
	g.judgedFaults = len(g.Faults())
	awaitsFault := g.judgedFaults == 0 && !owners.Judge.IsFaultless()
	if awaitsFault || owners.Judge.HasFailures() {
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
	if g.judgedFaults == 0 {
		t.requireFaultlessCommits(budget)
		return
	}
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
			t.reportDebt(commits.Claim, debt)
		} else if latest.IsUnproven(since) {
			const why = "the group had no pattern of commits before the fault, and has committed no new message"
			owners.Judge.NotChecked(commits.ID, why)
		}
	}
	owners.EndIf(owners.Judge.RequireRequests(afterWatch, budget))
}

func (t *Topic) reportDebt(claim string, debt commits.Debt) {
	t.report.T.Helper()
	c := check.ConsumerCommits.Saying(claim)
	c.Symptom = evidence.Stall
	t.report.Conclude(c, judge.WithSigns(t.signsOfDebt(debt), errors.New(debt.String())))
}

// requireFaultlessCommits waits until the group has committed what it had handled when the watch ended. A group without a
// pattern of commits cannot fail, so it gets the whole budget only if the case forbids skipping the check.
func (t *Topic) requireFaultlessCommits(budget time.Duration) {
	t.report.T.Helper()
	owners := hooks.Of(t.env)
	handledBy := t.group.settledAt
	limit := owners.Settings.Scaled(judge.CommitLimit)
	if owners.Judge.IsStrict(commits.ID) {
		limit = max(limit, budget)
	}
	deadline := handledBy.Add(limit)
	if t.backend.hidesDelivered() {
		t.awaitOwed(deadline)
		return
	}
	var isUnproven bool
	readDebts := func() (debts []commits.Debt) {
		debts, isUnproven = t.observeCommits().FaultlessDebts(handledBy)
		return debts
	}
	for {
		debt, isOverdue := owners.Judge.AwaitCommits(handledBy, budget, readDebts)
		switch {
		case isOverdue:
			t.reportDebt(commits.FaultlessClaim, debt)
			return
		case !isUnproven:
			return
		case time.Now().After(deadline), !poll.Sleep(t.env.Context(), time.Second):
			owners.Judge.NotChecked(commits.ID, "the group has no pattern of commits, and has not committed all that it has handled")
			return
		}
	}
}

// awaitOwed waits until a group that acknowledges single messages has tried to acknowledge those that it has handled so
// far. It leaves to consumer/acknowledges the messages that are behind acknowledged ones.
func (t *Topic) awaitOwed(deadline time.Time) {
	t.report.T.Helper()
	topic := t.readNow()
	if topic == nil {
		return
	}
	handled := placedWhere(topic, func(_ *check.View, p check.Placed) bool { return len(p.Deliveries) > 0 })
	isPaid := func() bool {
		owed := t.owed()
		return !slices.ContainsFunc(handled, func(p check.Placed) bool {
			m, isOwed := owed[t.unitOf(p)]
			return isOwed && !m.IsBehind
		})
	}
	t.await(max(time.Until(deadline), hooks.Of(t.env).Settings.Scaled(judge.CommitLimit)), isPaid)
	if !isPaid() {
		hooks.Of(t.env).Judge.NotChecked(commits.ID, "the group has not acknowledged the latest messages that it has handled")
	}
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
	topic := t.readNow()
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

package numbered

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/service"
	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/judge"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/backend"
)

// The members that work hide an instance that is not in the group, so the checks compare the group with the running services.

// isHandledBy reports whether an instance's service, or one that has the same origin, is known to have called Handled.
func (t *Topic) isHandledBy(i *service.Instance) bool {
	return t.deployments.hasConsumer(func(r *service.Runner) bool { return r != nil && r.Origin() == i.Runner.Origin() })
}

// possibleMembers returns the running instances, without those of the services that have only sent messages.
func (t *Topic) possibleMembers() []*service.Instance {
	topics := allTopics(t.owners)
	return seq.Filter(t.owners.Services.Running(), func(i *service.Instance) bool {
		sends := slices.ContainsFunc(topics, func(other *Topic) bool { return other.sends.has(i.Runner.Origin()) })
		return !sends || slices.ContainsFunc(topics, func(other *Topic) bool { return other.isHandledBy(i) })
	})
}

// noteMembers records how many instances are in the group before a fault. After a fault that no check has followed, the
// group may still list a member that is gone, so the earlier number stays.
func (t *Topic) noteMembers() {
	if t.consumerIsDue {
		return
	}
	t.members = 0
	if running := t.possibleMembers(); len(running) > 1 {
		// A former instance may have left its connection open, but has sent nothing since the start of the latest one.
		g, _ := t.readGroup(t.startOf(running[len(running)-1])) // Without the number, no instance is known to be missing.
		t.members = min(g.Members, len(running))
	}
}

// requireMembers checks that the group has as many instances as before the fault. A fault of the case's own may have
// stopped one.
func (w *groupWatch) requireMembers() bool {
	w.report.T.Helper()
	if w.owners.Faults.AnyActive() {
		return true
	}
	before := w.members
	w.members = 0
	if before < 2 || !w.owners.Faults.AreKnown() || w.spec.ShortSessions {
		return true
	}
	isComplete := func(g backend.Group, err error) bool {
		return err == nil && g.AtMost >= min(before, len(w.possibleMembers()))
	}
	limit := w.patience(w.limit)
	if w.awaitGroup(limit, isComplete) {
		return true
	}
	g := w.requireGroup(w.since) // The latest request may have failed, which says nothing about the instances.
	if isComplete(g, nil) || w.owners.Judge.HasFailures() {
		return isComplete(g, nil)
	}
	c := check.ConsumerResumes.Saying("each instance returns to its group")
	c.Symptom = evidence.Stall
	err := fmt.Errorf("after %v, the group %q has %d of the %d members that it had before the fault", limit, w.groupName, g.AtMost, before)
	defer w.takeWitness()()
	return w.report.Conclude(c, judge.WithSigns(omission("an instance is running, and has not rejoined its group"), err))
}

// requireGroup is [base.readGroup], and fails the reference client if the broker does not describe the group.
func (t *Topic) requireGroup(since time.Time) backend.Group {
	t.report.T.Helper()
	var latest atomic.Pointer[backend.Group]
	latest.Store(new(backend.Group))
	t.withReference(func(context.Context) error {
		g, err := t.readGroup(since)
		latest.Store(&g)
		return err
	})
	return *latest.Load()
}

// awaitNewInstance waits until the latest instance has joined a group, or the broker has turned it away as a standby. A
// service may have nothing to do with the topic, so only an instance that ScaleOut has added to a consumer must join.
func (w *groupWatch) awaitNewInstance() {
	w.report.T.Helper()
	instances := w.possibleMembers()
	if len(instances) < 2 {
		return
	}
	latest := instances[len(instances)-1]
	origin := latest.Runner.Origin()
	isOnlyService := seq.All(instances, func(i *service.Instance) bool { return i.Runner.Origin() == origin })
	mustJoin := latest.Runner != origin && (isOnlyService || w.isHandledBy(latest))
	started := w.startOf(latest)
	counted := w.owners.Leases.Tally()
	limit := w.patience(w.limit)
	isPlaced := w.awaitGroup(limit, func(g backend.Group, _ error) bool {
		isStandby := !counted.Read().TurnedAway().Before(started)
		hasJoined := !counted.LatestJoin().Before(started)
		isLate := poll.Since(started) > w.scaled(waits.Share)
		hasEnded := !slices.Contains(w.owners.Services.Running(), latest)
		if len(g.Joins) == 0 || isStandby || hasEnded || isLate && (hasJoined || !mustJoin) {
			return true
		}
		return hasJoined && w.countAllMembers() >= len(instances)
	})
	if !isPlaced && w.env.Context().Err() == nil {
		w.owners.Reject("the new instance has not joined the group %q within %v, so it has got no message, and its start proves nothing: "+
			"let each instance of the service open its own consumer; if it needs longer to start, raise the budget", w.groupName, limit)
	}
}

// startOf returns when an instance has started, or when the topic was created if that is later.
func (t *Topic) startOf(i *service.Instance) time.Time {
	for e := range t.history.EventsOf(history.Started) {
		if e.Actor == i.Number {
			return t.began.Add(e.At)
		}
	}
	return t.began
}

// countAllMembers returns the number of members in the groups of all topics, because a service may read any of them.
func (w *groupWatch) countAllMembers() (n int) {
	ofGroup := map[string]int{}
	for _, other := range allTopics(w.owners) {
		g, _ := other.readGroup(w.since) // The next look asks again.
		ofGroup[other.Group] = max(ofGroup[other.Group], g.Members)
	}
	for _, members := range ofGroup {
		n += members
	}
	return n
}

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
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/judge"
)

// The members that work hide an instance that is not in the group, so the checks compare the group with the running services.

// noteHandler records that the calling goroutine's service is a consumer of the topic.
func (t *Topic) noteHandler() {
	if r := t.owners.Services.Starter(); r != nil {
		t.handlers.LoadOrStore(r.Origin(), true)
	}
}

func (t *Topic) isHandledBy(i *service.Instance) bool {
	_, is := t.handlers.Load(i.Runner.Origin())
	return is
}

// possibleMembers returns the running instances, without those of the services that have only sent messages.
func (t *Topic) possibleMembers() []*service.Instance {
	topics := allTopics(t.owners)
	return seq.Filter(t.owners.Services.Running(), func(i *service.Instance) bool {
		sends := slices.ContainsFunc(topics, func(other *Topic) bool { return other.producer.producers.has(i.Runner.Origin()) })
		return !sends || slices.ContainsFunc(topics, func(other *Topic) bool { return other.isHandledBy(i) })
	})
}

// noteMembers records how many instances are in the group before a fault. After a fault that no check has followed, the
// group may still list a member that is gone, so the earlier number stays.
func (t *Topic) noteMembers() {
	if t.phase.consumerIsDue {
		return
	}
	t.members = 0
	if running := t.possibleMembers(); len(running) > 1 {
		// A former instance may have left its connection open, but has sent nothing since the start of the latest one.
		g := t.readGroup(t.startOf(running[len(running)-1]))
		t.members = min(g.members, len(running)) // Without the number, no instance is known to be missing.
	}
}

// countReturned returns a number that is at least that of the group's members. RocketMQ does not list the consumers of its proxy,
// so a member there has to have asked for messages since a time.
func (t *Topic) countReturned(since time.Time) (int, error) {
	if t.backend.kind == onRocketMQ {
		return t.owners.Leases.Tally().Membership(tally.Source{Group: t.groupName}, since).Connections, nil
	}
	return t.countConsumers()
}

// requireMembers checks that the group has as many instances as before the fault. A fault of the case's own may have
// stopped one.
func (t *Topic) requireMembers(w *groupWatch, limit time.Duration) bool {
	t.report.T.Helper()
	if t.owners.Faults.AnyActive() {
		return true
	}
	before := t.members
	t.members = 0
	if before < 2 || !t.owners.Faults.AreKnown() || t.spec.ShortSessions {
		return true
	}
	var members atomic.Int64
	count := func(context.Context) error {
		n, err := t.countReturned(w.since())
		members.Store(int64(n))
		return err
	}
	isComplete := func() bool { return int(members.Load()) >= min(before, len(t.possibleMembers())) }
	limit = t.patience(limit)
	for deadline := poll.In(limit); !deadline.HasPassed(); {
		if count(t.env.Context()) == nil && isComplete() || !w.pause() {
			return true
		}
	}
	t.withReference(count) // The latest request may have failed, which says nothing about the instances.
	if isComplete() || t.owners.Judge.HasFailures() {
		return isComplete()
	}
	c := check.ConsumerResumes.Saying("each instance returns to its group")
	c.Symptom = evidence.Stall
	err := fmt.Errorf("after %v, the group %q has %d of the %d members that it had before the fault",
		limit, t.groupName, members.Load(), before)
	defer t.takeWitness()()
	return t.report.Conclude(c, judge.WithSigns(omission("an instance is running, and has not rejoined its group"), err))
}

// awaitNewInstance waits until the latest instance has joined a group, or the broker has turned it away as a standby. A
// service may have nothing to do with the topic, so only an instance that ScaleOut has added to a consumer must join.
func (t *Topic) awaitNewInstance(w *groupWatch, limit time.Duration) {
	t.report.T.Helper()
	instances := t.possibleMembers()
	if len(instances) < 2 || len(w.read().joins) == 0 {
		return
	}
	latest := instances[len(instances)-1]
	origin := latest.Runner.Origin()
	isOnlyService := seq.All(instances, func(i *service.Instance) bool { return i.Runner.Origin() == origin })
	mustJoin := latest.Runner != origin && (isOnlyService || t.isHandledBy(latest))
	started := t.startOf(latest)
	counted := t.owners.Leases.Tally()
	for deadline := poll.In(t.patience(limit)); !deadline.HasPassed(); {
		isStandby := !counted.Read().TurnedAway().Before(started)
		hasJoined := !counted.LatestJoin().Before(started)
		isLate := poll.Since(started) > t.scaled(shareLimit)
		hasEnded := !slices.Contains(t.owners.Services.Running(), latest)
		switch {
		case isStandby, hasEnded, isLate && (hasJoined || !mustJoin):
			return
		case hasJoined && t.countAllMembers(w) >= len(instances):
			return
		}
		if !w.pause() {
			return
		}
	}
	t.owners.Reject("the new instance has not joined the group %q within %v, so it has got no message, and its start proves nothing: "+
		"let each instance of the service open its own consumer; if it needs longer to start, raise the budget",
		t.groupName, t.patience(limit))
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
func (t *Topic) countAllMembers(w *groupWatch) (n int) {
	ofGroup := map[string]int{}
	for _, other := range allTopics(t.owners) {
		ofGroup[other.Group] = max(ofGroup[other.Group], other.readGroup(w.since()).members)
	}
	for _, members := range ofGroup {
		n += members
	}
	return n
}

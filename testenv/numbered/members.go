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
func (in *instances) noteHandler() {
	if r := in.owners.Services.Starter(); r != nil {
		in.handlers.LoadOrStore(r.Origin(), true)
	}
}

func (in *instances) isHandledBy(i *service.Instance) bool {
	_, is := in.handlers.Load(i.Runner.Origin())
	return is
}

// possibleMembers returns the running instances, without those of the services that have only sent messages.
func (in *instances) possibleMembers() []*service.Instance {
	topics := allTopics(in.owners)
	return seq.Filter(in.owners.Services.Running(), func(i *service.Instance) bool {
		sends := slices.ContainsFunc(topics, func(other *Topic) bool { return other.producer.producers.has(i.Runner.Origin()) })
		return !sends || slices.ContainsFunc(topics, func(other *Topic) bool { return other.instances.isHandledBy(i) })
	})
}

// noteMembers records how many instances are in the group before a fault. After a fault that no check has followed, the
// group may still list a member that is gone, so the earlier number stays.
func (in *instances) noteMembers() {
	if in.phase.consumerIsDue {
		return
	}
	in.members = 0
	if running := in.possibleMembers(); len(running) > 1 {
		// A former instance may have left its connection open, but has sent nothing since the start of the latest one.
		g := in.group.readGroup(in.startOf(running[len(running)-1]))
		in.members = min(g.members, len(running)) // Without the number, no instance is known to be missing.
	}
}

// countReturned returns a number that is at least that of the group's members. RocketMQ does not list the consumers of its proxy,
// so a member there has to have asked for messages since a time.
func (in *instances) countReturned(since time.Time) (int, error) {
	if in.backend.kind == onRocketMQ {
		return in.owners.Leases.Tally().Membership(tally.Source{Group: in.groupName}, since).Connections, nil
	}
	return in.brokerView.countConsumers()
}

// requireMembers checks that the group has as many instances as before the fault. A fault of the case's own may have
// stopped one.
func (in *instances) requireMembers(w *groupWatch, limit time.Duration) bool {
	in.report.T.Helper()
	if in.owners.Faults.AnyActive() {
		return true
	}
	before := in.members
	in.members = 0
	if before < 2 || !in.owners.Faults.AreKnown() || in.spec.ShortSessions {
		return true
	}
	var members atomic.Int64
	count := func(context.Context) error {
		n, err := in.countReturned(w.since())
		members.Store(int64(n))
		return err
	}
	isComplete := func() bool { return int(members.Load()) >= min(before, len(in.possibleMembers())) }
	limit = in.patience(limit)
	for deadline := poll.In(limit); !deadline.HasPassed(); {
		if count(in.env.Context()) == nil && isComplete() || !w.pause() {
			return true
		}
	}
	in.reader.withReference(count) // The latest request may have failed, which says nothing about the instances.
	if isComplete() || in.owners.Judge.HasFailures() {
		return isComplete()
	}
	c := check.ConsumerResumes.Saying("each instance returns to its group")
	c.Symptom = evidence.Stall
	err := fmt.Errorf("after %v, the group %q has %d of the %d members that it had before the fault",
		limit, in.groupName, members.Load(), before)
	defer in.reader.takeWitness()()
	return in.report.Conclude(c, judge.WithSigns(omission("an instance is running, and has not rejoined its group"), err))
}

// awaitNewInstance waits until the latest instance has joined a group, or the broker has turned it away as a standby. A
// service may have nothing to do with the topic, so only an instance that ScaleOut has added to a consumer must join.
func (in *instances) awaitNewInstance(w *groupWatch, limit time.Duration) {
	in.report.T.Helper()
	instances := in.possibleMembers()
	if len(instances) < 2 || len(w.read().joins) == 0 {
		return
	}
	latest := instances[len(instances)-1]
	origin := latest.Runner.Origin()
	isOnlyService := seq.All(instances, func(i *service.Instance) bool { return i.Runner.Origin() == origin })
	mustJoin := latest.Runner != origin && (isOnlyService || in.isHandledBy(latest))
	started := in.startOf(latest)
	counted := in.owners.Leases.Tally()
	for deadline := poll.In(in.patience(limit)); !deadline.HasPassed(); {
		isStandby := !counted.Read().TurnedAway().Before(started)
		hasJoined := !counted.LatestJoin().Before(started)
		isLate := poll.Since(started) > in.scaled(shareLimit)
		hasEnded := !slices.Contains(in.owners.Services.Running(), latest)
		switch {
		case isStandby, hasEnded, isLate && (hasJoined || !mustJoin):
			return
		case hasJoined && in.countAllMembers(w) >= len(instances):
			return
		}
		if !w.pause() {
			return
		}
	}
	in.owners.Reject("the new instance has not joined the group %q within %v, so it has got no message, and its start proves nothing: "+
		"let each instance of the service open its own consumer; if it needs longer to start, raise the budget",
		in.groupName, in.patience(limit))
}

// startOf returns when an instance has started, or when the topic was created if that is later.
func (in *instances) startOf(i *service.Instance) time.Time {
	for e := range in.history.EventsOf(history.Started) {
		if e.Actor == i.Number {
			return in.began.Add(e.At)
		}
	}
	return in.began
}

// countAllMembers returns the number of members in the groups of all topics, because a service may read any of them.
func (in *instances) countAllMembers(w *groupWatch) (n int) {
	ofGroup := map[string]int{}
	for _, other := range allTopics(in.owners) {
		ofGroup[other.Group] = max(ofGroup[other.Group], other.group.readGroup(w.since()).members)
	}
	for _, members := range ofGroup {
		n += members
	}
	return n
}

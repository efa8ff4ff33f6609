package numbered

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/conformance/workload"
)

// readLimit is how long a case waits for a new reading of the group's position. The broker may be down.
const readLimit = time.Second

// group records in the history what the broker and the links show of a topic's consumer group.
type group struct {
	poller *workload.Commits
	// err is the error of the latest reading.
	err atomic.Pointer[error]
	// isAtRisk says that a fault has begun which may undo the group's commits.
	isAtRisk atomic.Bool
	// subscriptionTypes has the types that Pulsar has reported for the subscription so far.
	subscriptionTypes []string
}

// watchGroup records the group's position and its commits until the test ends.
func (rc *recorder) watchGroup() {
	rc.poller = workload.NewCommits(rc.history, rc.pollPosition)
	rc.poller.WatchClosely()
	rc.env.Go(rc.poller.Run)
	counted := rc.owners.Leases.Tally()
	if rc.backend.kind == onRocketMQ { // The number as text means the same message as its value.
		counted.Shorten(rc.sourceOf(0), func(body []byte) []byte { return []byte(history.Clip(rc.form.Value(body))) })
		counted.FollowPulls(rc.groupName)
	}
	if rc.backend.kind != onPulsar {
		counted.Watch(tally.Source{Group: rc.groupName, Topic: rc.name}, rc.noteMove)
		return
	}
	for p := range rc.backend.partitions {
		counted.Watch(rc.sourceOf(p), func(m tally.Move) func() {
			m.Partition = p
			if position := rc.position(); position != nil {
				m.Offset = position[p]
			}
			return rc.noteMove(m)
		})
	}
}

// pollPosition returns the group's position, or nil if that says nothing about the consumer.
func (rc *recorder) pollPosition(ctx context.Context) ([]int64, error) {
	if !rc.phase.used.Load() || rc.spec.OwnOffsets || rc.hidesAcknowledgements() {
		return nil, nil
	}
	offsets, err := rc.committed(ctx)
	rc.err.Store(&err)
	if err != nil || rc.backend.promises.KeepsCommits {
		return offsets, err
	}
	for p, former := range rc.position() {
		if offsets[p] < 0 { // A subscription is not listed while its topic loads.
			offsets[p] = former
		}
	}
	return offsets, nil
}

func (rc *recorder) updatePosition() {
	ctx, cancel := rc.limited(readLimit)
	defer cancel()
	rc.poller.Observe(ctx)
}

// noteMove is the [tally.Watcher] of the group.
func (rc *recorder) noteMove(m tally.Move) (confirm func()) {
	partition, isKnown := rc.backend.partitionOf(m)
	// The case's own fault may reset the offsets through the links. The readings show what it has done.
	mayBeFault := m.IsAnonymous && rc.isAtRisk.Load()
	if !isKnown || mayBeFault || rc.spec.OwnOffsets {
		return nil
	}
	kinds := [...]history.Kind{tally.Commit: history.CommitSent, tally.Position: history.Positioned, tally.Seek: history.Sought}
	sent := rc.history.Append(history.Event{
		Kind: kinds[m.Kind], Actor: partition, Offsets: []int64{m.Offset}, Name: seq.When(m.IsTentative, history.Tentative),
		Text: seq.When(m.Instance > 0, fmt.Sprint("instance ", m.Instance)),
	})
	return func() { rc.history.Append(history.Event{Kind: history.CommitConfirmed, Ref: sent}) }
}

// noteAcknowledgements records which of a read's uncommitted messages the client has tried to acknowledge.
func (rc *recorder) noteAcknowledgements(topic *check.Topic) {
	if len(topic.Glance(check.ConsumerCommits).Violations) == 0 {
		return
	}
	for _, id := range rc.readDeliveries().acknowledged(topic, rc.position()) {
		rc.noteOnce(history.AckSent, id, func(r *history.Record) bool { return r.AckSent })
	}
}

// findUnfinished returns the messages of a read that the group has committed or acknowledged, and that are not handled.
func (rc *recorder) findUnfinished(topic *check.Topic) []check.Placed {
	return placedWhere(topic, rc.watchUnfinished(topic))
}

// watchUnfinished returns a condition for the messages that were committed at the time of this call, and are not handled yet.
func (rc *recorder) watchUnfinished(topic *check.Topic) func(*check.View, check.Placed) bool {
	position := rc.position()
	isAcknowledged := setOf(rc.readDeliveries().acknowledged(topic, position))
	return func(_ *check.View, p check.Placed) bool {
		return isUnhandled(p) && (p.Below(position) || isAcknowledged[p.ID])
	}
}

// hasJoined reports whether the consumer is a member of the topic's group, or has a position in it.
func (rc *recorder) hasJoined() bool {
	rc.updatePosition()
	if slices.ContainsFunc(rc.position(), func(offset int64) bool { return offset >= 0 }) {
		return true
	}
	if rc.backend.kind == onKafka {
		// The links also count a client that only asks for the group's position, so they decide only if the broker is silent.
		if n, err := rc.countConsumers(); err == nil {
			return n > 0
		}
	}
	return slices.Contains(rc.owners.Leases.Tally().GroupsOf(rc.topicOnTheWire()), rc.groupName)
}

// groupState is what the broker and the links show of a topic's group.
type groupState struct {
	// joins is [tally.Membership.Joins].
	joins   tally.Series
	members int
	// size is the most members that the group is known to have had, and at least one.
	size          int
	isRebalancing bool
}

// unordered returns why the broker does not guarantee the order of this group's deliveries, or "".
func (rc *recorder) unordered() string {
	rc.report.T.Helper()
	types := rc.readSubscriptionTypes()
	switch {
	case rc.backend.promises.AnyOrder:
		return withoutFIFO
	case rc.backend.kind == onKafka && rc.backend.store.HidesDelivered():
		return "a share group has no order"
	case slices.Contains(types, "Shared"):
		return "a Shared subscription has no order"
	case slices.Contains(types, "Key_Shared") && rc.spec.Keys == 0:
		return "a Key_Shared subscription has no order without Keys"
	}
	return ""
}

// readSubscriptionTypes returns the types that the topic's own subscription has had on Pulsar.
func (rc *recorder) readSubscriptionTypes() []string {
	rc.report.T.Helper()
	rc.noteSubscriptionType()
	seen := seq.Map(rc.modesOf(rc.groupName), func(m tally.Mode) string { return m.Type })
	return slices.Concat(rc.subscriptionTypes, seen)
}

// noteSubscriptionType records the subscription's type as Pulsar reports it, because TLS hides it from the links. After
// reloading the topic, the broker knows the type only once a consumer has reconnected.
func (rc *recorder) noteSubscriptionType() {
	rc.report.T.Helper()
	if rc.backend.kind != onPulsar || rc.isReadOnly() {
		return
	}
	rc.withReference(func(ctx context.Context) error {
		kind, err := rc.backend.pulsar.SubscriptionType(ctx)
		rc.subscriptionTypes = append(rc.subscriptionTypes, kind)
		return err
	})
}

// readGroup describes the group. A broker that does not describe it leaves only what the links have seen since a time.
func (rc *recorder) readGroup(since time.Time) (g groupState) {
	source := tally.Source{Group: rc.groupName}
	switch rc.backend.kind {
	case onKafka:
		ctx, cancel := rc.limited(bestEffortLimit)
		defer cancel()
		described, _ := rc.backend.kafka.Client.Describe(ctx, rc.groupName)
		g.members = described.Clients
		g.isRebalancing = described.Clients > 0 && !described.Stable
	case onPulsar:
		source = rc.sourceOf(0)
		g.members, _ = rc.countConsumers()
	case onRocketMQ:
	}
	seen := rc.owners.Leases.Tally().Membership(source, since)
	if rc.backend.kind == onRocketMQ {
		g.members = seen.Size
	}
	g.joins = seen.Joins
	g.size = max(1, g.members, seen.Size)
	return g
}

package numbered

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/conformance/workload"
)

// recorder is the second layer of a topic. It appends to the history what the handler, the group and the faults have done.
type recorder struct {
	feeder
	group
	eviction
	excuses
	removals
	poison
	sends   sendLog
	stops   *stops
	shots   *shots
	results *results
}

// group is the state of the readings of a topic's consumer group.
type group struct {
	poller *workload.Commits
	// positionErr is the error of the latest reading.
	positionErr atomic.Pointer[error]
	// isAtRisk says that a fault has begun which may undo the group's commits.
	isAtRisk atomic.Bool
}

// watchGroup records the group's position and its commits until the test ends.
func (rc *recorder) watchGroup() {
	rc.poller = workload.NewCommits(rc.history, rc.pollPosition)
	rc.poller.WatchClosely()
	rc.env.Go(rc.poller.Run)
	rc.backend.Watch(rc.noteMove)
}

// pollPosition returns the group's position, or nil if that says nothing about the consumer.
func (rc *recorder) pollPosition(ctx context.Context) ([]int64, error) {
	if !rc.used.Load() || rc.spec.OwnOffsets || rc.hidesAcknowledgements() {
		return nil, nil
	}
	offsets, err := rc.committed(ctx)
	rc.positionErr.Store(&err)
	if err != nil || rc.traits.KeepsCommits {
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
	ctx, cancel := rc.limited(waits.Position)
	defer cancel()
	rc.poller.Observe(ctx)
}

// noteMove is the [tally.Watcher] of the group.
func (rc *recorder) noteMove(m tally.Move) (confirm func()) {
	// The case's own fault may reset the offsets through the links. The readings show what it has done.
	mayBeFault := m.IsAnonymous && rc.isAtRisk.Load()
	if mayBeFault || rc.spec.OwnOffsets {
		return nil
	}
	kinds := [...]history.Kind{tally.Commit: history.CommitSent, tally.Position: history.Positioned, tally.Seek: history.Sought}
	sent := rc.history.Append(history.Event{
		Kind: kinds[m.Kind], Actor: m.Partition, Offsets: []int64{m.Offset}, Name: seq.When(m.IsTentative, history.Tentative),
		Text: seq.When(m.Instance > 0, fmt.Sprint("instance ", m.Instance)),
	})
	return func() { rc.history.Append(history.Event{Kind: history.CommitConfirmed, Ref: sent}) }
}

// noteAcknowledgements records which of a read's messages the client has tried to acknowledge.
func (rc *recorder) noteAcknowledgements(topic *check.Topic) {
	rc.backend.Deliveries().RecordAcknowledgements(rc.history, topic)
}

// noteConfirmations records the acknowledgements that the broker has to keep.
func (rc *recorder) noteConfirmations() error {
	ctx, cancel := rc.limited(waits.BestEffort)
	defer cancel()
	return rc.backend.RecordConfirmations(ctx, func() (*check.Topic, error) { return rc.readWithoutAppending(waits.BestEffort) })
}

// findUnfinished returns the messages of a read that the group has committed or acknowledged, and that are not handled.
func (rc *recorder) findUnfinished(topic *check.Topic) []check.Placed {
	rc.noteAcknowledgements(topic)
	return topic.Select((*check.View).IsUnfinished)
}

// isUnfinished reports whether [recorder.findUnfinished] has one of some messages. The read may be nil.
func (rc *recorder) isUnfinished(topic *check.Topic, messages ...history.ID) bool {
	isAmong := func(p check.Placed) bool { return slices.Contains(messages, p.ID) }
	return topic != nil && len(messages) > 0 && slices.ContainsFunc(rc.findUnfinished(topic), isAmong)
}

// hasJoined reports whether the consumer is a member of the topic's group, or has a position in it.
func (rc *recorder) hasJoined() bool {
	rc.updatePosition()
	if slices.ContainsFunc(rc.position(), func(offset int64) bool { return offset >= 0 }) {
		return true
	}
	ctx, cancel := rc.limited(waits.BestEffort)
	defer cancel()
	return rc.backend.HasMember(ctx)
}

// unordered returns why the broker does not guarantee the order of this group's deliveries, or "".
func (rc *recorder) unordered() string {
	rc.report.T.Helper()
	rc.readMode()
	return rc.backend.Mode().Unordered
}

// readMode asks the broker how the group consumes, unless a fault prevents that.
func (rc *recorder) readMode() {
	rc.report.T.Helper()
	if !rc.isReadOnly() {
		rc.withReference(rc.backend.ReadMode)
	}
}

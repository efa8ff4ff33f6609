package numbered

import (
	"fmt"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/commits"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/check"
	"github.com/brokerfault/brokerfault/testenv/internal/history"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/judge"
	"github.com/brokerfault/brokerfault/testenv/internal/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

// sourceOf returns the name by which the links know a partition of a group that acknowledges single messages.
func (t *Topic) sourceOf(partition int) tally.Source {
	switch t.backend.kind {
	case onKafka:
		return tally.Partition{Topic: t.Name, Number: int64(partition)}.Source(t.Group)
	case onPulsar:
		return tally.Source{Group: t.Group, Topic: t.backend.pulsar.Partition(partition)}
	case onRocketMQ: // All queues have one source.
	}
	return tally.Source{Group: t.Group, Topic: t.Name}
}

// dispatchID returns a message's key in [facts.dispatched].
func (t *Topic) dispatchID(m commits.Message) int64 {
	if t.backend.kind == onRocketMQ {
		return int64(m.Number)
	}
	return m.Offset
}

// unit identifies what one acknowledgement covers: on RocketMQ a message by its number, and otherwise an offset of a
// partition. The messages of a Pulsar batch share an offset.
type unit struct {
	partition int
	id        int64
}

func (t *Topic) unitOf(p check.Placed) unit {
	if t.backend.kind == onRocketMQ {
		return unit{id: int64(p.ID)}
	}
	return unit{p.Partition, p.Offset}
}

// owed maps each unit that the client has not tried to acknowledge to [tally.Owed.IsPassedOver].
func (t *Topic) owed() map[unit]bool {
	partitions := t.messages.Partitions()
	if t.backend.kind == onRocketMQ {
		partitions = 1
	}
	all := map[unit]bool{}
	for p := range partitions {
		for _, m := range hooks.Of(t.env).Leases.Tally().Owed(t.sourceOf(p)) {
			if m.Body != nil {
				m.ID = int64(t.find(t.form.Value(m.Body)))
			}
			all[unit{p, m.ID}] = m.IsPassedOver
		}
	}
	return all
}

// passedOver returns the handled messages that the client has left out of its acknowledgements, oldest first.
func (t *Topic) passedOver(topic *check.Topic) []check.Placed {
	owed := t.owed()
	for _, p := range placedWhere(topic, func(_ *check.View, p check.Placed) bool { return isUnhandled(p) }) {
		delete(owed, t.unitOf(p)) // A batch is acknowledged after its last message.
	}
	found := placedWhere(topic, func(_ *check.View, p check.Placed) bool { return owed[t.unitOf(p)] })
	slices.SortFunc(found, func(a, b check.Placed) int { return int(a.ID) - int(b.ID) })
	return found
}

// judgeAcknowledgements checks that no handled message stays unacknowledged while later ones are acknowledged. It reads the
// client's requests, because the broker also has a gap after a fault that drops a correct client's acknowledgement.
func (t *Topic) judgeAcknowledgements(topic *check.Topic, budget time.Duration) {
	t.report.T.Helper()
	owners := hooks.Of(t.env)
	c := check.ConsumerAcknowledges
	acknowledgesSingly := t.backend.kind == onPulsar || t.backend.hidesDelivered()
	if !acknowledgesSingly || t.group.hasGap || owners.Judge.HasFailures() {
		return
	}
	if requests := owners.Leases.Tally().Read(); requests.Unreadable || requests.Forgets {
		owners.Judge.NotChecked(c.ID, "the links have not followed every delivery and acknowledgement")
		return
	}
	passed := t.passedOver(topic)
	stillOwed := func() []check.Placed {
		owed := t.owed()
		return seq.Filter(passed, func(p check.Placed) bool {
			_, isOwed := owed[t.unitOf(p)]
			return isOwed
		})
	}
	began := time.Now()
	if len(passed) > 0 { // A consumer may delay its acknowledgements, and send them in any order.
		defer t.feedUntilCommitted()()
		t.await(max(budget, owners.Settings.Scaled(judge.CommitLimit)), func() bool { return len(stillOwed()) == 0 })
	}
	left := stillOwed()
	if t.spec.ExactlyOnce {
		c = c.At(check.Required)
	}
	if t.env.Context().Err() != nil {
		return
	}
	t.group.hasGap = len(left) > 0
	t.report.Conclude(c, t.describeGap(topic, left, time.Since(began)))
}

// describeGap returns the error about the messages that have stayed unacknowledged during a wait, or nil.
func (t *Topic) describeGap(topic *check.Topic, left []check.Placed, waited time.Duration) error {
	if len(left) == 0 {
		return nil
	}
	oldest := left[0]
	var all ranges
	for _, id := range seq.Set(seq.Map(left, func(p check.Placed) history.ID { return p.ID })) {
		all.add(id, "")
	}
	const format = "after %v, handled messages are still not acknowledged, although later ones are: %v; the oldest is #%d (partition %d, %s)"
	position := t.history.Promises().Position(oldest.Offset)
	err := fmt.Errorf(format, waited.Round(time.Second), all, oldest.ID, oldest.Partition, position)
	signs := omission("it has handled message #%d, and has not tried to acknowledge it since its delivery", oldest.ID)
	return judge.WithSigns(t.withHandled(t.aboutMessage(signs, topic, oldest.ID)), err)
}

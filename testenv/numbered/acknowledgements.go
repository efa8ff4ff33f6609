package numbered

import (
	"fmt"
	"maps"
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

// owed returns the units that the client has not tried to acknowledge.
func (t *Topic) owed() map[unit]tally.Owed {
	partitions := t.messages.Partitions()
	if t.backend.kind == onRocketMQ {
		partitions = 1
	}
	all := map[unit]tally.Owed{}
	for p := range partitions {
		for _, m := range hooks.Of(t.env).Leases.Tally().Owed(t.sourceOf(p)) {
			if m.Body != nil {
				m.ID = int64(t.find(t.form.Value(m.Body)))
			}
			all[unit{p, m.ID}] = m
		}
	}
	return all
}

// placedOf returns the stored messages of the units for which has is true, oldest first.
func (t *Topic) placedOf(topic *check.Topic, has func(unit) bool) []check.Placed {
	found := placedWhere(topic, func(_ *check.View, p check.Placed) bool { return has(t.unitOf(p)) })
	slices.SortFunc(found, func(a, b check.Placed) int { return int(a.ID) - int(b.ID) })
	return found
}

// arrears has the units that were unacknowledged behind later ones when a fault began.
type arrears struct {
	at   time.Time
	owed map[unit]tally.Owed
}

// noteArrears records the arrears before each fault. The fault may make the broker redeliver these messages, which
// would hide that their acknowledgements were overdue.
func (t *Topic) noteArrears() {
	owed := t.owed()
	maps.DeleteFunc(owed, func(_ unit, m tally.Owed) bool { return !m.IsBehind })
	if len(owed) > 0 {
		t.group.arrears = append(t.group.arrears, arrears{time.Now(), owed})
	}
}

// lapsed returns the units of the arrears that the consumer had handled before the fault, and that were redelivered
// before it tried to acknowledge them. It maps each unit to the time from its handling to the fault.
func (t *Topic) lapsed(topic *check.Topic, a arrears) map[unit]time.Duration {
	owed := maps.Clone(a.owed)
	maps.DeleteFunc(owed, func(_ unit, m tally.Owed) bool { return !hooks.Of(t.env).Leases.Tally().HasLapsed(m) })
	if len(owed) == 0 {
		return nil
	}
	handled := map[history.ID][]time.Time{}
	for e := range t.history.EventsOf(history.Handled) {
		for id := range e.IDs() {
			handled[id] = append(handled[id], t.group.began.Add(e.At))
		}
	}
	waited := map[unit]time.Duration{}
	for _, p := range t.placedOf(topic, func(u unit) bool { return owed[u].IsBehind }) {
		u := t.unitOf(p)
		var age time.Duration
		if i := slices.IndexFunc(handled[p.ID], owed[u].Delivered.Before); i >= 0 {
			age = a.at.Sub(handled[p.ID][i])
		}
		if ofBatch, isKnown := waited[u]; isKnown { // A batch is acknowledged after its last message.
			age = min(age, ofBatch)
		}
		waited[u] = age
	}
	maps.DeleteFunc(waited, func(_ unit, age time.Duration) bool { return age <= 0 })
	return waited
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
	limit := max(budget, owners.Settings.Scaled(judge.CommitLimit))
	left := t.overdueAtFaults(topic, limit)
	if len(left) == 0 {
		left = t.awaitAcknowledgements(topic, limit)
	}
	if t.spec.ExactlyOnce {
		c = c.At(check.Required)
	}
	if t.env.Context().Err() != nil {
		return
	}
	t.group.hasGap = len(left) > 0
	t.report.Conclude(c, t.describeGap(topic, left, limit))
}

// overdueAtFaults returns the messages that had been left out of the acknowledgements for longer than the limit when a
// fault began. The other lapsed messages are counted as excused, because the fault cut their time short.
func (t *Topic) overdueAtFaults(topic *check.Topic, limit time.Duration) []check.Placed {
	t.report.T.Helper()
	isOverdue := map[unit]bool{}
	isCutShort := map[unit]bool{}
	for _, a := range t.group.arrears {
		for u, waited := range t.lapsed(topic, a) {
			isLeftOut := a.owed[u].IsPassedOver || a.owed[u].IsNeglected
			if waited > limit && isLeftOut {
				isOverdue[u] = true
			} else {
				isCutShort[u] = true
			}
		}
	}
	if len(isOverdue)+len(isCutShort) == 0 {
		return nil
	}
	t.countUnacknowledged(cutShort, t.placedOf(topic, func(u unit) bool { return isCutShort[u] && !isOverdue[u] }))
	return t.placedOf(topic, func(u unit) bool { return isOverdue[u] })
}

// awaitAcknowledgements returns the handled messages that the client has left out of its acknowledgements, and still owes
// after the limit. A consumer may delay its acknowledgements, and send them in any order.
func (t *Topic) awaitAcknowledgements(topic *check.Topic, limit time.Duration) []check.Placed {
	t.report.T.Helper()
	atStart := t.owed()
	for _, p := range placedWhere(topic, func(_ *check.View, p check.Placed) bool { return isUnhandled(p) }) {
		delete(atStart, t.unitOf(p)) // A batch is acknowledged after its last message.
	}
	behind := t.placedOf(topic, func(u unit) bool { return atStart[u].IsBehind })
	if len(behind) == 0 {
		return nil
	}
	stillOwed := func(owed map[unit]tally.Owed) []check.Placed {
		return seq.Filter(behind, func(p check.Placed) bool {
			_, isOwed := owed[t.unitOf(p)]
			return isOwed
		})
	}
	defer t.feedUntilCommitted()()
	t.await(limit, func() bool { return len(stillOwed(t.owed())) == 0 })
	atEnd := t.owed()
	overdue := seq.Filter(stillOwed(atEnd), func(p check.Placed) bool {
		u := t.unitOf(p)
		return atStart[u].IsPassedOver || atEnd[u].IsPassedOver || atEnd[u].IsNeglected
	})
	if len(overdue) == 0 {
		t.countUnacknowledged(mayBeDeferred, stillOwed(atEnd))
	}
	return overdue
}

// These are the reasons of consumer/acknowledges.
const (
	cutShort      reason = "they were unacknowledged behind later ones when a fault began, and were delivered again"
	mayBeDeferred reason = "they are unacknowledged, but their consumer may be waiting for a timer or a full batch"
)

func (t *Topic) countUnacknowledged(why reason, messages []check.Placed) {
	t.report.T.Helper()
	t.countExcused(check.ConsumerAcknowledges, why, seq.Map(messages, func(p check.Placed) history.ID { return p.ID }))
}

// describeGap returns the error about the messages that have stayed unacknowledged for that long, or nil.
func (t *Topic) describeGap(topic *check.Topic, left []check.Placed, waited time.Duration) error {
	if len(left) == 0 {
		return nil
	}
	oldest := left[0]
	var all ranges
	for _, id := range seq.Set(seq.Map(left, func(p check.Placed) history.ID { return p.ID })) {
		all.add(id, "")
	}
	const format = "after %v, handled messages are still not acknowledged, although later ones are: %v; " +
		"the oldest is #%d (partition %d, %s)"
	position := t.history.Promises().Position(oldest.Offset)
	err := fmt.Errorf(format, waited.Round(time.Second), all, oldest.ID, oldest.Partition, position)
	signs := omission("it has handled message #%d, and has not tried to acknowledge that delivery", oldest.ID)
	return judge.WithSigns(t.withHandled(t.aboutMessage(signs, topic, oldest.ID)), err)
}

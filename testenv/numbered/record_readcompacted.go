package numbered

import (
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// Pulsar's compaction leaves the topic whole. It writes a view with the latest message of each key, which a consumer gets
// only if it asks for that with ReadCompacted.

// findLeftOut returns the unhandled messages that the compacted view lacks, and that the consumer has passed without
// receiving them.
func (rc *recorder) findLeftOut(topic *check.Topic) []history.ID {
	passed := topic.Query(passedOver)
	if len(passed) == 0 {
		return nil
	}
	ctx, cancel := rc.limited(check.UsualLimit)
	defer cancel()
	isLeftOut := map[history.ID]bool{}
	for p := range rc.traits.Partitions {
		values, err := rc.backend.LeftOut(ctx, p)
		if err != nil { // The caller retries while it waits.
			return nil
		}
		for _, value := range values {
			isLeftOut[rc.find(value)] = true
		}
	}
	requests := rc.owners.Leases.Tally().Read()
	dispatched := rc.backend.Deliveries()
	inEntry := map[int64]int{}
	for _, records := range topic.Read.Partitions {
		for _, r := range records {
			inEntry[r.Offset]++
		}
	}
	leftOut := seq.Filter(passed, func(p check.Placed) bool {
		// The view keeps a batch as long as it has one of its messages, so a delivered entry proves the receipt of a
		// message only if the entry has no others.
		isReceived := inEntry[p.Offset] == 1 && requests.TrailOf(dispatched.Of(p)).IsHeld
		return isLeftOut[p.ID] && !isReceived
	})
	return seq.Map(leftOut, func(p check.Placed) history.ID { return p.ID })
}

// passedOver returns the unhandled messages that precede a handled one in their partition.
func passedOver(v *check.View) (passed []check.Placed) {
	waiting := map[int][]check.Placed{}
	for p := range v.Deliverable() {
		switch {
		case p.Handled == 0:
			waiting[p.Partition] = append(waiting[p.Partition], p)
		case len(p.Deliveries) > 0:
			passed = append(passed, waiting[p.Partition]...)
			delete(waiting, p.Partition)
		}
	}
	return passed
}

// rejectUnseenMode ends the case without a verdict if ReadCompacted would explain all unhandled messages, and the links
// could not see whether the consumer uses it.
func (rc *recorder) rejectUnseenMode(topic *check.Topic, unhandled []check.Violation) {
	rc.report.T.Helper()
	if !rc.backend.Mode().IsUnseen {
		return
	}
	if len(rc.findLeftOut(topic)) == len(unhandled) {
		rc.owners.Reject("the consumer lacks only messages that the compacted view of %q leaves out, and the links have not seen "+
			"whether it uses ReadCompacted: leave out TLS, or set Spec.Keys so high that no key repeats", rc.name)
	}
}

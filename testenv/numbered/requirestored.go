package numbered

import (
	"cmp"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/observed"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/judge"
)

const queueAdvice = "return each error from the function given to Send; " +
	"if that function only queues the message, use Next, or set OnlyQueues in the topic's Spec"

// RequireStored reads the topic back, and checks that each acknowledged message of [Topic.Send] and [Topic.Next] is
// stored, in order, and no more often than the [Spec] allows. Pulsar and RocketMQ may store a retry twice, so duplicates
// count there only with ExactlyOnce. A message may arrive up to ten seconds after its acknowledgement. To find the end of
// the topic, each read appends a message to each partition.
//
// Before the read, a producer that is still sending, or that sent steadily until a fault, must get a new message
// acknowledged within 45 seconds. In the same time, a message of Next must be stored or get a result if later ones do.
//
// On a compacted Kafka topic, a message may be missing if only later messages with its key or a tombstone remain, and
// the topic lacks an offset for it. Nor is a message required that [testenv.Kafka.ExpireRecords], [testenv.Kafka.ElectUnclean] or
// [testenv.Kafka.DeleteTopic] may have removed. The result counts the messages that compaction or the last two explain.
func (t *Topic) RequireStored() {
	t.report.T.Helper()
	t.rejectExcess()
	t.hasCheckedProducer = true
	t.hasCheckedLoss = true
	t.requireResumption()
	t.producerIsDue = !t.canWork()
	topic := t.appendAndRead(t.reference.Read)
	if topic == nil {
		return
	}
	acknowledged := countAcknowledged(topic)
	if acknowledged == 0 && !t.owners.Judge.HasFailures() {
		t.owners.Reject("no message of %q was acknowledged, so there is nothing to check: send with Send or Next", t.Name)
	}
	t.env.RecordCount("acknowledged", acknowledged)
	defer t.takeWitness()()
	topic = t.awaitStored(topic, lost)
	t.judgeLoss(topic)
	t.judgeUnflushed(topic)
	t.judgeStoredDuplicates(topic)
	t.judgeStoredOrder(topic)
	t.judgeUnreported(topic)
}

// requireSentStored is the part of the producer's checks that every case gets. A message that the consumer has handled was
// stored, even if the topic no longer has it.
func (t *Topic) requireSentStored(topic *check.Topic) {
	t.report.T.Helper()
	missing := func(topic *check.Topic) []check.Violation {
		all := lost(topic)
		return t.history.Query(func(s *history.State) []check.Violation {
			return seq.Filter(all, func(m check.Violation) bool {
				return s.Record(m.ID).Caller != history.Reference && s.Record(m.ID).Handled == 0
			})
		})
	}
	topic = t.awaitStored(topic, missing)
	if len(missing(topic)) > 0 {
		defer t.takeWitness()()
		t.judgeLoss(topic)
		t.release(check.TopicNoLoss, "", idsOf(missing(topic)))
	}
	t.judgeUnflushed(topic)
}

func lost(topic *check.Topic) []check.Violation { return topic.Evaluate(check.TopicNoLoss).Violations }

// countAcknowledged returns how many of the producer's messages a read must have.
func countAcknowledged(topic *check.Topic) int {
	return topic.Query(func(v *check.View) (n int) {
		for id := range v.All().IDs() {
			if v.IsDue(id) && v.Record(id).Caller != history.Reference {
				n++
			}
		}
		return n
	})
}

// awaitStored rereads the topic while messages are missing, and returns the latest read. They may still be in the
// producer's buffer, or the read may have overlapped a compaction. Messages acknowledged since the first read are not required.
func (t *Topic) awaitStored(topic *check.Topic, missing func(*check.Topic) []check.Violation) *check.Topic {
	t.report.T.Helper()
	first := topic
	isFirstLook := true
	t.await(goal{budget: t.scaled(t.lingerLimit()), every: waits.AtTopic, holds: func() bool {
		t.report.T.Helper()
		if !isFirstLook {
			topic = check.Peek(t.history, first.Read.AsOf, cmp.Or(t.appendAndRead(t.reference.Peek), topic).Read.Partitions)
		}
		isFirstLook = false
		if len(missing(topic)) > 0 {
			t.markCompacted()
			t.markDiscarded(topic, missing(topic))
		}
		return len(missing(topic)) == 0
	}})
	if topic == first {
		return first
	}
	return check.Record(t.history, first.Read.AsOf, topic.Read.Partitions)
}

// markDiscarded records the missing messages that a fault may have removed on purpose. It records none if the producer has reported
// more messages as sent than the broker has confirmed, because the fault would then hide that loss.
func (t *Topic) markDiscarded(topic *check.Topic, missing []check.Violation) {
	t.report.T.Helper()
	removed := seq.Filter(idsOf(missing), t.isDiscarded)
	if len(removed) == 0 || t.signsOfLostSends(countAcknowledged(topic), len(removed)).ClientAct != "" {
		return
	}
	for _, id := range removed {
		t.history.Append(history.Event{Kind: history.Discarded, Span: history.One(id)})
	}
	t.countExcused(check.TopicNoLoss, byDiscard, removed)
}

// judgeLoss checks that the acknowledged messages are stored.
func (t *Topic) judgeLoss(topic *check.Topic) {
	t.report.T.Helper()
	t.rejectUnknownStored(topic)
	c := check.TopicNoLoss
	result := topic.Evaluate(c)
	err := t.report.Describe(result)
	if err == nil {
		t.countExcused(check.TopicNoLoss, byCompaction, idsOf(topic.Query(func(v *check.View) []check.Violation {
			return v.WhereSent(func(id history.ID) bool { return v.Record(id).Compacted })
		})))
	} else {
		err = t.considerUnreadableStored(topic, t.considerCompaction(result.Violations, err))
		if gone := t.onceStored(topic, result.Violations); len(gone) > 0 {
			err = judge.Unexplained(t.causeOfRemoval(), t.explainRemoved(topic, len(result.Violations), gone, err))
		}
		signs := t.signsOfLostSends(countAcknowledged(topic), len(result.Violations))
		if signs.ClientAct != "" && t.sends.usesSend() && !t.spec.OnlyQueues {
			c.Hint = cmp.Or(c.Hint, queueAdvice)
		}
		err = judge.WithSigns(signs, err)
	}
	t.report.ConcludeWithResult(c, &result, err)
}

func (t *Topic) judgeStoredDuplicates(topic *check.Topic) {
	t.report.T.Helper()
	c := check.TopicNoDuplicates
	const ifAllowed = "if the producer may store a retry twice, set Repeats in the topic's Spec"
	c.Hint = ifAllowed
	retriesBlindly := slices.Contains(t.owners.Leases.Observed().Values(observed.Idempotence), "off")
	switch {
	case t.spec.Repeats:
		return
	case !t.traits.Deduplicates && !t.spec.ExactlyOnce:
		t.owners.Judge.NotApplicable(c.ID, "the broker may store a retry twice; set ExactlyOnce to forbid that")
		return
	case retriesBlindly && t.forcesRetries && !t.spec.ExactlyOnce:
		t.owners.Judge.NotApplicable(c.ID, "the producer is not idempotent; set ExactlyOnce to forbid duplicates")
		return
	case retriesBlindly:
		c.Hint = "make the producer idempotent, and leave retries to it; " + ifAllowed
	}
	t.judgeWith(topic, c, t.signsOfRepeatedSends)
}

// judgeUnreported checks that each message of Next is stored or gets a result. The producer owes no result if an active
// fault may block a partition, or if a fault of the service or a custom fault may have ended it.
func (t *Topic) judgeUnreported(topic *check.Topic) {
	t.report.T.Helper()
	c := check.ProducerReturns.Saying("each message of Next is stored, or gets a result")
	c.Symptom = evidence.Loss
	c.Hint = "call done for each message, also if its send has failed"
	isPending := func() bool { return !topic.Holds(c) }
	if t.owners.Judge.HasFailures() || !isPending() {
		return
	}
	faults := t.owners.Faults
	if !faults.AreKnown() || faults.Any(func(i *lifecycle.Injection) bool { return i.IsActive() || i.RestartsClient }) {
		t.countExcused(c, withoutResult, idsOf(topic.Evaluate(c).Violations))
		return
	}
	t.awaitThat(check.ProducerLimit, func() bool { return !isPending() })
	topic = check.Record(t.history, topic.Read.AsOf, t.reread(topic).Read.Partitions)
	t.judgeWith(topic, c, func(*check.Topic, history.ID) verdict.Signs {
		return verdict.Signs{Unexplained: "the producer may have dropped them, or the case may have ignored their errors"}
	})
}

func (t *Topic) judgeUnflushed(topic *check.Topic) {
	t.report.T.Helper()
	if !topic.Holds(check.ServiceFlushes) {
		t.judgeWith(topic, check.ServiceFlushes, func(*check.Topic, history.ID) verdict.Signs {
			return verdict.Signs{ClientAct: "it has stopped before its producer had sent them"}
		})
	}
}

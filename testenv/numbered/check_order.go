package numbered

import (
	"cmp"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/backend"
)

// withSeveralQueues is the hint for a case with OnlyQueues, because Send cannot tell which producer has queued a message.
const withSeveralQueues = "if several producers each have a queue, or the producer promises no order, set AnyOrder in the topic's Spec"

// judgeStoredOrder checks the order of the producer's messages, and that each key stays in its partition.
func (t *Topic) judgeStoredOrder(topic *check.Topic) {
	t.report.T.Helper()
	switch {
	case t.spec.AnyOrder:
		return
	case t.traits.AnyOrder && !t.spec.Ordered:
		t.skipOrder(check.TopicOrder, backend.WithoutFIFO)
	case t.spec.OnlyQueues:
		t.judgeOrder(topic, check.TopicOrder, withSeveralQueues)
	default:
		t.judgeOrder(topic, check.TopicOrder, "if the producer promises no order, set AnyOrder in the topic's Spec")
	}
	switch {
	case t.spec.Keys == 0:
	case !t.traits.HashesKeys:
		t.owners.Judge.NotApplicable(check.TopicKeyAffinity.ID, "it is a check of Kafka's producers")
	default:
		affinity := check.TopicKeyAffinity
		affinity.Act = "it has chosen several partitions for one key"
		t.report.Judge(topic, affinity)
	}
}

// judgeHandledOrder checks the order in which the consumer has handled the messages.
func (t *Topic) judgeHandledOrder(topic *check.Topic) {
	t.report.T.Helper()
	if t.spec.AnyOrder {
		return
	}
	switch why := t.unordered(); {
	case why != "" && t.spec.Ordered:
		t.judgeOrder(topic, check.ConsumerOrder, why+", and only Ordered in the topic's Spec requires it")
	case why != "":
		t.skipOrder(check.ConsumerOrder, why)
	case t.spec.Keys > 0:
		t.judgeOrder(topic, check.ConsumerOrder, "if the consumer keeps no order within a key, set AnyOrder in the topic's Spec")
	default:
		t.judgeOrder(topic, check.ConsumerOrder, "if the consumer is a worker pool, set Keys or AnyOrder in the topic's Spec")
	}
}

func (t *Topic) skipOrder(c check.Check, why string) {
	t.report.T.Helper()
	t.owners.Judge.NotPromised(c.ID, why+"; set Ordered or AnyOrder")
}

// judgeOrder checks the order. relax says how to turn the check off. It becomes the hint only if the order was already
// violated before the first fault, because otherwise the fault has revealed a bug. Several queues are an exception: they
// may stay in order until a fault lets them fill. So is a message that the consumer has chosen to retry.
func (t *Topic) judgeOrder(topic *check.Topic, c check.Check, relax string) {
	t.report.T.Helper()
	c.Hint = ""
	if c.ID == check.ConsumerOrder.ID {
		t.results.noteListOrder(topic)
	}
	precedesFault := func(v check.Violation) bool { return t.issuedAtFault == 0 || v.ID < t.issuedAtFault }
	mayHaveQueues := c.ID == check.TopicOrder.ID && t.spec.OnlyQueues
	violations := topic.Evaluate(c).Violations
	if mayHaveQueues || slices.ContainsFunc(violations, precedesFault) {
		c.Hint = relax
	}
	if c.ID != check.ConsumerOrder.ID || len(violations) == 0 {
		t.report.Judge(topic, c)
		return
	}
	_, overtaken := findOvertaken(topic, violations[0].ID)
	slices.Reverse(overtaken) // The failure names the nearest one.
	retried, hint := t.findRetried(t.facts(topic), overtaken)
	c.Hint = cmp.Or(hint, c.Hint)
	t.judgeWith(topic, c, func(topic *check.Topic, id history.ID) verdict.Signs {
		s := t.signsOfOrder(topic, id)
		s.Message = seq.Join("\n", s.Message, t.aboutMessage(verdict.Signs{}, topic, retried).Message)
		return s
	})
}

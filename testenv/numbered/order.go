package numbered

import (
	"cmp"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
)

// withoutFIFO is why neither the producer nor the consumer of an ordinary RocketMQ topic has to keep the order.
const withoutFIFO = "RocketMQ promises no order without FIFO"

// withSeveralQueues is the hint for a case with OnlyQueues, because Send cannot tell which producer has queued a message.
const withSeveralQueues = "if several producers each have a queue, or the producer promises no order, set AnyOrder in the topic's Spec"

// sequence checks the order of messages, and their repeats.
type sequence struct {
	*base
	phase    *phase
	linkView *linkView
	waiter   *waiter
	group    *group
	results  *results
	blame    *blame
	removals *removals
}

// judgeStoredOrder checks the order of the producer's messages, and that each key stays in its partition.
func (sq *sequence) judgeStoredOrder(topic *check.Topic) {
	sq.report.T.Helper()
	switch {
	case sq.spec.AnyOrder:
		return
	case sq.backend.promises.AnyOrder && !sq.spec.Ordered:
		sq.skipOrder(check.TopicOrder, withoutFIFO)
	case sq.spec.OnlyQueues:
		sq.judgeOrder(topic, check.TopicOrder, withSeveralQueues)
	default:
		sq.judgeOrder(topic, check.TopicOrder, "if the producer promises no order, set AnyOrder in the topic's Spec")
	}
	switch {
	case sq.spec.Keys == 0:
	case sq.backend.kind != onKafka:
		sq.owners.Judge.NotApplicable(check.TopicKeyAffinity.ID, "it is a check of Kafka's producers")
	default:
		affinity := check.TopicKeyAffinity
		affinity.Act = "it has chosen several partitions for one key"
		sq.report.Judge(topic, affinity)
	}
}

// judgeHandledOrder checks the order in which the consumer has handled the messages.
func (sq *sequence) judgeHandledOrder(topic *check.Topic) {
	sq.report.T.Helper()
	if sq.spec.AnyOrder {
		return
	}
	switch why := sq.group.unordered(); {
	case why != "" && sq.spec.Ordered:
		sq.judgeOrder(topic, check.ConsumerOrder, why+", and only Ordered in the topic's Spec requires it")
	case why != "":
		sq.skipOrder(check.ConsumerOrder, why)
	case sq.spec.Keys > 0:
		sq.judgeOrder(topic, check.ConsumerOrder, "if the consumer keeps no order within a key, set AnyOrder in the topic's Spec")
	default:
		sq.judgeOrder(topic, check.ConsumerOrder, "if the consumer is a worker pool, set Keys or AnyOrder in the topic's Spec")
	}
}

func (sq *sequence) skipOrder(c check.Check, why string) {
	sq.report.T.Helper()
	sq.owners.Judge.NotPromised(c.ID, why+"; set Ordered or AnyOrder")
}

// judgeOrder checks the order. relax says how to turn the check off. It becomes the hint only if the order was already
// violated before the first fault, because otherwise the fault has revealed a bug. Several queues are an exception: they
// may stay in order until a fault lets them fill. So is a message that the consumer has chosen to retry.
func (sq *sequence) judgeOrder(topic *check.Topic, c check.Check, relax string) {
	sq.report.T.Helper()
	c.Hint = ""
	if c.ID == check.ConsumerOrder.ID {
		sq.results.noteListOrder(topic)
	}
	precedesFault := func(v check.Violation) bool { return sq.phase.issuedAtFault == 0 || v.ID < sq.phase.issuedAtFault }
	mayHaveQueues := c.ID == check.TopicOrder.ID && sq.spec.OnlyQueues
	violations := topic.Evaluate(c).Violations
	if mayHaveQueues || slices.ContainsFunc(violations, precedesFault) {
		c.Hint = relax
	}
	if c.ID != check.ConsumerOrder.ID || len(violations) == 0 {
		sq.report.Judge(topic, c)
		return
	}
	_, overtaken := findOvertaken(topic, violations[0].ID)
	slices.Reverse(overtaken) // The failure names the nearest one.
	retried, hint := sq.blame.findRetried(sq.blame.facts(topic), overtaken)
	c.Hint = cmp.Or(hint, c.Hint)
	sq.blame.judgeWith(topic, c, func(topic *check.Topic, id history.ID) verdict.Signs {
		s := sq.blame.signsOfOrder(topic, id)
		s.Message = seq.Join("\n", s.Message, sq.blame.aboutMessage(verdict.Signs{}, topic, retried).Message)
		return s
	})
}

package numbered

import (
	"context"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// withoutFIFO is why neither the producer nor the consumer of an ordinary RocketMQ topic has to keep the order.
const withoutFIFO = "RocketMQ promises no order without FIFO"

// withSeveralQueues is the hint for a case with OnlyQueues, because Send cannot tell which producer has queued a message.
const withSeveralQueues = "if several producers each have a queue, or the producer promises no order, set AnyOrder in the topic's Spec"

// judgeStoredOrder checks the order of the producer's messages, and that each key stays in its partition.
func (t *Topic) judgeStoredOrder(topic *check.Topic) {
	t.report.T.Helper()
	switch {
	case t.spec.AnyOrder:
		return
	case t.backend.promises.AnyOrder && !t.spec.Ordered:
		t.skipOrder(check.TopicOrder, withoutFIFO)
	case t.spec.OnlyQueues:
		t.judgeOrder(topic, check.TopicOrder, withSeveralQueues)
	default:
		t.judgeOrder(topic, check.TopicOrder, "if the producer promises no order, set AnyOrder in the topic's Spec")
	}
	switch {
	case t.spec.Keys == 0:
	case t.backend.kind != onKafka:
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
// may stay in order until a fault lets them fill.
func (t *Topic) judgeOrder(topic *check.Topic, c check.Check, relax string) {
	t.report.T.Helper()
	c.Hint = ""
	if c.ID == check.ConsumerOrder.ID {
		t.noteListOrder(topic)
	}
	precedesFault := func(v check.Violation) bool { return t.issuedAtFault == 0 || v.ID < t.issuedAtFault }
	mayHaveQueues := c.ID == check.TopicOrder.ID && t.spec.OnlyQueues
	if mayHaveQueues || slices.ContainsFunc(topic.Evaluate(c).Violations, precedesFault) {
		c.Hint = relax
	}
	if c.ID == check.ConsumerOrder.ID {
		t.judgeWith(topic, c, t.signsOfOrder)
	} else {
		t.report.Judge(topic, c)
	}
}

// unordered returns why the broker does not guarantee the order of this group's deliveries, or "".
func (t *Topic) unordered() string {
	t.report.T.Helper()
	types := t.readSubscriptionTypes()
	switch {
	case t.backend.promises.AnyOrder:
		return withoutFIFO
	case t.backend.kind == onKafka && t.backend.store.HidesDelivered():
		return "a share group has no order"
	case slices.Contains(types, "Shared"):
		return "a Shared subscription has no order"
	case slices.Contains(types, "Key_Shared") && t.spec.Keys == 0:
		return "a Key_Shared subscription has no order without Keys"
	}
	return ""
}

// readSubscriptionTypes returns the types that the topic's own subscription has had on Pulsar.
func (t *Topic) readSubscriptionTypes() []string {
	t.report.T.Helper()
	t.noteSubscriptionType()
	seen := seq.Map(t.modesOf(t.Group), func(m tally.Mode) string { return m.Type })
	return slices.Concat(t.subscriptionTypes, seen)
}

// modesOf returns the modes in which a Pulsar subscription's consumers have asked for this topic, as the links have
// seen them. For an empty name, it returns the modes of the topic's readers.
func (t *Topic) modesOf(subscription string) (modes []tally.Mode) {
	if t.backend.kind != onPulsar {
		return nil
	}
	for p := range t.backend.partitions {
		source := tally.Source{Group: subscription, Topic: t.backend.pulsar.Partition(p)}
		modes = append(modes, t.owners.Leases.Tally().Modes(source)...)
	}
	return modes
}

// noteSubscriptionType records the subscription's type as Pulsar reports it, because TLS hides it from the links. After
// reloading the topic, the broker knows the type only once a consumer has reconnected.
func (t *Topic) noteSubscriptionType() {
	t.report.T.Helper()
	if t.backend.kind != onPulsar || t.isReadOnly() {
		return
	}
	t.withReference(func(ctx context.Context) error {
		kind, err := t.backend.pulsar.SubscriptionType(ctx)
		t.subscriptionTypes = append(t.subscriptionTypes, kind)
		return err
	})
}

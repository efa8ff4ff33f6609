package kafkatest

import (
	"context"

	"github.com/brokerfault/brokerfault/testenv/internal/engine/check"
	engine "github.com/brokerfault/brokerfault/testenv/internal/engine/conformance"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/monitor"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
)

// cutBootstrap cuts broker 1, the producer's only address, which leads no partition.
func (d *driver) cutBootstrap(r *engine.Run) {
	invoices := d.newTopic("invoices")
	d.oneSeed = true
	r.Do(start)
	r.Inject(d.kafka.Node(1).Cut().Lasting())
	r.Do(producerResumes)
	if d.hasOneTopic() {
		return
	}
	limit := r.Limit(check.ProducerNewTopic)
	_, err := poll.Until(d.env.Context(), poll.Options{Budget: limit}, func(ctx context.Context) error { return d.sendTo(ctx, invoices) })
	if err != nil && d.connectsForEachTopic(r) {
		d.env.Note("the client creates a producer for each topic, which needs the bootstrap broker, so a new topic is not checked")
		return
	}
	r.Verify(check.ProducerNewTopic, func(context.Context) error { return err })
}

func (d *driver) newTopic(name string) string {
	name = d.env.UniqueName(name)
	d.require(d.kafka.CreateTopicOn(d.env.Context(), name, d.pinned))
	return name
}

// connectsForEachTopic heals the fault, and reports whether each first record to a further topic then opens a
// connection to a leader that the producer is connected to already. One may also be opened by chance.
func (d *driver) connectsForEachTopic(r *engine.Run) bool {
	r.Do(engine.Heal, engine.Idle)
	for range 3 {
		topic := d.newTopic("receipts")
		dials := monitor.Growth(func() int { made, _ := d.kafka.Node(d.pinned[0]).ConnectionCounts(); return made })
		_, err := poll.Until(d.env.Context(), poll.Options{Budget: r.Scaled(check.UsualLimit)}, func(ctx context.Context) error { return d.sendTo(ctx, topic) })
		if err != nil || dials() == 0 {
			return false
		}
	}
	return true
}

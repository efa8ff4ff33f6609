package kafkatest

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/client/monitor"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	engine "github.com/brokerfault/brokerfault/testenv/internal/workload/conformance"
)

// silentHostLimit allows for a request timeout of 60 s, the longest default among the clients, and a dial timeout of 30 s.
const silentHostLimit = 90 * time.Second

var (
	oneSpare = testenv.KafkaSpec{Spares: 1}

	bothResume = engine.ResumeWithin(engine.Sending(45*time.Second), engine.Consuming(45*time.Second))
	// behindBootstrap gives the clients only the address of a load balancer.
	behindBootstrap = arrange(func(d *driver) { d.bootstrap = d.kafka.Bootstrap() })
)

// topologyClaims are about hosts that disappear, and brokers and partitions that move.
var topologyClaims = []claim{{
	Claim: long("hosts-unreachable",
		"after all connections broke and dials timed out for 35 s, the same producer and consumer resume within 45 s"),
	Setup: setup{spec: threeBrokers},
	// The usual dial timeouts are at most 30 s.
	Steps: steps{start, engine.With((*driver).dropDials), engine.NoAcks(35 * time.Second), engine.Heal, bothResume},
}, {
	Claim: concurrent("partitions-reassigned",
		"clients follow partitions that are reassigned away from their leader, and then back to it; "+stored),
	Setup: setup{spec: threeBrokers},
	Steps: steps{needsKafka(2, 4), replicas(1, 2), start, reassign(3, 2), bothResume, reassign(1, 3), restoreLeaders, bothResume},
}, {
	Claim: dedicated("broker-moved",
		"when a partition leader returns at a new address, producer and consumer find it within 45 s; "+stored),
	Setup: setup{spec: threeBrokers},
	Steps: steps{needsKafka(2, 4), oneLeader, start, moveLeader, restoreLeaders, bothResume},
}, {
	Claim: dedicated("brokers-rotated",
		"when all brokers are replaced by others behind a stable bootstrap address, the same producer and consumer resume within 45 s; "+
			stored),
	Setup: setup{spec: oneSpare, optional: true},
	Steps: steps{needsKafka(2, 4), behindBootstrap, start, engine.Idle, onAll((*testenv.Kafka).RotateBrokers), bothResume},
}, {
	Claim: dedicated("all-brokers-moved",
		"when all brokers return at new addresses, the same producer and consumer find them through the bootstrap address within 45 s"),
	Setup: setup{spec: oneBroker, optional: true},
	Steps: steps{needsKafka(2, 4), behindBootstrap, start,
		onAll(func(k *testenv.Kafka) testenv.Fault { return k.MoveBrokers() }), bothResume},
}, {
	Claim: dedicated("cluster-resized", "clients follow their partitions to a broker that is added, and back when it is removed; "+stored),
	Setup: setup{spec: oneSpare, optional: true},
	Steps: steps{
		needsKafka(2, 4), start, onAll(func(k *testenv.Kafka) testenv.Fault { return k.AddBroker(2) }), reassign(2), bothResume,
		onAll(func(k *testenv.Kafka) testenv.Fault { return k.RemoveBroker(2) }), bothResume,
	},
}, {
	Claim: dedicated("address-reused",
		"when a partition leader returns at a new address and its old one leads to another broker, "+
			"the same producer and consumer resume within 45 s"),
	Setup: setup{spec: threeBrokers, optional: true},
	Steps: steps{needsKafka(2, 4), oneLeader, start, engine.With((*driver).reuseLeaderAddress), restoreLeaders, bothResume},
}, {
	Claim: dedicated("leader-powered-off",
		"when a partition leader's host disappears, so that connections go silent and dials time out, "+
			"producer and consumer resume within 90 s; "+stored),
	Setup: setup{spec: threeBrokers, optional: true},
	Steps: steps{oneLeader, start, onLeader((*testenv.Broker).PowerOff),
		engine.ResumeWithin(engine.Sending(silentHostLimit), engine.Consuming(silentHostLimit))},
}, {
	Claim: dedicated("unclean-election",
		"after an unclean election has truncated a partition, producer and consumer resume within 45 s, "+
			"and the consumer gets the records that reuse the offsets"),
	Setup: setup{spec: threeBrokers, optional: true},
	Steps: steps{needsKafka(2, 4), engine.With((*driver).electUnclean)},
}, {
	Name: "broker-replaced", Heavy: true,
	Text: "when a partition leader returns with an empty disk and leads again, " +
		"the same producer and consumer resume within 45 s; " + stored,
	Setup: setup{spec: threeBrokers, optional: true},
	Steps: steps{needsKafka(2, 4), oneLeader, start,
		engine.Inject(func(d *driver) testenv.Fault { return d.kafka.ReplaceBroker(d.pinned[0]) }), restoreLeaders, bothResume},
}}

var moveLeader = engine.Inject(func(d *driver) testenv.Fault { return d.kafka.MoveBrokers(d.pinned[0]) })

func reassign(ids ...int) engine.Step {
	return engine.Inject(func(d *driver) testenv.Fault {
		d.pinned = ids
		return d.kafka.Reassign(d.topic, d.placements(topicPartitions)...)
	})
}

// restoreLeaders elects the preferred leaders, unless the controller's periodic election came first.
var restoreLeaders = engine.With(func(d *driver, r *engine.Run) {
	if leader, err := d.kafka.Leader(d.env.Context(), d.topic, 0); err != nil || leader != d.pinned[0] {
		r.Inject(d.kafka.ElectPreferred(d.topic))
	}
})

// dropDials makes the brokers unreachable, so that dials time out. It first resets the open connections, because
// clients would otherwise spend the outage waiting on them.
func (d *driver) dropDials(r *engine.Run) {
	cut := d.env.Inject(d.kafka.Cut())
	r.Inject(d.kafka.Unreachable())
	cut.Heal()
}

func (d *driver) reuseLeaderAddress(r *engine.Run) {
	old := d.kafka.Addresses()[d.pinned[0]-1]
	r.Do(moveLeader)
	r.Inject(d.kafka.Redirect(old, d.kafka.Node(d.pinned[1])).Lasting())
}

// electUnclean truncates the log by an unclean election, on the two brokers that do not coordinate the group.
func (d *driver) electUnclean(r *engine.Run) {
	leader := d.next(d.coordinator())
	d.pinned = []int{leader, d.next(leader)}
	elect := func(d *driver, write testenv.Probe) testenv.Fault { return d.kafka.ElectUnclean(d.topic, 0, write) }
	r.Do(start, engine.TruncateLog(45*time.Second, elect, holdRequests(kmsg.Fetch)))
}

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
		hooks.Of(d.env).Judge.LeftOut(check.ProducerNewTopic.ID, "the client creates a producer for each topic")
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
// connection to a leader that the producer is connected to already. It tries three topics, because a single connection
// may be a coincidence.
func (d *driver) connectsForEachTopic(r *engine.Run) bool {
	r.Do(engine.Heal, engine.Idle)
	for range 3 {
		topic := d.newTopic("receipts")
		dials := monitor.Growth(func() int { made, _ := d.kafka.Node(d.pinned[0]).ConnectionCounts(); return made })
		_, err := poll.Until(d.env.Context(), poll.Options{Budget: r.Scaled(check.UsualLimit)}, func(ctx context.Context) error {
			return d.sendTo(ctx, topic)
		})
		if err != nil || dials() == 0 {
			return false
		}
	}
	return true
}

package pulsartest

import (
	"context"
	"fmt"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/claims"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/conformance"
)

const (
	clusterSize = 2
	// failoverPatience allows time for a session to expire, and for the back-off that has grown meanwhile.
	failoverPatience = 75 * time.Second
)

var clusterClaims = []claim{{
	Name:       "topic-moves",
	Concurrent: true,
	Text:       "when a partition moves to another broker and back under load, " + afterwards,
	Setup:      setup{clustered: true, partitions: 3},
	Steps:      running(conformance.Repeat(2, conformance.Rush, conformance.Inject((*driver).move), conformance.Heal, resume(patience))),
}, {
	Name: "quota-topic-moves", Concurrent: true, Issue: quotaIssue,
	Text:  "after a topic has moved to another broker while a backlog quota blocked its producer, " + afterwards,
	Setup: setup{clustered: true},
	Steps: running(exceedQuota("producer_exception"), conformance.Inject((*driver).move), wait(time.Second),
		conformance.Heal, resume(patience)),
}, {
	Name:   "rolling-restart",
	Cohort: "rolled",
	Text:   "the same producer and the same consumer resume after each step of a rolling restart",
	Setup:  setup{clustered: true, partitions: 3},
	Steps:  running(conformance.With(func(d *driver, r *conformance.Run) { d.roll(r, (*testenv.Broker).Restart) })),
}, {
	Name: "storage-fails", Issue: "https://github.com/apache/pulsar-client-go/issues/810",
	Text: "while the bookie is down, nothing is acknowledged and the producer backs off; " +
		"the same producer and consumer resume when it returns",
	Setup: setup{clustered: true},
	Steps: running(conformance.With((*driver).failStorage), conformance.Heal, resume(failoverPatience)),
}, {
	Name:  "owner-killed",
	Heavy: true,
	Text:  "when a topic's broker is killed and stays down, the same producer and the same consumer resume on the other",
	Setup: setup{clustered: true, partitions: 3},
	Steps: running(conformance.With((*driver).killOwner)),
}, {
	Name:  "owner-hangs",
	Heavy: true,
	Text:  "when a topic's broker hangs, the same producer and the same consumer resume on the other within 120 s",
	Setup: setup{clustered: true, partitions: 3},
	Steps: running(conformance.With((*driver).freezeOwner)),
}, {
	Name: claims.RollingUpgrade, Cohort: "upgraded", Heavy: true,
	Text:  "the same producer and the same consumer resume after each step of a rolling upgrade of the brokers",
	Setup: setup{clustered: true, partitions: 3},
	Steps: running(conformance.With((*driver).upgrade)),
}}

func (d *driver) move() testenv.Fault { return d.broker.MoveTopic(d.Partition(0)) }

func (d *driver) owner(r *conformance.Run) (id int) {
	r.Prepare("the reference client finds the topic's broker", func(ctx context.Context) (err error) {
		id, err = d.broker.Owner(ctx, d.Partition(0))
		return err
	})
	return id
}

func (d *driver) roll(r *conformance.Run, restart func(*testenv.Broker) testenv.Fault) {
	for id := 1; id <= clusterSize; id++ {
		r.Inject(restart(d.broker.Node(id)))
		r.Do(conformance.Heal, resume(failoverPatience))
	}
}

// upgrade restarts the brokers in turn with another version. It skips the only bookie and ZooKeeper node, whose restart
// would be an outage.
func (d *driver) upgrade(r *conformance.Run) {
	_, to, _ := claims.Upgrade(d.env, "pulsar")
	d.roll(r, func(b *testenv.Broker) testenv.Fault { return b.RestartWith(to) })
}

// killOwner kills the topic's broker after making it the first host of the URL, which exposes a client that ignores the
// other hosts.
func (d *driver) killOwner(r *conformance.Run) {
	if d.owner(r) != 1 {
		r.Inject(d.move())
		r.Do(conformance.Heal, resume(patience))
	}
	r.InjectPermanently(d.broker.Node(1).Kill())
	r.Do(resume(failoverPatience))
}

// freezeOwner pauses the topic's broker and finally kills it, as a liveness probe does. A broker that resumes after its
// session has expired still claims its topics, which would test the broker and not the client.
func (d *driver) freezeOwner(r *conformance.Run) {
	id := d.owner(r)
	d.hung.Store(d.reference.Brokers[id-1])
	d.reference.Disconnect()
	r.InjectPermanently(d.broker.Node(id).Pause())
	r.Do(resume(keepAlivePatience))
	d.env.Inject(d.broker.Node(id).Kill().Lasting())
}

// failStorage kills the bookie, and limits retries more tightly than the engine. The broker accepts each reconnect and
// then fails the write, so a producer that resets its back-off on a reconnect never slows down.
func (d *driver) failStorage(r *conformance.Run) {
	const (
		// Writes hang until the bookie's session has expired, and fail from then on.
		expiry, lasts = 11 * time.Second, 8 * time.Second
		// The outage outlasts the default timeout of a send, so that callers see errors.
		sendTimeout = 32 * time.Second
		// A back-off that doubles from 100 ms allows seven reconnects.
		limit = 20
	)
	r.Inject(d.broker.Bookie(1).Kill())
	r.Do(conformance.NoAcks(expiry))
	before := d.sent("PRODUCER")
	r.Do(conformance.NoAcks(lasts))
	reconnects := d.sent("PRODUCER") - before
	d.env.RecordCount("reconnects", reconnects)
	d.whileUnwritable(r, func(r *conformance.Run) {
		// The higher limit has its own check, so that a known failure of the lower one cannot hide a retry storm.
		pauses := check.RetriesBackOff.Saying("the producer pauses between reconnects")
		r.JudgeRetries(pauses, history.Retries{Took: lasts, Reconnects: reconnects})
		r.Verify(check.RetriesSlowDown, func(context.Context) error {
			if reconnects > limit {
				return fmt.Errorf("%d reconnects in %v; the limit is %d", reconnects, lasts, limit)
			}
			return nil
		})
	})
	r.Do(conformance.NoAcks(sendTimeout - expiry - lasts))
}

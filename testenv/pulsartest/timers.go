package pulsartest

import (
	"context"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/conformance"
)

// timerClaims are about code that runs only when one of the client's timers expires.
var timerClaims = []claim{{
	Name:       "sends-time-out",
	Concurrent: true,
	Text:       "during an outage each send fails after its timeout and frees its place in the queue; afterwards the producer resumes",
	Needs:      conformance.Producer, Uses: conformance.Timeouts,
	Steps: tuned(conformance.SendsTimeOut(inject((*testenv.Broker).Cut))),
}, {
	Name:       "resends-time-out",
	Concurrent: true,
	Text: "while the broker accepts the producer and fails every write, each send fails after its timeout; " +
		"afterwards the producer resumes",
	Needs: conformance.Producer, Uses: conformance.Timeouts,
	Steps: tuned(conformance.SendsTimeOut(conformance.With((*driver).failWrites))),
}, {
	Name:       "receipts-late",
	Concurrent: true,
	Text:       "a receipt that arrives after its send has timed out acknowledges no later message",
	Needs:      conformance.Producer, Uses: conformance.Timeouts,
	Steps: tuned(conformance.AcksComeLate(conformance.Inject((*driver).holdReceipts))),
}, {
	Name:       "creation-times-out",
	Concurrent: true,
	Text:       "a producer whose creation times out is not left registered on the broker",
	Needs:      conformance.Producer, Uses: conformance.Timeouts,
	Steps: tuned(
		conformance.RestartUnder(dropFirst("PRODUCER_SUCCESS")), conformance.Heal, conformance.Resume,
		conformance.WithoutProducer(conformance.With((*driver).expectNoProducer))),
}, {
	Name:       "subscribe-times-out",
	Concurrent: true,
	Text:       "a consumer whose subscription times out does not block its successor",
	Needs:      conformance.Consumer, Uses: conformance.Timeouts,
	Steps: tuned(conformance.RestartUnder(dropFirst("SUCCESS"))),
}, {
	Name:       "partition-not-ready",
	Concurrent: true,
	Text:       "a producer keeps working after the broker has rejected it for a new partition",
	Setup:      setup{partitions: 2},
	Needs:      conformance.Producer, Uses: conformance.MetadataRefresh,
	Steps: tuned(conformance.AddPartitionsUnder((*driver).rejectProducers), conformance.Last(time.Second)),
}}

// tuned is like running, but requires that the client has adopted the claim's setting.
func tuned(steps ...conformance.Step) []conformance.Step {
	return running(conformance.RequireTuning, conformance.Repeat(1, steps...))
}

func dropFirst(response string) func(*driver) testenv.Fault {
	return func(d *driver) testenv.Fault { return d.broker.Drop(testenv.PulsarFromBroker(response).Only(1)) }
}

// failWrites fails every SEND. It adds latency, which keeps a client that reconnects without a pause from loading the
// broker.
func (d *driver) failWrites(r *conformance.Run) {
	r.Inject(d.broker.Latency(50 * time.Millisecond))
	r.Inject(d.broker.Fail(testenv.PulsarFromClients("SEND"), "PersistenceError"))
}

func (d *driver) holdReceipts() testenv.Fault {
	return d.broker.Hold(testenv.PulsarFromBroker("SEND_RECEIPT"))
}

func (d *driver) rejectProducers() testenv.Fault {
	return d.broker.Fail(testenv.PulsarFromClients("PRODUCER"), "ServiceNotReady")
}

func (d *driver) expectNoProducer(r *conformance.Run) {
	r.Await(check.BrokerNoProducer, conformance.Succeeds(func(ctx context.Context) error {
		d.reference.Disconnect()
		return d.hasNoProducer(d.topic)(ctx)
	}))
}

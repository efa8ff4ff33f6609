package pulsartest

import (
	"context"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/claims"
	"github.com/brokerfault/brokerfault/testenv/internal/conformance"
)

// timerClaims are about code that runs only when one of the client's timers expires.
var timerClaims = []claim{{
	Claim:  claims.Claim{Name: "sends-time-out", Concurrent: true, Text: "during an outage each send fails after its timeout and frees its place in the queue; afterwards the producer resumes"},
	engine: tuned(conformance.Timeouts, conformance.Producer, conformance.SendsTimeOut(inject((*testenv.Broker).Cut))),
}, {
	Claim:  claims.Claim{Name: "resends-time-out", Concurrent: true, Text: "while the broker accepts the producer and fails every write, each send fails after its timeout; afterwards the producer resumes"},
	engine: tuned(conformance.Timeouts, conformance.Producer, conformance.SendsTimeOut(conformance.With((*driver).failWrites))),
}, {
	Claim:  claims.Claim{Name: "receipts-late", Concurrent: true, Text: "a receipt that arrives after its send has timed out acknowledges no later message"},
	engine: tuned(conformance.Timeouts, conformance.Producer, conformance.AcksComeLate(conformance.Inject((*driver).holdReceipts))),
}, {
	Claim: claims.Claim{Name: "creation-times-out", Concurrent: true, Text: "a producer whose creation times out is not left registered on the broker"},
	engine: tuned(conformance.Timeouts, conformance.Producer,
		conformance.RestartUnder(dropFirst("PRODUCER_SUCCESS")), conformance.Heal, conformance.Resume, conformance.WithoutProducer(conformance.With((*driver).expectNoProducer))),
}, {
	Claim:  claims.Claim{Name: "subscribe-times-out", Concurrent: true, Text: "a consumer whose subscription times out does not block its successor"},
	engine: tuned(conformance.Timeouts, conformance.Consumer, conformance.RestartUnder(dropFirst("SUCCESS"))),
}, {
	Claim:  claims.Claim{Name: "partition-not-ready", Concurrent: true, Text: "a producer keeps working after the broker has rejected it for a new partition"},
	setup:  setup{partitions: 2},
	engine: tuned(conformance.MetadataRefresh, conformance.Producer, conformance.AddPartitionsUnder((*driver).rejectProducers), conformance.Last(time.Second)),
}}

// tuned returns a claim that needs a setting of the client to be changed.
func tuned(uses conformance.Feature, needs conformance.Part, steps ...conformance.Step) conformance.Claim {
	c := running(needs, conformance.RequireTuning, conformance.Repeat(1, steps...))
	c.Uses = uses
	return c
}

func dropFirst(response string) func(*driver) testenv.Fault {
	return func(d *driver) testenv.Fault { return d.broker.Drop(testenv.PulsarFromBroker(response).Only(1)) }
}

// failWrites adds latency, which keeps a client that reconnects without a pause from loading the broker.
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
	r.Expect("broker/no-producer", "the broker has no producer", 10*time.Second, func(ctx context.Context) error {
		d.reference.Disconnect()
		return d.hasNoProducer(d.topic)(ctx)
	}, "producer")
}

package kafkatxn

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
)

// A consume-transform-produce loop commits its input offsets and its output records in one transaction. Each record
// must reach the output exactly once, even if the transaction coordinator is killed or hangs.
//
// With franz-go v1.22.4 the loop sometimes stalls while the coordinator hangs, because the client keeps retrying that
// broker after another has taken over. committakeover_test.go isolates that bug.
func TestConsumeTransformProduceIsExactlyOnceUnderKillsAndPauses(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "", kgo.NewClient, exactlyOncePipeline)

	// Setup: on three brokers, a GroupTransactSession copies numbered records from one topic to another.
	f := newFixture(t, env, threeBrokers(env))
	p := f.pipeline()
	env.Within("records flow before the fault", 60*time.Second, p.reaches(1000))

	// Fault: the transaction coordinator is killed, and later paused. Records have to flow during and after each fault.
	faults := []func(b *testenv.Broker) testenv.Fault{(*testenv.Broker).Kill, (*testenv.Broker).Pause}
	if env.Full() {
		faults = append(faults, faults...)
	}
	for _, fault := range faults {
		hit := env.Inject(fault(f.coordinator(f.kafka.TransactionCoordinator, pipelineID)))
		env.Within(flowsWithTwoBrokers, 60*time.Second, p.reaches(p.out.Distinct()+ahead/2))
		hit.Heal()
		env.Recovers("records flow again", 60*time.Second, p.reaches(p.out.Distinct()+ahead))
		// Otherwise the next fault could hit the last replica of a partition.
		env.Within("every replica is in sync again", 60*time.Second, f.kafka.InSync)
	}

	// Expectation: at least 10,000 records have passed, and the output has each of them once.
	env.Within("the output has 10,000 records", 2*time.Minute, p.reaches(atLeast))
	p.feeding.Store(false)
	env.Within("the output has each input record once", 60*time.Second, p.exactlyOnce)
	env.RecordCount("records", p.out.Distinct())
	env.RecordCount("sessions", int(p.sessions.Load()))
	env.RecordCount("aborted_transactions", int(p.aborted.Load()))
}

var exactlyOncePipeline = testenv.Case{
	Name:      "kafkatxn/exactly-once",
	Claim:     "a transactional consume-transform-produce loop processes each record exactly once while brokers are killed and paused",
	Shares:    true,
	KnownGood: []testenv.Combination{{Client: "v1.22.3", Broker: "3.9.2"}},
	KnownBad: []testenv.Combination{{
		Client: "v1.22.4", Broker: "3.9.2", Sometimes: true, Fails: flowsWithTwoBrokers, Open: notReported,
		Evidence: "in some runs the output gets no record for 60 s while the transaction coordinator hangs",
		Symptom:  testenv.Stall,
		Versions: ">=v1.22.4",
	}},
}

const flowsWithTwoBrokers = "records flow through the two brokers left"

// atLeast is how many records have to pass through the pipeline in total.
const atLeast = 10_000

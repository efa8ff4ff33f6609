package kafkaproducer

import (
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/internal/franzkit"
	"github.com/brokerfault/brokerfault/testenv"
)

// With log.segment.delete.delay.ms=0, the task that deletes logs waits forever for the next one. A broker with the bug
// (KAFKA-16588) waits for that task when it shuts down, so it has to be killed.
func TestBrokerWithoutADelayForDeletionsShutsDown(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://issues.apache.org/jira/browse/KAFKA-16588", testenv.NoClient, shutdownHangs)

	// Setup: the broker runs until the task has begun, which is 30 s after its start.
	kafka := env.StartKafka(testenv.KafkaSpec{Config: map[string]string{"log.segment.delete.delay.ms": "0"}})
	sends := franzkit.Sends(franzkit.NewTopic(t, env, kafka).NewClient("producer"), "order")
	env.Holds("the broker takes writes before the fault", 32*time.Second, sends)

	// Fault: the broker is restarted gracefully.
	env.Inject(kafka.Restart())

	// Expectation: it has exited without a kill, and takes writes within 30 s.
	env.Recovers("the broker takes writes again", 30*time.Second, sends)
}

var shutdownHangs = testenv.Case{
	Name:  "kafkaproducer/shutdown-hangs",
	Claim: "a broker with log.segment.delete.delay.ms=0 shuts down gracefully",
	KnownBad: []testenv.Combination{
		{Broker: "3.7.0", Check: "broker/stops", Symptom: testenv.Stall, Evidence: "the shutdown waits for the task that deletes logs"},
	},
	KnownGood: []testenv.Combination{{Broker: "3.9.2"}},
}

package rocketmqclients

import (
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
)

// One of a topic's two brokers is down. rocketmq-client-go up to v2.1.2 retries a failed send on the next queue,
// whichever broker has it. A send fails if all of its attempts go to the dead broker, until the client refreshes the
// topic's route, which takes up to 30 s.
func TestSendIsRetriedAtAnotherBroker(t *testing.T) {
	env := testenv.Incident(t, retryReport, underTest, retryElsewhere)

	// Setup: a producer sends to a topic that has four queues on each of two brokers.
	f := newFixture(t, env, env.StartRocketMQ(testenv.RocketMQSpec{Brokers: 2}), testenv.RocketMQTopic{Queues: queues})
	send := f.sends(f.newProducer("the producer"))
	env.WitnessUnderFault("a fresh producer sends", f.freshProducerSends)
	env.Within("the producer sends to each queue", 10*time.Second, testenv.InARow(2*queues, send))

	// Fault: one broker is killed, and stays down.
	env.Inject(f.broker.Node(1).Kill().Lasting())

	// Expectation: none of the next eight sends fails. Each attempt to send to the dead broker takes up to 3 s.
	env.Recovers(noSendFails, 2*queues*3*time.Second, testenv.NoRetry(testenv.InARow(2*queues, send)))
}

var retryElsewhere = testenv.Case{
	Name:   "rocketmqclients/retry-elsewhere",
	Claim:  "a send that fails at a broker that is down is retried at another one",
	Shares: true,
	KnownBad: []testenv.Combination{
		{
			Client: "v2.1.0", Versions: ">=v2.1.0 <=v2.1.2", Evidence: sameBroker, Helps: moreRetries,
			Symptom: testenv.Violation, Fails: noSendFails, Open: retryReport,
		},
		{Client: "v2.1.1", Evidence: sameBroker, Helps: moreRetries, Symptom: testenv.Violation, Fails: noSendFails, Open: retryReport},
		{Client: "v2.1.2", Evidence: sameBroker, Helps: moreRetries, Symptom: testenv.Violation, Fails: noSendFails, Open: retryReport},
	},
	KnownGood: []testenv.Combination{{Client: unreleased}},
}

const (
	retryReport = "https://github.com/apache/rocketmq-client-go/issues/736"
	sameBroker  = "one of eight consecutive sends fails, because each retry takes the next queue, which belongs to the same broker"
	moreRetries = "allow as many retries as the topic has queues on one broker (producer.WithRetry); " +
		"no send fails then, although each attempt at the broker that is down takes up to 3 s"
)

const (
	noSendFails = "no send fails"
	// queues is the producer's default number of retries plus one, so that every attempt of a send can go to the same
	// broker.
	queues = 4
)

package rocketmqclients

import (
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
)

// The broker rejects a producer's secret key for a while, and then accepts it again. The producer must not treat the
// rejection as final.
func TestProducerSendsAgainOnceItsSecretIsAccepted(t *testing.T) {
	env := testenv.Incident(t, "", underTest, secretRestored)

	// Setup: a producer sends with the current key.
	f := newFixture(t, env, env.StartRocketMQ(testenv.RocketMQSpec{ACL: true}), testenv.RocketMQTopic{})
	p := f.newProducer("the producer")
	env.Witness("a producer of a separate instance sends", f.freshProducerSends)
	env.Within("the producer sends", 10*time.Second, f.sends(p))

	// Fault: the secret key is changed for 3 s, and then restored.
	changed := env.Inject(f.broker.ChangeSecret())
	env.Holds("no send succeeds", 3*time.Second, f.sendFails(f.sends(p)))
	changed.Heal()

	// Expectation: the same producer sends five messages in a row within 10 s.
	env.Recovers("the same producer sends again", 10*time.Second, testenv.InARow(5, f.sends(p)))
}

var secretRestored = testenv.Case{
	Name:      "rocketmqclients/secret-restored",
	Claim:     "a producer whose secret key was rejected for a while sends again",
	Shares:    true,
	KnownGood: []testenv.Combination{{Client: "v2.1.2"}, {Client: unreleased}},
}

package rocketmqclients

import (
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2/producer"

	"github.com/brokerfault/brokerfault/testenv"
)

// The client copies its credentials, so a new secret key needs a new producer. A service starts that producer before it
// closes the old one. Producers of the same instance share a client, which signs with the keys of the first, so the
// broker rejects the new producer. This is by design, and the workaround is a separate instance name for each producer.
func TestProducerWithNewSecretSendsWhileOldProducerIsOpen(t *testing.T) {
	env := testenv.Incident(t, "", underTest, newSecret)

	// Setup: a producer sends with the current key.
	f := newFixture(t, env, env.StartRocketMQ(testenv.RocketMQSpec{ACL: true}), testenv.RocketMQTopic{})
	instance := producer.WithInstanceName(env.UniqueName("instance")) // By default, all producers in a process share one instance.
	p := f.newProducer("the producer", instance)
	env.Witness("a producer of a separate instance sends", f.freshProducerSends)
	env.Within("the producer sends", 10*time.Second, f.sends(p))

	// Fault: the secret key is changed, and a second producer of the same instance starts with the new key.
	env.Inject(f.broker.ChangeSecret().Lasting())
	next := f.newProducer("the next producer", instance)

	// Expectation: the second producer sends within 10 s.
	env.Recovers(nextSends, 10*time.Second, f.sends(next))
}

var newSecret = testenv.Case{
	Name:   "rocketmqclients/new-secret",
	Claim:  "a producer started with the new secret key sends while a producer with the old key is still running",
	Shares: true,
	KnownBad: []testenv.Combination{
		{
			Client: "v2.1.2", Versions: ">=v2.1.0", Evidence: keepsFormer, Helps: ownInstance, Symptom: testenv.Stall,
			Fails: nextSends, Open: notReported,
		},
		{Client: unreleased, Evidence: keepsFormer, Helps: ownInstance, Symptom: testenv.Stall, Fails: nextSends, Open: notReported},
	},
}

const (
	nextSends   = "the next producer sends"
	keepsFormer = "the broker rejects the next producer: producers of one instance share a client, which signs with the keys of the first"
	ownInstance = "give each producer a separate instance name (producer.WithInstanceName)"
)

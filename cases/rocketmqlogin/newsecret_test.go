package rocketmqlogin

import (
	"testing"
	"time"

	rmq "github.com/apache/rocketmq-clients/golang/v5"

	"github.com/brokerfault/brokerfault/testenv"
)

// The client has no API for a new secret key, but it signs each call with the credentials of its configuration. A
// service that changes the key there must be able to keep its producer after a rotation.
func TestProducerSendsWithNewSecret(t *testing.T) {
	env := testenv.Incident(t, "", rmq.NewProducer, rotated)

	// Setup: a producer sends with the current key.
	f := newFixture(t, env)
	config := f.topic.Config("")
	send := f.startProducer(t, config)

	// Fault: the secret key is changed on the brokers, and then in the producer's configuration.
	changed := f.broker.ChangeSecret().Lasting()
	changed.Met = send // The brokers reject the old key, so a send that succeeds was signed with the new one.
	env.Inject(changed)
	_, config.Credentials.AccessSecret = f.broker.Credentials()

	// Expectation: the same producer sends within 10 s.
	env.Recovers("the same producer sends", 10*time.Second, testenv.InARow(5, send))
}

var rotated = testenv.Case{
	Name:   "rocketmqlogin/new-secret",
	Claim:  "a producer that is given the new secret key resumes without a restart",
	Shares: true,
	KnownGood: []testenv.Combination{
		{Client: "v5.1.3"},
		{Client: "v5.1.4"},
	},
}

package kafkasecurity

import (
	"context"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
)

// A password is rotated, and the clients can read the new one in time. They must use it when their SASL sessions expire
// (KIP-368), without failing a record. franz-go asks for the password at each authentication if it is given a function,
// as with scram.Sha256, but not with scram.Auth.AsSha256Mechanism.
func TestClientsReauthenticateWithTheNewPassword(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "", kgo.NewClient, newPassword)

	// Setup: a producer and a group consumer read their password from a store whenever they authenticate.
	f := newFixture(t, env)

	// Fault: the password is changed on the brokers and in the store.
	changed := f.Kafka.ChangePassword().Then(func(context.Context) error {
		f.updateStore()
		return nil
	})
	changed.Met = f.hasReadStore // A client that uses the new password gets no error.
	env.Inject(changed)

	// Expectation: every record is delivered for the length of two sessions.
	env.Holds("records are delivered for two SASL sessions", 2*session, f.delivers)
}

var newPassword = testenv.Case{
	Name:      "kafkasecurity/new-password",
	Claim:     "clients that read the new password deliver all records while their SASL sessions expire",
	Shares:    true,
	KnownGood: knownGood,
}

package pulsarsecurity

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"

	"github.com/brokerfault/brokerfault/testenv"
)

// When the token of an open connection expires, the broker asks the client for a new one. The client must get it from
// its token supplier, so that the producer keeps sending.
func TestProducerSendsWithNextTokenAfterExpiry(t *testing.T) {
	env := testenv.Incident(t, "", pulsar.NewClient, expired)

	// Setup: a producer's supplier returns tokens that are valid for 3 s.
	const valid = 3 * time.Second
	f := newFixture(t, env, valid)
	before := f.supplied.Load()
	hasAsked := func(context.Context) error {
		if f.supplied.Load() == before {
			return errors.New("the client has not asked its supplier for a new token")
		}
		return nil
	}

	// Fault: the current token expires.
	expiry := f.Broker.ExpireToken(f.Broker.Token(valid))
	expiry.Met = hasAsked // A client that presents the next token gets no error.
	env.Inject(expiry)

	// Expectation: the client asks its supplier, and the same producer keeps sending while three more tokens expire.
	env.Recovers("the same producer sends with another token", 10*time.Second, func(ctx context.Context) error {
		if err := hasAsked(ctx); err != nil {
			return err
		}
		return f.sends(ctx)
	})
	env.Holds("the producer keeps sending while more tokens expire", 3*valid, f.sends)
}

var expired = testenv.Case{
	Name:   "pulsarsecurity/token-expired",
	Claim:  "a producer whose token has expired resumes with the next token from its supplier",
	Shares: true,
	KnownGood: []testenv.Combination{
		{Client: "v0.18.0"},
		{Client: "v0.21.0"},
	},
}

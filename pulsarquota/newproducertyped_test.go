package pulsarquota

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"

	"github.com/brokerfault/brokerfault/internal/pulsarkit"
	"github.com/brokerfault/brokerfault/testenv"
)

// A send that a backlog quota rejects returns ErrProducerBlockedQuotaExceeded. CreateProducer fails for the same reason
// with an untyped error, so a service can recognize the quota only by the error's text. This is by design:
// pulsar-client-go passes on the broker's errors as text, and does not promise a typed error here.
func TestCreateProducerReturnsTypedQuotaError(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "", pulsar.NewClient, newProducerTyped)

	// Setup and fault: another producer has exceeded the topic's quota.
	f, client, quota := fullTopic(t, env)

	// Expectation: CreateProducer fails with the typed quota error, and succeeds after the backlog was cleared.
	var rejection error
	env.Within("a new producer is rejected promptly", 5*time.Second, rejectsProducer(client, f.Name, func(err error) bool {
		rejection = err
		return true
	}))
	quota.Heal()
	env.Recovers("the same client creates a producer that sends", 30*time.Second, createsProducer(client, f.Name))
	// Check this last, when a fresh client can serve as witness to distinguish a client bug from a broker bug.
	env.Named("rejection/has-quota-type").
		Within(hasQuotaType, 5*time.Second, testenv.NoRetry(func(context.Context) error {
			if !isQuotaError(rejection) {
				return fmt.Errorf("the error has another type: %w", rejection)
			}
			return nil
		}))
}

var newProducerTyped = testenv.Case{
	Name:       "pulsarquota/new-producer-typed",
	Claim:      "creating a producer on a full topic returns ErrProducerBlockedQuotaExceeded, as a send does",
	Concurrent: true,
	KnownBad: []testenv.Combination{{
		Client:   "v0.18.0",
		Evidence: "a plain error whose text names ProducerBlockedQuotaExceededException",
		Fails:    hasQuotaType,
		Symptom:  testenv.Violation,
		Versions: ">=v0.18.0 <v0.21.0",
	}, {
		Client:   "v0.21.0",
		Evidence: "the error is a plain one whose text names ProducerBlockedQuotaExceededException; errors.Is does not find it",
		Fails:    hasQuotaType,
		Open:     pulsarkit.NotReported,
		Symptom:  testenv.Violation,
		Versions: ">=v0.21.0",
	}},
}

const hasQuotaType = "the rejection has the type of the quota error"

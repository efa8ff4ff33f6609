package pulsarquota

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv"
)

// With the policy producer_request_hold, an exceeded backlog quota must delay sends instead of failing them. A producer
// without a SendTimeout has to keep its messages, and to complete them when the backlog is cleared.
func TestHeldSendsCompleteAfterBacklogIsCleared(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "", pulsar.NewClient, requestHold)

	// Setup: a producer without a SendTimeout sends to a topic that nobody reads, with a quota of 50 KB.
	f := newFixture(t, env, "producer_request_hold", nil)
	options := withShortBackoff(producerOptions(f.Name))
	options.SendTimeout = -1 // A send must not time out here.
	producer := f.newProducer(options)
	all := newOutcomes()

	env.Within("the producer sends before the fault", 10*time.Second, sends(producer))

	// Fault: the producer exceeds the quota, and sends five more messages.
	quota := env.Inject(f.exceed(func(ctx context.Context) error {
		// Send twice the quota in one burst, before the broker checks.
		for range 2 * quotaSize / messageSize {
			all.sendAsync(env.Context(), producer)
		}
		return nil
	}))
	env.Within("SendAsync accepts five more messages", 10*time.Second, testenv.NoRetry(returns(func() {
		for range 5 {
			all.sendAsync(env.Context(), producer)
		}
	})))

	// Expectation: no send fails. The held sends complete within 30 s after the backlog was cleared.
	env.Holds("no send is rejected, and some are held", env.ByProfile(3*time.Second, 60*time.Second), func(context.Context) error {
		if n := all.failed(); n > 0 {
			return fmt.Errorf("%d sends were rejected", n)
		}
		if all.pending() == 0 {
			return errors.New("no send is held")
		}
		return nil
	})
	quota.Heal()
	env.Recovers("the held sends complete", 30*time.Second, f.whileCleared(all.settled))
	require.Zero(t, all.failed(), "rejected sends")
}

var requestHold = testenv.Case{
	Name:       "pulsarquota/request-hold",
	Claim:      "with producer_request_hold no send is rejected, and all of them complete once there is room",
	Concurrent: true,
}

// whileCleared returns a probe that clears the backlog every second until it succeeds: the held sends
// alone exceed the quota, and the broker holds some of them again if it checks before the last one is
// acknowledged.
func (f *fixture) whileCleared(probe testenv.Probe) testenv.Probe {
	cleared := time.Now()
	return func(ctx context.Context) error {
		err := probe(ctx)
		if err != nil && time.Since(cleared) > time.Second {
			cleared = time.Now()
			err = errors.Join(err, f.clear(ctx))
		}
		return err
	}
}

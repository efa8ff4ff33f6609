package pulsarquota

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"

	"github.com/brokerfault/brokerfault/testenv"
)

// A service starts while its topic is over the backlog quota. CreateProducer must fail promptly with an error that
// names the quota, and the same client must be able to create the producer once the backlog is cleared.
func TestCreateProducerFailsPromptlyUntilBacklogIsCleared(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "", pulsar.NewClient, newProducer)

	// Setup and fault: another producer has exceeded the topic's quota.
	f, client, quota := fullTopic(t, env)

	// Expectation: CreateProducer fails within 5 s, and succeeds after the backlog was cleared.
	namesQuota := func(err error) bool { return strings.Contains(err.Error(), "ProducerBlockedQuotaExceeded") }
	env.Within("a new producer is rejected promptly because of the quota", 5*time.Second, rejectsProducer(client, f.Name, namesQuota))
	quota.Heal()
	env.Recovers("the same client creates a producer that sends", 30*time.Second, createsProducer(client, f.Name))
}

var newProducer = testenv.Case{
	Name:       "pulsarquota/new-producer",
	Claim:      "creating a producer on a full topic fails promptly with a quota error, and succeeds after the backlog is cleared",
	Concurrent: true,
}

// fullTopic returns a topic over its quota and a client that has no producer on it yet.
func fullTopic(t *testing.T, env *testenv.Env) (*fixture, pulsar.Client, *testenv.Injected) {
	t.Helper()
	f := newFixture(t, env, "producer_exception", nil)
	first := f.newProducer(withShortBackoff(producerOptions(f.Name)))
	client := f.NewClient("second", clientOptions)
	env.Within("the first producer sends before the fault", 10*time.Second, sends(first))
	return f, client, env.Inject(f.fillBacklog(sends(first)))
}

func rejectsProducer(client pulsar.Client, topic string, right func(error) bool) testenv.Probe {
	return testenv.NoRetry(func(context.Context) error {
		p, err := client.CreateProducer(producerOptions(topic))
		if err == nil {
			p.Close()
			return errors.New("a producer was created on a full topic")
		}
		if !right(err) {
			return fmt.Errorf("not the quota error, but %T: %w", err, err)
		}
		return nil
	})
}

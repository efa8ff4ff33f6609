package pulsarquota

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/pulsarkit"
	"github.com/brokerfault/brokerfault/testenv"
)

// The incident: a topic exceeds its backlog quota, so the broker closes the producer and rejects its reconnection.
// From v0.12.0 to v0.18.0, pulsar-client-go treats that rejection as final. The producer never sends again, even after
// the backlog has been cleared.
//
// From v0.19.0 on, the client fails the pending sends with ErrProducerBlockedQuotaExceeded, and keeps reconnecting.
func TestSameProducerSendsAgainAfterBacklogIsCleared(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/apache/pulsar-client-go/pull/1457", pulsar.NewClient, selfHeal)

	// Setup: a topic that nobody reads has a quota of 50 KB. Each send has 10 KB, and times out after 3 s.
	f := newFixture(t, env, "producer_exception", nil)
	producer := f.newProducer(producerOptions(f.Name))
	env.CountLogLines("client", countsOfIncident)
	env.Within("the producer sends before the fault", 10*time.Second, testenv.InARow(2, sends(producer)))

	// Fault: the producer exceeds the quota. Inject returns once the proof, rejectedByBroker, has succeeded.
	quota := env.Inject(f.fillBacklog(sends(producer)))
	env.Holds("no send succeeds while the quota is exceeded", env.ByProfile(5*time.Second, 60*time.Second), sendFails(env, producer))

	// Expectation: the same producer sends again within 30 s after the backlog was cleared. With
	// BROKERFAULT_PROFILE=full it has 90 s, because the client's backoff has grown during the longer fault.
	quota.Heal()
	env.Recovers(sendsAgain, env.ByProfile(30*time.Second, 90*time.Second), sends(producer))
	f.requireSteadySends(producer)
}

var selfHeal = testenv.Case{
	Name:       "pulsarquota/self-heal",
	Claim:      "the same producer sends again after the backlog is cleared",
	Concurrent: true,
	KnownBad: []testenv.Combination{
		{Client: "v0.12.0", Evidence: neverReconnects, Fails: sendsAgain, Symptom: testenv.Stall, Versions: quotaBug},
		{Client: "v0.17.0", Evidence: neverReconnects, Fails: sendsAgain, Symptom: testenv.Stall},
		{Client: "v0.18.0", Evidence: neverReconnects, Fails: sendsAgain, Symptom: testenv.Stall},
	},
	KnownGood: []testenv.Combination{{Client: "v0.11.1"}, {Client: "v0.19.0"}, {Client: "v0.20.0"}, {Client: "v0.21.0"}},
}

const (
	sendsAgain      = "the same producer sends again"
	neverReconnects = "the producer stopped reconnecting, and did not send within 30 s after the backlog was cleared; " +
		"a fresh producer sends"
	// quotaBug is the range of clients that stop reconnecting when a backlog quota rejects the producer.
	quotaBug = ">=v0.12.0 <v0.19.0"
	// quotaSize is the 50K of the original incident, in bytes.
	quotaSize    = 50 << 10
	subscription = "nobody-reads"
)

// countsOfIncident are the log lines that distinguished the bad client from the good one.
var countsOfIncident = map[string]string{
	"stop_reconnecting":       "stop reconnecting",
	"reconnecting_to_broker":  "Reconnecting to broker",
	"will_retry_reconnecting": "will retry reconnecting",
}

// fillBacklog sends to the topic until a send fails, because the broker has closed the producer.
// It heals by clearing the backlog.
func (f *fixture) fillBacklog(flood testenv.Probe) testenv.Fault {
	flood = withSendTimeout(f.Env, flood)
	return f.exceed(func(ctx context.Context) error {
		for ctx.Err() == nil {
			if err := flood(ctx); err != nil {
				f.Env.Note("the flood ended: %v", err)
				return nil
			}
		}
		return ctx.Err()
	})
}

// exceed returns the fault of a backlog over its quota, brought about by apply.
func (f *fixture) exceed(apply func(ctx context.Context) error) testenv.Fault {
	return testenv.Fault{
		Name:  "the backlog quota is exceeded",
		Apply: apply,
		Bites: f.rejectedByBroker(quotaSize, f.rejections()),
		Heal:  f.clear,
	}
}

// rejectedByBroker returns the proof of the fault: the broker reports no producer and a backlog over the given size,
// and the client has logged more rejections than the earlier count.
func (f *fixture) rejectedByBroker(above int64, earlier int) testenv.Probe {
	return func(ctx context.Context) error {
		stats, err := f.Stats(ctx)
		if err != nil {
			return err
		}
		if stats.BacklogSize <= above {
			return fmt.Errorf("the backlog holds %d bytes, not more than %d", stats.BacklogSize, above)
		}
		if len(stats.Publishers) > 0 {
			return fmt.Errorf("%d producers are connected", len(stats.Publishers))
		}
		if f.rejections() <= earlier {
			return fmt.Errorf("the client's log has no QuotaExceeded after the first %d", earlier)
		}
		return nil
	}
}

// rejections returns how many rejections by the broker the client has logged so far.
func (f *fixture) rejections() int { return f.Env.Log("client").Count("QuotaExceeded") }

// clear empties the backlog. It fails while the broker is still storing messages of the disconnected producer,
// which could exceed the quota again.
func (f *fixture) clear(ctx context.Context) error {
	var stats struct{ PendingAddEntriesCount int }
	if err := f.Admin(ctx, http.MethodGet, "internalStats", nil, &stats); err != nil {
		return err
	}
	if stats.PendingAddEntriesCount > 0 {
		return fmt.Errorf("%d messages are not stored yet", stats.PendingAddEntriesCount)
	}
	return f.Broker.ClearBacklog(ctx, f.Name, subscription)
}

// requireSteadySends checks for a steady state: three sends in a row succeed at the first try. The messages are small,
// because large ones could exceed the quota again: a send that timed out during the block may have been stored since,
// in addition to the message of the recovery.
func (f *fixture) requireSteadySends(p pulsar.Producer) {
	sendsSmall := func(ctx context.Context) error { return sendSized(ctx, p, 1<<10) }
	f.Env.Named("sends/continue").
		Within("the producer keeps sending", 5*time.Second, testenv.NoRetry(testenv.InARow(3, sendsSmall)))
}

// fixture is a broker with a topic whose only subscription nobody reads, in a namespace with a
// quota.
type fixture struct{ *pulsarkit.Topic }

// newFixture starts a broker and creates the topic, with a size quota of this policy; "" means
// none. The settings in more override those of brokerConfig.
func newFixture(t *testing.T, env *testenv.Env, policy string, more map[string]string) *fixture {
	t.Helper()
	settings := brokerConfig(env)
	maps.Copy(settings, more)
	return newFixtureOn(t, env, policy, testenv.PulsarSpec{Config: settings})
}

func newFixtureOn(t *testing.T, env *testenv.Env, policy string, spec testenv.PulsarSpec) *fixture {
	t.Helper()
	f := &fixture{pulsarkit.NewTopicInNamespace(t, env, env.StartPulsar(spec))}
	ctx, cancel := context.WithTimeout(env.Context(), 30*time.Second)
	defer cancel()
	require.NoError(t, f.Broker.CreateSubscription(ctx, f.Name, subscription))
	if policy != "" {
		require.NoError(t, f.Broker.SetBacklogQuota(ctx, f.Namespace, testenv.PulsarQuota{LimitSize: quotaSize, Policy: policy}))
	}
	// If the producer under test stalls while a fresh one sends, the client is at fault.
	env.Witness("a fresh producer sends", f.freshProducerSends)
	return f
}

// brokerConfig makes the broker check quotas every second (every 5 s in the profile "full"), and close a ledger after
// four messages. A topic can be well over its quota before the next check. The broker counts an open ledger as backlog
// even after all of it was read, so clearing the backlog would not help if that ledger alone could exceed the quota, as
// five messages of 10 KB do.
func brokerConfig(env *testenv.Env) map[string]string {
	interval := env.ByProfile(time.Second, 5*time.Second)
	return map[string]string{
		"backlogQuotaCheckEnabled":                  "true",
		"backlogQuotaCheckIntervalInSeconds":        fmt.Sprint(int(interval.Seconds())),
		"managedLedgerMaxEntriesPerLedger":          "4",
		"managedLedgerMinLedgerRolloverTimeMinutes": "0",
	}
}

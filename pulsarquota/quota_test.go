package pulsarquota

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv"
)

const (
	// quotaSize is the 50K of the original incident, in bytes.
	quotaSize    = 50 << 10
	subscription = "nobody-reads"
)

// fixture is a broker with a topic whose only subscription nobody reads, in a namespace with a
// quota.
type fixture struct {
	env       *testenv.Env
	broker    *testenv.Pulsar
	namespace string
	topic     string
}

// brokerConfig makes the broker check quotas every second (every 5 s in the profile "full", as in the
// original experiment), and close a ledger after four messages. It counts an open ledger as backlog
// even after all of it was read, and five messages of 10 KB exceed the quota.
func brokerConfig(env *testenv.Env) map[string]string {
	interval := env.ByProfile(time.Second, 5*time.Second)
	return map[string]string{
		"backlogQuotaCheckEnabled":                  "true",
		"backlogQuotaCheckIntervalInSeconds":        fmt.Sprint(int(interval.Seconds())),
		"managedLedgerMaxEntriesPerLedger":          "4",
		"managedLedgerMinLedgerRolloverTimeMinutes": "0",
	}
}

// preciseAge makes the broker use the age of the oldest message instead of the age of its ledger. All
// cases that are not Concurrent have it, so that one can take over the broker of another.
var preciseAge = map[string]string{"preciseTimeBasedBacklogQuotaCheck": "true"}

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
	f := &fixture{env: env, broker: env.StartPulsar(spec)}
	ctx, cancel := context.WithTimeout(env.Context(), 30*time.Second)
	defer cancel()
	var err error
	f.namespace, err = f.broker.CreateNamespace(ctx, env.UniqueName("quota"))
	require.NoError(t, err)
	f.topic = "persistent://" + f.namespace + "/orders"
	require.NoError(t, f.broker.CreateSubscription(ctx, f.topic, subscription))
	if policy != "" {
		require.NoError(t, f.broker.SetBacklogQuota(ctx, f.namespace, testenv.PulsarQuota{LimitSize: quotaSize, Policy: policy}))
	}
	env.Witness("a fresh producer sends", f.freshProducerSends)
	return f
}

// newProducer returns a producer of the client under test, which logs as "client".
func (f *fixture) newProducer(t *testing.T, options pulsar.ProducerOptions) pulsar.Producer {
	t.Helper()
	client, err := newClient(f.env, f.broker, "client")
	require.NoError(t, err)
	f.env.CloseAtEnd("the client", client.Close)
	producer, err := client.CreateProducer(options)
	require.NoError(t, err)
	return producer
}

func (f *fixture) freshProducerSends(ctx context.Context) error {
	client, err := newClient(f.env, f.broker, "witness")
	if err != nil {
		return err
	}
	defer client.Close()
	producer, err := client.CreateProducer(producerOptions(f.topic))
	if err != nil {
		return fmt.Errorf("create a fresh producer: %w", err)
	}
	defer producer.Close()
	return send(ctx, producer)
}

// fillBacklog sends to the topic until a send fails, because the broker has closed the producer.
// It heals by clearing the backlog.
func (f *fixture) fillBacklog(flood testenv.Probe) testenv.Fault {
	flood = withSendTimeout(f.env, flood)
	return f.exceed(func(ctx context.Context) error {
		for ctx.Err() == nil {
			if err := flood(ctx); err != nil {
				f.env.Note("the flood ended: %v", err)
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

// rejections returns how many rejections by the broker the client has logged so far.
func (f *fixture) rejections() int { return f.env.Log("client").Count("QuotaExceeded") }

// rejectedByBroker returns the proof of the fault: on the broker, a backlog above the quota and no
// producer; in the client's log, more rejections than earlier.
func (f *fixture) rejectedByBroker(above int64, earlier int) testenv.Probe {
	return func(ctx context.Context) error {
		stats, err := f.broker.TopicStats(ctx, f.topic)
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

// clear empties the backlog. It fails while the broker is still storing messages of the disconnected producer,
// which could exceed the quota again.
func (f *fixture) clear(ctx context.Context) error {
	var stats struct{ PendingAddEntriesCount int }
	path := "/admin/v2/" + strings.Replace(f.topic, "://", "/", 1) + "/internalStats"
	if err := f.broker.Admin(ctx, http.MethodGet, path, nil, &stats); err != nil {
		return err
	}
	if stats.PendingAddEntriesCount > 0 {
		return fmt.Errorf("%d messages are not stored yet", stats.PendingAddEntriesCount)
	}
	return f.broker.ClearBacklog(ctx, f.topic, subscription)
}

// requireSteadySends checks for a steady state: three sends in a row succeed at the first try. The
// messages are small, because large ones could exceed the quota again: a send that timed out
// during the block may have been stored since, in addition to that of the recovery.
func (f *fixture) requireSteadySends(p pulsar.Producer) {
	sendsSmall := func(ctx context.Context) error { return sendSized(ctx, p, 1<<10) }
	f.env.Within("it goes on sending", 5*time.Second, testenv.NoRetry(testenv.InARow(3, sendsSmall)))
}

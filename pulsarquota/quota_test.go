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

// scene is a broker with a topic whose only subscription nobody reads, in a namespace with a
// quota.
type scene struct {
	env       *testenv.Env
	broker    *testenv.Pulsar
	namespace string
	topic     string
}

// config makes the broker check quotas every second (every 5 s in the profile "full", as in the
// original experiment), and close a ledger after four messages. It counts an open ledger as backlog
// even after all of it was read, and five messages of 10 KB exceed the quota.
func config(env *testenv.Env) map[string]string {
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

// newScene starts a broker and creates the topic, with a size quota of this policy; "" means
// none. The settings in more override those of config.
func newScene(t *testing.T, env *testenv.Env, policy string, more map[string]string) *scene {
	t.Helper()
	settings := config(env)
	maps.Copy(settings, more)
	return sceneOn(t, env, policy, testenv.PulsarSpec{Config: settings})
}

func sceneOn(t *testing.T, env *testenv.Env, policy string, spec testenv.PulsarSpec) *scene {
	t.Helper()
	s := &scene{env: env, broker: env.StartPulsar(spec)}
	ctx, cancel := context.WithTimeout(env.Context(), 30*time.Second)
	defer cancel()
	var err error
	s.namespace, err = s.broker.CreateNamespace(ctx, env.UniqueName("quota"))
	require.NoError(t, err)
	s.topic = "persistent://" + s.namespace + "/orders"
	require.NoError(t, s.broker.CreateSubscription(ctx, s.topic, subscription))
	if policy != "" {
		require.NoError(t, s.broker.SetBacklogQuota(ctx, s.namespace, testenv.PulsarQuota{LimitSize: quotaSize, Policy: policy}))
	}
	env.Witness("a fresh producer sends", s.freshProducerSends)
	return s
}

// newProducer returns a producer of the client under test, which logs as "client".
func (s *scene) newProducer(t *testing.T, options pulsar.ProducerOptions) pulsar.Producer {
	t.Helper()
	client, err := newClient(s.env, s.broker, "client")
	require.NoError(t, err)
	s.env.CloseAtEnd("the client", client.Close)
	producer, err := client.CreateProducer(options)
	require.NoError(t, err)
	return producer
}

func (s *scene) freshProducerSends(ctx context.Context) error {
	client, err := newClient(s.env, s.broker, "witness")
	if err != nil {
		return err
	}
	defer client.Close()
	producer, err := client.CreateProducer(producerOptions(s.topic))
	if err != nil {
		return fmt.Errorf("create a fresh producer: %w", err)
	}
	defer producer.Close()
	return send(ctx, producer)
}

// fillBacklog sends to the topic until a send fails, because the broker has closed the producer.
// It heals by clearing the backlog.
func (s *scene) fillBacklog(flood testenv.Probe) testenv.Fault {
	flood = patient(s.env, flood)
	return s.exceed(func(ctx context.Context) error {
		for ctx.Err() == nil {
			if err := flood(ctx); err != nil {
				s.env.Note("the flood ended: %v", err)
				return nil
			}
		}
		return ctx.Err()
	})
}

// exceed returns the fault of a backlog over its quota, brought about by apply.
func (s *scene) exceed(apply func(ctx context.Context) error) testenv.Fault {
	return testenv.Fault{
		Name:  "the backlog quota is exceeded",
		Apply: apply,
		Bites: s.refusedByBroker(quotaSize, s.refusals()),
		Heal:  s.clear,
	}
}

// refusals returns how many rejections by the broker the client has logged so far.
func (s *scene) refusals() int { return s.env.Log("client").Count("QuotaExceeded") }

// refusedByBroker returns the proof of the fault: on the broker, a backlog above the quota and no
// producer; in the client's log, more rejections than earlier.
func (s *scene) refusedByBroker(above int64, earlier int) testenv.Probe {
	return func(ctx context.Context) error {
		stats, err := s.broker.TopicStats(ctx, s.topic)
		if err != nil {
			return err
		}
		if stats.BacklogSize <= above {
			return fmt.Errorf("the backlog holds %d bytes, not more than %d", stats.BacklogSize, above)
		}
		if len(stats.Publishers) > 0 {
			return fmt.Errorf("%d producers are connected", len(stats.Publishers))
		}
		if s.refusals() <= earlier {
			return fmt.Errorf("the client's log has no QuotaExceeded after the first %d", earlier)
		}
		return nil
	}
}

// clear empties the backlog. It fails while the broker is still storing messages of the disconnected producer,
// which could exceed the quota again.
func (s *scene) clear(ctx context.Context) error {
	var stats struct{ PendingAddEntriesCount int }
	if err := s.broker.Admin(ctx, http.MethodGet, "/admin/v2/"+strings.Replace(s.topic, "://", "/", 1)+"/internalStats", nil, &stats); err != nil {
		return err
	}
	if stats.PendingAddEntriesCount > 0 {
		return fmt.Errorf("%d messages are not stored yet", stats.PendingAddEntriesCount)
	}
	return s.broker.ClearBacklog(ctx, s.topic, subscription)
}

// goesOnSending checks for a steady state: three sends in a row succeed at the first try. The
// messages are small, because large ones could exceed the quota again: a send that timed out
// during the block may have been stored since, in addition to that of the recovery.
func (s *scene) goesOnSending(p pulsar.Producer) {
	s.env.Within("it goes on sending", 5*time.Second, testenv.NoRetry(testenv.InARow(3, func(ctx context.Context) error { return sendSized(ctx, p, 1<<10) })))
}

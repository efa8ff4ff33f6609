package pulsartest

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"
	"github.com/apache/pulsar-client-go/pulsar/log"
	"github.com/sirupsen/logrus"

	"github.com/brokerfault/brokerfault/testenv"
)

// spec is the broker of all claims, so that they share it. It looks at backlog quotas every second,
// and its ledgers are small: an open one counts as backlog, also when all of it was consumed.
var spec = testenv.PulsarSpec{Config: map[string]string{
	"backlogQuotaCheckEnabled":                  "true",
	"backlogQuotaCheckIntervalInSeconds":        "1",
	"managedLedgerMaxEntriesPerLedger":          fmt.Sprint(ledgerEntries),
	"managedLedgerMinLedgerRolloverTimeMinutes": "0",
}}

const ledgerEntries = 50

// scene is a broker with the client under test.
type scene struct {
	t         testing.TB
	env       *testenv.Env
	broker    *testenv.Pulsar
	client    Client
	namespace string
	// bypass says that the reference clients connect past the links.
	bypass bool
}

// newScene starts the broker, or takes over that of an earlier claim, and makes a
// namespace in which consumed messages are kept.
func newScene(t testing.TB, env *testenv.Env, c Client) *scene {
	t.Helper()
	c.form().Check(env)
	return sceneOn(t, env, c, env.StartPulsar(spec))
}

func sceneOn(t testing.TB, env *testenv.Env, c Client, broker *testenv.Pulsar) *scene {
	t.Helper()
	s := &scene{t: t, env: env, client: c, broker: broker}
	var err error
	s.namespace, err = s.broker.CreateNamespace(env.Context(), env.UniqueName("pulsartest"))
	s.require(err)
	return s
}

// require ends the test if the harness itself has failed.
func (s *scene) require(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// topic returns the full name of a topic, which the first client creates.
func (s *scene) topic(name string) string { return "persistent://" + s.namespace + "/" + name }

// at returns what the client under test knows of the broker.
func (s *scene) at() Cluster {
	return Cluster{URL: s.broker.ServiceURL(), Version: s.broker.Version(), Log: s.env.Log("client"), CloseAtEnd: s.env.CloseAtEnd}
}

// other makes a client of the harness's own, which is the same whatever is under test.
func (s *scene) other() (pulsar.Client, error) {
	url := s.broker.ServiceURL()
	if s.bypass {
		direct, err := s.broker.Bypass(strings.TrimPrefix(url, "pulsar://"))
		if err != nil {
			return nil, err
		}
		url = "pulsar://" + direct
	}
	logger := logrus.New()
	logger.SetOutput(s.env.Log("harness"))
	return pulsar.NewClient(pulsar.ClientOptions{
		URL: url, OperationTimeout: 5 * time.Second, ConnectionTimeout: 5 * time.Second, KeepAliveInterval: 5 * time.Second,
		Logger: log.NewLoggerWithLogrus(logger),
	})
}

// withOther returns a probe with a client of the harness's own that is made for it.
func (s *scene) withOther(probe func(ctx context.Context, c pulsar.Client) error) testenv.Probe {
	return func(ctx context.Context) error {
		c, err := s.other()
		if err != nil {
			return err
		}
		defer c.Close()
		return probe(ctx, c)
	}
}

// stored reads what is stored in a topic, from its start to its end.
func (s *scene) stored(ctx context.Context, topic string) ([]string, error) {
	var values []string
	err := s.withOther(func(ctx context.Context, c pulsar.Client) error {
		r, err := c.CreateReader(pulsar.ReaderOptions{Topic: topic, StartMessageID: pulsar.EarliestMessageID()})
		if err != nil {
			return fmt.Errorf("create a reader: %w", err)
		}
		defer r.Close()
		for r.HasNext() {
			m, err := r.Next(ctx)
			if err != nil {
				return fmt.Errorf("read %s after %d messages: %w", topic, len(values), err)
			}
			values = append(values, s.client.form().Value(m.Payload()))
		}
		return nil
	})(ctx)
	return values, err
}

// acknowledged returns the probe "the subscription has no unacknowledged message".
func (s *scene) acknowledged(topic, subscription string) testenv.Probe {
	return func(ctx context.Context) error {
		stats, err := s.broker.TopicStats(ctx, topic)
		if err != nil {
			return err
		}
		of, there := stats.Subscriptions[subscription]
		if !there {
			return errors.New("the topic has no such subscription")
		}
		if of.MsgBacklog > 0 {
			return fmt.Errorf("%d messages are not acknowledged", of.MsgBacklog)
		}
		return nil
	}
}

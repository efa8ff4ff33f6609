package testenv

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/internal/kafka"
	"github.com/brokerfault/brokerfault/testenv/internal/kafka/frames"
)

// kafkaOn returns the handle of a cluster that has not been started. b may be nil.
func kafkaOn(b *Broker, c *kafka.Cluster) *Kafka {
	c.Target, c.Wire, c.Security = target{view{b}}, frames.New(), new(kafka.Security)
	return &Kafka{Broker: b, control: c}
}

func TestBrokersThatAreAwayTogetherComeBackOneByOne(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	e := New(t, Case{Name: "testenv/one-by-one", Claim: "a broker is ready while another one is still down", Shares: true})
	k := e.StartKafka(KafkaSpec{Brokers: 3})
	// Else it is the new topics' replicas that are missing.
	e.Within("all three are in sync at first", 30*time.Second, k.InSync)
	second := e.Inject(k.Node(2).Kill())
	e.Within("its replicas are missing", 20*time.Second, func(ctx context.Context) error {
		if k.InSync(ctx) == nil {
			return errors.New("none is missing")
		}
		return nil
	})
	third := e.Inject(k.Node(3).Pause())
	second.Heal()
	e.Within("two brokers are enough", 20*time.Second, k.control.Ready)
	third.Heal()
	e.Recovers("all three are in sync", 60*time.Second, k.InSync)
}

// A broker that was paused for longer than its session is dead to the controller for a moment after that, and no topic
// can be placed on it.
func TestPausedKafkaIsHandedOnOnceTheControllerCountsOnIt(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	e := New(t, Case{Name: "testenv/paused-on", Claim: "a broker that was paused is ready for the next test", Shares: true})
	k := e.StartKafka(KafkaSpec{})
	rounds := 2
	if e.Full() {
		rounds = 5
	}
	for range rounds {
		fault := e.Inject(k.Pause())
		time.Sleep(4500 * time.Millisecond) // longer than the broker's session with the controller
		fault.Heal()
		e.Within("it can be handed on", 20*time.Second, k.Broker.plan.settled)
		require.NoError(t, kafka.CreateTopic(t.Context(), k.control.AnyAdmin(), k.control.Version, kafka.Topic{Name: e.UniqueName("orders"), Partitions: 1, Replicas: 1}))
	}
	e.Recovers("it answers", 20*time.Second, k.control.Ready)
}

func TestBrokerWithAZooKeeperIsUpgradedBesideOlderOnes(t *testing.T) {
	fullProfile(t)
	t.Parallel()
	requireRuntime(t)
	e := New(t, Case{Name: "testenv/older-upgrade", Claim: "a broker that is upgraded alone catches up with the older ones"})
	k := e.StartKafka(KafkaSpec{Version: "1.0.0", Brokers: 3})
	require.NoError(t, k.CreateTopic(e.Context(), "orders", 1))
	e.Inject(k.Node(2).RestartWith(Change{Version: "2.4.1"}))
	e.Recovers("all replicas are in sync", 30*time.Second, k.InSync)
}

func TestOneOfTwoBrokersIsNoMajority(t *testing.T) {
	for name, test := range map[string]struct {
		version       string
		brokers, down int
		stands        bool
	}{
		"one of two":                  {"3.9.2", 2, 1, true},
		"one of three":                {"3.9.2", 3, 1, false},
		"two of three":                {"4.4.0", 3, 2, true},
		"the only one":                {"3.9.2", 1, 1, false},
		"one of two with a ZooKeeper": {"2.4.1", 2, 1, false},
	} {
		t.Run(name, func(t *testing.T) {
			k := kafkaOn(fakeBroker(nil, "kafka", plan{}), &kafka.Cluster{Version: test.version, Topology: kafka.Topology{Brokers: test.brokers}})
			require.Empty(t, k.control.LacksMajority())
			for id := 1; id <= test.down; id++ {
				k.state.markDown(kafka.NodeName(id))
			}
			require.Equal(t, test.stands, k.control.LacksMajority() != "", k.control.LacksMajority())
		})
	}
}

func TestKilledBrokerOfTwoIsNotedWithWhatTheClusterCannotDo(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	d, _ := scenario(t, func(tb testing.TB) {
		e := New(tb, Case{Name: "testenv/two-brokers", Client: NoClient})
		k := e.StartKafka(KafkaSpec{Brokers: 2})
		creates := func(topic string) Probe {
			return func(ctx context.Context) error { return k.CreateTopic(ctx, topic, 1) }
		}
		e.Within("a topic is created", 10*time.Second, creates("before"))
		e.Inject(k.Node(1).Kill().Lasting())
		e.Recovers("another topic is created", 5*time.Second, creates("after"))
	})
	d.requireVerdict(t, "not recovered")
	require.Contains(t, d.text(), "1 of 2 brokers run, which is no majority of controllers")
	require.Contains(t, d.attrs["reason"], "1 of 2 brokers run, which is no majority of controllers")
}

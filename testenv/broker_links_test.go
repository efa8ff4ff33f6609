package testenv

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/internal/kafka"
	"github.com/brokerfault/brokerfault/testenv/internal/lease"
)

// roundTrips serializes RocketMQ's readiness probe, which has one topic.
var roundTrips sync.Mutex

// visitors start brokers for several tests at the same time. leads returns an error unless the
// broker leads the test's clients to the test's own addresses.
var visitors = map[string]func(e *Env) (b *Broker, leads Probe){
	"pulsar": func(e *Env) (*Broker, Probe) {
		p := e.StartPulsar(PulsarSpec{})
		return p.Broker, succeeds // it leads them to where they came from
	},
	"rocketmq": func(e *Env) (*Broker, Probe) {
		r := e.StartRocketMQ(RocketMQSpec{})
		return r.Broker, func(ctx context.Context) error {
			roundTrips.Lock()
			defer roundTrips.Unlock()
			return r.roundTrip(ctx)
		}
	},
	"kafka with TLS": func(e *Env) (*Broker, Probe) {
		const mechanism = "SCRAM-SHA-256"
		k := e.StartKafka(KafkaSpec{Security: KafkaSecurity{ClientCertificate: true, SASL: mechanism}})
		client, err := kgo.NewClient(append(logsIn(k, mechanism), kgo.SeedBrokers(k.Addresses()...))...)
		require.NoError(e.t, err)
		e.CloseAtEnd("the client", client.Close)
		return k.Broker, func(ctx context.Context) error {
			known, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, client)
			if err != nil {
				return err
			}
			return leadsToOwnLinks(k, known)
		}
	},
	"kafka": func(e *Env) (*Broker, Probe) {
		k := e.StartKafka(KafkaSpec{Brokers: 3})
		return k.Broker, func(ctx context.Context) error {
			for _, address := range k.Addresses() {
				known, err := kafka.Metadata(ctx, address)
				if err != nil {
					return err
				}
				if err := leadsToOwnLinks(k, known); err != nil {
					return err
				}
			}
			return nil
		}
	},
}

func leadsToOwnLinks(k *Kafka, known *kmsg.MetadataResponse) error {
	for _, b := range known.Brokers {
		if at := net.JoinHostPort(b.Host, fmt.Sprint(b.Port)); at != k.Addresses()[b.NodeID-1] {
			return Permanent(fmt.Errorf("broker %d is advertised at %s, not at one of %v", b.NodeID, at, k.Addresses()))
		}
	}
	return nil
}

func TestTestsAtTheSameTimeHaveOneBrokerAndTheirOwnFaults(t *testing.T) {
	tier.Harness(t)
	requireRuntime(t)
	t.Parallel()
	for name, start := range visitors {
		t.Run(name, func(t *testing.T) {
			if !strings.HasPrefix(name, "kafka") {
				fullProfile(t) // the Concurrent scenarios cover it
			}
			t.Parallel()
			const tests = 3
			private := privateScheduler(t)
			start := func(e *Env) (*Broker, Probe) {
				e.holder.scheduler, e.c.OfSuite = private, true
				return start(e)
			}
			c := Case{Name: "testenv/concurrent", Claim: "a cut hits one test alone", Concurrent: true}
			var all, started, cut sync.WaitGroup
			started.Add(tests)
			cut.Add(1)
			brokers := make([]*Broker, tests)
			for i := range tests {
				all.Go(func() {
					d, panicked := scenario(t, func(tb testing.TB) {
						e := New(tb, c)
						b, leads := start(e)
						brokers[i] = b
						started.Done()
						started.Wait()
						answers := func(ctx context.Context) error { return errors.Join(b.nodes.Handshakes(ctx)...) }
						if i == 0 {
							lies := e.Inject(b.Cut())
							cut.Done()
							e.Holds("nobody answers at its own addresses", time.Second, func(ctx context.Context) error {
								return b.Cut().Bites(ctx)
							})
							lies.Heal()
						} else {
							cut.Wait()
							e.Holds("all answer at the addresses of others", time.Second, answers)
							e.Inject(b.Cut()).Heal()
						}
						e.Recovers("all answer", 10*time.Second, answers)
						e.Within("the broker leads clients to the test's own addresses", 10*time.Second, leads)
					})
					require.Nil(t, panicked)
					d.requireVerdict(t, "recovered")
				})
			}
			all.Wait()
			for _, b := range brokers[1:] {
				require.Equal(t, brokers[0].nodes.Processes()[0].LogFile(), b.nodes.Processes()[0].LogFile(), "they have one broker")
				require.NotEqual(t, addresses(brokers[0]), addresses(b))
			}
			later := addressesOf(t, Case{Name: "testenv/share", Claim: "a later test gets the broker", Shares: true}, start)
			require.Equal(t, brokers[0].nodes.Processes()[0].LogFile(), later.nodes.Processes()[0].LogFile(), "it is left to a later test")
		})
	}
}

// addressesOf returns the broker that a test of its own gets.
func addressesOf(t *testing.T, c Case, start func(e *Env) (*Broker, Probe)) (b *Broker) {
	t.Helper()
	d, panicked := scenario(t, func(tb testing.TB) {
		e := New(tb, c)
		var leads Probe
		b, leads = start(e)
		e.Inject(b.Cut()).Heal()
		e.Recovers("the broker leads clients to the test's own addresses", 10*time.Second, leads)
	})
	require.Nil(t, panicked)
	d.requireVerdict(t, "recovered")
	return b
}

func TestConcurrentTestMustNotHarmTheBrokerOfOthers(t *testing.T) {
	b := fakeBroker(nil, "kafka", lease.Plan{})
	for name, fault := range map[string]Fault{"kill": b.Kill(), "stop": b.Stop(), "restart": b.Restart(), "pause": b.Pause(), "disk": b.FillDisk()} {
		d, _ := scenario(t, func(tb testing.TB) { New(tb, Case{Concurrent: true}).Inject(fault) })
		d.requireVerdict(t, "environment")
		require.Contains(t, d.attrs["reason"], "the case is Concurrent", name)
	}
}

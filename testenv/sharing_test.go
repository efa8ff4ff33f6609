package testenv

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/internal/testdouble"
	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/kafka"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/fault"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
)

func TestBrokerIsSharedUntilItIsHarmed(t *testing.T) {
	t.Parallel()
	shares, nothing := Case{Shares: true}, func(*Env, *Broker) {}
	for name, test := range map[string]struct {
		first  func(e *Env, b *Broker)
		next   Case
		spec   string
		reused bool
	}{
		"unharmed":                       {nothing, shares, "", true},
		"for a Concurrent case":          {nothing, Case{Concurrent: true}, "", true},
		"for a case that does not share": {nothing, Case{}, "", false},
		"for another spec":               {nothing, shares, "other", false},
		"killed and healed":              {func(e *Env, b *Broker) { e.Inject(b.Kill()).Heal() }, shares, "", true},
		"not run":                        {func(e *Env, _ *Broker) { e.Unsupported("no such feature") }, shares, "", true},
		"left killed":                    {func(e *Env, b *Broker) { e.Inject(b.Kill().Lasting()) }, shares, "", false},
		"unresponsive":                   {func(e *Env, b *Broker) { _ = b.nodes.Processes()[0].Kill(e.Context()) }, shares, "", false},
		"possibly at fault":              {func(e *Env, _ *Broker) { e.t.FailNow() }, shares, "", false},
		"with a client left connected": {func(e *Env, b *Broker) {
			for _, l := range b.nodes.Links() {
				conn, err := new(net.Dialer).DialContext(e.Context(), "tcp", l.Address())
				require.NoError(e.t, err)
				t.Cleanup(func() { _ = conn.Close() })
			}
			e.Within("the link has accepted it", time.Minute, responds(b))
		}, shares, "", false},
		"reconfigured": {func(e *Env, b *Broker) {
			f := b.RestartWith(Change{})
			f.Apply, f.Bites = succeeds, succeeds
			e.Inject(f)
		}, shares, "", false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			rt := newEchoRuntime(t)
			scenario(t, func(tb testing.TB) {
				e := withoutClient(tb, shares)
				b := rt.start(e, "")
				e.Inject(b.Cut()).Heal()
				test.first(e, b)
				e.Recovers("the client recovers", time.Minute, succeeds)
			})
			d, _ := scenario(t, func(tb testing.TB) {
				e := withoutClient(tb, test.next)
				b := rt.start(e, test.spec)
				e.Inject(b.Cut()).Heal()
				e.Recovers("the broker responds", time.Minute, responds(b))
			})
			d.RequireVerdict(t, "recovered")
			require.Equal(t, test.reused, rt.placed.Load() == 1)
		})
	}
}

func TestClientThatIsLeftOpenIsToldFromANodeThatUsesTheLinks(t *testing.T) {
	t.Parallel()
	for name, isNode := range map[string]bool{"a node": true, "a client": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			rt := newEchoRuntime(t)
			rt.usesLinks = true
			for _, connects := range []bool{true, false} {
				d, _ := scenario(t, func(tb testing.TB) {
					e := withoutClient(tb, Case{Shares: true})
					b := rt.start(e, "")
					e.Inject(b.Cut()).Heal()
					switch {
					case connects && isNode:
						connectAnotherProcess(t, b.nodes.Links()["kafka-1/client"].Address())
					case connects:
						connected(t, b, "kafka-1")
					}
					e.Recovers("the broker responds", time.Minute, responds(b))
				})
				d.RequireVerdict(t, "recovered")
			}
			require.Equal(t, isNode, rt.placed.Load() == 1)
		})
	}
}

// connectAnotherProcess keeps a connection to an echo server open until the test ends.
func connectAnotherProcess(t *testing.T, address string) {
	t.Helper()
	const script = `exec 3<>"/dev/tcp/${0/://}" && echo ping >&3 && exec cat <&3`
	cmd := exec.CommandContext(t.Context(), "bash", "-c", script, address)
	echoed, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() }) // The end of the test's context kills it.
	_, err = echoed.Read(make([]byte, 1))
	require.NoError(t, err)
}

func TestFailedConcurrentCasesNeitherProbeNorRetireTheCluster(t *testing.T) {
	const cases = 60
	rt := newEchoRuntime(t)
	for round := 1; round <= 2; round++ {
		var all, started sync.WaitGroup
		started.Add(cases)
		for range cases {
			all.Go(func() {
				d, _ := scenario(t, func(tb testing.TB) {
					e := withoutClient(tb, Case{Concurrent: true})
					b := rt.start(e, "")
					started.Done()
					started.Wait()
					e.Check("the faults of others have no effect", responds(b))
					e.Inject(b.Cut())
					tb.FailNow()
				})
				assert.Equal(t, "not recovered", d.Attrs()["verdict"], d.Text())
			})
		}
		all.Wait()
		require.EqualValues(t, 1, rt.placed.Load())
		require.EqualValues(t, round, rt.probed.Load())
	}
}

// stopIdleBrokers stops the brokers that earlier tests left for reuse.
func stopIdleBrokers(t *testing.T) {
	t.Helper()
	for _, c := range processScheduler.Drain() {
		require.NoError(t, c.Stop(t.Context()))
	}
}

// A leaked client or goroutine would keep using the broker during a later test.
func TestBrokerIsNobodysWhileSomethingOfTheTestIsLeftBehind(t *testing.T) {
	t.Parallel()
	for name, leave := range map[string]func(e *Env, until <-chan struct{}){
		"nothing":     func(*Env, <-chan struct{}) {},
		"a client":    func(e *Env, until <-chan struct{}) { e.CloseAtEnd("the client", func() { <-until }) },
		"a goroutine": func(e *Env, until <-chan struct{}) { e.Go(func(context.Context) { <-until }) },
	} {
		t.Run(name, func(t *testing.T) {
			release := make(chan struct{})
			defer close(release)
			var e *Env
			d, _ := scenario(t, func(tb testing.TB) {
				e = withoutClient(tb, Case{})
				e.scope.SetDeadline(time.Now().Add(2 * time.Second)) // this keeps the waits in cleanup short
				leave(e, release)
				e.Inject(harmless).Heal()
				e.Recovers("it sends", short, succeeds)
			})
			d.RequireVerdict(t, "recovered")
			require.Equal(t, name != "nothing", e.scope.HasLeftovers())
		})
	}
}

// roundTrips serializes RocketMQ's readiness probe, which has one topic.
var roundTrips sync.Mutex

// visitors start brokers for several concurrent tests. The leads probe returns an error unless the broker directs the
// test's clients to the test's own addresses.
var visitors = map[string]func(e *Env) (b *Broker, leads Probe){
	"pulsar": func(e *Env) (*Broker, Probe) {
		p := e.StartPulsar(PulsarSpec{})
		return p.Broker, succeeds // Pulsar directs clients to the address that they connected to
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
						e := withoutClient(tb, c)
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
					d.RequireVerdict(t, "recovered")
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

// addressesOf runs a separate test and returns the broker that the test got.
func addressesOf(t *testing.T, c Case, start func(e *Env) (*Broker, Probe)) (b *Broker) {
	t.Helper()
	d, panicked := scenario(t, func(tb testing.TB) {
		e := withoutClient(tb, c)
		var leads Probe
		b, leads = start(e)
		e.Inject(b.Cut()).Heal()
		e.Recovers("the broker leads clients to the test's own addresses", 10*time.Second, leads)
	})
	require.Nil(t, panicked)
	d.RequireVerdict(t, "recovered")
	return b
}

func TestConcurrentTestMustNotHarmTheBrokerOfOthers(t *testing.T) {
	b := fakeBroker(nil, "kafka", lease.Plan{})
	for name, fault := range map[string]Fault{
		"kill": b.Kill(), "stop": b.Stop(), "restart": b.Restart(), "pause": b.Pause(), "disk": b.FillDisk(),
	} {
		d, _ := scenario(t, func(tb testing.TB) { New(tb, Case{Concurrent: true}).Inject(fault) })
		d.RequireVerdict(t, "environment")
		require.Contains(t, d.Attrs()["reason"], "it would hit the other tests", name)
	}
}

func TestOneKillServesACohortWhoseMembersHaveSeparateVerdicts(t *testing.T) {
	rt := newEchoRuntime(t)
	var kills, calls atomic.Int32
	kill := func(e *Env, b *Broker) *Injected {
		f := b.Kill()
		f.Apply = poll.InOrder(f.Apply, func(context.Context) error { kills.Add(1); return nil })
		killed := e.Inject(f.Then(func(context.Context) error { calls.Add(1); return nil }))
		e.Check("its own address refuses dials", func(ctx context.Context) error {
			return fault.DialIsRefused(ctx, b.nodes.Links()["kafka-1/client"].Address())
		})
		return killed
	}
	recovers := func(e *Env, b *Broker) {
		kill(e, b).Heal()
		e.Recovers("the broker responds", time.Minute, responds(b))
	}
	members := []struct {
		verdict string
		run     func(*Env, *Broker)
	}{
		{"recovered", recovers},
		{"recovered", recovers},
		{"not run", func(e *Env, _ *Broker) { e.Unsupported("no such feature") }},
		{"not recovered", func(e *Env, b *Broker) { kill(e, b); e.t.FailNow() }},
	}
	var all, started sync.WaitGroup
	started.Add(len(members))
	for _, member := range members {
		all.Go(func() {
			d, _ := scenario(t, func(tb testing.TB) {
				e := withoutClient(tb, Case{Shares: true, Cohort: "killed"})
				b := rt.start(e, "")
				started.Done()
				started.Wait()
				member.run(e, b)
			})
			assert.Equal(t, member.verdict, d.Attrs()["verdict"], d.Text())
		})
	}
	all.Wait()
	require.EqualValues(t, 1, rt.placed.Load())
	require.EqualValues(t, 1, kills.Load())
	require.EqualValues(t, 3, calls.Load(), "each member that injects makes its own call")
}

// A Kafka broker that is suspended during startup blocks other starts until the hang is detected.
func TestBrokerStartsBesideOneWhoseStartHangs(t *testing.T) {
	fullProfile(t)
	t.Setenv("BROKERFAULT_BACKEND", "process")
	requireRuntime(t)
	k := kafkaOn(new(Broker), &kafka.Cluster{Version: "3.9.2", Topology: kafka.Topology{Brokers: 1}})
	p, err := k.plan(KafkaSpec{Version: "3.9.2", Brokers: 1})
	require.NoError(t, err)
	p.Inspect = func(string, *link.Link) {}
	hangs, over := make(chan struct{}), make(chan struct{})
	ended := make(chan *testdouble.T, 1)
	go func() {
		d, _ := scenario(t, func(tb testing.TB) {
			e := New(tb, Case{Name: "testenv/hangs"})
			k.holder = e.holder
			e.settings.Scale = 10 // the other broker may start slowly on a busy machine
			p.Ready = func(context.Context) error {
				if err := syscall.Kill(k.nodes.Processes()[0].PID(), syscall.SIGSTOP); err != nil {
					return err
				}
				close(hangs)
				<-over
				return Permanent(errors.New("it hangs"))
			}
			e.endIf(e.leases.Start(processScheduler, p))
		})
		ended <- d
	}()
	<-hangs
	d, _ := scenario(t, func(tb testing.TB) {
		e := New(tb, Case{Name: "testenv/beside"})
		e.StartKafka(KafkaSpec{})
		require.Empty(tb, ended, "the other one hangs still")
		close(over)
		e.NotRun("it has no fault")
	})
	require.Contains(t, d.Text(), "is ready after")
	hanging := <-ended
	hanging.RequireVerdict(t, "environment")
	require.Contains(t, hanging.Attrs()["reason"], "it hangs")
}

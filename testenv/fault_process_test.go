package testenv

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/broker"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/dist"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/kafka"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/fault"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// process is a fake node that rejects operations that a real node cannot perform.
type process struct {
	*fakeNode

	runs bool
}

func (p *process) Start(context.Context) error {
	if p.runs {
		return errors.New("it is already running")
	}
	p.runs = true
	return nil
}

func (p *process) Kill(context.Context) error {
	p.runs = false
	return nil
}

func (p *process) Pause(context.Context) error { return nil }

func (p *process) Resume(context.Context) error {
	if !p.runs {
		return runtime.ErrNotRunning
	}
	return nil
}

func TestPauseHealsAlthoughTheNodeWasKilledMeanwhile(t *testing.T) {
	d, _ := scenario(t, func(tb testing.TB) {
		e, p := withoutClient(tb, Case{}), &process{fakeNode: &fakeNode{log: filepath.Join(t.TempDir(), "log")}, runs: true}
		b := fakeBroker(e, "kafka", lease.Plan{}, p)
		inject := func(f Fault) *Injected {
			f.Bites = succeeds
			return e.Inject(f)
		}
		paused, killed := inject(b.Pause()), inject(b.Kill())
		paused.Heal()
		require.False(tb, p.runs)
		killed.Heal()
		require.True(tb, p.runs)
		e.Recovers("it is there", time.Second, succeeds)
	})
	d.RequireVerdict(t, "recovered")
}

func TestNodeIsNotPausedTwice(t *testing.T) {
	d, _ := scenario(t, func(tb testing.TB) {
		e, p := withoutClient(tb, Case{}), &process{fakeNode: &fakeNode{log: filepath.Join(t.TempDir(), "log")}, runs: true}
		b := fakeBroker(e, "kafka", lease.Plan{}, p)
		pause := func() *Injected {
			f := b.Pause()
			f.Bites = succeeds
			return e.Inject(f)
		}
		pause().Heal()
		pause()
		pause()
	})
	d.RequireVerdict(t, "environment")
	require.Contains(t, d.Attrs()["reason"], "is paused already: heal that fault first")
}

func TestBrokerThatWasKilledTwiceHealsTwice(t *testing.T) {
	d, _ := scenario(t, func(tb testing.TB) {
		e, p := withoutClient(tb, Case{}), &process{fakeNode: &fakeNode{log: filepath.Join(t.TempDir(), "log")}, runs: true}
		b := fakeBroker(e, "kafka", lease.Plan{}, p)
		kill := func() *Injected {
			f := b.Kill()
			f.Bites = succeeds
			return e.Inject(f)
		}
		first, second := kill(), kill()
		second.Heal()
		require.True(tb, p.runs)
		first.Heal()
		e.Recovers("it is there", time.Second, succeeds)
	})
	d.RequireVerdict(t, "recovered")
}

func TestRestartThatFailsShowsTheBrokersLog(t *testing.T) {
	log := filepath.Join(t.TempDir(), "log")
	d, _ := scenario(t, func(tb testing.TB) {
		e := withoutClient(tb, Case{})
		b := fakeBroker(e, "kafka", lease.Plan{}, &process{fakeNode: &fakeNode{log: log}, runs: true})
		b.nodes.Plan().Ready = NoRetry(func(context.Context) error {
			// Only what a node has logged since its latest start is quoted.
			return errors.Join(os.WriteFile(log, []byte("waiting for the controller\n"), 0o600), errors.New("no coordinator"))
		})
		kill := b.Kill()
		kill.Bites = succeeds
		e.Inject(kill).Heal()
	})
	d.RequireVerdict(t, "environment")
	require.Contains(t, d.Text(), "waiting for the controller")
}

// changeable is a node whose version and configuration can change, and which logs its version
// when it starts.
type changeable struct {
	*fakeNode

	is   broker.Node
	says func(version string) string
	did  []string
}

func (n *changeable) Address(string) (string, error) { return "", runtime.ErrNotRunning }

func (n *changeable) Stop(context.Context) error { n.did = append(n.did, "stopped"); return nil }

func (n *changeable) Start(context.Context) error {
	n.did = append(n.did, "started")
	return n.say("Kafka version: " + n.says(n.is.Distribution.Version) + " (x)\n")
}

func (n *changeable) Fetch(_ context.Context, distribution dist.Distribution, _ func(string, ...any)) error {
	n.did = append(n.did, "fetched "+distribution.Version)
	return nil
}

func (n *changeable) Become(_ context.Context, next broker.Node, _ func(string, ...any)) error {
	n.did = append(n.did, "became "+next.Distribution.Version)
	n.is = next
	return nil
}

// changeableBroker returns a single-node Kafka whose node always appears to be down.
func changeableBroker(t *testing.T, e *Env, says func(string) string) (*Broker, *changeable) {
	t.Helper()
	k := kafkaOn(nil, &kafka.Cluster{Version: "3.9.2", Topology: kafka.Topology{Brokers: 1}})
	p, err := k.plan(KafkaSpec{Version: "3.9.2", Brokers: 1})
	require.NoError(t, err)
	n := &changeable{fakeNode: &fakeNode{log: filepath.Join(t.TempDir(), "log")}, is: p.Nodes[0], says: says}
	require.NoError(t, n.say("Kafka version: 3.9.2 (x)\n"))
	b := adopt(e.holder, "kafka", p, n)
	addEcho(t, b, "kafka-1")
	k.Broker, k.control.Target = b, b.nodes
	b.nodes.Plan().Handshakes = map[string]lease.Handshake{kafka.ClientPort: echoes}
	b.nodes.Links()["kafka-1/client"].Cut()
	return b, n
}

func same(version string) string { return version }

func TestRestartWithAnotherVersionFetchesItBeforeTheStop(t *testing.T) {
	t.Parallel()
	d, _ := scenario(t, func(tb testing.TB) {
		e := withoutClient(tb, Case{})
		b, n := changeableBroker(t, e, same)
		e.Inject(b.RestartWith(Change{Version: "4.4.0"}))
		require.Equal(tb, []string{"fetched 4.4.0", "stopped", "became 4.4.0", "started"}, n.did)
		e.Recovers("it is there", time.Second, succeeds)
	})
	d.RequireVerdict(t, "recovered")
}

func TestRestartWithDoesNotBiteIfTheBrokerTellsAnotherVersion(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		says func(string) string
		want string
	}{
		"the old one": {func(string) string { return "3.9.2" }, `its log has version "3.9.2", not "4.4.0"`},
		"none":        {func(string) string { return "" }, "its log has no version since its start"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d, _ := scenario(t, func(tb testing.TB) {
				e := withoutClient(tb, Case{})
				b, _ := changeableBroker(t, e, test.says)
				e.Inject(b.RestartWith(Change{Version: "4.4.0"}))
			})
			d.RequireVerdict(t, "environment")
			require.Contains(t, d.Attrs()["reason"], "did not take effect")
			require.Contains(t, d.Attrs()["reason"], test.want)
		})
	}
}

func TestRestartWithAsksAgainIfTheBrokerDoesNotAnswer(t *testing.T) {
	t.Parallel()
	d, _ := scenario(t, func(tb testing.TB) {
		e := withoutClient(tb, Case{})
		b, _ := changeableBroker(t, e, same)
		verify, asked := b.nodes.Plan().VerifyChange, 0
		b.nodes.Plan().VerifyChange = func(ctx context.Context, nodes []runtime.Node, c fault.Change) error {
			if asked++; asked == 1 {
				return os.ErrDeadlineExceeded
			}
			return verify(ctx, nodes, c)
		}
		e.Inject(b.RestartWith(Change{Version: "4.4.0"}))
		e.Recovers("it is there", time.Second, succeeds)
	})
	d.RequireVerdict(t, "recovered")
}

func TestRestartWithThatWasNotAppliedDoesNotBite(t *testing.T) {
	t.Parallel()
	d, _ := scenario(t, func(tb testing.TB) {
		e := withoutClient(tb, Case{})
		b, _ := changeableBroker(t, e, same)
		f := b.RestartWith(Change{Version: "4.4.0"})
		f.Apply = succeeds
		e.Inject(f)
	})
	d.RequireVerdict(t, "environment")
	require.Contains(t, d.Attrs()["reason"], "was not restarted")
}

func TestRestartWithIsRefusedBeforeTheBrokerIsHurt(t *testing.T) {
	for want, c := range map[string]Change{
		"the change has neither a version nor settings: use Restart":                                {},
		"kafka 3.9.2 consists of [kafka-1], and 2.8.2 of [zookeeper kafka-1]: the new nodes cannot": {Version: "2.8.2"},
		`"[3,4)" is not a plain version`:                                                            {Version: "[3,4)"},
	} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			d, _ := scenario(t, func(tb testing.TB) {
				e := withoutClient(tb, Case{})
				b, n := changeableBroker(t, e, same)
				defer func() { require.Empty(tb, n.did) }()
				e.Inject(b.RestartWith(c))
			})
			d.RequireVerdict(t, "environment")
			require.Contains(t, d.Attrs()["reason"], want)
		})
	}
}

func TestChangeSaysWhatItChangesAndLeavesTheSpecAlone(t *testing.T) {
	c := Change{Version: "4.4.0", Config: map[string]string{"b": "2", "a": "1"}}
	require.Equal(t, "version 4.4.0 and a=1 and b=2", c.String())
	spec := map[string]string{"a": "0", "z": "26"}
	require.Equal(t, map[string]string{"a": "1", "b": "2", "z": "26"}, lease.Change(c).On(spec))
	require.Equal(t, map[string]string{"a": "0", "z": "26"}, spec)
	require.Equal(t, map[string]string{"a": "1", "b": "2"}, lease.Change(c).On(nil))
}

func TestConfiguredNamesWhatIsNot(t *testing.T) {
	got := map[string]string{"a": "1", "b": "2"}
	require.NoError(t, fault.Change{Config: map[string]string{"a": "1", "c": ""}}.CheckSettings(got))
	require.EqualError(t, fault.Change{Config: map[string]string{"a": "3", "d": "4"}}.CheckSettings(got),
		"it has a=\"1\", not \"3\"\nit has d=\"\", not \"4\"")
}

func TestUpgradeOfOneNodeTakesEffectOnceItHasCaughtUp(t *testing.T) {
	for name, others := range map[string]struct {
		settled Probe
		verdict string
	}{
		"caught up": {succeeds, "recovered"},
		"stays away": {func(context.Context) error {
			return Permanent(errors.New("of partition 0, [1] of the replicas [1 2] are in sync"))
		}, "environment"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d, _ := scenario(t, func(tb testing.TB) {
				e := withoutClient(tb, Case{})
				b, _ := changeableBroker(t, e, same)
				other, with := broker.Node{Name: "kafka-2"}, b.nodes.Plan().With
				b.nodes.Plan().Nodes = append(b.nodes.Plan().Nodes, other)
				b.nodes.Plan().With = func(c lease.Change) (lease.Plan, error) {
					next, err := with(c)
					next.Nodes = append(next.Nodes, other)
					return next, err
				}
				b.nodes.Plan().Settled = others.settled
				b.nodes.Plan().Step = nil
				e.Inject(b.RestartWith(Change{Version: "4.4.0"}))
				e.Recovers("it is there", time.Second, succeeds)
			})
			d.RequireVerdict(t, others.verdict)
			if others.verdict == "environment" {
				require.Contains(t, d.Attrs()["reason"], "did not take effect")
				require.Contains(t, d.Attrs()["reason"], "has not caught up with the others")
			}
		})
	}
}

// fakeDisk is a disk without a file system. If leaks is set, it never fills up.
type fakeDisk struct {
	*fakeNode

	full, leaks bool
	none        error
}

func (d *fakeDisk) Disk() (runtime.Disk, error) { return d, d.none }
func (d *fakeDisk) Start(context.Context) error { return nil }
func (d *fakeDisk) Fill(context.Context) error  { d.full = !d.leaks; return nil }
func (d *fakeDisk) Clear(context.Context) error { d.full = false; return nil }
func (d *fakeDisk) Full(context.Context) error {
	if !d.full {
		return errors.New("there is room for 8 KiB")
	}
	return nil
}

// brokerOn returns a single-node Kafka with disk d.
func brokerOn(t *testing.T, e *Env, d *fakeDisk) *Broker {
	t.Helper()
	d.fakeNode = &fakeNode{log: filepath.Join(t.TempDir(), "log")}
	return fakeBroker(e, "kafka", lease.Plan{Nodes: []broker.Node{{Name: "kafka-1", Data: "data"}}}, d)
}

func TestFullDiskBitesAndHeals(t *testing.T) {
	disk := &fakeDisk{}
	d, _ := scenario(t, func(tb testing.TB) {
		e := withoutClient(tb, Case{})
		b := brokerOn(t, e, disk)
		require.NoError(tb, b.FillDisk().Heal(t.Context()), "also before it was applied")
		full := e.Inject(b.FillDisk())
		require.True(tb, disk.full)
		require.ErrorContains(tb, b.FillDisk().Apply(t.Context()), "the disk of kafka-1 is full already: heal that fault first")
		full.Heal()
		require.False(tb, disk.full)
		e.Inject(b.FillDisk())
		e.Within("it is full again", time.Second, func(context.Context) error { return disk.Full(t.Context()) })
	})
	d.RequireVerdict(t, "recovered")
	require.False(t, disk.full, "it heals by itself at the end")
}

func TestDiskThatHasRoomDoesNotBite(t *testing.T) {
	for name, spoil := range map[string]func(f *Fault, d *fakeDisk){
		"not applied": func(f *Fault, _ *fakeDisk) { f.Apply = succeeds },
		"never full":  func(_ *Fault, d *fakeDisk) { d.leaks = true },
	} {
		t.Run(name, func(t *testing.T) {
			d, _ := scenario(t, func(tb testing.TB) {
				e, disk := withoutClient(tb, Case{}), &fakeDisk{}
				f := brokerOn(t, e, disk).FillDisk()
				f.BitesWithin = 100 * time.Millisecond
				spoil(&f, disk)
				e.Inject(f)
			})
			d.RequireVerdict(t, "environment")
			require.Contains(t, d.Attrs()["reason"], "did not take effect")
			require.Contains(t, d.Attrs()["reason"], "the disk of kafka-1 is not full: there is room for 8 KiB")
		})
	}
}

func TestFullDiskIsRefusedWhereThereIsNone(t *testing.T) {
	for want, change := range map[string]func(b *Broker, d *fakeDisk){
		"others need it": func(_ *Broker, d *fakeDisk) { d.none = errors.New("others need it") },
		"kafka stores no data, so it has no disk that could be full": func(b *Broker, _ *fakeDisk) { b.nodes.Plan().Nodes[0].Data = "" },
	} {
		d, _ := scenario(t, func(tb testing.TB) {
			e, disk := withoutClient(tb, Case{}), &fakeDisk{}
			b := brokerOn(t, e, disk)
			change(b, disk)
			e.Inject(b.FillDisk())
		})
		d.RequireVerdict(t, "environment")
		require.Contains(t, d.Attrs()["reason"], `inject "the disk of kafka is full"`)
		require.Contains(t, d.Attrs()["reason"], want)
	}
}

// After its disk fills up, a broker may exit. An exit is unexpected only after a restart on the healed disk.
func TestBrokerMayEndOfItsFullDiskUntilItIsStarted(t *testing.T) {
	died := errors.New("exit status 1")
	ended := errors.New("the scenario did not come so far")
	d, _ := scenario(t, func(tb testing.TB) {
		e := withoutClient(tb, Case{})
		b := brokerOn(t, e, &fakeDisk{})
		full := e.Inject(b.FillDisk())
		b.nodes.NoteExit("kafka-1", died)
		require.NoError(tb, b.nodes.StartUp(e.Context()))
		b.nodes.NoteExit("kafka-1", died)
		full.Heal()
		b.nodes.NoteExit("kafka-1", died)
		ended = e.Context().Err()
		require.NoError(tb, b.nodes.StartUp(e.Context()))
		b.nodes.NoteExit("kafka-1", died)
		e.Within("it goes on", time.Second, succeeds)
	})
	require.NoError(t, ended, "it may end")
	d.RequireVerdict(t, string(evidence.Environment))
	require.Contains(t, d.Attrs()["reason"], "kafka-1 exited unexpectedly (exit status 1)")
}

func TestDataLimitIsThatOfTheNodesThatStoreData(t *testing.T) {
	p, err := (&RocketMQ{}).plan(RocketMQSpec{Version: "5.5.0", BrokerVersion: "5.5.0", Brokers: 1, DataLimit: 7})
	require.NoError(t, err)
	limits := map[string]int64{}
	for _, n := range p.Nodes {
		limits[n.Name] = n.DataLimit
	}
	require.Equal(t, map[string]int64{"nameserver": 0, "broker": 7, "proxy": 0}, limits)

	k := kafkaOn(nil, &kafka.Cluster{Topology: kafka.Topology{Brokers: 2}})
	p, err = k.plan(KafkaSpec{Version: "4.4.0", Brokers: 2, DataLimit: 7})
	require.NoError(t, err)
	require.EqualValues(t, 7, p.Nodes[1].DataLimit)
	changed, err := p.With(lease.Change{Config: map[string]string{"a": "1"}})
	require.NoError(t, err)
	require.EqualValues(t, 7, changed.Nodes[1].DataLimit)
	_, err = p.With(lease.Change{Config: map[string]string{"log.dirs": ""}})
	require.EqualError(t, err, "DataLimit cannot limit the directory that log.dirs= names: remove one of them")
	_, err = k.plan(KafkaSpec{Version: "4.4.0", Brokers: 1, DataLimit: -1})
	require.EqualError(t, err, "a DataLimit of -1 bytes: it cannot be negative")

	p, err = (&Pulsar{}).plan(PulsarSpec{Version: "3.0.2", DataLimit: 7})
	require.NoError(t, err)
	changed, err = p.With(lease.Change{Version: "4.2.4"})
	require.NoError(t, err)
	require.EqualValues(t, 7, changed.Nodes[0].DataLimit)
}

// limitedKinds start brokers with a dedicated data disk, and also return the part to inject the fault into.
// For these brokers, 256 MiB is enough for a test.
var limitedKinds = map[string]func(e *Env) (whole runningBroker, hurt *Broker){
	"kafka": func(e *Env) (runningBroker, *Broker) {
		s := kafkaSubject(e, KafkaSpec{Version: "4.4.0", DataLimit: 256 << 20}, "")
		return s, s.broker
	},
	"pulsar": func(e *Env) (runningBroker, *Broker) {
		s := pulsarSubject(e, PulsarSpec{Version: "3.0.2", DataLimit: 256 << 20})
		return s, s.broker
	},
	"rocketmq": func(e *Env) (runningBroker, *Broker) {
		s, r := rocketMQSubject(e, RocketMQSpec{Version: "5.5.0", DataLimit: 256 << 20})
		return s, r.BrokerNode()
	},
}

func TestEveryBrokerMeetsAFullDiskAndHasItsDataAfterIt(t *testing.T) {
	inEveryRuntime(t, limitedKinds, func(t *testing.T, place string, start func(*Env) (runningBroker, *Broker)) {
		if place == "process" {
			d, _ := scenario(t, func(tb testing.TB) { start(withoutClient(tb, Case{})) })
			d.RequireVerdict(t, "environment")
			require.Contains(t, d.Attrs()["reason"], "which only a container can have: set BROKERFAULT_BACKEND=container")
			return
		}
		outlivesAFullDisk(t, start)
	})
}

// signOfFullDisk matches what a broker logs when it meets a full disk. BookKeeper checks its disks periodically, and may detect
// that before it writes. RocketMQ writes to mapped files, so unless it happens to create one, it gets SIGBUS in place of an error.
var signOfFullDisk = regexp.MustCompile(`No space left on device|is out-of-space|a fault occurred in (a recent|an) unsafe memory access`)

func outlivesAFullDisk(t *testing.T, start func(*Env) (runningBroker, *Broker)) {
	e := withoutClient(t, Case{Name: "testenv/full-disk", Claim: "a broker has its data after a full disk"})
	s, b := start(e)
	e.Within("something is stored", 30*time.Second, s.put)
	e.Within("there is room", 10*time.Second, b.hasRoom)
	full := e.Inject(b.FillDisk())
	e.Within("the broker meets it", time.Minute, func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
		defer cancel()
		err := s.write(ctx)
		for _, n := range b.nodes.Processes() {
			log, e := os.ReadFile(n.LogFile())
			if signOfFullDisk.Match(log) {
				return nil
			}
			err = errors.Join(err, e)
		}
		return fmt.Errorf("its log reports no lack of space after a request to write: %w", err)
	})
	full.Heal()
	e.Within("there is room again", 10*time.Second, b.hasRoom)
	e.Inject(b.Restart())
	e.Recovers("a handshake succeeds", 5*time.Second, s.handshake)
	e.Within("what was stored is there", 30*time.Second, s.kept)
}

// hasRoom returns an error if any of the broker's disks is proven to be full.
func (b *Broker) hasRoom(ctx context.Context) error {
	disks, err := b.nodes.Disks()
	if err != nil {
		return err
	}
	for _, d := range disks {
		if d.Full(ctx) == nil {
			return errors.New("there is no room on the disk of " + d.Node)
		}
	}
	return nil
}

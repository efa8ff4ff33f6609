package testenv

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/broker"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/dist"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/fault"
	"github.com/brokerfault/brokerfault/testenv/internal/kafka"
	"github.com/brokerfault/brokerfault/testenv/internal/lease"
)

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
	return n.say("Kafka version: " + n.says(n.is.Bill.Version) + " (x)\n")
}

func (n *changeable) Fetch(_ context.Context, bill dist.Bill, _ func(string, ...any)) error {
	n.did = append(n.did, "fetched "+bill.Version)
	return nil
}

func (n *changeable) Become(_ context.Context, next broker.Node, _ func(string, ...any)) error {
	n.did = append(n.did, "became "+next.Bill.Version)
	n.is = next
	return nil
}

// changeableBroker returns a Kafka of one node that is gone whenever it is looked for.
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
		e := New(tb, Case{})
		b, n := changeableBroker(t, e, same)
		e.Inject(b.RestartWith(Change{Version: "4.4.0"}))
		require.Equal(tb, []string{"fetched 4.4.0", "stopped", "became 4.4.0", "started"}, n.did)
		e.Recovers("it is there", time.Second, succeeds)
	})
	d.requireVerdict(t, "recovered")
}

func TestRestartWithDoesNotBiteIfTheBrokerTellsAnotherVersion(t *testing.T) {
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
				e := New(tb, Case{})
				b, _ := changeableBroker(t, e, test.says)
				e.Inject(b.RestartWith(Change{Version: "4.4.0"}))
			})
			d.requireVerdict(t, "environment")
			require.Contains(t, d.attrs["reason"], "did not take effect")
			require.Contains(t, d.attrs["reason"], test.want)
		})
	}
}

func TestRestartWithAsksAgainIfTheBrokerDoesNotAnswer(t *testing.T) {
	t.Parallel()
	d, _ := scenario(t, func(tb testing.TB) {
		e := New(tb, Case{})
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
	d.requireVerdict(t, "recovered")
}

func TestRestartWithThatWasNotAppliedDoesNotBite(t *testing.T) {
	t.Parallel()
	d, _ := scenario(t, func(tb testing.TB) {
		e := New(tb, Case{})
		b, _ := changeableBroker(t, e, same)
		f := b.RestartWith(Change{Version: "4.4.0"})
		f.Apply = succeeds
		e.Inject(f)
	})
	d.requireVerdict(t, "environment")
	require.Contains(t, d.attrs["reason"], "was not restarted")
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
				e := New(tb, Case{})
				b, n := changeableBroker(t, e, same)
				defer func() { require.Empty(tb, n.did) }()
				e.Inject(b.RestartWith(c))
			})
			d.requireVerdict(t, "environment")
			require.Contains(t, d.attrs["reason"], want)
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
				e := New(tb, Case{})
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
			d.requireVerdict(t, others.verdict)
			if others.verdict == "environment" {
				require.Contains(t, d.attrs["reason"], "did not take effect")
				require.Contains(t, d.attrs["reason"], "has not caught up with the others")
			}
		})
	}
}

package testenv

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/testdouble"
	"github.com/brokerfault/brokerfault/testenv/internal/broker"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

const hungDump = `Full thread dump OpenJDK:

"main" #1 [7] prio=5 os_prio=0
	at kafka.server.KafkaRaftServer.awaitShutdown(KafkaRaftServer.scala:3)

"hook" #9 [8] prio=5 os_prio=0
	at java.util.concurrent.ThreadPoolExecutor.awaitTermination(java.base@25/ThreadPoolExecutor.java:1)
	at kafka.log.LogManager.shutdown(LogManager.scala:2)

JNI global refs: 15, weak refs: 0
`

// slowNode takes some time to exit after SIGTERM, and has threads only while it runs.
type slowNode struct {
	*fakeNode

	name      string
	takes     time.Duration
	isGone    bool
	stoppedAt time.Time
	onStart   func()
}

func newSlowNode(t *testing.T, name string, takes time.Duration) *slowNode {
	t.Helper()
	return &slowNode{fakeNode: &fakeNode{log: filepath.Join(t.TempDir(), "log"), dumped: hungDump}, name: name, takes: takes}
}

func (n *slowNode) Name() string                   { return n.name }
func (n *slowNode) Address(string) (string, error) { return "", runtime.ErrNotRunning }
func (n *slowNode) Kill(context.Context) error     { return nil }

func (n *slowNode) Stop(ctx context.Context) error {
	select {
	case <-ctx.Done():
	case <-time.After(n.takes):
	}
	n.isGone = true
	n.stoppedAt = time.Now()
	return nil
}

func (n *slowNode) DumpThreads(ctx context.Context) error {
	if n.isGone {
		return runtime.ErrNotRunning
	}
	return n.fakeNode.DumpThreads(ctx)
}

func (n *slowNode) Start(context.Context) error {
	if n.onStart != nil {
		n.onStart()
	}
	return nil
}

// unproven returns a fault that needs no ports.
func unproven(f Fault) Fault {
	f.Bites = succeeds
	return f
}

func TestBrokerUnderTestFailsIfItHasToBeKilled(t *testing.T) {
	d, dir := bundled(t, func(tb testing.TB) {
		e := withoutClient(tb, Case{})
		b := adopt(e.holder, "kafka", lease.Plan{}, newSlowNode(t, "kafka-1", time.Hour))
		e.Inject(unproven(b.Stop())).Heal()
		e.Recovers("it is back", time.Second, succeeds)
	})
	d.RequireVerdict(t, "not recovered")
	assert.Equal(t, "broker", d.Attrs()["at_fault"])
	assert.Contains(t, d.Text(), "[check broker/stops]")
	assert.Contains(t, d.Text(), `the thread "hook" of kafka-1 is in LogManager.shutdown(LogManager.scala:2)`)
	assert.NotContains(t, d.Text(), "awaitShutdown")
	assert.NotContains(t, d.Attrs()["failed_checks"], "presumed")
	assert.Equal(t, hungDump, file(t, dir, "threads-kafka-1.txt"))
}

func TestPassSaysThatAGracefulStopBecameAKill(t *testing.T) {
	const fast, slow, never = time.Second, lease.StopGrace + time.Second, time.Hour
	withQuorum := lease.Plan{Standstill: func() string { return "" }}
	for name, tt := range map[string]struct {
		c     Case
		plan  lease.Plan
		takes []time.Duration
		// active is injected before the stop.
		active        func(*Broker) Fault
		verdict, says string
	}{
		"a client is tested": {takes: []time.Duration{slow}, verdict: "recovered", says: "kafka-1 did not exit within 20s after SIGTERM"},
		"a timely exit":      {takes: []time.Duration{fast}, verdict: "recovered"},
		"a slow broker":      {c: Case{Client: NoClient}, takes: []time.Duration{slow}, verdict: "recovered"},
		"another node is down": {
			c: Case{Client: NoClient}, takes: []time.Duration{never, fast}, verdict: "recovered", says: "was active too",
			active: func(b *Broker) Fault { return unproven(b.part("kafka-2").Kill()) },
		},
		"only the network has a fault": {
			c: Case{Client: NoClient}, takes: []time.Duration{never}, verdict: "not recovered",
			active: func(*Broker) Fault { return Fault{Apply: succeeds, Bites: succeeds, Heal: succeeds, ofLinks: true} },
		},
		"the quorum has exited": {
			c: Case{Client: NoClient}, plan: withQuorum, takes: []time.Duration{fast, fast, never}, verdict: "recovered", says: "quorum",
		},
		"the quorum hangs": {c: Case{Client: NoClient}, plan: withQuorum, takes: []time.Duration{never, never}, verdict: "not recovered"},
	} {
		t.Run(name, func(t *testing.T) {
			d := timedScenario(t, func(tb testing.TB) {
				e := New(tb, tt.c)
				var nodes []runtime.Node
				for i, takes := range tt.takes {
					nodes = append(nodes, newSlowNode(t, fmt.Sprint("kafka-", i+1), takes))
				}
				b := adopt(e.holder, "kafka", tt.plan, nodes...)
				if tt.active != nil {
					e.Inject(tt.active(b))
				}
				e.c.OfSuite = !e.c.Client.IsNone // The case has no traffic, so its client could not meet the fault.
				e.Inject(unproven(b.Stop())).Heal()
				e.Within("it is back", time.Second, succeeds)
			})
			d.RequireVerdict(t, tt.verdict)
			assert.Contains(t, d.Attrs()[evidence.OmissionsAttr], tt.says)
			assert.Equal(t, tt.says == "", d.Attrs()[evidence.OmissionsAttr] == "")
		})
	}
}

func TestNodesStopBeforeThoseThatTheyNeed(t *testing.T) {
	plan, err := (&Pulsar{}).plan(PulsarSpec{Version: "3.0.2", Brokers: 1})
	require.NoError(t, err)
	stopped := map[string]time.Time{}
	timedScenario(t, func(tb testing.TB) {
		e := withoutClient(tb, Case{})
		nodes := seq.Map(plan.Nodes, func(n broker.Node) *slowNode { return newSlowNode(t, n.Name, time.Second) })
		b := adopt(e.holder, "pulsar", lease.Plan{Nodes: plan.Nodes}, seq.Map(nodes, func(n *slowNode) runtime.Node { return n })...)
		require.NoError(tb, b.nodes.ShutDown(e.Context()))
		for _, n := range nodes {
			stopped[n.name] = n.stoppedAt
		}
	})
	assert.Equal(t, time.Second, stopped["bookie-1"].Sub(stopped["pulsar-1"]))
	assert.Equal(t, time.Second, stopped["zookeeper"].Sub(stopped["bookie-1"]))
}

func requireFailedRestart(t *testing.T, d *testdouble.T, isOfBroker bool) {
	t.Helper()
	if !isOfBroker {
		d.RequireVerdict(t, "environment")
		return
	}
	d.RequireVerdict(t, "not recovered")
	assert.Equal(t, "broker", d.Attrs()["at_fault"])
	assert.Contains(t, d.Text(), "[check broker/restarts]")
}

func TestBrokerUnderTestFailsIfItCannotStartAgain(t *testing.T) {
	const bug = "java.lang.RuntimeException: The log dir does not have a topic ID\n"
	failed := errors.New("exit status 1")
	for name, tt := range map[string]struct {
		logs string
		// exit is nil for a node that keeps running, and is never ready.
		exit                 error
		hasClient, lacksPeer bool
		isOfBroker           bool
	}{
		"it exits":              {logs: bug, exit: failed, isOfBroker: true},
		"it is never ready":     {logs: bug, isOfBroker: true},
		"a client is tested":    {logs: bug, exit: failed, hasClient: true},
		"its port is busy":      {logs: "java.net.BindException: Address already in use\n", exit: failed},
		"it waits for its port": {logs: "java.net.BindException: Address already in use\n"},
		"the disk is full":      {logs: "java.io.IOException: No space left on device\n", exit: failed},
		"the kernel kills it":   {logs: bug, exit: runtime.ErrOutOfMemory},
		"someone kills it":      {logs: bug, exit: errors.New("signal: killed")},
		"another node is down":  {logs: bug, lacksPeer: true},
	} {
		t.Run(name, func(t *testing.T) {
			d := timedScenario(t, func(tb testing.TB) {
				c := Case{Client: NoClient}
				if tt.hasClient {
					c = Case{}
				}
				e, n := New(tb, c), newSlowNode(t, "kafka-1", 0)
				b := adopt(e.holder, "kafka", lease.Plan{}, n, newSlowNode(t, "kafka-2", 0))
				b.nodes.Plan().Ready = func(context.Context) error { return errors.New("no coordinator") }
				n.onStart = func() {
					if err := n.say(tt.logs); err != nil { // This is not the test's goroutine.
						t.Error(err)
					}
					if tt.exit != nil {
						b.nodes.NoteExit("kafka-1", tt.exit)
					}
				}
				if tt.lacksPeer {
					e.Inject(unproven(b.part("kafka-2").Kill()))
				}
				e.Inject(unproven(b.part("kafka-1").Kill())).Heal()
			})
			requireFailedRestart(t, d, tt.isOfBroker)
			if tt.isOfBroker {
				assert.Contains(t, d.Attrs()["reason"], "does not have a topic ID")
			}
		})
	}
}

func TestBrokerUnderTestHasToStartOnlyAfterAMinorUpgrade(t *testing.T) {
	for change, isOfBroker := range map[*Change]bool{
		{Version: "3.9.3"}: true,
		{Version: "3.8.0"}: false,
		{Version: "4.4.0"}: false,
		{Version: "3.9.3", Config: map[string]string{"a": "b"}}: false,
		{Config: map[string]string{"a": "b"}}:                   false,
	} {
		d, _ := scenario(t, func(tb testing.TB) {
			e := withoutClient(tb, Case{})
			var b *Broker
			b, _ = changeableBroker(t, e, func(version string) string {
				b.nodes.NoteExit("kafka-1", errors.New("exit status 1"))
				return version
			})
			e.Inject(b.RestartWith(*change))
		})
		requireFailedRestart(t, d, isOfBroker)
	}
}

package hosted

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"regexp"
	"strconv"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/broker"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/dist"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime/auto"
)

// fakeRuntime hands each node that it places to the test.
type fakeRuntime struct {
	runtime.Runtime
	placed chan *fakeNode
}

func (r fakeRuntime) Place(_ context.Context, p runtime.Placement) ([]runtime.Node, error) {
	n := &fakeNode{placement: p, spec: p.Nodes[0]}
	r.placed <- n
	return []runtime.Node{n}, nil
}

type fakeNode struct {
	runtime.Node
	placement      runtime.Placement
	spec           broker.Node
	started        atomic.Pointer[broker.Launch]
	killed, closed atomic.Bool
}

func (*fakeNode) Name() string                  { return "one" }
func (*fakeNode) LogFile() string               { return "one.log" }
func (*fakeNode) Where() string                 { return "here" }
func (*fakeNode) PID() int                      { return 7 }
func (*fakeNode) Pause(context.Context) error   { return runtime.ErrNotRunning }
func (n *fakeNode) Close(context.Context) error { n.closed.Store(true); return nil }

func (n *fakeNode) Launch() broker.Launch {
	return n.spec.Launch(broker.Site{Home: "/data", Port: func(string) int { return 9092 }, Peer: func(node, _ string) string { return node + ":9092" }})
}

func (n *fakeNode) Address(string) (string, error) {
	if n.started.Load() == nil {
		return "", runtime.ErrNotRunning
	}
	return "127.0.0.1:9092", nil
}

func (n *fakeNode) Start(context.Context) error {
	l := n.Launch()
	n.started.Store(&l)
	return nil
}

func (n *fakeNode) Stop(ctx context.Context) error {
	<-ctx.Done()
	n.killed.Store(true)
	return nil
}

func (n *fakeNode) Become(_ context.Context, next broker.Node, progress func(string, ...any)) error {
	n.spec = next
	progress("download %s", next.Distribution.Version)
	return nil
}

func nodeWith(flag string) broker.Node {
	return broker.Node{
		Name: "one", Ports: []broker.Port{{Name: "client", Client: true}},
		Distribution: dist.Distribution{Version: flag, Image: dist.Layout{Version: regexp.MustCompile(`kafka-(.*)\.jar`)}.In("")},
		Launch: func(at broker.Site) broker.Launch {
			return broker.Launch{JVM: []string{flag, at.Home, strconv.Itoa(at.Port("client")), at.Peer("one", "client"), at.Advertised("client")}}
		},
	}
}

type fixture struct {
	*testing.T
	host   *Host
	placed chan *fakeNode
	events chan string
}

func newFixture(t *testing.T) fixture {
	f := fixture{T: t, placed: make(chan *fakeNode, 9), events: make(chan string, 9)}
	var err error
	f.host, err = Listen(t.Context(), func(context.Context, auto.Choice) (runtime.Runtime, error) { return fakeRuntime{placed: f.placed}, nil })
	require.NoError(t, err)
	t.Cleanup(func() { _ = f.host.Close() })
	t.Setenv(Variable, f.host.Socket())
	return f
}

// use borrows a cluster, and enters it.
func (f fixture) use(spec broker.Node) (*Cluster, runtime.Node) {
	c := Borrow(f.Context(), auto.Choice{}, "key", []broker.Node{spec})
	require.NotNil(f, c)
	nodes, err := c.Place(f.Context(), runtime.Placement{
		Nodes: []broker.Node{spec}, Advertised: func(string, string) string { return "link" },
		Died:     func(node string, err error) { f.events <- node + ": " + err.Error() },
		Progress: func(_ string, args ...any) { f.events <- args[0].(string) },
	})
	require.NoError(f, err)
	require.NoError(f, c.Enter(f.Context()))
	return c, nodes[0]
}

func TestBorrowedNodeBehavesAsTheHostsOwn(t *testing.T) {
	f := newFixture(t)
	_, n := f.use(nodeWith("a"))
	actual := <-f.placed
	_, err := n.Address("client")
	require.ErrorIs(t, err, runtime.ErrNotRunning)
	require.ErrorIs(t, n.Pause(t.Context()), runtime.ErrNotRunning)

	require.NoError(t, n.Become(t.Context(), nodeWith("b"), nil))
	require.Equal(t, "download b", <-f.events)
	require.NoError(t, n.Start(t.Context()))
	require.Equal(t, []string{"b", "/data", "9092", "one:9092", "link"}, actual.started.Load().JVM)
	address, err := n.Address("client")
	require.NoError(t, err)
	require.Equal(t, []any{"127.0.0.1:9092", 7, "one.log", "here"}, []any{address, n.PID(), n.LogFile(), n.Where()})

	over, cancel := context.WithCancel(t.Context())
	cancel()
	require.NoError(t, n.Stop(over))
	require.True(t, actual.killed.Load(), "Stop returns after the kill")

	actual.started.Store(nil)
	actual.placement.Died("one", errors.New("exit status 3"))
	require.Equal(t, "one: exit status 3", <-f.events)
	_, err = n.Address("client")
	require.ErrorIs(t, err, runtime.ErrNotRunning)
}

func TestClusterIsLentAgainOnlyIfEveryTestLeftItReusable(t *testing.T) {
	leave := func(reusable ...bool) func(fixture, *Cluster) {
		return func(f fixture, c *Cluster) {
			for i, r := range reusable {
				if i > 0 {
					require.NoError(f, c.Enter(f.Context()))
				}
				require.NoError(f, c.Leave(f.Context(), r))
			}
		}
	}
	for name, test := range map[string]struct {
		use          func(fixture, *Cluster)
		next         string
		diesIdle     bool
		lent, closed bool
	}{
		"left reusable":         {use: leave(true, true), next: "a", lent: true},
		"harmed by one":         {use: leave(false, true), next: "a", closed: true},
		"in use at a crash":     {use: leave(), next: "a", closed: true},
		"launched differently":  {use: leave(true), next: "b"},
		"exited while it idled": {use: leave(true), next: "a", diesIdle: true, closed: true},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			first, _ := f.use(nodeWith("a"))
			actual := <-f.placed
			test.use(f, first)
			require.NoError(t, first.Return(t.Context()))
			if test.diesIdle {
				actual.placement.Died("one", errors.New("killed"))
			}
			next, _ := f.use(nodeWith(test.next))
			require.Equal(t, test.lent, next.Running())
			require.Equal(t, test.closed, actual.closed.Load())
			if test.lent {
				require.Equal(t, first.Advertised("one", "client"), next.Advertised("one", "client"))
			}
			require.NoError(t, f.host.Close())
			require.True(t, actual.closed.Load(), "nothing outlives the host")
		})
	}
}

func TestClusterIsNotLentUntilItIsReturned(t *testing.T) {
	f := newFixture(t)
	first, _ := f.use(nodeWith("a"))
	require.NoError(t, first.Leave(t.Context(), true))
	second, _ := f.use(nodeWith("a"))
	require.False(t, second.Running())
	require.Nil(t, second.BorrowIdle(t.Context()))
	require.NoError(t, first.Return(t.Context()))
	require.True(t, second.BorrowIdle(t.Context()).Running())
}

func TestHostRefusesWhatItWouldRunDifferently(t *testing.T) {
	f := newFixture(t)
	limited := nodeWith("a")
	limited.DataLimit = 1
	require.Nil(t, Borrow(t.Context(), auto.Choice{}, "key", []broker.Node{limited}))

	_, _, err := ask(t.Context(), f.host.Socket(), request{Op: opBorrow, Wanted: &wanted{Env: append(runtimeEnv(), "DOCKER_HOST=other")}})
	require.ErrorContains(t, err, "another environment")

	conn, err := net.Dial("unix", f.host.Socket())
	require.NoError(t, err)
	defer conn.Close()
	_, err = conn.Write([]byte(`{"Op": "borrow", "Wanted": {"Nodes": [{"Launch": {"OfALaterVersion": 1}}]}}`))
	require.NoError(t, err)
	var answer reply
	require.NoError(t, json.NewDecoder(conn).Decode(&answer))
	require.ErrorContains(t, answer.err(), "OfALaterVersion")
}

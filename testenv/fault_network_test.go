package testenv

import (
	"context"
	"errors"
	"io"
	"maps"
	"net"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/broker"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/dial"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/link/linktest"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
)

// echoes makes one round trip to an echo server.
func echoes(conn net.Conn) error {
	if _, err := conn.Write([]byte("ping")); err != nil {
		return err
	}
	answer := make([]byte, 4)
	if _, err := io.ReadFull(conn, answer); err != nil {
		return err
	}
	if string(answer) != "ping" {
		return errors.New("that is no echo")
	}
	return nil
}

// echoBroker adds a broker to e and returns it. The broker's nodes are echo servers behind links.
func echoBroker(t *testing.T, e *Env, nodes ...string) *Broker {
	t.Helper()
	p := lease.Plan{Version: "1", Setting: "BROKERFAULT_ECHO=1", Handshakes: map[string]lease.Handshake{"client": echoes}}
	for _, node := range nodes {
		p.Nodes = append(p.Nodes, broker.Node{Name: node, Ports: []broker.Port{{Name: "client", Client: true}}})
	}
	b := adopt(e.holder, "the echo", p, idleNodes(nodes...)...)
	for _, node := range nodes {
		addEcho(t, b, node)
	}
	return b
}

// addEcho gives a node a link to an echo server.
func addEcho(t *testing.T, b *Broker, node string) {
	t.Helper()
	address := linktest.Serve(t, linktest.Echo)
	l, err := link.Listen(node)
	require.NoError(t, err)
	l.Forward(func() (string, error) { return address, nil })
	b.nodes.Links()[node+"/client"] = l
}

// connected connects to a node and makes one round trip before returning.
func connected(t *testing.T, b *Broker, node string) net.Conn {
	t.Helper()
	conn, err := net.Dial("tcp", b.nodes.Links()[node+"/client"].Address())
	require.NoError(t, err)
	t.Cleanup(func() { conn.Close() })
	require.NoError(t, conn.SetDeadline(time.Now().Add(10*time.Second)))
	require.NoError(t, echoes(conn))
	return conn
}

// linkHandshake makes a round trip through an echo server's link.
func linkHandshake(ctx context.Context, b *Broker, node string) error {
	return lease.HandshakeAt(ctx, b.nodes.Links()[node+"/client"].Address(), echoes)
}

// appliesAgain succeeds if the links no longer count a fault as active.
func appliesAgain(ctx context.Context, f Fault) error { return poll.InOrder(f.Apply, f.Heal)(ctx) }

// long is far above what a round trip takes on a busy machine.
const long = 200 * time.Millisecond

// linkFaults are the faults that act on a broker's links.
var linkFaults = map[string]func(b *Broker) Fault{
	"cut":              (*Broker).Cut,
	"cut to broker":    (*Broker).CutToBroker,
	"cut to clients":   (*Broker).CutToClients,
	"latency":          func(b *Broker) Fault { return b.Latency(long) },
	"throttle":         func(b *Broker) Fault { return b.Throttle(100_000) },
	"unreachable":      (*Broker).Unreachable,
	"refusal":          (*Broker).RefuseConnections,
	"accept and close": (*Broker).AcceptAndClose,
}

func TestLinkFaultsBiteHealAndMayComeAgain(t *testing.T) {
	t.Parallel()
	for name, fault := range linkFaults {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d, _ := scenario(t, func(tb testing.TB) {
				e := withoutClient(tb, Case{})
				b := echoBroker(t, e, "one", "two")
				greets := func(ctx context.Context) error {
					return errors.Join(linkHandshake(ctx, b, "one"), linkHandshake(ctx, b, "two"))
				}
				for range 2 {
					i := e.Inject(fault(b))
					i.Heal()
					i.Heal()
					e.Recovers("it greets", time.Minute, greets)
					for name, l := range b.nodes.Links() {
						delay, rate := l.Shape()
						require.Zero(tb, delay, name)
						require.Zero(tb, rate, name)
					}
				}
				require.NoError(tb, appliesAgain(t.Context(), fault(b)))
			})
			d.RequireVerdict(t, "recovered")
		})
	}
}

func TestLinkFaultThatWasNotAppliedDoesNotBite(t *testing.T) {
	for name, fault := range linkFaults {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d, _ := scenario(t, func(tb testing.TB) {
				e := withoutClient(tb, Case{})
				f := fault(echoBroker(t, e, "one"))
				f.Apply, f.BitesWithin = succeeds, short
				e.Inject(f)
			})
			d.RequireVerdict(t, "environment")
			require.Contains(t, d.Attrs()["reason"], "did not take effect")
		})
	}
}

// The budget may end in the middle of any handshake, which the silent link stands for.
func TestProofOfALinkFaultEndsWithItsBudget(t *testing.T) {
	for name, fault := range linkFaults {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var result poll.Result
			scenario(t, func(tb testing.TB) {
				b := echoBroker(t, withoutClient(tb, Case{}), "one")
				b.nodes.Links()["one/client"].Drop(link.Up)
				result, _ = poll.Until(t.Context(), poll.Options{Budget: short, Grace: dial.Limit - time.Second}, fault(b).Bites)
			})
			require.Positive(t, result.Probes)
			require.False(t, result.Hung)
		})
	}
}

// A fault that reaches only one of a broker's links has not taken effect.
func TestLinkFaultThatLiesOnOneLinkOfTwoDoesNotBite(t *testing.T) {
	t.Parallel()
	for name, fault := range linkFaults {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d, _ := scenario(t, func(tb testing.TB) {
				e := withoutClient(tb, Case{})
				b := echoBroker(t, e, "one", "two")
				f, both := fault(b.part("one")), fault(b)
				// Proving a throttle takes a quarter of a second on a link where it is active.
				f.Bites, f.BitesWithin = both.Bites, 2*time.Second
				e.Inject(f)
			})
			d.RequireVerdict(t, "environment")
			require.Contains(t, d.Attrs()["reason"], "did not take effect")
		})
	}
}

func TestSlownessOfAnotherCauseIsNoProof(t *testing.T) {
	for _, name := range []string{"latency", "throttle"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var proof error
			scenario(t, func(tb testing.TB) {
				b := echoBroker(t, withoutClient(tb, Case{}), "one")
				b.nodes.Links()["one/client"].Delay(300 * time.Millisecond)
				proof = linkFaults[name](b).Bites(t.Context())
			})
			require.ErrorContains(t, proof, "not because of the fault")
		})
	}
}

// These pairs can be combined, in this order, according to docs/reference/faults.md.
func TestLinkFaultsThatCanBeCombined(t *testing.T) {
	t.Parallel()
	all := maps.Clone(linkFaults)
	all["reset"], all["close"], all["silence"] = (*Broker).ResetConnections, (*Broker).CloseConnections, (*Broker).SilenceConnections
	every := slices.Sorted(maps.Keys(all))
	for first, seconds := range map[string][]string{
		"latency": every, "throttle": every, "silence": every,
		"refusal": {"cut"}, "accept and close": {"cut"}, "cut to broker": {"cut"}, "cut to clients": {"cut", "cut to broker"},
	} {
		for _, second := range seconds {
			if first == second && first != "silence" {
				continue
			}
			t.Run(first+" and "+second, func(t *testing.T) {
				t.Parallel()
				d, _ := scenario(t, func(tb testing.TB) {
					e := withoutClient(tb, Case{})
					b := echoBroker(t, e, "one")
					connected(t, b, "one")
					one := e.Inject(all[first](b))
					if first == "silence" {
						connected(t, b, "one") // Open a connection for the second fault.
					}
					two := e.Inject(all[second](b))
					one.Heal()
					two.Heal()
					e.Recovers("it greets", time.Minute, func(ctx context.Context) error {
						return linkHandshake(ctx, b, "one")
					})
				})
				d.RequireVerdict(t, "recovered")
			})
		}
	}
}

func TestSecondFaultOfAKindIsRefusedWhileTheFirstLies(t *testing.T) {
	t.Parallel()
	for name, fault := range linkFaults {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d, _ := scenario(t, func(tb testing.TB) {
				e := withoutClient(tb, Case{})
				b := echoBroker(t, e, "one")
				e.Inject(fault(b))
				e.Inject(fault(b))
			})
			d.RequireVerdict(t, "environment")
			require.Contains(t, d.Attrs()["reason"], "has such a fault already")
		})
	}
}

func TestCleanupHealsLinkFaults(t *testing.T) {
	t.Parallel()
	for name, fault := range linkFaults {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var b *Broker
			var atClose, again error
			scenario(t, func(tb testing.TB) {
				e := withoutClient(tb, Case{})
				b = echoBroker(t, e, "one")
				e.CloseAtEnd("the client", func() {
					atClose = linkHandshake(t.Context(), b, "one")
					again = appliesAgain(t.Context(), fault(b))
				})
				e.Inject(fault(b))
			})
			require.NoError(t, atClose, "it is healed before the clients are closed")
			require.NoError(t, again)
		})
	}
}

func TestOneWayCutsLeaveConnectionsOpenAndTheOtherWayAlone(t *testing.T) {
	t.Parallel()
	for name, fault := range map[string]func(b *Broker) Fault{"to broker": (*Broker).CutToBroker, "to clients": (*Broker).CutToClients} {
		t.Run(name, func(t *testing.T) {
			scenario(t, func(tb testing.TB) {
				e := withoutClient(tb, Case{})
				b := echoBroker(t, e, "one")
				conn, quiet := connected(t, b, "one"), connected(t, b, "one")
				i := e.Inject(fault(b))
				_, err := conn.Write([]byte("ping"))
				require.NoError(tb, err)
				require.NoError(tb, conn.SetReadDeadline(time.Now().Add(short)))
				_, err = conn.Read(make([]byte, 1))
				require.ErrorIs(tb, err, os.ErrDeadlineExceeded)
				i.Heal()
				require.NoError(tb, lease.WasReset(conn), "what has lost something is reset")
				require.NoError(tb, echoes(quiet), "what has lost nothing goes on")
			})
		})
	}
}

func TestAcceptAndCloseGivesEOFToOpenAndNewConnections(t *testing.T) {
	d, _ := scenario(t, func(tb testing.TB) {
		e := withoutClient(tb, Case{})
		b := echoBroker(t, e, "one")
		conn := connected(t, b, "one")
		i := e.Inject(b.AcceptAndClose())
		require.NoError(tb, lease.WasClosed(conn))
		for range 100 { // A request that arrives before the close must not turn it into a reset.
			conn, err := net.Dial("tcp", conn.RemoteAddr().String())
			require.NoError(tb, err)
			require.ErrorIs(tb, echoes(conn), io.EOF)
			require.NoError(tb, conn.Close())
		}
		require.EqualValues(tb, 101, b.nodes.Links()["one/client"].Clients().Lost)
		i.Heal()
		e.Recovers("it greets", time.Minute, func(ctx context.Context) error { return linkHandshake(ctx, b, "one") })
	})
	d.RequireVerdict(t, "recovered")
}

func TestResetIsNoProofOfAcceptAndClose(t *testing.T) {
	d, _ := scenario(t, func(tb testing.TB) {
		e := withoutClient(tb, Case{})
		b := echoBroker(t, e, "one")
		f := b.Cut()
		f.Bites, f.BitesWithin = b.AcceptAndClose().Bites, short
		e.Inject(f)
	})
	d.RequireVerdict(t, "environment")
}

func TestRefusalLeavesOpenConnectionsAlone(t *testing.T) {
	d, _ := scenario(t, func(tb testing.TB) {
		e := withoutClient(tb, Case{})
		b := echoBroker(t, e, "one")
		conn := connected(t, b, "one")
		i := e.Inject(b.RefuseConnections())
		require.NoError(tb, echoes(conn))
		i.Heal()
		e.Recovers("it greets", time.Second, func(ctx context.Context) error {
			return linkHandshake(ctx, b, "one")
		})
		require.NoError(tb, echoes(conn))
	})
	d.RequireVerdict(t, "recovered")
}

// RefuseConnections must leave open connections intact.
func TestRefusalThatResetsOpenConnectionsDoesNotBite(t *testing.T) {
	d, _ := scenario(t, func(tb testing.TB) {
		e := withoutClient(tb, Case{})
		b := echoBroker(t, e, "one")
		f := b.RefuseConnections()
		apply := f.Apply
		f.Apply = func(ctx context.Context) error {
			err := apply(ctx)
			b.nodes.Links()["one/client"].Reset()
			return err
		}
		e.Inject(f)
	})
	d.RequireVerdict(t, "environment")
	require.Contains(t, d.Attrs()["reason"], "that was open before the fault no longer works")
}

func TestResetConnectionsResetsOnceAndLetsNewOnesThrough(t *testing.T) {
	d, _ := scenario(t, func(tb testing.TB) {
		e := withoutClient(tb, Case{})
		b := echoBroker(t, e, "one", "two")
		conn := connected(t, b, "two")
		e.Inject(b.ResetConnections())
		require.NoError(tb, lease.WasReset(conn))
		e.Recovers("it greets", time.Second, func(ctx context.Context) error {
			return linkHandshake(ctx, b, "two")
		})
	})
	d.RequireVerdict(t, "recovered")
}

func TestClosedConnectionsEndInAnOrderlyWayAndNewOnesPass(t *testing.T) {
	d, _ := scenario(t, func(tb testing.TB) {
		e := withoutClient(tb, Case{})
		b := echoBroker(t, e, "one", "two")
		conn := connected(t, b, "two")
		e.Inject(b.CloseConnections())
		require.NoError(tb, lease.WasClosed(conn))
		e.Recovers("it greets", time.Second, func(ctx context.Context) error {
			return linkHandshake(ctx, b, "two")
		})
	})
	d.RequireVerdict(t, "recovered")
}

func TestSilentConnectionsStaySilentUntilTheCleanupResetsThem(t *testing.T) {
	t.Parallel()
	var conn net.Conn
	d, _ := scenario(t, func(tb testing.TB) {
		e := withoutClient(tb, Case{})
		b := echoBroker(t, e, "one", "two")
		conn = connected(t, b, "two")
		e.Inject(b.SilenceConnections())
		e.Recovers("a new connection greets", time.Second, func(ctx context.Context) error {
			return linkHandshake(ctx, b, "two")
		})
		require.NoError(tb, lease.LinkPort{Link: b.nodes.Links()["two/client"], Handshake: echoes}.DropsAll(conn, 100*time.Millisecond))
	})
	d.RequireVerdict(t, "recovered")
	require.NoError(t, lease.WasReset(conn))
}

func TestFaultOfNobodysConnectionsProvesNothing(t *testing.T) {
	t.Parallel()
	for name, fault := range map[string]func(b *Broker) Fault{
		"reset": (*Broker).ResetConnections, "closed": (*Broker).CloseConnections, "silent": (*Broker).SilenceConnections,
	} {
		t.Run(name, func(t *testing.T) {
			d, _ := scenario(t, func(tb testing.TB) {
				e := withoutClient(tb, Case{})
				e.Inject(fault(echoBroker(t, e, "one")))
			})
			d.RequireVerdict(t, "environment")
			require.Contains(t, d.Attrs()["reason"], "no client was connected to the echo")
		})
	}
}

func TestLinkFaultsRefuseWhatTheyCannotDo(t *testing.T) {
	for want, fault := range map[string]func(b *Broker) Fault{
		"a latency of 0s: it can be 1ms to 1m0s":                      func(b *Broker) Fault { return b.Latency(0) },
		"a latency of 2m0s: it can be 1ms to 1m0s":                    func(b *Broker) Fault { return b.Latency(2 * time.Minute) },
		"a throttle to 0 bytes a second: it can be 1 to 16777216":     func(b *Broker) Fault { return b.Throttle(0) },
		"a throttle to 16777217 bytes a second: it can be 1 to 16777": func(b *Broker) Fault { return b.Throttle(16<<20 + 1) },
		"has no port that clients use": func(b *Broker) Fault {
			clear(b.nodes.Links())
			return b.Cut()
		},
		"two/client has no handshake": func(b *Broker) Fault {
			b.nodes.Plan().Handshakes = nil
			return b.Cut()
		},
	} {
		t.Run(want, func(t *testing.T) {
			d, _ := scenario(t, func(tb testing.TB) {
				e := withoutClient(tb, Case{})
				e.Inject(fault(echoBroker(t, e, "two")))
			})
			d.RequireVerdict(t, "environment")
			require.Contains(t, d.Attrs()["reason"], want)
		})
	}
}

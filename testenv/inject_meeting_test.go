package testenv

import (
	"context"
	"io"
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

func isReady(context.Context) error { return nil }

// The proofs of faults connect through the links too, and must not count as the client.
func TestFaultThatNoClientMeetsIsNeverSilentlyGreen(t *testing.T) {
	for name, fault := range linkFaults {
		for _, isIncident := range []bool{false, true} {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				d, _ := scenario(t, func(tb testing.TB) {
					e := New(tb, Case{})
					e.faults.Strict = isIncident
					b := echoBroker(t, e, "used", "unused")
					conn := connected(t, b, "used")
					e.Inject(fault(b.part("unused"))).Heal()
					e.Recovers("the client works", 10*time.Second, func(context.Context) error { return echoes(conn) })
				})
				assert.Contains(t, d.text(), "the links saw no effect on the client")
				if isIncident {
					d.requireVerdict(t, "environment")
					assert.Equal(t, string(evidence.FaultNotMet), d.attrs["reason_kind"])
					return
				}
				d.requireVerdict(t, "recovered")
				assert.Contains(t, d.attrs["warnings"], evidence.FaultMetCheck)
			})
		}
	}
}

func TestTimelineSaysHowTheClientHasMetAFault(t *testing.T) {
	for name, tt := range map[string]struct {
		fault func(*Broker) Fault
		says  string
	}{
		"cut":         {(*Broker).Cut, "the client lost 1 connection"},
		"closed":      {(*Broker).CloseConnections, "the client lost 1 connection"},
		"latency":     {linkFaults["latency"], "the client waited for bytes"},
		"unreachable": {(*Broker).Unreachable, "the client lost 1 connection, and waited for bytes"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d, _ := scenario(t, func(tb testing.TB) {
				e := New(tb, Case{})
				e.faults.Strict = true
				b := echoBroker(t, e, "one")
				conn := connected(t, b, "one")
				injected := e.Inject(tt.fault(b))
				_, _ = conn.Write([]byte("x")) // The fault may have ended the connection.
				e.judge.AwaitMeeting()
				injected.Heal()
				again := connected(t, b, "one")
				e.Recovers("the client works", 10*time.Second, func(context.Context) error { return echoes(again) })
			})
			d.requireVerdict(t, "recovered")
			assert.Empty(t, d.attrs["warnings"])
			assert.Contains(t, d.text(), tt.says)
		})
	}
}

func TestFaultWhoseEffectTheLinksCannotSeeNeedsMet(t *testing.T) {
	for name, tt := range map[string]struct {
		met   Probe
		warns bool
	}{"without Met": {nil, true}, "Met fails": {ToDo("meet it"), true}, "Met succeeds": {isReady, false}} {
		d, _ := scenario(t, func(tb testing.TB) {
			e := New(tb, Case{})
			e.faults.Strict = true
			conn := connected(t, echoBroker(t, e, "one"), "one")
			e.Inject(Fault{Name: "a partition is added", Apply: isReady, Bites: isReady, Met: tt.met})
			e.Recovers("the client works", 10*time.Second, func(context.Context) error { return echoes(conn) })
		})
		d.requireVerdict(t, "recovered")
		assert.Equal(t, tt.warns, d.attrs["warnings"] != "", name)
	}
}

func TestBusyClientMeetsAFaultInOneOfItsRounds(t *testing.T) {
	t.Parallel()
	d, _ := scenario(t, func(tb testing.TB) {
		e := New(tb, Case{})
		b := echoBroker(t, e, "one")
		e.Busy(func() (Probe, io.Closer, error) {
			return func(context.Context) error {
				conn, err := net.Dial("tcp", b.nodes.Links()["one/client"].Address())
				if err != nil {
					return err
				}
				defer conn.Close()
				return echoes(conn)
			}, nil, nil
		}).Survives(time.Minute, b.Cut().For(time.Second))
	})
	d.requireVerdict(t, "recovered")
	require.Contains(t, d.text(), "round 2 of 2: the client is idle")
	assert.Contains(t, d.text(), "failed call")
	assert.Empty(t, d.attrs["warnings"])
}

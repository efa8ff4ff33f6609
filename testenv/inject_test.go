package testenv

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/pulsar"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/rocketmq"
	"github.com/brokerfault/brokerfault/testenv/internal/fault"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

func TestProofThatFailsItselfIsNotCalledAFaultWithoutEffect(t *testing.T) {
	refusing := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "not authorized", http.StatusUnauthorized)
	}))
	defer refusing.Close()
	gone := httptest.NewServer(nil)
	gone.Close()
	asks := func(s *httptest.Server) Probe {
		return func(ctx context.Context) error {
			return pulsar.Admin(ctx, strings.TrimPrefix(s.URL, "http://"), "", http.MethodGet, "/admin/v2/quota", nil, nil)
		}
	}
	const unknown, none = "whether the fault took effect is unknown", "did not take effect"
	for name, test := range map[string]struct {
		proof      Probe
		kind, says string
	}{
		"admin call refused": {asks(refusing), "proof-failed", unknown},
		"RocketMQ rejects it": {
			func(context.Context) error { return fmt.Errorf("pull: %w", &rocketmq.Rejection{}) }, "proof-failed", unknown,
		},
		"Kafka rejects it":   {func(context.Context) error { return kerr.TopicAuthorizationFailed }, "proof-failed", unknown},
		"nobody to ask":      {asks(gone), "proof-failed", unknown},
		"waits for its end":  {func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() }, "proof-failed", unknown},
		"panics":             {func(context.Context) error { panic("no such topic") }, "proof-failed", unknown},
		"has seen no effect": {func(context.Context) error { return errors.New("it still answers") }, "fault-failed", none},
		"has seen another end": {func(context.Context) error {
			return fault.Found("it is silent, not gone: %w", net.ErrClosed)
		}, "fault-failed", none},
	} {
		t.Run(name, func(t *testing.T) {
			d, _ := scenario(t, func(tb testing.TB) {
				f := harmless
				f.Bites, f.BitesWithin = test.proof, short
				New(tb, Case{}).Inject(f)
			})
			d.RequireVerdict(t, "environment")
			require.Equal(t, test.kind, d.Attrs()["reason_kind"])
			require.Contains(t, d.Attrs()["reason"], test.says)
		})
	}
}

func TestBrokerThatExitsDuringAProofIsTheReason(t *testing.T) {
	d, _ := scenario(t, func(tb testing.TB) {
		e := New(tb, Case{})
		f := harmless
		f.Bites = func(ctx context.Context) error {
			e.scope.Cancel(&lease.ExitError{})
			<-ctx.Done()
			return ctx.Err()
		}
		e.Inject(f)
	})
	d.RequireVerdict(t, "environment")
	require.Equal(t, "broker-exited", d.Attrs()["reason_kind"])
}

func isReady(context.Context) error { return nil }

// The proofs of faults connect through the links too, and must not count as the client.
func TestFaultThatNoClientMeetsIsNeverSilentlyGreen(t *testing.T) {
	t.Parallel()
	for name, fault := range linkFaults {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d, _ := scenario(t, func(tb testing.TB) {
				e := New(tb, Case{})
				b := echoBroker(t, e, "used", "unused")
				conn := connected(t, b, "used")
				e.Inject(fault(b.part("unused"))).Heal()
				e.Recovers("the client works", 10*time.Second, func(context.Context) error { return echoes(conn) })
			})
			assert.Contains(t, d.Text(), "the links saw the client lose no connection")
			d.RequireVerdict(t, "environment")
			assert.Equal(t, string(evidence.FaultNotMet), d.Attrs()["reason_kind"])
		})
	}
}

func TestTimelineSaysHowTheClientHasMetAFault(t *testing.T) {
	t.Parallel()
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
				b := echoBroker(t, e, "one")
				conn := connected(t, b, "one")
				injected := e.Inject(tt.fault(b))
				_, _ = conn.Write([]byte("x")) // The fault may have ended the connection.
				e.judge.AwaitMeeting()
				injected.Heal()
				again := connected(t, b, "one")
				e.Recovers("the client works", 10*time.Second, func(context.Context) error { return echoes(again) })
			})
			d.RequireVerdict(t, "recovered")
			assert.Empty(t, d.Attrs()["warnings"])
			assert.Contains(t, d.Text(), tt.says)
		})
	}
}

func TestFaultWhoseEffectTheLinksCannotSeeNeedsMet(t *testing.T) {
	for name, tt := range map[string]struct {
		met           Probe
		maySkip       []string
		verdict, says string
	}{
		"without Met":          {nil, nil, "environment", "set Fault.Met"},
		"declared":             {nil, []string{"fault/met"}, "recovered", "skipped fault/met"},
		"Met fails":            {ToDo("meet it"), nil, "environment", "has not succeeded"},
		"declared, but it can": {ToDo("meet it"), []string{"fault/met"}, "environment", "has not succeeded"},
		"Met succeeds":         {isReady, nil, "recovered", "was affected by it"},
	} {
		d, _ := scenario(t, func(tb testing.TB) {
			e := New(tb, Case{})
			e.MaySkip(tt.maySkip...)
			conn := connected(t, echoBroker(t, e, "one"), "one")
			e.Inject(Fault{Name: "a partition is added", Apply: isReady, Bites: isReady, Met: tt.met})
			e.Recovers("the client works", 10*time.Second, func(context.Context) error { return echoes(conn) })
		})
		d.RequireVerdict(t, tt.verdict)
		assert.Contains(t, d.Attrs()["reason"]+d.Text(), tt.says, name)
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
	d.RequireVerdict(t, "recovered")
	require.Contains(t, d.Text(), "round 2 of 2: the client is idle")
	assert.Contains(t, d.Text(), "failed call")
	assert.Empty(t, d.Attrs()["warnings"])
}

func TestNetworkFaultIsBypassedUnlessAClientUsesTheLinks(t *testing.T) {
	for name, tt := range map[string]struct{ offered, before, after, want bool }{
		"no client":                     {offered: true, want: true},
		"no other address":              {},
		"a client before the fault":     {offered: true, before: true},
		"a client only after the fault": {offered: true, after: true},
	} {
		d, _ := scenario(t, func(tb testing.TB) {
			e := New(tb, Case{})
			b := echoBroker(t, e, "one")
			if tt.offered {
				e.leases.OfferBypass()
			}
			if tt.before {
				connected(t, b, "one")
			}
			e.Inject(b.Cut()).Heal()
			if tt.after {
				connected(t, b, "one")
			}
			e.Recovers("it sends", 100*time.Millisecond, succeeds) // Without traffic, the wait takes its whole budget.
		})
		assert.Equal(t, tt.want, strings.Contains(d.Attrs()["reason"], "no client has connected through the links"), name)
	}
}

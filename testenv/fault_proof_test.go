package testenv

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brokerfault/brokerfault/testenv/internal/fault"
	"github.com/brokerfault/brokerfault/testenv/internal/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/pulsar"
	"github.com/brokerfault/brokerfault/testenv/internal/rocketmq"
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
		"admin call refused":  {asks(refusing), "proof-failed", unknown},
		"RocketMQ rejects it": {func(context.Context) error { return fmt.Errorf("pull: %w", &rocketmq.Rejection{}) }, "proof-failed", unknown},
		"Kafka rejects it":    {func(context.Context) error { return kerr.TopicAuthorizationFailed }, "proof-failed", unknown},
		"nobody to ask":       {asks(gone), "proof-failed", unknown},
		"waits for its end":   {func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() }, "proof-failed", unknown},
		"panics":              {func(context.Context) error { panic("no such topic") }, "proof-failed", unknown},
		"has seen no effect":  {func(context.Context) error { return errors.New("it still answers") }, "fault-failed", none},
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
			d.requireVerdict(t, "environment")
			require.Equal(t, test.kind, d.attrs["reason_kind"])
			require.Contains(t, d.attrs["reason"], test.says)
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
	d.requireVerdict(t, "environment")
	require.Equal(t, "broker-exited", d.attrs["reason_kind"])
}

package testenv

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/lease"
)

// onKafka runs a scenario on a fake Kafka 4.0.0 that reports this rejection, and returns how long it took.
func onKafka(t *testing.T, rejection string, run func(*Env, *Broker)) (d *double, took time.Duration) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		d, _ = scenario(t, func(tb testing.TB) {
			e := New(tb, Case{})
			b := adopt(e.holder, "kafka", lease.Plan{Version: "4.0.0", Rejection: func(context.Context, int) string { return rejection }})
			run(e, b)
		})
		took = time.Since(began)
	})
	return d, took
}

func TestRejectedClientIsAVerdictWithoutAFault(t *testing.T) {
	d, took := onKafka(t, "the broker rejects JoinGroup v1", func(e *Env, _ *Broker) { e.Within("it reads", time.Hour, times) })
	d.requireVerdict(t, string(evidence.NotRecovered))
	assert.Equal(t, "client", d.attrs["at_fault"])
	assert.Contains(t, d.attrs["reason"], "does not work with kafka 4.0.0: the broker rejects JoinGroup v1")
	assert.Contains(t, d.attrs["failed_checks"], `"symptom":"incompatible"`)
	assert.NotContains(t, d.text(), "BROKERFAULT_SCALE")
	assert.Less(t, took, time.Minute, "the wait does not use its budget")
}

func TestErrorOfAnUnsupportedRequestIsAVerdict(t *testing.T) {
	for text, want := range map[string]evidence.Verdict{"UNSUPPORTED_VERSION: too old": evidence.NotRecovered, "EOF": evidence.Environment} {
		d, _ := onKafka(t, "", func(e *Env, _ *Broker) {
			e.Check("it reads", func(context.Context) error { return errors.New(text) })
		})
		d.requireVerdict(t, string(want))
	}
}

func TestLossIsNotHiddenByARejection(t *testing.T) {
	d, _ := onKafka(t, "the broker rejects LeaveGroup v0", func(e *Env, _ *Broker) {
		e.Inject(harmless.Lasting())
		e.Check("all are stored", hasRead(1, 3))
	})
	assert.Contains(t, d.attrs["failed_checks"], `"symptom":"loss"`)
}

func TestHealthyBrokerIsNotBlamedAfterItsUpgrade(t *testing.T) {
	for _, tt := range []struct {
		to    string
		ready Probe
		named bool
	}{{"4.4.0", succeeds, true}, {"4.4.0", times, false}, {"4.0.0", succeeds, false}} {
		d, _ := onKafka(t, "", func(e *Env, b *Broker) {
			b.nodes.Plan().Ready = tt.ready
			b.nodes.NoteUpgrade(tt.to)
			e.Inject(harmless.Lasting())
			e.Witness("a fresh client commits", times)
			e.Recovers("it commits", time.Minute, times)
		})
		assert.Equal(t, string(evidence.Unknown), d.attrs["at_fault"])
		assert.Equal(t, tt.to != "4.0.0", d.attrs["broker_upgraded_to"] == tt.to)
		assert.Equal(t, tt.named, strings.Contains(d.attrs["reason"], "does not work with kafka 4.4.0, which is healthy, after the upgrade from 4.0.0"))
	}
}

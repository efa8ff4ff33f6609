package testenv

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// BenchmarkOneMoreCell measures one more scenario of a cut link, from its New to the end of its
// clean-up: with a Kafka of its own, and with the Kafka of an earlier scenario (Case.Shares).
//
//	go test -run '^$' -bench OneMoreCell -benchtime 5x ./testenv
func BenchmarkOneMoreCell(b *testing.B) {
	cell := func(shares bool) started {
		began := time.Now()
		cutKafka(b, Case{Name: "testenv/cell", Claim: "a cell", Shares: shares})
		return started{took: time.Since(began)}
	}
	cell(true) // this one starts what the later ones share
	var own, shared []started
	for b.Loop() {
		own, shared = append(own, cell(false)), append(shared, cell(true))
	}
	b.ReportMetric(0, "ns/op")
	o, s := median(own).took, median(shared).took
	require.Positive(b, o)
	b.ReportMetric(o.Seconds(), "own-s")
	b.ReportMetric(s.Seconds(), "shared-s")
	b.ReportMetric(s.Seconds()/o.Seconds(), "ratio-time")
}

// cutKafka runs a test that cuts its links.
func cutKafka(t testing.TB, c Case) {
	t.Helper()
	d, panicked := scenario(t, func(tb testing.TB) {
		e := New(tb, c)
		k := e.StartKafka(KafkaSpec{})
		e.Inject(k.Cut()).Heal()
		e.Recovers("a handshake succeeds", 10*time.Second, func(ctx context.Context) error {
			return errors.Join(k.nodes.Handshakes(ctx)...)
		})
	})
	require.Nil(t, panicked)
	d.requireVerdict(t, "recovered")
}

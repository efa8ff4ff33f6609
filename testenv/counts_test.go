package testenv

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

func TestOnlyAComparisonGetsTheCountsOfALog(t *testing.T) {
	for keepGoing, want := range map[string]string{"": "", "1": `{"name":"the frame is invalid","family":"log-warnings","count":2}`} {
		t.Setenv(evidence.KeepGoing, keepGoing)
		d := timedScenario(t, func(tb testing.TB) {
			env := New(tb, Case{Name: "p/logs", Claim: "it logs", Client: NoClient})
			for _, log := range []string{"producer", "consumer"} {
				_, _ = fmt.Fprintln(env.Log(log), "12:00:00 [WARN] the frame is invalid; of:", log)
			}
		})
		require.Equal(t, want, d.attrs[evidence.TraitsAttr])
	}
}

package gate

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

func TestSideOfARegressionIsThatOfTheChangedRelease(t *testing.T) {
	passed := results.Cell{Case: "p/c", Broker: "kafka", BrokerVersion: "3.9.2", Verdict: evidence.Recovered, Result: "pass"}
	failed := passed
	failed.BrokerVersion = "4.4.0"
	failed.Verdict = evidence.NotRecovered
	failed.Result = "fail"
	failed.AtFault = evidence.Unknown
	failed.FailedChecks = []evidence.FailedCheck{{Check: "consumer/complete", Symptom: evidence.Loss}}
	base := &results.Report{Cells: []results.Cell{passed, passed, passed}}
	head := &results.Report{Cells: []results.Cell{failed, failed, failed}}
	for isOwn, want := range map[bool]evidence.Blame{false: evidence.Broker, true: evidence.Unknown} {
		ch := compare(base, head, Policy{Own: isOwn}).Changes[0]
		require.Equal(t, Regressed, ch.Kind)
		assert.Equal(t, want, ch.Head.AtFault)
	}
}

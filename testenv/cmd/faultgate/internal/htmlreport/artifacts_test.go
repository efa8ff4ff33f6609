package htmlreport

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

func TestPageShowsTheEventsOfAViolatingRecord(t *testing.T) {
	r := fixture(t)
	r.Cells[1].FailedChecks = []evidence.FailedCheck{{Check: "topic/no-loss", Symptom: evidence.Loss, Trace: &evidence.Trace{
		Record: "417",
		Events: []evidence.TraceEvent{{MS: 1250, Kind: "sent", Text: "by caller 3"}, {MS: 1300, Kind: "injected", Text: "<b>killed"}, {MS: 9000, Kind: "not stored"}},
	}}}
	text, _ := rendered(t, Page{Report: r})
	require.Regexp(t, `(?s)Record 417, which violates topic/no-loss.*1\.250.*sent.*by caller 3.*injected.*<b>killed.*9\.000.*not stored`, text)
}

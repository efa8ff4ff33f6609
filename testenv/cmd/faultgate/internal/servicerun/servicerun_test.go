package servicerun

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

func TestOutputHasNoMarkersOfErrors(t *testing.T) {
	var events strings.Builder
	(&converter{out: json.NewEncoder(&events)}).line("\x0f    run.go:7: lost\x0e\n")
	assert.Contains(t, events.String(), `"Output":"    run.go:7: lost\n"`)
}

func TestReportNamesTheOutageThatWouldTestADroppedWrite(t *testing.T) {
	report := &results.Report{Cells: []results.Cell{{ClaimID: "outage"}, {ClaimID: "writes-rejected"}}}
	assert.Empty(t, Untested(report))
	report.Cells[1].Evidence = map[string]int64{evidence.StillRetrying: 1, evidence.OutageNeeded: 310}
	require.Len(t, Untested(report), 1)
	assert.Contains(t, Untested(report)[0], "when writes-rejected ended; -outage 310s")
}

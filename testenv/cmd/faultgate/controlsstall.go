package main

import (
	"context"
	"fmt"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/seq"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

// runStallControls runs each case as it is, which shows its last fault. Then it runs those that have passed once more, and
// never gives their clients the broker back. It adds both runs to the report.
func runStallControls(ctx context.Context, s *suite.Suite, cases results.Catalogue, report *results.Report) (results.Controls, error) {
	cases = seq.Filter(cases, func(e results.Entry) bool { return e.Kind == evidence.PlainCase && e.ClaimID == "" })
	if len(cases) == 0 {
		return nil, nil
	}
	usual := s.Only(cases).Run(ctx, suite.Set{})
	lockOuts, stalled := results.LockOutsAfter(usual), results.NewReport()
	if len(lockOuts) > 0 && ctx.Err() == nil {
		_, _ = fmt.Fprintln(s.Stderr, "run the cases again with the broker unreachable after the last fault; each case must fail")
		again := s.Only(seq.Filter(cases, func(e results.Entry) bool { return lockOuts[e.Case] != nil }))
		again.Env = append(slices.Clone(s.Env), lockOuts.Variable())
		stalled = again.Run(ctx, suite.Set{})
	}
	var controls results.Controls
	for _, e := range cases {
		controls = append(controls, results.StallControl(e.Case, usual, stalled))
	}
	for i := range stalled.Cells {
		stalled.Cells[i].With = results.WithoutBroker
	}
	report.Add(usual)
	report.Add(stalled)
	return controls, usual.Refused()
}

package servicerun

import (
	"context"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

// Doubtful returns the claims of a report whose result the other claims may have caused, by taking the CPUs: those
// with only stalls, and those without a verdict.
func Doubtful(report *results.Report) (claims []string) {
	if len(report.Cells) < 2 || report.Interrupted {
		return nil
	}
	for _, c := range report.Cells {
		isCertain := slices.ContainsFunc(c.FailedChecks, func(f evidence.FailedCheck) bool {
			return f.Symptom != evidence.Stall && f.Follows == "" && !f.Listed
		})
		if c.Verdict == evidence.Environment || c.Outcome() == results.Failed && !isCertain {
			claims = append(claims, c.ClaimID)
		}
	}
	return claims
}

// RepeatAlone runs claims one at a time, and replaces their results in a report. It returns those that now hold.
func (r Run) RepeatAlone(ctx context.Context, claims []string, report *results.Report) (held []string) {
	r.Service.Claims, r.Parallel = claims, 1
	return replace(report, r.Report(ctx))
}

func replace(report, repeated *results.Report) (held []string) {
	report.Interrupted = repeated.Interrupted
	report.Environment = append(report.Environment, repeated.Environment...)
	for _, c := range repeated.Cells {
		i := slices.IndexFunc(report.Cells, func(first results.Cell) bool { return first.Case == c.Case })
		// A run without a verdict disproves no stall.
		if i < 0 || c.Verdict != evidence.Recovered && c.Verdict != evidence.NotRecovered {
			continue
		}
		report.Cells[i] = c
		if c.Outcome() == results.Held {
			held = append(held, c.ClaimID)
		}
	}
	return held
}

package main

import (
	"context"
	"fmt"
	"path/filepath"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/comparison"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/render"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/core"
	"github.com/brokerfault/brokerfault/testenv/internal/settings"
)

// runPlan runs a comparison as the flags specify, and returns the decision with all results.
func (p *compare) runPlan(ctx context.Context, plan *comparison.Plan) (*gate.Comparison, *results.Report, error) {
	plan.Parallel, plan.InCore, plan.NamedBrokers, plan.Strict = p.parallel, p.isRequired, p.namedBrokers, p.strict
	plan.Covers, plan.Own = true, p.own
	plan.Base.Name, plan.Head.Name = nameOf(plan.Base.Set, p.base), nameOf(plan.Head.Set, p.head)
	plan.Confirmed = func(ch gate.Change) {
		_, _ = fmt.Fprint(plan.Suite.Stderr, render.ConfirmedText(ch))
	}
	if p.reuse {
		in, err := settings.FromEnvironment()
		if err != nil {
			return nil, nil, err
		}
		plan.Base.Cache = &suite.Verdicts{Dir: filepath.Join(in.Cache, "verdicts")}
	}
	return plan.Run(ctx)
}

// isRequired reports whether a decision within a limit takes a case. Each of a user's own cases stands for an incident.
func (p *compare) isRequired(e results.Entry) bool {
	return core.Has(e.Case) || p.own && e.ClaimID == ""
}

// nameOf names a side by what it ran with, or else by its argument.
func nameOf(set suite.Set, argument string) string {
	if set.IsZero() {
		return argument
	}
	return set.String()
}

package changes

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate/comparison"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/buildlist"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// Plan selects the cases, and exports the directories of git revisions so that they can be built. It moves the clients
// that turn out to be untestable to sc.untested, and pins the unchanged clients of the user's cases in sc.Suite.
func (sc *Scope) Plan(ctx context.Context) (*comparison.Plan, error) {
	plan := &comparison.Plan{
		Stderr: sc.Suite.Stderr, Quick: sc.Quick, FailFast: sc.FailFast, Within: sc.Within, Note: sc.Note, Findings: sc.findings,
	}
	plan.Head.Unlisted = sc.listing.Uncompiled
	plan.Base.Brokers, plan.Head.Brokers = sc.Brokers.Sides()
	if err := sc.setImports(ctx, sc.imports, &plan.Base.Set, &plan.Head.Set); err != nil {
		return nil, err
	}
	var testable []clientChange
	for _, ch := range slices.Concat(sc.changed, sc.same) {
		before, errBase := sideClients(ctx, ch.base, sc.Base)
		after, errHead := sideClients(ctx, ch.head, sc.Head)
		switch err := cmp.Or(errBase, errHead); {
		case err != nil:
			return nil, err
		case !ch.differs() && !sc.code && !sc.importsChanged(ch.module()):
			if sc.Own {
				sc.Suite = sc.Suite.WithPinned(after)
			} else if sc.upgrades(ch.module()) {
				plan.Base.Clients = append(plan.Base.Clients, after...)
				plan.Head.Clients = append(plan.Head.Clients, after...)
			}
		case len(sc.cases.MayUse(ch.module())) == 0:
			sc.untested = append(sc.untested, ch.untested(sc.noCase(ch)))
		case ch.differs() && slices.Equal(before, after):
			const why = "this repository does not track the directory, so its state at the base is unknown; " +
				"faultgate run tests its current state"
			sc.untested = append(sc.untested, ch.untested(why))
		default:
			testable = append(testable, ch)
			plan.Base.Clients = append(plan.Base.Clients, before...)
			plan.Head.Clients = append(plan.Head.Clients, after...)
		}
	}
	sc.changed = slices.DeleteFunc(testable, func(ch clientChange) bool { return !ch.differs() })
	plan.Base.Forks = sc.forksOf(ctx, sc.Base, func(ch clientChange) build { return ch.base })
	plan.Head.Forks = sc.forksOf(ctx, sc.Head, func(ch clientChange) build { return ch.head })
	onHead := sc.listing.Cases
	onBase, err := sc.casesOnBase(ctx, plan)
	if err != nil {
		return nil, err
	}
	// A test that fails on one side before it names its cases has those of the other side.
	onBase = onBase.NamedAs(onHead)
	sc.cases = sc.cases.NamedAs(onBase).Matching(sc.Pattern)
	selected := sc.selectCases()
	plan.GoTest = suite.Runner{Suite: sc.Suite, Listing: sc.listing, Options: sc.Options}
	plan.Divide(selected, onBase)
	// The head may have the cases that --case excludes.
	matching := onBase.Matching(sc.Pattern)
	plan.Head.Listed = slices.Concat(sc.cases, seq.Filter(onBase, func(e results.Entry) bool { return !matching.Named(e.Case) }))
	plan.IsPartial = sc.isPartial || len(sc.ignored) > 0
	plan.OnlyTests = sc.changesOnlyTests()
	return plan, nil
}

// casesOnBase returns the cases that the base has. If files differ, it makes the base use its own source.
func (sc *Scope) casesOnBase(ctx context.Context, plan *comparison.Plan) (cases results.Catalogue, err error) {
	if sc.code {
		plan.Head.Code = sc.Head.Label()
		return sc.casesInSourceOfBase(ctx, &plan.Base)
	}
	switch {
	case sc.baseHasOwnSource():
		cases, err = sc.casesInSourceOfBase(ctx, &plan.Base)
	case sc.Own && len(sc.changed)+len(sc.imports) > 0: // A test may skip a version before it names its case.
		cases, err = sc.listBase(ctx, &plan.Base)
	default:
		cases = sc.cases
	}
	ofNew := cases.Of(pathsOf(seq.Filter(sc.changed, func(ch clientChange) bool { return ch.base == nil }))...)
	ofOld := cases.Of(pathsOf(seq.Filter(sc.changed, func(ch clientChange) bool { return ch.base != nil }))...)
	return seq.Filter(cases, func(e results.Entry) bool { return !ofNew.Named(e.Case) || ofOld.Named(e.Case) }), err
}

func (sc *Scope) casesInSourceOfBase(ctx context.Context, base *comparison.Side) (cases results.Catalogue, err error) {
	if sc.Base.IsNew {
		return nil, nil
	}
	dir, err := sc.baseDir(ctx)
	if dir == "" || err != nil {
		return nil, err
	}
	base.Dir = dir
	base.Code = seq.When(sc.code, sc.Base.Label())
	return sc.listBase(ctx, base)
}

// listBase lists the cases of the base, and sets base.Unlisted. It adds the cases to sc.listing, which the runs of both sides
// share.
func (sc *Scope) listBase(ctx context.Context, base *comparison.Side) (results.Catalogue, error) {
	onBase, err := sc.ListBase(sc.Suite, ctx, base.Set, sc.listing)
	if err != nil {
		return nil, err
	}
	base.Unlisted = onBase.Uncompiled
	sc.listing = sc.listing.WithCasesOf(onBase)
	return onBase.Cases, nil
}

// removedCasesError explains why the head has no selected case. It returns an error that names the selected cases of the
// base, or nil if the base has none either.
func (sc *Scope) removedCasesError(ctx context.Context) error {
	if sc.Base.Commit == "" && (!sc.Base.InPlace() || sc.Base.Dir() == sc.Head.Dir()) {
		return nil // The base has no source of its own.
	}
	sc.code = true // The head has lost its cases.
	onBase, err := sc.casesInSourceOfBase(ctx, &comparison.Side{})
	if err != nil {
		return results.EnvironmentError{Err: fmt.Errorf("the head has no selected case, and those of the base are unknown: %w", err)}
	}
	removed := seq.Map(onBase.Matching(sc.Pattern), func(e results.Entry) string { return e.Case })
	if len(removed) == 0 {
		return nil
	}
	slices.Sort(removed)
	const advice = "No selected case is left to compare. Undo that edit, or select a case that the head has."
	return results.EnvironmentError{Err: fmt.Errorf("%s\n%s\n%s", gate.DescribeRemoved(removed), gate.RenameAdvice(removed[0]), advice)}
}

// sideClients is like [build.clients], but replaces each directory with its version on side (see
// [buildlist.Module.Export]).
func sideClients(ctx context.Context, b build, side *buildlist.Module) ([]suite.ModuleVersion, error) {
	clients := b.clients()
	for i, d := range b {
		if !d.IsDirectory() {
			continue
		}
		dir, err := side.Export(ctx, d.Source)
		if err != nil {
			return nil, err
		}
		if dir != d.Source {
			clients[i].Version = dir
			clients[i].Label = d.Source + " at " + side.Label()
		}
	}
	return clients, nil
}

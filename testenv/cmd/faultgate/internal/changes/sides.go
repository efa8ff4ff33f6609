package changes

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/buildlist"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/comparison"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

// Plan selects the cases, and exports the directories of git revisions so that they can be built. It moves the clients
// that turn out to be untestable to sc.untested.
func (sc *Scope) Plan(ctx context.Context) (*comparison.Plan, error) {
	s := sc.Suite
	t := &comparison.Plan{
		Suite: s, Stderr: s.Stderr, Quick: sc.Quick, FailFast: sc.FailFast, Within: sc.Within, Note: sc.Note, Findings: sc.findings,
	}
	t.Head.Unlisted = s.Unlisted()
	t.Base.Brokers, t.Head.Brokers = sc.Brokers.Sides()
	if err := sc.setImports(ctx, sc.imports, &t.Base.Set, &t.Head.Set); err != nil {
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
				s.Pin(after)
			} else if sc.upgrades(ch.module()) {
				t.Base.Clients, t.Head.Clients = append(t.Base.Clients, after...), append(t.Head.Clients, after...)
			}
		case len(sc.cases.Of(ch.module())) == 0:
			sc.untested = append(sc.untested, ch.untested(sc.noCase(ch)))
		case ch.differs() && slices.Equal(before, after):
			sc.untested = append(sc.untested, ch.untested("this repository does not track the directory, so its state at the base is unknown; faultgate run tests its current state"))
		default:
			testable = append(testable, ch)
			t.Base.Clients, t.Head.Clients = append(t.Base.Clients, before...), append(t.Head.Clients, after...)
		}
	}
	sc.changed = slices.DeleteFunc(testable, func(ch clientChange) bool { return !ch.differs() })
	t.Base.Forks = sc.forksOf(ctx, sc.Base, func(ch clientChange) build { return ch.base })
	t.Head.Forks = sc.forksOf(ctx, sc.Head, func(ch clientChange) build { return ch.head })
	t.Cases = sc.selectCases()
	ofChanged := func(keep func(clientChange) bool) results.Catalogue {
		return t.Cases.Of(pathsOf(slices.DeleteFunc(slices.Clone(sc.changed), func(ch clientChange) bool { return !keep(ch) }))...)
	}
	ofNew, ofOld := ofChanged(func(ch clientChange) bool { return ch.base == nil }), ofChanged(func(ch clientChange) bool { return ch.base != nil })
	onBase := slices.DeleteFunc(slices.Clone(t.Cases), func(e results.Entry) bool { return ofNew.Named(e.Case) && !ofOld.Named(e.Case) })
	if sc.code {
		t.Head.Code, onBase = sc.Head.Label(), nil
		if !sc.Base.IsNew {
			var err error
			if onBase, err = sc.listBase(ctx, &t.Base); err != nil {
				return nil, err
			}
		}
	}
	t.Added = slices.DeleteFunc(slices.Clone(t.Cases), func(e results.Entry) bool {
		return slices.ContainsFunc(onBase, func(was results.Entry) bool {
			return was.Case == e.Case && was.Package == e.Package && slices.Contains(was.Tests, e.Tests[0])
		})
	})
	t.Cases = slices.DeleteFunc(slices.Clone(t.Cases), func(e results.Entry) bool { return t.Added.Named(e.Case) })
	return t, nil
}

// listBase makes the base use its own source, and returns the base's cases.
func (sc *Scope) listBase(ctx context.Context, base *comparison.Side) (cases results.Catalogue, err error) {
	here, err := filepath.Abs(".")
	if err != nil {
		return nil, err
	}
	here = sc.Base.Counterpart(sc.Head, here)
	dir, err := sc.Base.Export(ctx, here)
	if err != nil || sc.Base.Commit != "" && dir == here { // The commit lacks the tests.
		return nil, err
	}
	base.Dir, base.Code = dir, sc.Base.Label()
	cases, base.Unlisted, err = sc.Suite.ListIn(ctx, base.Set)
	for _, e := range seq.Filter(cases.Matching(sc.Pattern), func(e results.Entry) bool { return !sc.cases.Named(e.Case) }) {
		sc.Note(e.Case + " is not run, because only the base lists it")
	}
	return cases, err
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
			clients[i].Version, clients[i].Label = dir, d.Source+" at "+side.Label()
		}
	}
	return clients, nil
}

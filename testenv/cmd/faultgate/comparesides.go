package main

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/buildlist"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
)

// trial is the cases of a comparison, with what each side runs them with.
type trial struct {
	cases         gate.Catalogue
	before, after suite.Set
	// added are the cases that the base cannot run: it lacks them, or their client.
	added gate.Catalogue
}

// newTrial selects the cases, and puts directories of git revisions where they can be built. It moves the clients
// that turn out to be untestable to sc.untested.
func (p *compare) newTrial(ctx context.Context, s *suite.Suite, sc *scope, baseFiles, headFiles *buildlist.Export) (trial, error) {
	var t trial
	var testable []clientChange
	for _, ch := range slices.Concat(sc.changed, sc.same) {
		before, errBase := sideClients(ctx, ch.base, sc.base, baseFiles)
		after, errHead := sideClients(ctx, ch.head, sc.head, headFiles)
		switch err := cmp.Or(errBase, errHead); {
		case err != nil:
			return t, err
		case !ch.differs() && !sc.code:
			if p.own {
				s.Pin(after)
			}
		case len(sc.cases.Of(ch.module())) == 0:
			sc.untested = append(sc.untested, ch.untested(p.noCase(ch.module())))
		case ch.differs() && slices.Equal(before, after):
			sc.untested = append(sc.untested, ch.untested("this repository does not track the directory, so its state at the base is unknown; faultgate run tests its current state"))
		default:
			testable = append(testable, ch)
			t.before.Clients, t.after.Clients = append(t.before.Clients, before...), append(t.after.Clients, after...)
		}
	}
	sc.changed = slices.DeleteFunc(testable, func(ch clientChange) bool { return !ch.differs() })
	t.cases = sc.cases.Of(pathsOf(sc.changed)...)
	onBase := sc.cases.Of(pathsOf(slices.DeleteFunc(slices.Clone(sc.changed), func(ch clientChange) bool { return ch.base == nil }))...)
	if sc.code {
		t.cases, t.after.Code, onBase = sc.cases, sc.head.Label(), nil
		if sc.base != nil {
			var err error
			if onBase, err = t.listBase(ctx, s, sc, baseFiles); err != nil {
				return t, err
			}
		}
	}
	t.added = slices.DeleteFunc(slices.Clone(t.cases), func(e gate.Entry) bool {
		return slices.ContainsFunc(onBase, func(was gate.Entry) bool {
			return was.Case == e.Case && was.Package == e.Package && slices.Contains(was.Tests, e.Tests[0])
		})
	})
	t.cases = slices.DeleteFunc(slices.Clone(t.cases), func(e gate.Entry) bool { return t.added.Named(e.Case) })
	return t, nil
}

// listBase has the base run its own source, and returns the cases that it has.
func (t *trial) listBase(ctx context.Context, s *suite.Suite, sc *scope, files *buildlist.Export) (gate.Catalogue, error) {
	here, err := filepath.Abs(".")
	if err != nil {
		return nil, err
	}
	here = sc.base.Counterpart(sc.head, here)
	dir, err := files.Dir(ctx, here)
	if err != nil || sc.base.Commit != "" && dir == here { // The commit lacks the tests.
		return nil, err
	}
	t.before.Dir, t.before.Code = dir, sc.base.Label()
	return s.ListIn(ctx, t.before)
}

// sideClients returns a build with its directories as one side has them.
func sideClients(ctx context.Context, b build, side *buildlist.Module, files *buildlist.Export) ([]suite.Client, error) {
	clients := b.clients()
	for i, d := range b {
		if !d.IsDirectory() {
			continue
		}
		dir, err := files.Dir(ctx, d.Source)
		if err != nil {
			return nil, err
		}
		if dir != d.Source {
			clients[i].Version, clients[i].Label = dir, d.Source+" at "+side.Label()
		}
	}
	return clients, nil
}

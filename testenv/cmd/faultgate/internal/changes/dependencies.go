package changes

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/buildlist"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

// importChange is a module that clients import, such as a codec, and whose version differs between the sides.
type importChange struct {
	base, head dependency
	// clients are those that import it.
	clients []string
}

func (ch importChange) String() string {
	versions := build{ch.base, ch.head}.clients()
	return fmt.Sprintf("%s %s to %s, which %s imports", ch.head.module, versions[0].Version, versions[1].Version, strings.Join(ch.clients, " and "))
}

// service is a shipped module, as the base and the head have it.
type service struct{ base, head *buildlist.Module }

// findImports sets sc.imports to the changed modules that the clients under test import.
func (sc *Scope) findImports(ctx context.Context) error {
	services, err := sc.services(ctx)
	if err != nil {
		return err
	}
	for _, s := range services {
		candidates := buildlist.MayDiffer(s.base, s.head)
		for _, ch := range slices.Concat(sc.changed, sc.same) {
			_, known := library.Of(ch.module())
			used := s.head.Required(ch.module()) != "" || s.head.Path() == ch.module()
			if !used || ch.base == nil || ch.head.err() != nil || !known && ch.head[0].IsDirectory() {
				continue
			}
			if value := sc.ignoredBy(ch.module()); value != "" {
				if len(candidates) > 0 {
					sc.Known.Ignored.Hide(value, "any change of a module that "+ch.module()+" imports")
				}
				continue
			}
			if err := sc.addImports(ctx, s, ch, candidates); err != nil {
				return err
			}
		}
	}
	return nil
}

// services returns the modules whose versions are shipped, if both sides have them.
func (sc *Scope) services(ctx context.Context) ([]service, error) {
	if sc.Base == nil || sc.Base == sc.Head {
		return nil, nil
	}
	if sc.serviceDirs == nil || !sc.Base.InPlace() {
		return []service{{sc.Base, sc.Head}}, nil
	}
	all, err := pairServices(ctx, sc.serviceDirs, sc.Base, sc.Head)
	return seq.Filter(all, func(s service) bool { return s.base != nil }), err
}

// addImports adds to sc.imports the candidate modules that the client imports and whose versions differ.
func (sc *Scope) addImports(ctx context.Context, s service, client clientChange, candidates []string) error {
	candidates = slices.DeleteFunc(slices.Clone(candidates), func(m string) bool {
		return slices.Contains(sc.tested, m) || slices.ContainsFunc(slices.Concat(client.base, client.head), func(d dependency) bool { return d.module == m })
	})
	if len(candidates) == 0 {
		return nil
	}
	imported, err := sc.Suite.Imports(ctx, client.head.clients())
	if err != nil {
		sc.Note(fmt.Sprintf("not tested: the modules that %s imports, because they cannot be listed: %v", client.module(), err))
		return ctx.Err()
	}
	imported = slices.DeleteFunc(imported, func(m string) bool { return !slices.Contains(candidates, m) })
	if len(imported) == 0 {
		return nil
	}
	before, errBase := s.base.Versions(ctx, imported)
	after, errHead := s.head.Versions(ctx, imported)
	if err := cmp.Or(errBase, errHead); err != nil {
		return err
	}
	for _, module := range imported {
		was, onBase := before[module]
		is, onHead := after[module]
		ch := importChange{dependency{module, was}, dependency{module, is}, []string{client.module()}}
		untracked := is.IsDirectory() && was.Source == is.Source && was.Instead == ""
		ignoredBy := sc.Known.Ignored.Module(module, build{ch.head}.version())
		switch i := slices.IndexFunc(sc.imports, func(other importChange) bool { return other.head.module == module }); {
		case !onBase, !onHead, was.Same(is), untracked:
		case ignoredBy != "":
			sc.Known.Ignored.Hide(ignoredBy, "the untested change of "+ch.String())
			sc.Note(fmt.Sprintf("not tested: %v: --ignore names it", ch))
		case was.Err != nil || is.Err != nil:
			return cmp.Or(was.Err, is.Err)
		case i < 0:
			sc.imports = append(sc.imports, ch)
		case !slices.Contains(sc.imports[i].clients, client.module()):
			sc.imports[i].clients = append(sc.imports[i].clients, client.module())
		}
	}
	return nil
}

func (sc *Scope) importsChanged(client string) bool {
	return slices.ContainsFunc(sc.imports, func(ch importChange) bool { return slices.Contains(ch.clients, client) })
}

// importers returns the clients that are tested only because a module that they import changed.
func (sc *Scope) importers() []clientChange {
	return slices.DeleteFunc(slices.Clone(sc.same), func(ch clientChange) bool { return !sc.importsChanged(ch.module()) })
}

// casesOfImporters returns the cases to run for [Scope.importers]: the fault-free claims and the user's incident cases.
// If a client has none of these, it returns all its selected cases.
func (sc *Scope) casesOfImporters() (cases results.Catalogue) {
	for _, ch := range sc.importers() {
		all := slices.DeleteFunc(sc.cases.Of(ch.module()), func(e results.Entry) bool { return !e.About.Client() })
		some := slices.DeleteFunc(slices.Clone(all), func(e results.Entry) bool {
			return !e.IsFeature() && (!sc.Own || e.ClaimID != "" || e.IsSweep())
		})
		if len(some) == 0 {
			some = all
		}
		cases = append(cases, some...)
	}
	return cases
}

// keepBuildableImports removes and reports the changed modules that the tests cannot be built with. The harness shares
// many of them with the clients, and may need newer versions than a service has.
func (sc *Scope) keepBuildableImports(ctx context.Context) error {
	if len(sc.imports) == 0 || sc.IsBlocked() {
		return nil
	}
	drop := func(ch importChange, reason any) { sc.Note(fmt.Sprintf("not tested: %v: %v", ch, reason)) }
	sc.imports = slices.DeleteFunc(sc.imports, func(ch importChange) bool {
		lacksCases := len(sc.cases.Of(ch.clients...)) == 0
		if lacksCases {
			drop(ch, "no selected case tests that client")
		}
		return lacksCases
	})
	for _, ch := range sc.imports {
		_, _ = fmt.Fprintln(sc.Suite.Stderr, "changed:", ch)
	}
	_, _ = fmt.Fprintln(sc.Suite.Stderr, "compiling the tests with each side's versions of the modules that the clients import")
	if sc.compile(ctx, sc.imports) == nil {
		return nil
	}
	_, _ = fmt.Fprintln(sc.Suite.Stderr, "the tests do not compile, so those modules are tried one at a time")
	var kept []importChange
	for _, ch := range sc.imports {
		if err := sc.compile(ctx, append(slices.Clone(kept), ch)); err == nil {
			kept = append(kept, ch)
		} else if ctx.Err() == nil {
			drop(ch, err)
		}
	}
	sc.imports = kept
	return ctx.Err()
}

// compile builds both sides with some changed modules, for each client that would be tested.
func (sc *Scope) compile(ctx context.Context, imports []importChange) error {
	var base, head suite.Set
	if err := sc.setImports(ctx, imports, &base, &head); err != nil {
		return err
	}
	tested := slices.DeleteFunc(slices.Concat(sc.changed, sc.same), func(client clientChange) bool {
		return !client.differs() && !slices.ContainsFunc(imports, func(ch importChange) bool { return slices.Contains(ch.clients, client.module()) })
	})
	for _, ch := range tested {
		before, errBase := sideClients(ctx, ch.base, sc.Base)
		after, errHead := sideClients(ctx, ch.head, sc.Head)
		if err := cmp.Or(errBase, errHead); err != nil {
			return err
		}
		base.Clients, head.Clients = append(base.Clients, before...), append(head.Clients, after...)
	}
	for _, ch := range tested {
		cases := sc.cases.Of(ch.module())
		if len(cases) == 0 {
			continue
		}
		if err := sc.Suite.Compile(ctx, ch.module(), cases, head); err != nil {
			return fmt.Errorf("the head: %w", err)
		}
		if ch.base == nil {
			continue
		}
		if err := sc.Suite.Compile(ctx, ch.base[0].module, cases, base); err != nil {
			return fmt.Errorf("the base: %w", err)
		}
	}
	return nil
}

func (sc *Scope) setImports(ctx context.Context, imports []importChange, base, head *suite.Set) error {
	var before, after build
	for _, ch := range imports {
		before, after = append(before, ch.base), append(after, ch.head)
	}
	var errBase, errHead error
	base.Dependencies, errBase = sideClients(ctx, before, sc.Base)
	head.Dependencies, errHead = sideClients(ctx, after, sc.Head)
	return cmp.Or(errBase, errHead)
}

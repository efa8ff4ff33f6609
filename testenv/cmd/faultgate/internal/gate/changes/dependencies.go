package changes

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/audit/ignore"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/buildlist"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/gobuild"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// importChange is a module whose version differs between the sides: one that clients import, such as a codec, or any
// that the user's own tests are built from.
type importChange struct {
	base, head dependency
	// clients are those that import it. It is nil with the user's own tests, all of which the module may affect.
	clients []string
}

func (ch importChange) String() string {
	versions := build{ch.base, ch.head}.clients()
	return fmt.Sprintf("%s %s to %s, which %s", ch.head.module, versions[0].Version, versions[1].Version, ch.users())
}

// users returns a subject and a verb, whose object is the module.
func (ch importChange) users() string {
	if ch.clients == nil {
		return "your tests are built from"
	}
	return strings.Join(ch.clients, " and ") + " imports"
}

// isLocal reports whether both sides take the module from the same directory.
func (ch importChange) isLocal() bool {
	return ch.head.IsDirectory() && ch.base.Source == ch.head.Source
}

// isReplaced reports whether either side takes the module from a fork or a directory.
func (ch importChange) isReplaced() bool { return ch.base.Source != "" || ch.head.Source != "" }

// affects reports whether the change can affect the cases of a client.
func (ch importChange) affects(client string) bool {
	return ch.clients == nil || slices.Contains(ch.clients, client)
}

// service is a shipped module, as the base and the head have it.
type service struct{ base, head *buildlist.Module }

// changesOf returns those of the modules that both sides of the service have, in different versions.
func (s service) changesOf(ctx context.Context, modules []string) (changes []importChange, err error) {
	if len(modules) == 0 {
		return nil, nil
	}
	before, errBase := s.base.Versions(ctx, modules)
	after, errHead := s.head.Versions(ctx, modules)
	if err := cmp.Or(errBase, errHead); err != nil {
		return nil, err
	}
	for _, module := range modules {
		was, onBase := before[module]
		is, onHead := after[module]
		untracked := is.IsDirectory() && was.Source == is.Source && was.Instead == ""
		if onBase && onHead && !was.Same(is) && !untracked {
			base, head := dependency{module: module, Version: was}, dependency{module: module, Version: is}
			changes = append(changes, importChange{base: base, head: head})
		}
	}
	return changes, nil
}

// findImports sets sc.imports.
func (sc *Scope) findImports(ctx context.Context) error {
	services, err := sc.services(ctx)
	if err != nil {
		return err
	}
	if sc.Own {
		return sc.findImportsOfOwnTests(ctx, services)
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

// findImportsOfOwnTests adds the changed modules that the user's tests are built from, apart from the broker clients. It sets
// sc.others.
func (sc *Scope) findImportsOfOwnTests(ctx context.Context, services []service) error {
	clients := slices.Concat(sc.tested, seq.Map(sc.untested, func(u gate.Untested) string { return u.Module }))
	for _, ch := range slices.Concat(sc.changed, sc.same) {
		clients = append(clients, gobuild.Paths(slices.Concat(ch.base.clients(), ch.head.clients()))...)
	}
	inputs := sync.OnceValues(func() (map[string]bool, error) { return sc.Suite.InputModules(ctx, sc.listing, sc.cases) })
	for _, s := range services {
		isCandidate := func(m string) bool { return !slices.Contains(clients, m) && m != s.head.Path() }
		candidates := seq.Filter(buildlist.MayDiffer(s.base, s.head), isCandidate)
		hasWorkspace := s.base.InWorkspace() || s.head.InWorkspace()
		if len(candidates) == 0 && !hasWorkspace {
			continue
		}
		isLocal, err := inputs()
		if err != nil {
			return err
		}
		if hasWorkspace { // It also provides modules that the service's go.mod does not list.
			candidates = seq.Set(candidates, seq.Filter(slices.Collect(maps.Keys(isLocal)), isCandidate))
		}
		changes, err := s.changesOf(ctx, candidates)
		if err != nil {
			return err
		}
		var ofTests []importChange
		for _, ch := range changes {
			switch isDirectory, isInput := isLocal[ch.head.module]; {
			case ch.isLocal() && (isDirectory || !isInput): // It is compared by its files.
			case isInput:
				ofTests = append(ofTests, ch)
			default:
				sc.others = append(sc.others, ch)
			}
		}
		if err := sc.addChanges(ofTests); err != nil {
			return err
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
		isModule := func(d dependency) bool { return d.module == m }
		return slices.Contains(sc.tested, m) || slices.ContainsFunc(slices.Concat(client.base, client.head), isModule)
	})
	if len(candidates) == 0 {
		return nil
	}
	imported, err := sc.Suite.Imports(ctx, client.head.clients())
	if err != nil {
		const format = "other modules have changed, and those that it imports cannot be listed: %v; to accept that, pass %s"
		sc.untested = append(sc.untested, client.untested(fmt.Sprintf(format, err, client.ignoreFlag())))
		return ctx.Err()
	}
	changes, err := s.changesOf(ctx, seq.Filter(imported, func(m string) bool { return slices.Contains(candidates, m) }))
	if err != nil {
		return err
	}
	for i := range changes {
		changes[i].clients = []string{client.module()}
	}
	return sc.addChanges(changes)
}

// addChanges adds to sc.imports the changes that --ignore does not name.
func (sc *Scope) addChanges(changes []importChange) error {
	for _, ch := range changes {
		ignoredBy := sc.Known.Ignored.Module(ch.head.module, build{ch.head}.version())
		switch i := slices.IndexFunc(sc.imports, func(other importChange) bool { return other.head.module == ch.head.module }); {
		case ignoredBy != "":
			sc.Known.Ignored.Hide(ignoredBy, "the untested change of "+ch.String())
			sc.isPartial = true
			sc.Note(fmt.Sprintf("not tested: %v: --ignore names it", ch))
		case ch.base.Err != nil || ch.head.Err != nil:
			return cmp.Or(ch.base.Err, ch.head.Err)
		case i < 0:
			sc.imports = append(sc.imports, ch)
		default:
			sc.imports[i].clients = seq.Distinct(append(sc.imports[i].clients, ch.clients...))
		}
	}
	return nil
}

// leaveUntested records that a changed module gets no verdict, so that the comparison cannot allow the change.
func (sc *Scope) leaveUntested(ch importChange, reason any) {
	versions := build{ch.base, ch.head}.clients()
	flag := ignore.Flag(ignore.At(ch.head.module, build{ch.head}.version()))
	sc.untested = append(sc.untested, gate.Untested{
		Module: ch.head.module, Base: versions[0].Version, Head: versions[1].Version,
		Reason: fmt.Sprintf("%s it: %v; to accept the change, pass %s", ch.users(), reason, flag),
	})
}

func (sc *Scope) importsChanged(client string) bool {
	return slices.ContainsFunc(sc.imports, func(ch importChange) bool { return slices.Contains(ch.clients, client) })
}

// importers returns the clients that are tested only because a module that they import changed.
func (sc *Scope) importers() []clientChange {
	return slices.DeleteFunc(slices.Clone(sc.same), func(ch clientChange) bool { return !sc.importsChanged(ch.module()) })
}

// casesOfImporters returns the cases to run for [Scope.importers]: the fault-free claims. If a client has none,
// it returns all its selected cases.
func (sc *Scope) casesOfImporters() (cases results.Catalogue) {
	for _, ch := range sc.importers() {
		all := slices.DeleteFunc(sc.cases.Of(ch.module()), func(e results.Entry) bool { return !e.About.Client() })
		some := seq.Filter(all, results.Entry.IsFeature)
		if len(some) == 0 {
			some = all
		}
		cases = append(cases, some...)
	}
	return cases
}

// keepBuildableImports moves the changed modules that the tests cannot be built with to sc.untested. The harness shares
// many of them with the clients, and may need newer versions than a service has.
func (sc *Scope) keepBuildableImports(ctx context.Context) error {
	if len(sc.imports) == 0 || sc.IsBlocked() {
		return nil
	}
	sc.imports = slices.DeleteFunc(sc.imports, func(ch importChange) bool {
		lacksCases := ch.clients != nil && len(sc.cases.Of(ch.clients...)) == 0
		if lacksCases {
			sc.leaveUntested(ch, "no selected case tests that client")
		}
		return lacksCases
	})
	for _, ch := range sc.imports {
		_, _ = fmt.Fprintln(sc.Suite.Stderr, "changed:", ch)
	}
	_, _ = fmt.Fprintln(sc.Suite.Stderr, "compiling the tests with each side's versions of those modules")
	if sc.compile(ctx, sc.imports) == nil {
		return nil
	}
	_, _ = fmt.Fprintln(sc.Suite.Stderr, "the tests do not compile, so those modules are tried one at a time")
	// The user's tests are always built with the service's replacements, so the runs report an error that those cause.
	isRequired := func(ch importChange) bool { return sc.Own && ch.isReplaced() }
	kept := seq.Filter(sc.imports, isRequired)
	for _, ch := range slices.DeleteFunc(sc.imports, isRequired) {
		if err := sc.compile(ctx, append(slices.Clone(kept), ch)); err == nil {
			kept = append(kept, ch)
		} else if ctx.Err() == nil {
			sc.leaveUntested(ch, err)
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
	if sc.baseHasOwnSource() && !sc.Base.IsNew { // The head's code may need the head's versions.
		dir, err := sc.baseDir(ctx)
		if err != nil {
			return err
		}
		base.Dir = dir
	}
	tested := slices.DeleteFunc(slices.Concat(sc.changed, sc.same), func(client clientChange) bool {
		return !client.differs() && !slices.ContainsFunc(imports, func(ch importChange) bool { return ch.affects(client.module()) })
	})
	for _, ch := range tested {
		before, errBase := sideClients(ctx, ch.base, sc.Base)
		after, errHead := sideClients(ctx, ch.head, sc.Head)
		if err := cmp.Or(errBase, errHead); err != nil {
			return err
		}
		base.Clients = append(base.Clients, before...)
		head.Clients = append(head.Clients, after...)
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
		before = append(before, ch.base)
		after = append(after, ch.head)
	}
	var errBase, errHead error
	base.Dependencies, errBase = sideClients(ctx, before, sc.Base)
	head.Dependencies, errHead = sideClients(ctx, after, sc.Head)
	return cmp.Or(errBase, errHead)
}

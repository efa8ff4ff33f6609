package main

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/buildlist"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/comparison"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/upgrade"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/library"
)

// scope is what a comparison has to test.
type scope struct {
	// base is nil if the module is new. Both are nil for an upgrade of brokers outside any module.
	base, head *buildlist.Module
	// brokers are those that change, and brokerClients the libraries whose cases run on them. Nil is all libraries.
	brokers       upgrade.Upgrades
	brokerClients []string
	// namedBrokers are those whose version --broker names.
	namedBrokers []string
	// known is what no test is needed for.
	known    gate.Known
	findings comparison.Findings
	// changed are the clients that need a verdict, and same those under test that did not change.
	changed, same []clientChange
	// untested are the changed clients that cannot get one.
	untested []gate.Untested
	// ignored reports whether --ignore accepted a change.
	ignored bool
	// code reports whether the source of the user's own cases, or of what they test, changed.
	code bool
	// tested are the clients that there are cases for.
	tested []string
	// cases is nil until they are listed.
	cases gate.Catalogue
}

// findScope determines what changed. Most changes touch no client, so brokerfault's cases are built only if they
// are needed.
func (p *compare) findScope(c *cobra.Command, s *suite.Suite, sc *scope, headFiles *buildlist.Export, at *about) error {
	if p.own && sc.head.Commit != "" {
		here, err := filepath.Abs(".")
		if err == nil {
			s.Dir, err = headFiles.Dir(c.Context(), here)
		}
		if err != nil {
			return exitEnvironment(c, err)
		}
	}
	var parts suite.Parts
	var err error
	if sc.tested, parts = s.ClientsInSource(c.Context()); p.own || sc.tested == nil {
		if sc.cases, err = p.catalogue(c, s); err != nil {
			return err
		}
		sc.tested = sc.cases.Clients()
	}
	changes, err := p.changes(c, sc, parts, at)
	if err == nil {
		err = p.classify(c, sc, changes, at)
	}
	if err == nil {
		err = sc.findKnown(c, at)
	}
	if err == nil {
		err = p.hiddenChanges(c, sc, at)
	}
	if err == nil && p.own && p.base != "" {
		sc.code, err = codeChanged(c, s, sc, headFiles, at)
	}
	if err != nil {
		return unresolved(c, err)
	}
	switch {
	case sc.cases != nil, p.failFast && len(sc.known.Retracted) > 0:
	case len(sc.changed)+len(sc.brokers) > 0:
		if s.Libraries = pathsOf(sc.changed); s.Builtin() {
			s.Libraries = append(s.Libraries, sc.findBrokerClients(c, at)...)
			slices.Sort(s.Libraries)
			s.Libraries = slices.Compact(s.Libraries)
		}
		s.ListWith = p.builtAnyway(sc)
		sc.cases, err = p.catalogue(c, s)
	case p.pattern != "" && len(sc.untested) == 0: // A mistyped name is an error now, not at the next upgrade.
		_, err = p.cataloguePreferring(c, s, pathsOf(sc.same))
	}
	return err
}

// builtAnyway returns the releases with which the comparison builds all tests in the ordinary way, or nil.
// Without --within, the head is built for coverage, and the base of --quick only as needed.
func (p *compare) builtAnyway(sc *scope) (clients []suite.Client) {
	for _, ch := range sc.changed {
		side := ch.base
		if p.within > 0 {
			side = ch.head
		}
		if p.quick && p.within == 0 || slices.ContainsFunc(side, func(d dependency) bool { return d.Release == "" }) {
			return nil
		}
		clients = append(clients, side.clients()...)
	}
	return clients
}

// changes returns the broker clients of both sides, in the versions that are deployed.
func (p *compare) changes(c *cobra.Command, sc *scope, parts suite.Parts, at *about) ([]clientChange, error) {
	if sc.head == nil {
		return nil, nil
	}
	dirs, err := p.servicesOf(sc.head)
	if err != nil {
		return nil, err
	}
	if dirs == nil || sc.base != nil && !sc.base.InPlace() { // A copy of a go.mod has no service.
		return p.changesIn(c.Context(), sc.tested, parts, sc.base, sc.head)
	}
	all, err := p.serviceChanges(c.Context(), dirs, sc.tested, parts, sc.base, sc.head)
	if err != nil {
		return nil, err
	}
	at.note(c, "the client versions are those of the service in "+strings.Join(dirs, " and "))
	if !p.own {
		return all, nil
	}
	ofTests, err := p.changesIn(c.Context(), sc.tested, parts, sc.base, sc.head)
	for _, ch := range ofTests {
		if slices.Contains(sc.tested, ch.module()) && indexOf(all, ch.module()) < 0 {
			all = append(all, ch)
		}
	}
	return all, err
}

// classify sorts the clients into those to test, those that cannot be tested, and those that need no verdict.
func (p *compare) classify(c *cobra.Command, sc *scope, changes []clientChange, at *about) error {
	for _, ch := range changes {
		module := ch.module()
		_, known := library.Of(module)
		tested := slices.Contains(sc.tested, module)
		unknown := cmp.Or(ch.head.err(), ch.base.err())
		sibling := func(other clientChange) bool { return library.Current(other.module()) == library.Current(module) }
		switch {
		case p.own && tested && ch.head != nil && ch.head[0].IsDirectory() && (module == sc.head.Path() || !known && (ch.inPlace() || ch.base == nil)):
			// The user's own code is compared by its files.
		case !ch.differs() && sc.upgrades(module) && tested && !p.own && p.ignores(module):
			at.note(c, module+" is not tested on the new broker: --ignore names it")
		case !ch.differs() && sc.upgrades(module) && tested && unknown != nil:
			return unknown
		case !ch.differs() && tested:
			sc.same = append(sc.same, ch)
		case !ch.differs():
			if sc.upgrades(module) && !p.own && ownerOf(module, library.Paths()) == "" {
				at.note(c, module+" has no cases, so it is not tested on the new broker; compare --own runs your tests of it")
			}
		case p.ignores(module):
			sc.ignored = true
			at.note(c, ch.note("--ignore names it"))
		case ch.head == nil:
			at.note(c, ch.note("the head does not have it"))
		case unknown != nil && (tested || known):
			return unknown
		case !tested && ownerOf(module, slices.Concat(sc.tested, library.Paths())) != "":
			at.note(c, ch.note("it is an add-on that the client is not built from"))
		case !tested && !known && ch.inPlace():
			at.note(c, ch.note("it is local code; compare --own runs your tests of it"))
		case !tested:
			sc.untested = append(sc.untested, ch.untested(p.noCase(module)))
		case !p.own && slices.ContainsFunc(sc.changed, sibling):
			sc.untested = append(sc.untested, ch.untested("the library changed under both of its module paths; compare one at a time, with --ignore for the other"))
		default:
			sc.changed = append(sc.changed, ch)
		}
	}
	if !p.own {
		sc.setSecondPathsAside()
	}
	return nil
}

// setSecondPathsAside moves a library's second module path to the untested clients of a broker that changes. Its cases
// are built with one path at a time.
func (sc *scope) setSecondPathsAside() {
	taken := pathsOf(sc.changed)
	sc.same = slices.DeleteFunc(sc.same, func(ch clientChange) bool {
		module := ch.module()
		if !sc.upgrades(module) || !slices.ContainsFunc(taken, func(other string) bool { return library.Current(other) == library.Current(module) }) {
			taken = append(taken, module)
			return false
		}
		sc.untested = append(sc.untested, ch.untested("the service has the library under both of its module paths; compare one at a time, with --ignore for the other"))
		return true
	})
}

// noCase explains what to do about a changed client that no selected case tests.
func (p *compare) noCase(module string) string {
	remedy := "write a test of it (docs/conformance.md) and run compare --own"
	if _, known := library.Of(module); known {
		remedy = "compare without --own, --case and --packages"
	}
	return fmt.Sprintf("no selected case tests it: %s, or accept the change with --ignore %s", remedy, module)
}

// codeChanged reports whether the source of the user's own cases differs between the sides.
func codeChanged(c *cobra.Command, s *suite.Suite, sc *scope, headFiles *buildlist.Export, at *about) (bool, error) {
	switch {
	case sc.base == nil:
		return true, nil
	case sc.base.Commit == "" && sc.base.InPlace() && sc.base.Dir() != sc.head.Dir() && sc.base.Path() == sc.head.Path():
		return true, nil // It is another checkout.
	case sc.base.Commit == "" && sc.head.Commit == "":
		at.note(c, "only versions are compared; name a git revision as --base to compare your own code too")
		return false, nil
	}
	files, err := buildlist.ChangedFiles(c.Context(), sc.base, sc.head)
	if err != nil {
		return false, err
	}
	for i, file := range files {
		dir, err := headFiles.Dir(c.Context(), filepath.Dir(file))
		if err != nil {
			return false, err
		}
		files[i] = filepath.Join(dir, filepath.Base(file))
	}
	if files, err = s.Inputs(c.Context(), sc.cases, files); len(files) == 0 {
		return false, err
	}
	names := filepath.Base(files[0])
	if len(files) > 1 {
		names += fmt.Sprintf(" and %d more", len(files)-1)
	}
	at.note(c, "the code under test changed: "+names)
	return true, nil
}

// pathsOf returns the module paths of clients.
func pathsOf(changes []clientChange) []string {
	var all []string
	for _, ch := range changes {
		all = append(all, ch.module())
	}
	return all
}

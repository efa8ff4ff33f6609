// Package changes finds which versions a service is built with, which of them differ between the base and the head of a
// comparison, and which cases that affects. Package comparison runs the resulting plan.
package changes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate/comparison"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate/upgrade"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/buildlist"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/gobuild"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// Scope is what a comparison has to test. [Scope.Find] derives it from the fields above Known, which say what the user has
// asked to compare.
type Scope struct {
	// Suite has the cases. Find replaces it with that of the head's commit, if the user's cases are compared at one.
	Suite suite.Suite
	// Options are those of the plan's runs.
	Options suite.Options
	// Base and Head are nil for an upgrade of brokers outside any module.
	Base, Head *buildlist.Module
	// Brokers are the broker upgrades.
	Brokers upgrade.Upgrades
	// SameBrokers are the versions that the user has named for both sides.
	SameBrokers []suite.Broker
	// Own runs the user's cases, and OwnCode also compares their source.
	Own, OwnCode bool
	// Quick, FailFast and Within are copied to the [comparison.Plan].
	Quick, FailFast bool
	Within          time.Duration
	// List returns the selected cases of a search, and the listing that has them. It may keep only the cases of the
	// preferred clients, if they have any. If nothing is selected, the error is a [results.NothingError].
	List func(s suite.Suite, search suite.Search, preferred []string) (results.Catalogue, suite.Listing, error)
	// ListBase is [suite.Suite.ListIn].
	ListBase func(suite.Suite, context.Context, suite.Set, suite.Listing) (suite.Listing, error)
	// Pattern is the value of --case.
	Pattern *regexp.Regexp
	// Announce is called with what is known about the upgrade, before anything is built. It may be nil.
	Announce func(gate.Known)
	// Note is copied to the [comparison.Plan].
	Note func(string)

	// Known holds the upgrade's retractions and known bugs, which need no test. The caller sets Known.Ignored.
	Known    gate.Known
	findings comparison.Findings
	// serviceDirs are the directories of the services that the head tests (see [servicesOf]).
	serviceDirs []string
	// brokerClients are the libraries whose cases run on the brokers that change. Nil means all libraries.
	brokerClients []string
	// changed are the clients that need a verdict, and same those under test that did not change.
	changed, same []clientChange
	// imports are the changed modules that those clients import, or that the user's own tests are built from.
	imports []importChange
	// untested are the changed clients and imported modules that cannot get a verdict.
	untested []gate.Untested
	// ignored are the changed clients that --ignore accepts.
	ignored []clientChange
	// others are the remaining changed modules of the user's services. Only their programs may be built from those.
	others []importChange
	// differs reports whether the user's own tests have to run, because more than documents has changed.
	differs bool
	// files are the changed files apart from documents, if git knows them.
	files []string
	// code reports whether more has changed than the files that select versions.
	code bool
	// isPartial reports whether a note names a case or a changed module that is not tested.
	isPartial bool
	// tested are the clients that there are cases for.
	tested []string
	// cases are the selected cases of listing. Both are zero until the cases are listed.
	cases   results.Catalogue
	listing suite.Listing
}

// Find determines what changed. Most changes touch no client, so brokerfault's cases are built only if they
// are needed.
func (sc *Scope) Find(ctx context.Context) (err error) {
	if sc.Own && sc.Head.Commit != "" {
		here, err := filepath.Abs(".")
		if err != nil {
			return err
		}
		dir, err := sc.Head.Export(ctx, here)
		if err != nil {
			return err
		}
		sc.Suite = sc.Suite.WithDir(dir)
		if err := sc.followHead(); err != nil {
			return err
		}
	}
	var parts gobuild.Parts
	sc.tested, parts = sc.Suite.ClientsInSource(ctx)
	if sc.Own || sc.tested == nil {
		sc.cases, sc.listing, err = sc.List(sc.Suite, suite.Search{}, nil)
		if errors.As(err, new(results.NothingError)) && sc.OwnCode {
			return cmp.Or(sc.removedCasesError(ctx), err)
		}
		if err != nil {
			return err
		}
		sc.tested = sc.cases.Clients()
	}
	changes, err := sc.changes(ctx, parts)
	if err == nil {
		err = sc.classify(changes)
	}
	for _, step := range []func(context.Context) error{
		sc.findKnown, sc.findHiddenChanges, sc.findImports, sc.findChangedFiles, sc.listCases, sc.keepBuildableImports,
		sc.findRegressions, sc.checkTestsModules,
	} {
		if err == nil {
			err = step(ctx)
		}
	}
	return err
}

// listCases lists the cases of the changed clients and brokers, unless the decision needs none.
func (sc *Scope) listCases(context.Context) (err error) {
	switch {
	case sc.cases != nil, sc.IsBlocked():
	case len(sc.changed)+len(sc.imports)+len(sc.Brokers) > 0:
		libraries := pathsOf(slices.Concat(sc.changed, sc.importers()))
		if sc.Suite.Builtin() {
			libraries = seq.Set(libraries, sc.findBrokerClients())
		}
		sc.cases, sc.listing, err = sc.List(sc.Suite, suite.Search{Libraries: libraries, Clients: sc.builtAnyway()}, nil)
	case sc.Pattern.String() != "" && len(sc.untested) == 0: // A mistyped name is an error now, not at the next upgrade.
		_, sc.listing, err = sc.List(sc.Suite, suite.Search{}, pathsOf(sc.same))
	}
	return err
}

// CompileError returns an error that names the packages whose cases could not be listed, or nil if there are none.
func (sc *Scope) CompileError() error { return sc.listing.CompileError() }

// IsBlocked reports whether a retraction ends the comparison before any test.
func (sc *Scope) IsBlocked() bool { return sc.FailFast && len(sc.Known.Retracted) > 0 }

// IsEmpty reports whether nothing has changed that needs a verdict.
func (sc *Scope) IsEmpty() bool {
	return len(sc.changed)+len(sc.imports)+len(sc.untested)+len(sc.Brokers) == 0 && !sc.differs
}

// HasSameVersions reports whether both sides have the same clients, brokers and other modules.
func (sc *Scope) HasSameVersions() bool {
	return len(sc.changed)+len(sc.imports)+len(sc.others)+len(sc.untested)+len(sc.ignored)+len(sc.Brokers) == 0
}

// Unchanged returns the clients under test that both sides have. It returns an error if there are none and no change
// was ignored.
func (sc *Scope) Unchanged() (same suite.Set, err error) {
	for _, ch := range sc.same {
		same.Clients = append(same.Clients, ch.head.clients()...)
	}
	if same.IsZero() && len(sc.ignored) == 0 {
		err = fmt.Errorf("none of the clients under test in common: %s", strings.Join(sc.tested, ", "))
	}
	return same, err
}

// builtAnyway returns the base's client releases if the comparison will build all tests with them, so that listing the
// cases can share that build. Otherwise it returns nil. --quick without --within builds the base only as needed.
func (sc *Scope) builtAnyway() (clients []suite.ModuleVersion) {
	for _, ch := range slices.Concat(sc.changed, sc.importers()) {
		if sc.Quick && sc.Within == 0 || slices.ContainsFunc(ch.base, func(d dependency) bool { return d.Release == "" }) {
			return nil
		}
		clients = append(clients, ch.base.clients()...)
	}
	return clients
}

// changes sets sc.serviceDirs, and returns the broker clients of both sides, in the versions that are shipped.
func (sc *Scope) changes(ctx context.Context, parts gobuild.Parts) ([]clientChange, error) {
	if sc.Head == nil {
		return nil, nil
	}
	dirs, err := servicesOf(sc.Head, sc.Own)
	if err != nil {
		return nil, err
	}
	sc.serviceDirs = dirs
	if dirs == nil || !sc.Base.InPlace() { // A copy of a go.mod has no service.
		return changesIn(ctx, sc.Own, sc.tested, parts, sc.Base, sc.Head)
	}
	all, err := serviceChanges(ctx, sc.Own, dirs, sc.tested, parts, sc.Base, sc.Head)
	if err != nil {
		return nil, err
	}
	sc.Note("the client versions are those of the service in " + strings.Join(dirs, " and "))
	if !sc.Own {
		return all, nil
	}
	ofTests, err := changesIn(ctx, sc.Own, sc.tested, parts, sc.Base, sc.Head)
	for _, ch := range ofTests {
		if slices.Contains(sc.tested, ch.module()) && indexOf(all, ch.module()) < 0 {
			all = append(all, ch)
		}
	}
	return all, err
}

// classify sorts the clients into those to test, those that cannot be tested, and those that need no verdict.
func (sc *Scope) classify(changes []clientChange) error {
	for _, ch := range changes {
		module := ch.module()
		_, known := library.Of(module)
		tested := slices.Contains(sc.tested, module)
		errVersion := cmp.Or(ch.head.err(), ch.base.err())
		ignoredBy := sc.Known.Ignored.Module(module, ch.head.version())
		sibling := func(other clientChange) bool { return library.Current(other.module()) == library.Current(module) }
		isOwnCode := func() bool {
			if ch.head == nil || !ch.head[0].IsDirectory() {
				return false
			}
			return module == sc.Head.Path() || !known && (ch.inPlace() || ch.base == nil)
		}
		switch {
		case sc.Own && tested && isOwnCode():
			// The user's own code is compared by its files.
		case !ch.differs() && sc.upgrades(module) && tested && !sc.Own && ignoredBy != "":
			sc.Known.Ignored.Hide(ignoredBy, "the tests of "+module+" on the new broker")
			sc.Note(module + " is not tested on the new broker: --ignore names it")
		case !ch.differs() && sc.upgrades(module) && tested && errVersion != nil:
			return errVersion
		case !ch.differs() && tested:
			sc.same = append(sc.same, ch)
		case !ch.differs():
			if sc.upgrades(module) && !sc.Own && ownerOf(module, library.Paths()) == "" {
				sc.Note(module + " has no cases, so it is not tested on the new broker; compare --own runs your tests of it")
			}
		case ignoredBy != "":
			sc.ignored = append(sc.ignored, ch)
			sc.Known.Ignored.Hide(ignoredBy, "the untested change of "+ch.untested("").String())
			sc.Note(ch.note("--ignore names it"))
		case ch.head == nil:
			sc.Note(ch.note("the head does not have it"))
		case errVersion != nil && (tested || known):
			return errVersion
		case !tested && ownerOf(module, slices.Concat(sc.tested, library.Paths())) != "":
			sc.Note(ch.note("it is an add-on that the client is not built from"))
		case !tested && !known && ch.inPlace():
			if !sc.Own { // The user's cases may import it, and are compared by their files.
				sc.Note(ch.note("it is local code; compare --own runs your tests of it"))
			}
		case !tested && (errVersion != nil || len(sc.cases.MayUse(module)) == 0):
			sc.untested = append(sc.untested, ch.untested(sc.noCase(ch)))
		case !sc.Own && slices.ContainsFunc(sc.changed, sibling):
			sc.untested = append(sc.untested, ch.untested("the library changed under both of its module paths; "+ch.oneAtATime()))
		default:
			sc.changed = append(sc.changed, ch)
		}
	}
	if !sc.Own {
		sc.setSecondPathsAside()
	}
	return nil
}

// setSecondPathsAside handles a library that is used under two module paths while its broker changes. It moves the
// second path from sc.same to sc.untested, because the library's cases are built with one path at a time.
func (sc *Scope) setSecondPathsAside() {
	taken := pathsOf(sc.changed)
	sc.same = slices.DeleteFunc(sc.same, func(ch clientChange) bool {
		module := ch.module()
		isSameLibrary := func(other string) bool { return library.Current(other) == library.Current(module) }
		if !sc.upgrades(module) || !slices.ContainsFunc(taken, isSameLibrary) {
			taken = append(taken, module)
			return false
		}
		sc.untested = append(sc.untested, ch.untested("the service has the library under both of its module paths; "+ch.oneAtATime()))
		return true
	})
}

func (sc *Scope) noCase(ch clientChange) string {
	remedy := "write a test of it (docs/conformance.md) and run compare --own"
	if _, known := library.Of(ch.module()); known {
		remedy = "compare without --own, --case and --packages"
	}
	return fmt.Sprintf("no selected case tests it: %s, or accept the change with %s", remedy, ch.ignoreFlag())
}

func pathsOf(changes []clientChange) []string { return seq.Map(changes, clientChange.module) }

package suite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/gobuild"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/progress"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// Search says where [Suite.List] looks for cases, and what it builds them with. The zero value finds all cases in the
// packages that [Suite.NameFilter] selects.
type Search struct {
	// Libraries are the client modules whose cases are wanted: no other built-in cases are built. Empty means all.
	Libraries []string
	// SuitesOnly limits the search, among brokerfault's packages, to the conformance suites.
	SuitesOnly bool
	// AnyName also builds the packages that seem to have no case with the suite's NameFilter in its name.
	AnyName bool
	// Clients are the versions to build with instead of those of go.mod, because a run will build them anyway.
	Clients []ModuleVersion
	// SkipsUncompiled leaves out the packages that do not compile. The caller reports [Listing.Uncompiled].
	SkipsUncompiled bool
	// Record, if it is not nil, has the cases of brokerfault's packages, so that only the changed ones are built.
	Record Record
}

// nameFilter returns the substring of the wanted cases' names that applies to a search, or "".
func (s Suite) nameFilter(search Search) string {
	if search.AnyName {
		return ""
	}
	return s.NameFilter
}

// Listing is what a [Search] has found.
type Listing struct {
	Cases results.Catalogue
	// Uncompiled are the packages that do not compile, with the compiler's errors. Their cases are unknown.
	Uncompiled []results.Failure

	// search is kept so that later questions about the cases consider the same packages.
	search Search
}

// CompileError returns an error that names the packages that do not compile, or nil if there are none.
func (l Listing) CompileError() error {
	return errors.Join(seq.Map(l.Uncompiled, func(f results.Failure) error {
		return fmt.Errorf("list the cases: %s does not compile:\n%s", f.Package, f.Output)
	})...)
}

// WithCasesOf returns the listing with the cases of another listing appended. A [Runner] needs them to run those cases too.
func (l Listing) WithCasesOf(other Listing) Listing {
	l.Cases = slices.Concat(l.Cases, other.Cases)
	return l
}

// ErrNoCase is returned by List if no test is a case.
var ErrNoCase = errors.New("there is no case")

// List finds the cases, and sorts them by name. It runs the tests with BROKERFAULT_LIST=1, which starts no broker, and with
// -short, to skip other slow tests. It returns an error if a case may be missing, along with what it has found so far.
func (s Suite) List(ctx context.Context, search Search) (Listing, error) {
	list := s.listByBuilding
	if s.canUse(search.Record) {
		list = s.listByRecord
	}
	all, err := list(ctx, search)
	if err != nil {
		return all, err
	}
	slices.SortFunc(all.Cases, func(a, b results.Entry) int { return strings.Compare(a.Case, b.Case) })
	if err := all.CompileError(); err != nil && (len(all.Cases) == 0 || !search.SkipsUncompiled) {
		return all, err
	}
	if len(all.Cases) == 0 && s.hasOrdinary {
		return all, fmt.Errorf("%w and no other test in %s", ErrNoCase, strings.Join(s.Packages, " "))
	}
	if len(all.Cases) == 0 {
		return all, fmt.Errorf("%w in %s: a case is a test that begins with testenv.New", ErrNoCase, strings.Join(s.Packages, " "))
	}
	return all, nil
}

// listByBuilding builds the packages of a search, and asks their tests for their cases.
func (s Suite) listByBuilding(ctx context.Context, search Search) (Listing, error) {
	all := Listing{search: search}
	err := s.eachModule(ctx, search, func(module Suite, embedded string, own []ModuleVersion) error {
		inModule := search
		inModule.Clients = own
		some, err := Runner{Suite: module}.listModule(ctx, inModule, embedded)
		all.Cases = append(all.Cases, some.Cases...)
		all.Uncompiled = append(all.Uncompiled, some.Uncompiled...)
		return err
	})
	return all, err
}

// ListIn repeats the search of an earlier listing with the versions of a set. set.Dir may be another copy of the suite's
// source that lacks some packages. Neither packages that do not compile nor an empty result are an error.
func (s Suite) ListIn(ctx context.Context, set Set, earlier Listing) (Listing, error) {
	other := s.withSourceOf(set).WithPinned(set.modules())
	other.Packages = slices.DeleteFunc(slices.Clone(s.Packages), func(p string) bool { return checkPackages(other.Dir, p) != nil })
	if len(other.Packages) == 0 {
		return Listing{}, nil
	}
	return Runner{Suite: other, Listing: earlier}.listModule(ctx, earlier.search, cmp.Or(set.Code, set.Label()))
}

// listModule lists the cases of one module. A non-empty label replaces the package names in the progress message.
func (r Runner) listModule(ctx context.Context, search Search, label string) (Listing, error) {
	src, err := r.Suite.read(ctx, search)
	if err != nil {
		src = &source{} // The run reports what is wrong.
	}
	packages := r.Suite.Packages
	if len(src.packages) > 0 { // Otherwise all packages are listed, because a test can be a case without testenv.
		packages = src.packages
	} else {
		src.candidates = slices.Collect(maps.Keys(src.testFiles))
	}
	if len(packages) > 2 {
		label = cmp.Or(label, fmt.Sprintf("%d packages", len(packages)))
	}
	_, _ = fmt.Fprintln(r.Suite.Stderr, "building the tests and listing the cases of", cmp.Or(label, strings.Join(packages, " ")))
	r.source = src
	report, unnamed, err := r.askTests(ctx, packages, search.Clients)
	if err != nil {
		return Listing{}, fmt.Errorf("list the cases: %w", err)
	}
	cases, err := results.NewCatalogue(report)
	if err != nil {
		return Listing{}, fmt.Errorf("list the cases: %w", err)
	}
	below := map[string][]string{}
	for _, client := range cases.Clients() {
		below[client] = src.builtOn(client)
	}
	for i := range cases {
		cases[i].BuiltOn = below[cases[i].Client]
		cases[i].AnyClient = cases[i].AnyClient && !r.Suite.builtin
	}
	if r.Suite.hasOrdinary {
		ordinary, err := r.Suite.ordinaryTests(src, report, unnamed)
		if err != nil {
			return Listing{}, fmt.Errorf("list the tests: %w", err)
		}
		cases = append(cases, ordinary...)
	}
	return Listing{Cases: cases, Uncompiled: report.Uncompiled, search: search}, nil
}

// askTests lets the tests of some packages name their cases: all with -short, and then without it those that may have ended
// before they reached all of their cases. It also returns the tests that have failed to name them.
func (r Runner) askTests(ctx context.Context, packages []string, clients []ModuleVersion) (*results.Report, []results.TestID, error) {
	report, unnamed, err := r.forListing(packages, "-short").askForNames(ctx, clients)
	if err != nil {
		return nil, nil, err
	}
	for _, t := range report.SkippedWithoutCase {
		if r.source.mayBeCase(t.Package, t.Test) {
			unnamed = append(unnamed, results.TestID{Package: t.Package, Test: t.Test})
		}
	}
	later, tests := r.source.shortened()
	for _, t := range unnamed {
		name, _, _ := strings.Cut(t.Test, "/")
		later = append(later, t.Package)
		tests = append(tests, regexp.QuoteMeta(name))
	}
	if len(tests) == 0 {
		return report, nil, nil
	}
	rest, unnamed, err := r.forListing(seq.Set(later), "-run", "^("+strings.Join(tests, "|")+")$").askForNames(ctx, clients)
	if err != nil {
		return nil, nil, err
	}
	report.AddNew(rest)
	return report, unnamed, nil
}

// allTests holds the flags that override any -run and -skip in GOFLAGS.
var allTests = []string{"-run=.", "-skip="}

// forListing returns the runner with which the tests of some packages only name their cases.
func (r Runner) forListing(packages []string, flags ...string) Runner {
	r.Suite = r.Suite.WithEnv("BROKERFAULT_LIST=1", "BROKERFAULT_REQUIRE=0")
	r.Suite.Packages = packages
	r.Suite.Flags = slices.Concat(allTests, extractFlags(r.Suite.Flags, "skip", "tags"), flags)
	r.purpose = toList
	began := time.Now()
	seen := map[string]bool{}
	return r.WithFinished(func(p results.Progress) {
		if !seen[p.Package] {
			seen[p.Package] = true
			progress.Detail(r.Suite.Stderr, "list %6.1fs %s", time.Since(began).Seconds(), p.Package)
		}
	})
}

// askForNames runs the tests of a runner from [Runner.forListing], with these clients if they compile. It returns an error
// if a case of a package that compiles may be missing. A suite with ordinary tests gets the tests of such cases instead.
func (r Runner) askForNames(ctx context.Context, clients []ModuleVersion) (_ *results.Report, unnamed []results.TestID, err error) {
	report, err := moduleRun{r, Set{Clients: gobuild.WithPinned(clients, r.Suite.Pinned)}}.test(ctx)
	// Retry without those versions. The runs that use them report the error.
	if (err != nil || len(report.Uncompiled) > 0) && len(clients) > 0 && ctx.Err() == nil {
		report, err = moduleRun{r, Set{Clients: r.Suite.Pinned}}.test(ctx)
	}
	if ctx.Err() != nil {
		err = errors.New("interrupted, so nothing was run")
	}
	if err == nil {
		err = r.missingCases(report)
	}
	if err != nil || !r.Suite.hasOrdinary {
		return report, nil, err
	}
	unnamed, err = r.Suite.unnamedTests(r.source, report)
	return report, unnamed, err
}

// missingCases returns an error for each failure that may have kept a test from naming its case, unless the listing can have
// that test as an ordinary one.
func (r Runner) missingCases(report *results.Report) error {
	var errs []error
	for _, f := range report.CutShort {
		if !r.Suite.hasOrdinary || r.source.testFiles[f.Package] == nil {
			errs = append(errs, fmt.Errorf("the tests of %s ended before each could name its case:\n%s", f.Package, f.Output))
		}
	}
	for _, f := range report.Environment {
		if !report.IsCutShort(f.Package) && !report.IsUncompiled(f) {
			errs = append(errs, errors.New(f.Output))
		}
	}
	for _, f := range report.Failures {
		if !r.Suite.hasOrdinary && !report.IsCutShort(f.Package) && r.source.mayNameCase(f.Package, f.Test) {
			errs = append(errs, fmt.Errorf("%s in %s failed before it named its case; fix it, or leave it out with -- -skip:\n%s",
				f.Test, f.Package, f.Output))
		}
	}
	return errors.Join(errs...)
}

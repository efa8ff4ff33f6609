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

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gobuild"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/progress"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

// ErrNoCase is returned by List if no test is a case.
var ErrNoCase = errors.New("there is no case")

// List returns the catalogue of the cases. It runs the tests with BROKERFAULT_LIST=1, which starts no broker, and with
// -short, to skip other slow tests. It returns an error if a case may be missing.
func (s *Suite) List(ctx context.Context) (results.Catalogue, error) {
	var all results.Catalogue
	s.unlisted = nil
	if err := s.eachModule(ctx, s.listWith, func(one *Suite, embedded string, own []ModuleVersion) error {
		one.listWith = own
		some, uncompiled, err := one.listModule(ctx, embedded)
		all = append(all, some...)
		s.unlisted = append(s.unlisted, uncompiled...)
		return err
	}); err != nil {
		return nil, err
	}
	slices.SortFunc(all, func(a, b results.Entry) int { return strings.Compare(a.Case, b.Case) })
	s.listed = all
	if err := s.UnlistedError(); err != nil && (len(all) == 0 || !s.SkipsUncompiled) {
		return nil, err
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("%w in %s: a case is a test that begins with testenv.New", ErrNoCase, strings.Join(s.Packages, " "))
	}
	return all, nil
}

// Want sets Named and Libraries for the listings that follow.
func (s *Suite) Want(named string, libraries []string) {
	s.Named = named
	s.Libraries = libraries
}

// ListWith makes List use these client versions instead of those of go.mod, because they will be built anyway.
func (s *Suite) ListWith(clients []ModuleVersion) { s.listWith = clients }

// Unlisted returns the packages that List could not compile, with the compiler's errors. Their cases are unknown.
func (s *Suite) Unlisted() []results.Failure { return s.unlisted }

// UnlistedError returns an error that names the packages of [Suite.Unlisted], or nil if there are none.
func (s *Suite) UnlistedError() error {
	return errors.Join(seq.Map(s.unlisted, func(f results.Failure) error {
		return fmt.Errorf("list the cases: %s does not compile:\n%s", f.Package, f.Output)
	})...)
}

// ListIn lists the cases with the versions of a set. set.Dir may be another copy of the suite's source that lacks some
// packages. ListIn also returns the packages that do not compile.
func (s *Suite) ListIn(ctx context.Context, set Set) (results.Catalogue, []results.Failure, error) {
	other := s.in(set)
	other.Pin(set.modules())
	other.Packages = slices.DeleteFunc(slices.Clone(s.Packages), func(p string) bool { return checkPackages(other.Dir, p) != nil })
	if len(other.Packages) == 0 {
		return nil, nil, nil
	}
	cases, uncompiled, err := other.listModule(ctx, cmp.Or(set.Code, set.Label()))
	s.listed = slices.Concat(s.listed, cases)
	return cases, uncompiled, err
}

// listModule lists the cases of one module, and the packages that do not compile. A non-empty label replaces the
// package names in the progress message.
func (s *Suite) listModule(ctx context.Context, label string) (results.Catalogue, []results.Failure, error) {
	src, err := s.read(ctx)
	if err != nil {
		src = &source{} // The run reports what is wrong.
	}
	packages := s.Packages
	if len(src.packages) > 0 { // else a case may record itself
		packages = src.packages
	}
	if len(packages) > 2 {
		label = cmp.Or(label, fmt.Sprintf("%d packages", len(packages)))
	}
	_, _ = fmt.Fprintln(s.Stderr, "building the tests and listing the cases of", cmp.Or(label, strings.Join(packages, " ")))
	r, err := s.listing(ctx, src, packages, "-short")
	if err != nil {
		return nil, nil, fmt.Errorf("list the cases: %w", err)
	}
	// With -short, a test may end before it reaches all of its cases.
	later, tests := src.shortened()
	for _, t := range r.Unlisted {
		if src.mayBeCase(t.Package, t.Test) {
			name, _, _ := strings.Cut(t.Test, "/")
			later = append(later, t.Package)
			tests = append(tests, regexp.QuoteMeta(name))
		}
	}
	if len(tests) > 0 {
		rest, err := s.listing(ctx, src, seq.Set(later), "-run", "^("+strings.Join(tests, "|")+")$")
		if err != nil {
			return nil, nil, fmt.Errorf("list the cases: %w", err)
		}
		r.AddNew(rest)
	}
	c, err := results.NewCatalogue(r)
	if err != nil {
		return nil, nil, fmt.Errorf("list the cases: %w", err)
	}
	below := map[string][]string{}
	for _, client := range c.Clients() {
		below[client] = src.builtOn(client)
	}
	for i := range c {
		c[i].BuiltOn = below[c[i].Client]
	}
	return c, r.Uncompiled, nil
}

// listing runs the tests with BROKERFAULT_LIST=1, so that they only name their cases. It returns an error if a case of
// a package that compiles may be missing.
func (s *Suite) listing(ctx context.Context, src *source, packages []string, flags ...string) (*results.Report, error) {
	one := *s
	one.Env = append(slices.Clone(s.Env), "BROKERFAULT_LIST=1", "BROKERFAULT_REQUIRE=0")
	one.Packages = packages
	one.Flags = slices.Concat(listsAll, picked(s.Flags, "skip", "tags"), flags)
	one.Artifacts = ""
	one.lists = true
	began, seen := time.Now(), map[string]bool{}
	one.Finished = func(p results.Progress) {
		if !seen[p.Package] {
			seen[p.Package] = true
			progress.Detail(s.Stderr, "list %6.1fs %s", time.Since(began).Seconds(), p.Package)
		}
	}
	r, err := moduleRun{&one, Set{Clients: gobuild.WithPinned(s.listWith, s.Pinned)}}.test(ctx)
	// Retry without those versions. The runs that use them report the error.
	if (err != nil || len(r.Uncompiled) > 0) && len(s.listWith) > 0 && ctx.Err() == nil {
		r, err = moduleRun{&one, Set{Clients: s.Pinned}}.test(ctx)
	}
	if ctx.Err() != nil {
		err = errors.New("interrupted, so nothing was run")
	}
	if err != nil {
		return nil, err
	}
	var errs []error
	cut := map[string]bool{}
	for _, f := range r.CutShort {
		cut[f.Package] = true
		errs = append(errs, fmt.Errorf("the tests of %s ended before each could name its case:\n%s", f.Package, f.Output))
	}
	for _, f := range r.Environment {
		if !cut[f.Package] && !r.IsUncompiled(f) {
			errs = append(errs, errors.New(f.Output))
		}
	}
	for _, f := range r.Failures {
		if !cut[f.Package] && src.mayBeCase(f.Package, f.Test) {
			errs = append(errs, fmt.Errorf("%s in %s failed before it named its case; fix it, or leave it out with -- -skip:\n%s",
				f.Test, f.Package, f.Output))
		}
	}
	return r, errors.Join(errs...)
}

// listsAll holds the flags that override any -run and -skip in GOFLAGS.
var listsAll = []string{"-run=.", "-skip="}

// picked returns those flags of go test that have one of these names, each in the form -NAME=VALUE.
func picked(flags []string, names ...string) (some []string) {
	for i, f := range flags {
		name, value, whole := strings.Cut(strings.TrimLeft(f, "-"), "=")
		if !whole && i+1 < len(flags) {
			value = flags[i+1]
		}
		switch plain := strings.TrimPrefix(name, "test."); {
		case !strings.HasPrefix(f, "-"):
		case plain == "args":
			return some
		case slices.Contains(names, plain):
			some = append(some, "-"+name+"="+value)
		}
	}
	return some
}

// Only returns a suite that runs and reports only these cases.
func (s *Suite) Only(c results.Catalogue) *Suite {
	one := *s
	one.only = c
	cases := map[string]int{}
	var tests []string
	for _, e := range c {
		cases[e.Package]++
		for _, t := range e.Tests {
			tests = append(tests, s.sweep.pattern(s.listed, e, t))
		}
	}
	// go test starts packages in order. Those with the most cases take longest, so they go first and do not run alone
	// at the end.
	one.Packages = slices.SortedFunc(maps.Keys(cases), func(a, b string) int {
		return cmp.Or(cases[b]-cases[a], strings.Compare(a, b))
	})
	one.selects = []string{"-run=" + strings.Join(seq.Set(tests), "|"), "-skip="}
	return &one
}

// Among is like Only, for a run whose -run flag selects some of the cases' tests. The other tests are not reported as
// missing.
func (s *Suite) Among(c results.Catalogue) *Suite {
	one := s.Only(c)
	one.partial = true
	return one
}

// pattern returns the -run pattern for a test of a case. It selects the outermost test or subtest that contains no
// other case. Deeper subtests may be named after a version, so their names can change between runs.
func (w Sweep) pattern(listed results.Catalogue, e results.Entry, test string) string {
	names := strings.Split(test, "/")
	faultFree := e.IsSweep() && w.FaultFree
	if e.IsSweep() && !faultFree {
		names = names[:max(1, len(names)-1)] // The trials are siblings of the listed test.
	}
	var pattern []string
	for i, name := range names {
		pattern = append(pattern, "^"+regexp.QuoteMeta(name)+"$")
		if !faultFree && !hasOthers(listed, e, strings.Join(names[:i+1], "/")) {
			break
		}
	}
	return strings.Join(pattern, "/")
}

// hasOthers reports whether the named test in e's package has a subtest that belongs to a case other than e.
func hasOthers(listed results.Catalogue, e results.Entry, test string) bool {
	return slices.ContainsFunc(listed, func(other results.Entry) bool {
		return other.Case != e.Case && other.Package == e.Package && slices.ContainsFunc(other.Tests, func(t string) bool {
			return strings.HasPrefix(t, test+"/")
		})
	})
}

// CasePackages returns the import paths of the packages that [Suite.List] would build, without building anything.
func (s *Suite) CasePackages(ctx context.Context) ([]string, error) {
	src, err := s.read(ctx)
	if err != nil {
		return nil, err
	}
	return src.packages, nil
}

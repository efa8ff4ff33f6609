package suite

import (
	"io"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/hermetic"
	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

var unrulyTests = []string{"TestBeside", "TestFirst", "TestLast", "TestParallel", "TestRows", "unruly/case"}

// newUnruly returns the runner of all tests in testdata/unruly, which links them only once.
func newUnruly(t *testing.T) Runner {
	t.Helper()
	tier.Harness(t)
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS("testdata/unruly")))
	hermetic.Files{"go.mod": hermetic.GoMod("example.com/unruly", "")}.Write(t, dir)
	s, remove, err := Suite{Dir: dir, Packages: []string{"./..."}, Stderr: io.Discard}.WithOrdinaryTests().WithBuildCache(true)
	require.NoError(t, err)
	t.Cleanup(remove)
	listing, err := s.List(t.Context(), Search{})
	require.NoError(t, err)
	require.Equal(t, unrulyTests, namesOf(listing.Cases))
	return Runner{Suite: s, Listing: listing}.WithCases(listing.Cases)
}

func namesOf(cases results.Catalogue) []string {
	return seq.Set(seq.Map(cases, func(e results.Entry) string { return e.Case }))
}

// unruly returns the variables for words such as FIRST=fatal.
func unruly(words string) []string {
	return seq.Map(strings.Fields(words), func(word string) string { return "UNRULY_" + word })
}

// requireFailures runs the tests, and requires that only these fail, and that the others pass. It returns the failures.
func requireFailures(t *testing.T, r Runner, words string, want ...string) []results.Cell {
	t.Helper()
	report := r.WithEnv(unruly(words)...).Run(t.Context(), Set{})
	require.Empty(t, report.Failures)
	require.Empty(t, report.Environment)
	nameOf := func(c results.Cell) string { return c.Case }
	require.Equal(t, unrulyTests, seq.Map(report.Cells, nameOf))
	failures := seq.Filter(report.Cells, func(c results.Cell) bool { return !c.Holds() })
	require.ElementsMatch(t, want, seq.Map(failures, nameOf), "%+v", failures)
	for _, c := range failures {
		require.True(t, c.Fails(), "%s: %s", c.Case, c.Reason)
	}
	return failures
}

func TestEndOfTheProcessFailsOnlyTheTestThatCausedIt(t *testing.T) {
	r := newUnruly(t)
	for _, tt := range []struct{ words, test, reason string }{
		{"FIRST=fatal", "TestFirst", "the test process exited after .*no config"},
		{"FIRST=exit", "TestFirst", "the test process exited$"},
		{"FIRST=exit-0", "TestFirst", `unexpected call to os.Exit\(0\)`},
		{"FIRST=syscall-0", "TestFirst", "the test process exited$"},
		{"FIRST=panic", "TestFirst", "panic: boom"},
		{"FIRST=hidden", "TestFirst", "the test process exited"},
		{"FIRST=kill", "TestFirst", "signal: killed"},
		{"FIRST=terminate", "TestFirst", "signal: terminated"},
		{"FIRST=quit", "TestFirst", "SIGQUIT"},
		{"FIRST=abort", "TestFirst", "SIGABRT"},
		{"ROW=fatal", "TestRows", "no config"},
		{"PARALLEL=fatal", "TestParallel", "no config"},
		{"CASE=fatal", "unruly/case", "no config"},
		{"UNNAMED=fatal", "unruly/case", "no config"},
		{"UNNAMED=panic", "unruly/case", "panic: boom"},
		{"FAILS=unnamed", "unruly/case", "failed before it named its case"},
		{"INIT=usage FIRST=crash ROW=fatal", "TestRows", "no config"},
		{"FIRST=marked ROW=exit", "TestRows", "exited$"},
	} {
		t.Run(tt.words, func(t *testing.T) {
			assert.Regexp(t, tt.reason, requireFailures(t, r, tt.words, tt.test)[0].Reason)
		})
	}
}

func TestKilledCaseHasNoVerdictAndTheOtherTestsRun(t *testing.T) {
	report := newUnruly(t).WithEnv(unruly("CASE=kill")...).Run(t.Context(), Set{})
	others := seq.Filter(report.Cells, func(c results.Cell) bool { return !c.Holds() })
	require.Len(t, others, 1)
	assert.Equal(t, "the run was cut off: signal: killed", others[0].Reason)
	assert.Equal(t, results.ExitEnvironment, report.ExitCode())
}

func TestEndOutsideAnyTestFailsTheTestsOfThePackage(t *testing.T) {
	r := newUnruly(t)
	for words := range strings.FieldsSeq(`INIT=fatal INIT=exit-0 INIT=panic INIT=terminate INIT=parse-flags
		BEFORE=fatal BEFORE=exit-0 BEFORE=panic AFTER=fatal AFTER=panic AFTER=kill`) {
		t.Run(words, func(t *testing.T) {
			want := unrulyTests
			if strings.HasPrefix(words, "AFTER") {
				want = want[:len(want)-1] // The case has its verdict.
			}
			assert.Contains(t, requireFailures(t, r, words, want...)[0].Reason, "an initializer or TestMain")
		})
	}
	built := r.WithEnv(unruly("INIT=fatal")...).Build(t.Context(), r.cases, Set{})
	assert.Empty(t, built.Environment, "the package compiles")
}

func TestOutputChangesNoVerdict(t *testing.T) {
	r := newUnruly(t)
	for shape := range strings.FieldsSeq("huge buffer unfinished escape binary benchmark frames marked json crash race usage") {
		t.Run(shape, func(t *testing.T) {
			if shape == "huge" {
				requireFailures(t, r, "FIRST=huge")
				return
			}
			requireFailures(t, r, strings.ReplaceAll("INIT=? FIRST=? ROW=? CASE=? LAST=? AFTER=?", "?", shape))
			if shape != "marked" { // In a process that fails, the marked failure of a real test cannot be told from a real one.
				requireFailures(t, r, strings.ReplaceAll("FIRST=? CASE=? FAILS=last", "?", shape), "TestLast")
			}
		})
	}
}

func TestListingHasEveryTestWhateverOneOfThemDoes(t *testing.T) {
	r := newUnruly(t)
	for words, isUnnamed := range map[string]bool{
		"FIRST=fatal": false, "FIRST=syscall-0": false, "FIRST=buffer": false, "INIT=frames FIRST=marked": false, "AFTER=fatal": false,
		"INIT=fatal": true, "BEFORE=exit-0": true, "UNNAMED=exit": true, "FAILS=unnamed": true,
	} {
		t.Run(words, func(t *testing.T) {
			unrulyRunner := r.WithEnv(unruly(words)...)
			listing, err := unrulyRunner.Suite.List(t.Context(), Search{})
			require.NoError(t, err)
			assert.Equal(t, unrulyTests, namesOf(listing.Cases.NamedAs(r.cases)))
			unnamed := seq.Filter(listing.Cases, func(e results.Entry) bool { return e.Unnamed })
			if !isUnnamed {
				assert.Empty(t, unnamed)
				return
			}
			require.Equal(t, []string{"TestCase"}, namesOf(unnamed))
			unrulyRunner.Listing = listing
			report := unrulyRunner.WithCases(unnamed).Run(t.Context(), Set{})
			require.Len(t, report.Environment, 1)
			assert.Contains(t, report.Environment[0].Output, "its cases are unknown")
		})
	}
}

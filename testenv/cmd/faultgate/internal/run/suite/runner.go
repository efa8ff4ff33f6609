package suite

import (
	"context"
	"slices"
	"strconv"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
)

// Runner runs the tests of a suite. Its copies can run concurrently.
type Runner struct {
	Suite Suite
	// Listing has all cases that are known, including those that do not run. It is zero if the cases were not listed.
	Listing Listing
	Options
}

// Options are the choices for one run. The zero value runs all tests, and keeps no artifacts.
type Options struct {
	// Artifacts is the directory for the tests' artifacts, or empty.
	Artifacts string
	// Finished, if it is not nil, is called for each test that ends. Calls are concurrent if tests run in several
	// processes.
	Finished func(results.Progress)
	// Begin, if it is not nil, is called before each run with its number of cases, or 0 if that is unknown.
	Begin func(cases int) (end func())
	// Episodes configures explorations. If it is nil, the settings apply.
	Episodes *Episodes

	sweep Sweep
	// cases are the cases that run, and that a report keeps; nil keeps all. caseFlags are the go test flags that select them.
	cases     results.Catalogue
	caseFlags []string
	// partial reports whether a report may lack some of those cases.
	partial bool
	purpose purpose
	// source is that of the tests in a run that lists them, and otherwise nil.
	source *source
}

// purpose is why go test is started.
type purpose int

const (
	toRun   purpose = iota
	toList          // The tests only name their cases.
	toBuild         // No test runs.
)

// Run runs the tests once. Errors that prevent them from running are in the report's Environment.
func (r Runner) Run(ctx context.Context, set Set) *results.Report {
	r.Suite = r.Suite.withSourceOf(set)
	if finished := r.Finished; finished != nil {
		r.Finished = func(p results.Progress) {
			if p.Cell != nil {
				p.Cell.With = set.Label()
			}
			finished(p)
		}
	}
	report := r.runModules(ctx, set)
	for i := range report.Cells {
		report.Cells[i].With = set.Label()
	}
	return report
}

// runModules runs the cases of the suite's own module, and then those of each embedded library.
func (r Runner) runModules(ctx context.Context, set Set) *results.Report {
	s := r.Suite
	if !s.builtin || r.cases == nil {
		return moduleRun{r, set}.report(ctx)
	}
	all := results.NewReport()
	inRoot := slices.DeleteFunc(slices.Clone(r.cases), func(e results.Entry) bool { return s.embeds(e.Client) })
	if len(inRoot) > 0 {
		own := set.where(func(c ModuleVersion) bool { return !s.embeds(c.Module) })
		all.Add(moduleRun{r.WithCases(inRoot), own}.report(ctx))
	}
	for _, module := range r.cases.Clients() {
		if !s.embeds(module) {
			continue
		}
		ofLibrary := r.WithCases(r.cases.Of(module))
		own := set.where(func(c ModuleVersion) bool { return library.Current(c.Module) == library.Current(module) })
		if len(own.Clients) > 0 {
			module = own.Clients[0].Module // The set may have the library's other path.
		}
		err := ofLibrary.Suite.inEmbedded(ctx, module, func(embedded Suite) error {
			ofLibrary.Suite = embedded
			all.Add(moduleRun{ofLibrary, own}.report(ctx))
			return nil
		})
		if err != nil {
			all.Environment = append(all.Environment, results.Failure{Output: err.Error()})
		}
	}
	return all
}

// Runs returns how often go test runs each test.
func (r Runner) Runs() int { return Runs(r.Suite.Flags) }

// WithCount returns the runner that runs each test n times, whatever -count says.
func (r Runner) WithCount(n int) Runner { return r.withFlags("-count=" + strconv.Itoa(n)) }

// WithFailFast returns the runner that starts no further test after one has failed, and does not report those tests as
// missing.
func (r Runner) WithFailFast() Runner {
	r.partial = true
	return r.withFlags("-failfast")
}

// WithFinished returns the runner with another function for the tests that end.
func (r Runner) WithFinished(finished func(results.Progress)) Runner {
	r.Finished = finished
	return r
}

// WithEnv returns the runner with more environment variables.
func (r Runner) WithEnv(env ...string) Runner {
	r.Suite = r.Suite.WithEnv(env...)
	return r
}

func (r Runner) withFlags(more ...string) Runner {
	r.Suite.Flags = withFlags(r.Suite.Flags, more...)
	return r
}

package results

import (
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// Failure is a failed test that has no cell, or a package that failed without a failed test.
type Failure struct {
	Package string `json:"package"`
	Test    string `json:"test,omitempty"`
	Output  string `json:"output"`
}

// Report holds the results of a run.
type Report struct {
	Cells       []Cell    `json:"cells"`
	Failures    []Failure `json:"failures"`
	Environment []Failure `json:"environment"`
	// BuildMS is how long it took to find, list and compile the tests, and under go tool to compile the command.
	BuildMS int64 `json:"build_ms"`
	// Interrupted reports whether the run was interrupted.
	Interrupted bool `json:"interrupted"`
	// Shard is the part of a plan that ran, such as "2/4", or empty.
	Shard string `json:"shard,omitempty"`
	// Origins are the commands that the cells come from: one, or after a merge one for each shard.
	Origins []Origin `json:"origins,omitempty"`
	// Experiment is the result of -try-upgrades, or nil without that flag.
	Experiment *Experiment `json:"experiment,omitempty"`

	// SkippedWithoutCase are the tests that were skipped without naming a case. They have not failed: Failure only holds
	// their names and output.
	SkippedWithoutCase []Failure `json:"-"`
	// WithoutCase are the outermost tests that have run, and that neither are nor have a case.
	WithoutCase []TestID `json:"-"`
	// CutShort are the packages whose process exited before their tests finished, with its output.
	CutShort []Failure `json:"-"`
	// Uncompiled are the packages that do not compile, with the compiler's errors. Environment has them too.
	Uncompiled   []Failure `json:"-"`
	flagsRefused FlagsRefused
	culprits     []culprit
}

// Origin is a command that ran cases, and when and where it did.
type Origin struct {
	Started time.Time `json:"started"`
	// TookMS is how long the whole command took, or zero if that is unknown.
	TookMS int64 `json:"took_ms,omitempty"`
	// Command is the shell command line.
	Command string `json:"command"`
	// Machine describes the machine, as in "linux/amd64, 2 CPUs".
	Machine string `json:"machine"`
	// Revision is the commit, or the version, of the cases.
	Revision string `json:"revision"`
}

// IsUncompiled reports whether a failure is that of a package that does not compile.
func (r *Report) IsUncompiled(f Failure) bool {
	return slices.ContainsFunc(r.Uncompiled, func(u Failure) bool { return u.Package == f.Package })
}

// IsCutShort reports whether the process of a package has exited before its tests had finished.
func (r *Report) IsCutShort(pkg string) bool {
	return slices.ContainsFunc(r.CutShort, func(f Failure) bool { return f.Package == pkg })
}

// NewReport returns an empty report whose lists encode as [] in JSON.
func NewReport() *Report {
	return &Report{Cells: []Cell{}, Failures: []Failure{}, Environment: []Failure{}}
}

// The exit codes of a run. Code 2 is reserved for an invalid command line.
const (
	ExitOK          = 0
	ExitFailed      = 1
	ExitEnvironment = 3
	ExitNothingRan  = 4
)

// ExitCode returns 1 if a case did not recover or a test failed, else 3 if the environment kept a case from having a
// verdict, else 4 if no case ran, else 0. If any case ran, skipped cases are ignored, unless go test failed them
// (BROKERFAULT_REQUIRE=1), which gives 3.
func (r *Report) ExitCode() int {
	ran := false
	environment := r.Interrupted || len(r.Environment) > 0
	missing := false
	for _, c := range r.Cells {
		switch c.Outcome() {
		case Failed:
			return ExitFailed
		case Recovered, FailsAsListed:
			ran = true
		case Environment:
			environment = environment || c.Verdict == evidence.Environment
			missing = missing || c.Verdict == evidence.NotRun
		}
	}
	switch {
	case len(r.Failures) > 0:
		return ExitFailed
	case environment:
		return ExitEnvironment
	case !ran:
		return ExitNothingRan
	case missing:
		return ExitEnvironment
	}
	return ExitOK
}

// EnvironmentError ends a command with [ExitEnvironment].
type EnvironmentError struct{ Err error }

func (e EnvironmentError) Error() string { return e.Err.Error() }

// NothingError ends a command with [ExitNothingRan].
type NothingError struct{ Err error }

func (e NothingError) Error() string { return e.Err.Error() }

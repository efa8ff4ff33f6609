// Package suite lists and runs the cases with go test. Package gobuild selects the client versions, and the settings select
// the broker versions.
package suite

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gobuild"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/repo"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/gocmd"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

// Suite is a module with cases, and how its tests are run. Once it is created, only its methods change its fields.
type Suite struct {
	// Dir is the module's directory; empty is the current one.
	Dir string
	// Packages are the packages to test, as the go command takes them.
	Packages []string
	// Named is a substring of the wanted cases' names, if one is known. List then builds only the packages that may
	// have such a case. Empty matches any name.
	Named string
	// Libraries are the client modules whose cases are wanted: List builds no other built-in cases. Empty means all.
	Libraries []string
	// Pinned are the client versions to build with, unless a run's [Set] overrides them.
	Pinned []ModuleVersion
	// Untidy makes the go command work on a copy of go.mod, which it may update.
	Untidy bool
	// Env holds additional environment variables, as KEY=VALUE.
	Env []string
	// Flags are additional go test flags.
	Flags []string
	// Artifacts is the directory for the tests' artifacts, or empty.
	Artifacts string
	// Stderr receives the go command's messages.
	Stderr io.Writer
	// Finished, if it is not nil, is called for each test that ends. Calls are concurrent if tests run in several
	// processes.
	Finished func(results.Progress)
	// Begin, if it is not nil, is called before each run with its number of cases, or 0 if that is unknown.
	Begin func(cases int) (end func())
	Mode

	// listWith is set by [Suite.ListWith], and kept by [Suite.KeepBuilds].
	listWith []ModuleVersion
	kept     *keptBuilds
	// shipped has the service's dependency versions after [Suite.FollowService], and is otherwise nil.
	shipped *gobuild.Shipped
	// builtin reports whether Dir has brokerfault's root module.
	builtin bool
	// installed reports whether Dir is the checkout that the command was installed from, and not where it runs.
	installed bool
	// selects holds the go test flags that select the cases of the field only.
	selects []string

	listed   results.Catalogue
	unlisted []results.Failure
	// only lists the cases that a report keeps; nil keeps all.
	only results.Catalogue
	// partial reports whether a report may lack some of those cases.
	partial bool
	// lists reports whether the tests only name their cases.
	lists bool
	// builds reports whether Build started the run.
	builds bool
	sweep  Sweep
}

// Mode holds the choices in which the commands differ.
type Mode struct {
	// SuitesOnly limits List, among brokerfault's packages, to the conformance suites.
	SuitesOnly bool
	// SkipsUncompiled lets List leave out the packages that do not compile. The caller reports [Suite.Unlisted].
	SkipsUncompiled bool
	// Episodes configures explorations. If it is nil, the settings apply.
	Episodes *Episodes
	// Grace is how long tests have to end after an interrupt. Zero means 20 s.
	Grace time.Duration
}

// ModuleVersion is a version of a module.
type ModuleVersion = gobuild.ModuleVersion

// Broker is a version of a broker: "kafka", "3.9.2".
type Broker struct{ Name, Version string }

// Set holds the versions that override go.mod and the settings for a run.
type Set struct {
	Clients []ModuleVersion
	// Dependencies are modules that the clients import, such as codecs.
	Dependencies []ModuleVersion `json:",omitempty"`
	Brokers      []Broker
	// Dir is another copy of the suite's source to run. It defaults to the suite's directory.
	Dir string `json:",omitempty"`
	// Code names the source code under test, such as "commit HASH", if it differs between sets.
	Code string `json:",omitempty"`
	// Coverage, if it is not nil, collects what the runs execute.
	Coverage *Coverage `json:"-"`
}

// IsZero reports whether the set leaves everything to go.mod and the settings.
func (s Set) IsZero() bool {
	return len(s.Clients)+len(s.Dependencies)+len(s.Brokers) == 0 && s.Code == ""
}

func (s Set) where(keep func(ModuleVersion) bool) Set {
	s.Clients = seq.Filter(s.Clients, keep)
	return s
}

// Modules returns the clients' module paths.
func (s Set) Modules() []string { return gobuild.Paths(s.Clients) }

func (s Set) modules() []ModuleVersion { return gobuild.WithDependencies(s.Clients, s.Dependencies) }

// maxNamedDependencies keeps the name of a set readable.
const maxNamedDependencies = 2

// String is like [Set.Label], but describes the zero value too.
func (s Set) String() string { return cmp.Or(s.Label(), "the versions of go.mod and the settings") }

// Label names the versions: "github.com/twmb/franz-go v1.22.3, kafka 3.9.2". It is empty for the zero value.
func (s Set) Label() string {
	var parts []string
	add := func(name, version string) { parts = append(parts, name+" "+version) }
	if s.Code != "" {
		add("the code of", s.Code)
	}
	for _, c := range s.Clients {
		add(c.Module, c.Shown())
	}
	for _, d := range s.Dependencies[:min(len(s.Dependencies), maxNamedDependencies)] {
		add(d.Module, d.Shown())
	}
	if more := len(s.Dependencies) - maxNamedDependencies; more > 0 {
		add("and", fmt.Sprint(more, " more of the imported modules"))
	}
	for _, b := range s.Brokers {
		add(b.Name, b.Version)
	}
	return strings.Join(parts, ", ")
}

// Module returns the suite's module, to be built with other versions.
func (s *Suite) Module() gobuild.Module {
	in := gocmd.Runner{Dir: s.Dir, Stderr: s.Stderr}
	return gobuild.Module{Runner: in, Packages: s.Packages, Tags: picked(s.Flags, "tags"), Untidy: s.Untidy, Shipped: s.shipped}
}

// Quiet returns the suite without the go command's messages.
func (s *Suite) Quiet() *Suite {
	one := *s
	one.Stderr = io.Discard
	return &one
}

// Locate moves the suite to brokerfault's cases (see [repo.Locate]).
func (s *Suite) Locate(ctx context.Context) error {
	at, err := repo.Locate(ctx, s.Stderr)
	s.Dir = at.Dir
	s.builtin = at.Dir != ""
	s.installed = at.Installed
	return err
}

// MoveTo moves the suite to another copy of its source.
func (s *Suite) MoveTo(dir string) { s.Dir = dir }

// AllowUntidy sets Untidy.
func (s *Suite) AllowUntidy() { s.Untidy = true }

// AddEnv adds environment variables to the suite.
func (s *Suite) AddEnv(env ...string) { s.Env = append(s.Env, env...) }

// PinRevision replaces Pinned with the clients of a service's commit, and names that commit to the tests.
func (s *Suite) PinRevision(commit string, clients []ModuleVersion) {
	s.Pinned = clients
	s.AddEnv(evidence.RevisionSetting + "=" + commit)
}

// Pin adds clients to Pinned, replacing their other versions.
func (s *Suite) Pin(clients []ModuleVersion) { s.Pinned = gobuild.WithPinned(clients, s.Pinned) }

// FollowService makes the suite build the clients' dependencies with the versions of a service.
func (s *Suite) FollowService(versions gobuild.ServiceVersions) {
	s.shipped = gobuild.NewShipped(versions, s.Packages, s.Stderr)
}

// Run runs the tests once. Errors that prevent them from running are in the report's Environment.
func (s *Suite) Run(ctx context.Context, set Set) *results.Report {
	one := s.in(set)
	if s.Finished != nil {
		one.Finished = func(p results.Progress) {
			if p.Cell != nil {
				p.Cell.With = set.Label()
			}
			s.Finished(p)
		}
	}
	report := one.runModules(ctx, set)
	for i := range report.Cells {
		report.Cells[i].With = set.Label()
	}
	return report
}

func (s *Suite) in(set Set) *Suite {
	one := *s
	if set.Dir != "" {
		one.Dir = set.Dir
		one.Untidy = true
	}
	return &one
}

// Times returns the suite with each test run n times, whatever -count says.
func (s *Suite) Times(n int) *Suite { return s.withFlags("-count=" + strconv.Itoa(n)) }

// FailingFast returns the suite that starts no further test after one has failed, and does not report those tests as
// missing.
func (s *Suite) FailingFast() *Suite {
	one := s.withFlags("-failfast")
	one.partial = true
	return one
}

func (s *Suite) withFlags(more ...string) *Suite {
	one := *s
	one.Flags = withFlags(s.Flags, more...)
	return &one
}

// WithFinished returns the suite with another function for the tests that end.
func (s *Suite) WithFinished(finished func(results.Progress)) *Suite {
	one := *s
	one.Finished = finished
	return &one
}

// WithEnv returns the suite with more environment variables.
func (s *Suite) WithEnv(env ...string) *Suite {
	one := *s
	one.Env = slices.Concat(s.Env, env)
	return &one
}

// withFlags adds flags of go test that override the given ones.
func withFlags(flags []string, more ...string) []string {
	end := slices.IndexFunc(flags, func(f string) bool { return f == "-args" || f == "--args" })
	if end < 0 {
		end = len(flags)
	}
	return slices.Insert(slices.Clone(flags), end, more...)
}

// Runs returns how often go test runs each test.
func (s *Suite) Runs() int { return Runs(s.Flags) }

// Runs returns how often go test runs each test with these flags.
func Runs(flags []string) int {
	n := 1
	for _, f := range picked(flags, "count") {
		if count, err := strconv.Atoi(f[strings.LastIndex(f, "=")+1:]); err == nil {
			n = count
		}
	}
	return n
}

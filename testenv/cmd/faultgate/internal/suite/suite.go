// Package suite lists and runs the cases with go test. Package gobuild selects the client versions, and the settings select
// the broker versions.
package suite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/escape"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gobuild"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gocmd"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/progress"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/repo"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/scheduler"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/supervisor"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/tool"
)

// Suite is a module with cases, and how its tests are run.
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
	Pinned []Client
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
	// SuitesOnly limits List, among brokerfault's packages, to the conformance suites.
	SuitesOnly bool
	// ListWith are client versions for List to use instead of those of go.mod, because they will be built anyway.
	ListWith []Client
	// SkipsUncompiled lets List leave out the packages that do not compile. The caller reports [Suite.Unlisted].
	SkipsUncompiled bool
	// Builds, if it is not nil, keeps builds between runs.
	Builds *Builds
	// Grace is how long tests have to end after an interrupt. Zero means 20 s.
	Grace time.Duration

	// shipped has the service's dependency versions after [Suite.FollowService], and is otherwise nil.
	shipped *gobuild.Shipped
	// builtin reports whether Dir has brokerfault's root module.
	builtin bool
	// installed reports whether Dir is the checkout that the command was installed from, and not where it runs.
	installed bool
	// selects holds the go test flags that select the cases of the field only.
	selects []string
	// Episodes configures explorations. If it is nil, the settings apply.
	Episodes *Episodes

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

// Client is a version of a module.
type Client = gobuild.Client

// Broker is a version of a broker: "kafka", "3.9.2".
type Broker struct{ Name, Version string }

// Set holds the versions that override go.mod and the settings for a run.
type Set struct {
	Clients []Client
	// Dependencies are modules that the clients import, such as codecs.
	Dependencies []Client `json:",omitempty"`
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

func (s Set) where(keep func(Client) bool) Set {
	s.Clients = slices.DeleteFunc(slices.Clone(s.Clients), func(c Client) bool { return !keep(c) })
	return s
}

// Modules returns the clients' module paths.
func (s Set) Modules() []string { return gobuild.Paths(s.Clients) }

func (s Set) modules() []Client { return gobuild.WithDependencies(s.Clients, s.Dependencies) }

// maxNamedDependencies keeps the name of a set readable.
const maxNamedDependencies = 2

// String names the versions: "github.com/twmb/franz-go v1.22.3, kafka 3.9.2".
func (s Set) String() string {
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
	return cmp.Or(strings.Join(parts, ", "), "the versions of go.mod and the settings")
}

// Module returns the suite's module, to be built with other versions.
func (s *Suite) Module() gobuild.Module {
	in := gocmd.Runner{Dir: s.Dir, Stderr: s.Stderr}
	return gobuild.Module{Runner: in, Packages: s.Packages, Tags: picked(s.Flags, "tags"), Untidy: s.Untidy, Shipped: s.shipped}
}

// Locate moves the suite to brokerfault's cases (see [repo.Locate]).
func (s *Suite) Locate(ctx context.Context) error {
	at, err := repo.Locate(ctx, s.Stderr)
	s.Dir, s.builtin, s.installed = at.Dir, at.Dir != "", at.Installed
	return err
}

// Pin adds clients to Pinned, replacing their other versions.
func (s *Suite) Pin(clients []Client) { s.Pinned = gobuild.WithPinned(clients, s.Pinned) }

// FollowService makes the suite build the clients' dependencies with the versions of a service.
func (s *Suite) FollowService(versions gobuild.ServiceVersions) {
	s.shipped = gobuild.NewShipped(versions, s.Packages, s.Stderr)
}

// Run runs the tests once. Errors that prevent them from running are in the report's Environment.
func (s *Suite) Run(ctx context.Context, set Set) *results.Report {
	one := s.in(set)
	if s.Finished != nil && !set.IsZero() {
		one.Finished = func(p results.Progress) {
			if p.Cell != nil {
				p.Cell.With = set.String()
			}
			s.Finished(p)
		}
	}
	report := one.runModules(ctx, set)
	if !set.IsZero() {
		for i := range report.Cells {
			report.Cells[i].With = set.String()
		}
	}
	return report
}

func (s *Suite) in(set Set) *Suite {
	one := *s
	if set.Dir != "" {
		one.Dir, one.Untidy = set.Dir, true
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

// WithEnv returns the suite with more environment variables.
func (s *Suite) WithEnv(env ...string) *Suite {
	one := *s
	one.Env = slices.Concat(s.Env, env)
	return &one
}

func (s *Suite) runModule(ctx context.Context, set Set) *results.Report {
	set.Clients = gobuild.WithPinned(set.Clients, s.Pinned)
	if s.Begin != nil {
		defer s.Begin((len(s.only) - s.skippedSurveys()) * s.Runs())()
	}
	s.announce(set)
	report, err := s.run(ctx, set)
	if report != nil && s.only != nil && !s.partial && report.Refused() == nil {
		report.AddMissingTrials(s.only, s.sweep.Trials)
		report.AddMissingTests(s.only, s.Runs(), len(set.Brokers) > 0)
		report.RequireListed(s.listed)
	}
	if report == nil {
		report = results.NewReport()
		report.Interrupted = ctx.Err() != nil
	}
	for i, f := range report.Environment {
		if report.IsUncompiled(f) {
			report.Environment[i] = NotTested(f, set)
		}
	}
	if err != nil {
		report.Environment = append(report.Environment, results.Failure{Output: fmt.Sprintf("%s: %v", set, err)})
	}
	if s.only != nil {
		report.Keep(s.only)
	}
	for i := range report.Cells {
		set.name(&report.Cells[i])
		set.verify(&report.Cells[i])
		if report.Cells[i].Crashed() {
			if err := s.keepCrash(&report.Cells[i], set); err != nil {
				report.Environment = append(report.Environment, results.Failure{Output: err.Error()})
			}
		}
	}
	return report
}

// NotTested rewords the failure of a package that does not compile, to name the versions in set.
func NotTested(f results.Failure, set Set) results.Failure {
	f.Output = fmt.Sprintf("not tested: the package does not compile with %s\n%s", set, f.Output)
	return f
}

func (s *Suite) announce(set Set) {
	what := "all tests"
	if s.only != nil {
		what = fmt.Sprintf("%d cases", len(s.only))
		if len(s.only) == 1 {
			what = s.only[0].Case
		}
	}
	action := "building and running"
	if s.builds {
		action = "building"
	}
	if slices.Contains(s.Flags, raceFlag) {
		what += " and the race detector"
	}
	progress.Phase(s.Stderr, "%s the tests with %s", action, set)
	progress.Detail(s.Stderr, "%s %s with %s", action, what, set)
}

func (s *Suite) run(ctx context.Context, set Set) (*results.Report, error) {
	clients, done, err := s.withKeptClients(ctx, set.modules())
	if err != nil {
		return nil, err
	}
	defer done()
	temp, removeTemp, err := s.Module().BuildDir(ctx)
	if err != nil {
		return nil, err
	}
	defer removeTemp()
	env := slices.Concat(s.Module().OwnVendor(), s.Env, clients, temp, set.Settings(), set.sourceSettings(), []string{labeledTracebacks(), raceOptions})
	env = append(env, evidence.InstalledSetting+"="+strconv.FormatBool(s.installed))
	env = append(env, s.compilerSettings(ctx)...)
	args := append([]string{"test", "-json", "-count=1", "-vet=off"}, packageLimit(gocmd.Flags(), s.budgets())...)
	args = append(args, s.binaryFlags(set.modules())...)
	if s.Artifacts != "" {
		dir, err := filepath.Abs(s.Artifacts)
		if err != nil {
			return nil, fmt.Errorf("find the directory of the artifacts: %w", err)
		}
		if err := os.MkdirAll(dir, 0o755); err != nil {
			return nil, fmt.Errorf("make the directory of the artifacts: %w", err)
		}
		args = append(args, "-artifacts", "-outputdir", dir)
	}
	out := results.Collector{Finished: set.namingBuiltOn(s.Finished)}
	if slices.Contains(s.Flags, "-v") {
		out.Echo = func(line string) { _, _ = fmt.Fprintln(s.Stderr, escape.Terminal(line)) }
	}
	tester := *s
	if set.Coverage != nil {
		tester.Stderr = withoutUnlinked{s.Stderr}
	}
	test := func(packages, flags []string, spent time.Duration, crashed ...string) (bool, error) {
		return tester.goTest(ctx, slices.Concat(args, set.Coverage.flags(), packages, s.selects, verbose(flags)),
			slices.Concat(env, s.sweepSettings(spent), s.episodeSettings(spent, crashed)), &out)
	}
	began := time.Now()
	out.Begin()
	failed, err := test(s.Packages, s.Flags, 0)
	if err == nil && !s.lists && !slices.Contains(s.Flags, "-failfast") {
		err = s.rerunCrashed(ctx, &out, func(pkg, skip string) error {
			_, err := test([]string{pkg}, withFlags(s.Flags, "-skip="+skip), time.Since(began)-out.BuildTime(), out.CrashedSchedules(pkg)...)
			return err
		})
	}
	if err == nil && failed && out.Silent() {
		err = errors.New("go test failed before it tested any package; its error is above")
	}
	return out.Report(ctx.Err() != nil), err
}

// namingBuiltOn returns finished with Progress.BuiltOn filled in for wrappers. A wrapper can have the same version on
// both sides of a comparison; the versions of the clients below it then tell the sides apart.
func (s Set) namingBuiltOn(finished func(results.Progress)) func(results.Progress) {
	if finished == nil {
		return nil
	}
	return func(p results.Progress) {
		if p.Cell != nil {
			s.name(p.Cell)
			s.verify(p.Cell)
		}
		if p.Cell != nil && !slices.Contains(s.Modules(), p.Cell.Client) {
			var below []string
			for _, c := range s.Clients {
				if p.Cell.Broker == "" || evidence.SpeaksTo(c.Module, p.Cell.Broker) {
					below = append(below, evidence.LibraryName(c.Module)+" "+c.Shown())
				}
			}
			p.BuiltOn = strings.Join(below, ", ")
		}
		if p.Cell != nil && s.Code != "" {
			p.BuiltOn = strings.TrimPrefix(p.BuiltOn+", "+s.Code, ", ")
		}
		finished(p)
	}
}

// packageLimit returns the -timeout flag. The default of ten minutes is too short for a conformance suite. A user's
// -timeout argument comes later and overrides it. One in GOFLAGS would not, so no flag is returned then.
func packageLimit(goflags string, extra time.Duration) []string {
	if strings.Contains(goflags, "-timeout") {
		return nil
	}
	return []string{"-timeout=" + (time.Hour + extra).String()}
}

// verbose adds the flags that make test binaries mark their events for test2json. With a plain -v, an event is lost
// after output without a trailing newline.
func verbose(flags []string) []string { return withFlags(flags, "-json", "-v=test2json") }

// withFlags adds flags of go test that override the given ones.
func withFlags(flags []string, more ...string) []string {
	end := slices.IndexFunc(flags, func(f string) bool { return f == "-args" || f == "--args" })
	if end < 0 {
		end = len(flags)
	}
	return slices.Insert(slices.Clone(flags), end, more...)
}

// Runs returns how often go test runs each test.
func (s *Suite) Runs() int {
	n := 1
	for _, f := range picked(s.Flags, "count") {
		if count, err := strconv.Atoi(f[strings.LastIndex(f, "=")+1:]); err == nil {
			n = count
		}
	}
	return n
}

// goTest runs the go command in a new process group, and returns when its output ends. Canceling ctx interrupts the
// whole group. Failed tests are not an error, because the output reports them.
func (s *Suite) goTest(ctx context.Context, args, env []string, stdout io.Writer) (failed bool, err error) {
	env = slices.Concat(env, []string{scheduler.RunVariable + "=" + strconv.Itoa(os.Getpid())})
	cmd := tool.Go(ctx, s.Dir, env, args...)
	cmd.Stdout, cmd.Stderr = stdout, s.Stderr
	cmd.SysProcAttr = supervisor.ProcessGroup()
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGINT) }
	cmd.WaitDelay = cmp.Or(s.Grace, gocmd.InterruptGrace)
	// The kernel kills the go command when the thread that started it exits. If this process is killed, go test and its
	// test binaries therefore end too.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	err = cmd.Run()
	if ctx.Err() != nil && cmd.Process != nil {
		// The remaining processes ignored the interrupt.
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
		return false, nil
	}
	if ended, is := errors.AsType[*exec.ExitError](err); err == nil || is && ended.ExitCode() == 1 {
		return err != nil, nil
	}
	return true, fmt.Errorf("run go test: %w", err)
}

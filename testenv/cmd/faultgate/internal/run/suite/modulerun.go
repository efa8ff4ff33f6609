package suite

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/escape"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/progress"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/runtime/auto"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/gocmd"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// moduleRun is one run of the tests of one module, including the restarts after crashes.
type moduleRun struct {
	Runner
	set Set
}

// report runs the tests, and reports the cases without a result too.
func (r moduleRun) report(ctx context.Context) *results.Report {
	var err error
	r.set, err = r.Suite.complete(ctx, r.set)
	set := r.set
	if r.Begin != nil {
		defer r.Begin((len(r.cases) - r.sweep.skippedSurveys(r.cases)) * r.Runs())()
	}
	r.announce()
	var report *results.Report
	if err == nil {
		report, err = r.test(ctx)
	}
	if report != nil && r.cases != nil && !r.partial && report.Refused() == nil {
		report.AddMissingTrials(r.cases, r.sweep.Trials)
		report.AddMissingTests(r.cases, r.Runs(), len(set.Brokers) > 0)
		report.RequireListed(r.Listing.Cases)
		r.accountForUnnamed(report)
	}
	if report == nil {
		report = results.NewReport()
		report.Interrupted = ctx.Err() != nil
	}
	if r.purpose == toBuild { // A process that exits early was built, and its runs report the exit.
		report.Environment = slices.DeleteFunc(report.Environment, func(f results.Failure) bool { return report.IsCutShort(f.Package) })
	}
	for i, f := range report.Environment {
		if report.IsUncompiled(f) {
			report.Environment[i] = NotTested(f, set)
		}
	}
	if err != nil {
		report.Environment = append(report.Environment, results.Failure{Output: fmt.Sprintf("%s: %v", set, err)})
	}
	if r.cases != nil {
		report.Keep(r.cases)
	}
	for i := range report.Cells {
		set.name(&report.Cells[i])
		set.verify(&report.Cells[i])
		if cell := &report.Cells[i]; cell.IsOrdinary() && cell.Fails() {
			cell.Replay = r.replayOf(cell)
		}
		if report.Cells[i].Crashed() {
			if err := r.keepCrash(&report.Cells[i]); err != nil {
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

func (r moduleRun) announce() {
	s, set := r.Suite, r.set
	what := "all tests"
	if r.cases != nil {
		what = fmt.Sprintf("%d cases", len(r.cases))
		if len(r.cases) == 1 {
			what = r.cases[0].Case
		}
	}
	action := "building and running"
	if r.purpose == toBuild {
		action = "building"
	}
	if slices.Contains(s.Flags, raceFlag) {
		what += " and the race detector"
	}
	progress.Phase(s.Stderr, "%s the tests with %s", action, set)
	progress.Detail(s.Stderr, "%s %s with %s", action, what, set)
}

func (r moduleRun) test(ctx context.Context) (*results.Report, error) {
	s := r.Suite
	set := r.set
	module := r.Suite.Module()
	selected, done, err := s.cache.selection(ctx, module, set.modules(), r.purpose == toBuild)
	if err != nil {
		return nil, err
	}
	defer done()
	temp, removeTemp, err := module.BuildDir(ctx)
	if err != nil {
		return nil, err
	}
	defer removeTemp()
	clients, modfile, removeOverlay, err := module.ForPrograms(ctx, selected, set.modules())
	if err != nil {
		return nil, err
	}
	defer removeOverlay()
	env := slices.Concat(module.OwnVendor(), s.Env, clients, temp, set.Settings(), set.sourceSettings())
	env = append(env, labeledTracebacks(), raceOptions, evidence.InstalledSetting+"="+strconv.FormatBool(s.installed))
	env = append(env, r.compilerSettings(ctx)...)
	args := append([]string{"test", "-json", "-count=1", "-vet=off"}, packageLimit(gocmd.Flags(), r.budgets())...)
	args = slices.Concat(args, modfile, r.binaryFlags())
	if r.Artifacts != "" {
		dir, err := filepath.Abs(r.Artifacts)
		if err != nil {
			return nil, fmt.Errorf("find the directory of the artifacts: %w", err)
		}
		if err := os.MkdirAll(dir, 0o755); err != nil {
			return nil, fmt.Errorf("make the directory of the artifacts: %w", err)
		}
		args = append(args, "-artifacts", "-outputdir", dir)
	}
	out := results.Collector{Finished: set.namingBuiltOn(r.Finished), Ordinary: r.ordinaryNames(), Exists: r.existingTests()}
	if slices.Contains(s.Flags, "-v") {
		out.Echo = func(line string) { _, _ = fmt.Fprintln(s.Stderr, escape.Terminal(line)) }
	}
	test := func(packages, flags []string, spent time.Duration, crashed ...string) (bool, error) {
		failed, err := goTest(ctx, module.Runner, slices.Concat(args, packages, r.caseFlags, verbose(flags)),
			slices.Concat(env, r.sweep.settings(r.cases, spent), r.episodeSettings(spent, crashed)), &out, s.Grace)
		if err == nil && ctx.Err() == nil {
			out.End()
		}
		return failed, err
	}
	began := time.Now()
	out.Begin()
	failed, err := test(s.Packages, s.Flags, 0)
	// An ordinary test that crashes must not keep the other tests from being listed.
	resumes := r.purpose == toRun || r.purpose == toList && s.hasOrdinary
	if err == nil && resumes && !slices.Contains(s.Flags, "-failfast") {
		err = r.rerunCrashed(ctx, &out, func(pkg, skip string) error {
			spent := time.Since(began) - out.BuildTime()
			_, err := test([]string{pkg}, withFlags(s.Flags, "-skip="+skip), spent, out.CrashedSchedules(pkg)...)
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

// perCompiler is the memory that a compiler may take if it rarely collects garbage, in bytes.
const perCompiler = 2 << 30

// compilerSettings returns the variables that make the compilers faster at the cost of memory. Test binaries inherit
// them, so only runs that list or build the cases get them.
func (r moduleRun) compilerSettings(ctx context.Context) []string {
	if r.purpose == toRun || os.Getenv("GOGC") != "" {
		return nil
	}
	if cpus, memory := auto.Capacity(ctx, auto.Process); memory < uint64(cpus)*perCompiler {
		return nil
	}
	return []string{"GOGC=400"}
}

package main

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"time"

	"al.essio.dev/pkg/shellescape"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate/changes"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/repo"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/selection"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/workspace"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// versionFlags holds --client and --broker.
type versionFlags struct{ clients, brokers []string }

type run struct {
	options
	versionFlags
	dependencies []string
	parallel     int
	shard        string
	tryUpgrades  bool
	// at is the git revision of the service's code, or empty for the working tree.
	at string
	// trials is set by the commands sweep and explore.
	trials trials
}

func newRun() *cobra.Command {
	var r run
	c := &cobra.Command{
		Use:   "run [flags] [-- go test flags]",
		Short: "run cases and print a verdict table",
		Example: `  faultgate run -case leader-killed
  faultgate run -case 'self-heal$' -client github.com/apache/pulsar-client-go=v0.18.0,v0.21.0
  faultgate run -own -at v1.4.0
  faultgate run -own -case 'broker-killed$' -try-upgrades`,
		Args: noArguments,
		RunE: r.run,
	}
	r.addFlags(c)
	c.Flags().StringVar(&r.at, "at", "",
		"with --own: run today's tests against the service's code and client versions of this git revision")
	c.Flags().StringVar(&r.shard, "shard", "", "the shard as plan prints it, such as 1/4, so that merge notices a missing shard")
	return c
}

func (r *run) addFlags(c *cobra.Command) {
	r.add(c)
	r.addVersions(c)
	r.addFiles(c)
	c.Flags().StringArrayVar(&r.dependencies, "dependency", nil,
		"build with this version of a module that a client imports: MODULE=VERSION")
	c.Flags().IntVar(&r.parallel, "parallel", 0,
		"how many combinations of versions to run concurrently; the default depends on CPUs and memory")
	c.Flags().BoolVar(&r.tryUpgrades, evidence.TryUpgradesFlag, false,
		"find out whether the recommended version of the client or of the broker ends the failure of one case")
}

func (v *versionFlags) addVersions(c *cobra.Command) {
	f := c.Flags()
	f.StringArrayVar(&v.clients, "client", nil, "run with this client: MODULE=VERSION[,VERSION...], once for each module; "+
		"a version may also be a commit, FORK@VERSION or ./DIRECTORY")
	f.StringArrayVar(&v.brokers, "broker", nil,
		"run on this broker: pulsar, kafka or rocketmq=VERSION[,VERSION...]; a version may also be an image")
}

// run takes the steps that the commands run, sweep and explore share.
func (r *run) run(c *cobra.Command, goTestFlags []string) error {
	began := time.Now().Add(-ownBuildTime())
	sets, err := r.validate(c, goTestFlags)
	if err != nil {
		return err
	}

	b, err := r.build(c, goTestFlags, sets)
	defer b.close()
	if err != nil {
		return err
	}

	chosen, err := r.selectCases(c, b)
	if err != nil {
		return err
	}
	preparation := time.Since(began)

	report, err := r.runCases(c, chosen)
	if err != nil {
		return err
	}
	report.BuildMS += preparation.Milliseconds()

	return r.report(c, chosen.runner, report, began)
}

// validate checks the flags that only run has, and returns the combinations of versions that they name.
func (r *run) validate(c *cobra.Command, goTestFlags []string) ([]suite.Set, error) {
	if c.Flags().Changed("parallel") && r.parallel < 1 {
		return nil, fmt.Errorf("--parallel %d: it must be at least 1", r.parallel)
	}
	if r.shard != "" {
		if _, _, err := results.ParseShard(r.shard); err != nil {
			return nil, fmt.Errorf("--shard: %w", err)
		}
	}
	sets, err := suite.Sets(r.clients, r.brokers)
	if err != nil {
		return nil, err
	}
	for i := range sets {
		sets[i].Dependencies, err = suite.ParseDependencies(r.dependencies)
		if err != nil {
			return nil, err
		}
	}
	if r.tryUpgrades {
		if err := r.checkExperiment(sets, goTestFlags); err != nil {
			return nil, err
		}
	}
	if r.picksCases() {
		if err := rejectRunFlag(goTestFlags, "--case, --client or --broker, which select the tests themselves"); err != nil {
			return nil, err
		}
	}
	if r.at != "" && !r.own {
		return nil, errors.New("--at needs --own: brokerfault's cases do not run your code")
	}
	return sets, nil
}

// picksCases reports whether the command or its flags ask for only some of the cases.
func (r *run) picksCases() bool {
	namesVersions := len(r.clients) > 0 || len(r.brokers) > 0
	return namesVersions || r.pattern != "" || r.tryUpgrades || r.trials.areWanted()
}

// runBuild says from which source, and with which versions, the tests of a run are built.
type runBuild struct {
	suite   suite.Suite
	sets    []suite.Set
	shipped changes.ShippedClients
	// search builds the listing so that the first run can reuse its binaries.
	search   suite.Search
	cleanups []func()
}

// close ends the downloads and removes the temporary files.
func (b runBuild) close() {
	for _, cleanup := range slices.Backward(b.cleanups) {
		cleanup()
	}
}

// build sets up the build of the tests, which go test compiles when they are listed or run. The caller closes the result,
// also after an error.
func (r *run) build(c *cobra.Command, goTestFlags []string, sets []suite.Set) (b runBuild, err error) {
	b.sets = sets
	b.search.SkipsUncompiled = true
	b.suite, err = r.suite(c, goTestFlags)
	if err != nil {
		return b, err
	}
	if r.own && !r.tryUpgrades && !r.trials.areWanted() {
		b.suite = b.suite.WithOrdinaryTests()
	}
	if r.at != "" {
		former, err := changes.AtRevision(c.Context(), b.suite, b.sets, r.at)
		if err != nil {
			return b, unresolved(c, fmt.Errorf("--at: %w", err))
		}
		b.suite = former.Suite
		b.sets = former.Sets
		b.cleanups = append(b.cleanups, former.Remove)
	}
	b.shipped, err = r.query(c, b.suite).ShippedClients(c.Context(), b.sets[0])
	if err != nil {
		return b, exitFor(c, err)
	}
	if b.suite.Builtin() {
		stopFetching := fetchMeanwhile(c.Context(), b.suite, b.sets[0])
		b.cleanups = append(b.cleanups, stopFetching)
	}
	if b.suite.Builtin() || r.tryUpgrades {
		cached, remove, err := b.suite.WithBuildCacheFor(b.sets)
		if err != nil {
			return b, exitEnvironment(c, err)
		}
		b.suite = cached
		b.search.Clients = b.sets[0].Clients
		b.cleanups = append(b.cleanups, remove)
	}
	return b, nil
}

// runSelection is what a run tests.
type runSelection struct {
	runner suite.Runner
	sets   []suite.Set
	// cases is nil if all tests run without being listed.
	cases results.Catalogue
}

// selectCases lists the cases if the run depends on them, and adds the service's versions of their clients to the sets.
func (r *run) selectCases(c *cobra.Command, b runBuild) (runSelection, error) {
	runner := r.trials.configured(suite.Runner{Suite: b.suite, Options: r.runOptions(c)})
	if !r.picksCases() && len(b.shipped) == 0 && !b.suite.NeedsListing() {
		return runSelection{runner: runner, sets: b.sets}, nil
	}
	query := r.trials.narrowed(r.query(c, b.suite))
	query.Search = b.search
	found, err := query.Select(c.Context(), b.sets[0], b.shipped)
	if err != nil {
		return runSelection{}, orUncompiled(c, found.Listing, exitFor(c, err))
	}
	sets := seq.Map(b.sets, func(set suite.Set) suite.Set { return selection.WithService(set, b.shipped, found.Cases) })
	if len(b.shipped) > 0 {
		selection.NoteOtherVersions(b.suite.Stderr, sets[0], b.shipped, found.Cases)
	}
	runner.Listing = found.Listing
	if slices.ContainsFunc(b.suite.Flags, isRunFlag) {
		runner = runner.WithSomeOfCases(found.Cases)
	} else {
		runner = runner.WithCases(found.Cases)
	}
	return runSelection{runner: runner, sets: sets, cases: found.Cases}, nil
}

// runCases runs each combination of versions, or the experiment of --try-upgrades.
func (r *run) runCases(c *cobra.Command, chosen runSelection) (*results.Report, error) {
	if !r.tryUpgrades {
		report := chosen.runner.Grid(c.Context(), chosen.sets, r.parallel)
		report.CompareReleases()
		return report, nil
	}
	if err := r.checkCaseOfExperiment(chosen.cases); err != nil {
		return nil, err
	}
	return r.runExperiment(c, chosen.runner, chosen.sets[0], chosen.cases[0])
}

// report completes the report of a runner, prints it, and returns the exit code.
func (r *run) report(c *cobra.Command, runner suite.Runner, report *results.Report, began time.Time) error {
	s := runner.Suite
	for _, f := range runner.Listing.Uncompiled {
		report.Environment = append(report.Environment, suite.NotTested(f, suite.Set{Clients: s.Pinned}))
	}
	if err := report.Refused(); err != nil {
		return err
	}
	n, err := r.trials.exitCode(c, report)
	if err != nil {
		return err
	}
	if n != results.ExitOK { // The other version of a dependency may be the cause.
		for _, exception := range s.Module().Shipped.Exceptions() {
			tell(c, "%s", exception)
		}
	}
	report.Shard = r.shard
	report.Origins = []results.Origin{originOf(c, s.Flags, began, repo.Revision(s.Dir))}
	return r.print(c, printableReport(report), n)
}

// onlyOutput lists the flags that do not affect which tests run.
var onlyOutput = []string{"json", "markdown", "html", "junit", "artifacts", "parallel", "verbose"}

// decisiveSettings returns the environment variables that affect a result, as shell assignments.
func decisiveSettings() (words []string) {
	for _, name := range []string{"BACKEND", "PULSAR", "KAFKA", "ROCKETMQ", "PROFILE", "SCALE"} {
		if value := os.Getenv("BROKERFAULT_" + name); value != "" {
			words = append(words, "BROKERFAULT_"+name+"="+shellescape.Quote(value))
		}
	}
	return words
}

// originOf returns a report's origin, including a command that repeats the run.
func originOf(c *cobra.Command, goTestFlags []string, began time.Time, revision string) results.Origin {
	words := append([]string{c.Name()}, givenFlags(c, func(name string) bool { return !slices.Contains(onlyOutput, name) })...)
	if len(goTestFlags) > 0 {
		words = append(append(words, "--"), goTestFlags...)
	}
	command := fromRepositoryTop(decisiveSettings(), words)
	return results.Origin{
		Started: began.UTC().Truncate(time.Second), Command: command, Revision: revision,
		TookMS:  time.Since(began).Milliseconds(),
		Machine: fmt.Sprintf("%s/%s, %d CPUs", runtime.GOOS, runtime.GOARCH, runtime.NumCPU()),
	}
}

// fromRepositoryTop returns a shell command that runs faultgate in the current directory, from the top of the repository.
func fromRepositoryTop(assignments, args []string) string {
	before := ""
	start := "faultgate"
	dir := repo.Below()
	here, _ := workspace.Root(".") // Without a module, Load fails.
	if m, err := pins.Load(here); err == nil && m.Tool() != "" {
		start = m.GoTool(dir)
	} else if dir != "" {
		before = "cd " + shellescape.Quote(dir) + " && "
	}
	return before + strings.Join(append(assignments, start, shellescape.QuoteCommand(args)), " ")
}

// givenFlags returns the flags that the user set, with their values. keep selects them by name.
func givenFlags(c *cobra.Command, keep func(name string) bool) (words []string) {
	c.Flags().Visit(func(f *pflag.Flag) {
		if !keep(f.Name) || f.Value.String() == "false" {
			return
		}
		for _, v := range valuesOf(f) {
			words = append(words, "-"+f.Name)
			if f.Value.Type() != "bool" {
				words = append(words, v)
			}
		}
	})
	return words
}

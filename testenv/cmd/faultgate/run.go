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

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/changes"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/repo"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/selection"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/workspace"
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
	// sweep selects the trials of sweep, or the schedules of explore.
	sweep suite.Sweep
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

func (r *run) run(c *cobra.Command, goTestFlags []string) error {
	began := time.Now().Add(-ownBuildTime())
	if c.Flags().Changed("parallel") && r.parallel < 1 {
		return fmt.Errorf("--parallel %d: it must be at least 1", r.parallel)
	}
	if r.shard != "" {
		if _, _, err := results.ParseShard(r.shard); err != nil {
			return fmt.Errorf("--shard: %w", err)
		}
	}
	sets, err := suite.Sets(r.clients, r.brokers)
	if err != nil {
		return err
	}
	for i := range sets {
		if sets[i].Dependencies, err = suite.ParseDependencies(r.dependencies); err != nil {
			return err
		}
	}
	if r.tryUpgrades {
		if err := r.checkExperiment(sets, goTestFlags); err != nil {
			return err
		}
	}
	picks := r.tryUpgrades || r.kind != selection.Cases || r.pattern != "" || len(r.clients) > 0 || len(r.brokers) > 0
	if picks {
		if err := rejectRunFlag(goTestFlags, "--case, --client or --broker, which select the tests themselves"); err != nil {
			return err
		}
	}
	if r.at != "" && !r.own {
		return errors.New("--at needs --own: brokerfault's cases do not run your code")
	}
	r.mode.SkipsUncompiled = true
	r.mode.SuitesOnly = r.kind != selection.Cases
	s, err := r.suite(c, goTestFlags)
	if err != nil {
		return err
	}
	if r.at != "" {
		remove, err := changes.MoveToRevision(c.Context(), s, sets, r.at)
		if err != nil {
			return unresolved(c, fmt.Errorf("--at: %w", err))
		}
		defer remove()
	}
	s = s.Sweeping(r.sweep)
	query := r.query(c, s)
	shipped, err := query.ShippedClients(c.Context(), sets[0])
	if err != nil {
		return exitFor(c, err)
	}
	if s.Builtin() {
		defer fetchMeanwhile(c.Context(), s, sets[0])()
	}
	if s.Builtin() || r.tryUpgrades {
		remove, err := s.KeepBuildsOf(sets)
		if err != nil {
			return exitEnvironment(c, err)
		}
		defer remove()
	}
	var cases results.Catalogue
	if picks || len(shipped) > 0 || s.NeedsListing() {
		if cases, err = query.Select(c.Context(), sets[0], shipped); err != nil {
			return orUnlisted(c, s, exitFor(c, err))
		}
		for i := range sets {
			sets[i] = selection.WithService(sets[i], shipped, cases)
		}
		if len(shipped) > 0 {
			selection.NoteOtherVersions(s.Stderr, sets[0], shipped, cases)
		}
		if slices.ContainsFunc(goTestFlags, isRunFlag) {
			s = s.Among(cases)
		} else {
			s = s.Only(cases)
		}
	}
	prepared := time.Since(began)
	report, err := r.runCases(c, s, sets, cases)
	if err != nil {
		return err
	}
	for _, f := range s.Unlisted() {
		report.Environment = append(report.Environment, suite.NotTested(f, suite.Set{Clients: s.Pinned}))
	}
	report.BuildMS += prepared.Milliseconds()
	if err := report.Refused(); err != nil {
		return err
	}
	if len(r.sweep.Trials) > 0 && report.Rejection() != "" {
		return fmt.Errorf("--trial: %s", report.Rejection())
	}
	report.Shard = r.shard
	report.Origins = []results.Origin{originOf(c, goTestFlags, began, repo.Revision(s.Dir))}
	all := ofReport(report)
	runsTrials := r.kind == selection.Sweeps || len(r.sweep.Trials) > 0
	if runsTrials && report.ExitCode() == results.ExitOK && !report.TrialsRan() {
		complain(c.ErrOrStderr(), errors.New("no selected trial reached its fault, so nothing was tested"))
		return r.print(c, all, results.ExitNothingRan)
	}
	return r.print(c, all, report.ExitCode())
}

// runCases runs each combination of versions, or the experiment of --try-upgrades. cases is nil if the tests were not
// listed.
func (r *run) runCases(c *cobra.Command, s *suite.Suite, sets []suite.Set, cases results.Catalogue) (*results.Report, error) {
	if !r.tryUpgrades {
		report := s.Grid(c.Context(), sets, r.parallel)
		report.CompareReleases()
		return report, nil
	}
	if err := r.checkCaseOfExperiment(cases); err != nil {
		return nil, err
	}
	return r.runExperiment(c, s, sets[0], cases[0])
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

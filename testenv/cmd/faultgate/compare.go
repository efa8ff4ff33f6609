package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/audit/ignore"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate/changes"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate/comparison"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate/upgrade"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/buildlist"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/escape"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/htmlreport"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/junitxml"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/render"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/selection"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/workspace"
	"github.com/brokerfault/brokerfault/testenv/internal/support/settings"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

type compare struct {
	options
	base, head  string
	brokers     []string
	baseBrokers []string
	ignored     []string
	parallel    int
	reuse       bool
	quick       bool
	failFast    bool
	strict      bool
	within      time.Duration
	episodes    suite.Episodes
}

// These list and run the tests of a comparison. Tests of the selection and of the decision replace them.
var (
	listHead      = selection.Query.Matching
	listBase      = suite.Suite.ListIn
	runComparison = (*comparison.Plan).Run
)

func newCompare() *cobra.Command {
	var p compare
	c := &cobra.Command{
		Use:   "compare [--base go.mod] [--base-broker kafka=V --broker kafka=V] [flags] [-- go test flags]",
		Short: "test an upgrade of clients or brokers, and allow or block",
		Example: `  faultgate compare -within 5m -base origin/main
  faultgate compare -within 5m -base-broker kafka=3.9.2 -broker kafka=4.0.0`,
		Long: "compare reads the client versions from two go.mod files or two git revisions, and from their go.work if they\n" +
			"have one. For each client whose version differs, it runs the cases on both sides, and reports what changed.\n" +
			"Forks, commits and directories are compared like releases.\n" +
			"With --own it runs every test of the module, unless only documents have changed; each side builds its own code.\n" +
			"With --base-broker it compares two versions or images of a broker, and rolls a cluster from one to the other.\n" +
			"It also runs the sweep and random episodes of each changed client. Cases, trials and schedules whose\n" +
			"results differ are repeated on both sides, and a regression is printed as soon as it is confirmed.\n" +
			"An upgrade that adds a reproduced bug is blocked too, also with --own; the result prints the flag that accepts it.\n" +
			"Other differences are listed as changes. With --within it runs the most valuable tests that fit that time.\n" +
			"It exits with 0 to allow, 1 to block, and 3 if a changed client or broker, or a case, has no verdict.",
		Args: noArguments,
		RunE: p.run,
	}
	p.add(c)
	p.addFiles(c)
	f := c.Flags()
	f.StringVar(&p.base, "base", "", "the go.mod, or the git revision, before the change; for a branch, its merge base")
	f.StringArrayVar(&p.brokers, "broker", nil, "your broker's version: pulsar, kafka or rocketmq=VERSION; a version may also be an image")
	f.StringArrayVar(&p.baseBrokers, "base-broker", nil,
		"your broker's version or image before the change, if --broker is an upgrade; --base is then optional")
	f.IntVar(&p.parallel, "parallel", 0, "2 runs the sides concurrently, 1 in sequence; the default depends on CPUs and memory")
	f.BoolVar(&p.reuse, "reuse", false, "reuse the base's verdicts from an earlier run with the same versions, cases and settings")
	f.BoolVar(&p.quick, "quick", false,
		"run on the base only the cases that fail on the head or are known to fail there; fixes and slowdowns are not reported")
	f.BoolVar(&p.failFast, "fail-fast", false, "stop at the first confirmed regression")
	f.BoolVar(&p.strict, "strict", false, "also block on changes, and on failures that were seen once")
	f.DurationVar(&p.within, "within", 0, "decide within this time, such as 5m, counted after builds and downloads; implies --quick")
	addEpisodeFlags(c, &p.episodes,
		"how long each changed client runs random episodes on the head; the base may take three times as long to replay them; 0 runs none")
	f.StringSliceVar(&p.ignored, "ignore", nil,
		"accept known bugs by ID or need; leave MODULE@VERSION, or all of MODULE, untested; with --own, give up the named case")
	f.StringVar(&p.head, "head", "go.mod", "the go.mod, or the git revision, after the change")
	return c
}

func (p *compare) run(c *cobra.Command, goTestFlags []string) error {
	if p.base == "" && len(p.baseBrokers) == 0 {
		return errors.New(
			"--base is needed: the go.mod, or the git revision, before the change; or --base-broker for an upgrade of the broker")
	}
	if err := rejectRunFlag(goTestFlags, "compare, which selects the tests itself"); err != nil {
		return err
	}
	if p.quick && p.reuse {
		return errors.New("--reuse cannot be used with --quick, which runs a case on the base only if it fails on the head")
	}
	if c.Flags().Changed("parallel") && p.parallel < 1 {
		return fmt.Errorf("--parallel %d: it must be at least 1", p.parallel)
	}
	if err := completeEpisodes(c, &p.episodes); err != nil {
		return err
	}
	if err := p.checkWithin(c); err != nil {
		return err
	}
	upgrades, shared, err := upgrade.Parse(p.baseBrokers, p.brokers)
	if err != nil {
		return err
	}
	if p.base == "" && len(upgrades) == 0 {
		return errors.New("--base-broker and --broker name the same versions, and there is no --base: nothing changes")
	}
	p.inputs = []string{p.base, p.head}
	s, err := p.suite(c, goTestFlags)
	if err != nil {
		return err
	}
	if p.own {
		s = s.WithOrdinaryTests()
	}
	if p.within > 0 {
		s.Grace = limitGrace
	}
	s = s.WithEnv(suite.Set{Brokers: shared}.Settings()...).WithEnv(evidence.KeepGoing + "=1")
	s, remove, err := s.WithBuildCache(p.within > 0)
	if err != nil {
		return exitEnvironment(c, err)
	}
	defer remove()
	runs := p.runOptions(c)
	runs.Episodes = &p.episodes
	var at about
	sc := &changes.Scope{
		Suite: s, Options: runs, Brokers: upgrades, SameBrokers: shared, Own: p.own, OwnCode: p.own && p.base != "",
		Quick: p.quick, FailFast: p.failFast, Within: p.within, Pattern: p.named,
		Known: gate.Known{Ignored: ignore.New(p.ignored...)},
		List: func(s suite.Suite, search suite.Search, preferred []string) (results.Catalogue, suite.Listing, error) {
			query := p.query(c, s)
			query.Search = search
			query.Search.SkipsUncompiled = true
			found, err := listHead(query, c.Context(), preferred...)
			return found.Cases, found.Listing, err
		},
		ListBase: listBase,
		Announce: func(k gate.Known) { _, _ = fmt.Fprint(s.Stderr, render.KnownText(k)) },
		Note:     func(text string) { at.note(c, text) },
	}
	err = p.judge(c, sc, &at)
	return p.refused(c, sc, at, err)
}

// limitGrace is how long tests get to exit once the time limit has passed. It is short because the brokers still have
// to stop afterwards, and both steps together may take only 15 s.
const limitGrace = 5 * time.Second

// checkWithin validates --within, and uses it as the episode budget unless one is given.
func (p *compare) checkWithin(c *cobra.Command) error {
	switch {
	case !c.Flags().Changed("within"):
	case p.within < time.Second || p.within > 24*time.Hour:
		return fmt.Errorf("--within %v: want a duration from 1s to 24h, such as 5m", p.within)
	case p.reuse:
		return errors.New("--reuse cannot be used with --within, which runs only some of the cases on the base")
	case !c.Flags().Changed("budget") && os.Getenv("BROKERFAULT_EXPLORE_BUDGET") == "":
		p.episodes.Budget = p.within
	}
	return nil
}

func (p *compare) open(c *cobra.Command, sc *changes.Scope, at *about) (err error) {
	if p.base == "" {
		return p.openHead(c, sc, at)
	}
	if sc.Base, sc.Head, err = buildlist.Open(c.Context(), p.base, p.head); err != nil {
		return err
	}
	*at = about{BaseCommit: sc.Base.Commit, BaseBranch: sc.Base.Branch, BaseDirectory: sc.Base.Moved, HeadCommit: sc.Head.Commit}
	_, _ = fmt.Fprint(c.ErrOrStderr(), at.text())
	if sc.Base.IsNew {
		at.note(c, "the module is new, so its cases run on the head only")
	}
	if sc.Base.SameFile(sc.Head) {
		at.note(c, "--base and --head are the same file")
	}
	return nil
}

// openHead opens the module of --head as both base and head, when only the brokers change. An operator may have no
// module at all.
func (p *compare) openHead(c *cobra.Command, sc *changes.Scope, at *about) (err error) {
	if _, err := os.Stat(p.head); errors.Is(err, fs.ErrNotExist) && !c.Flags().Changed("head") {
		root, err := workspace.Root(".")
		if root == "" && !p.own {
			return err
		}
		p.head = filepath.Join(root, p.head)
	}
	if sc.Head, err = buildlist.OpenOne(c.Context(), p.head); err != nil {
		return fmt.Errorf("--head: %w", err)
	}
	sc.Base = sc.Head
	at.HeadCommit = sc.Head.Commit
	return nil
}

// judge compares the two sides and writes the result. It fills in sc and at, which [compare.refused] needs after an
// error.
func (p *compare) judge(c *cobra.Command, sc *changes.Scope, at *about) error {
	if err := p.open(c, sc, at); err != nil {
		return unresolved(c, err)
	}
	if err := fetchUpgrades(c, sc.Suite, sc.Brokers); err != nil {
		return err
	}
	sc.Suite = sc.Suite.WithEnv(sc.Brokers.Settings()...)
	defer sc.Base.Close()
	defer sc.Head.Close()
	if err := sc.Find(c.Context()); err != nil {
		return unresolved(c, err)
	}
	if sc.IsBlocked() {
		return p.printComparison(c, *at, &gate.Comparison{
			Base: p.base, Head: p.head, Changes: []gate.Change{}, Other: []results.Failure{}, Stopped: true,
			Subject: sc.Subject(), Known: sc.Known, Strict: p.strict,
		}, results.NewReport())
	}
	if sc.IsEmpty() {
		if err := sc.CompileError(); err != nil { // Those tests may be about a client that has changed.
			return exitEnvironment(c, err)
		}
		return p.unchanged(c, sc, *at)
	}
	plan, err := sc.Plan(c.Context())
	if err != nil {
		return exitEnvironment(c, err)
	}
	if sc.HasSameVersions() {
		plan.GoTest = plan.GoTest.WithEnv(evidence.SameVersions + "=1")
	}
	if p.episodes.Budget == 0 {
		plan.Cases = slices.DeleteFunc(slices.Clone(plan.Cases), results.Entry.IsExploration)
		plan.Added = slices.DeleteFunc(slices.Clone(plan.Added), results.Entry.IsExploration)
	} else if len(plan.Cases.Explorations())+len(plan.Added.Explorations()) > 0 {
		at.note(c, fmt.Sprint("episodes use --seed ", p.episodes.Seed))
	}
	if p.within > 0 {
		if err := fetchDefaultBrokers(c, plan.GoTest.Suite, slices.Concat(plan.Cases, plan.Added)); err != nil {
			return err
		}
	}
	plan.Policy = gate.Policy{Subject: sc.Subject(), Known: sc.Known, Untested: sc.Untested, Strict: p.strict, Own: p.own}
	for _, given := range p.brokers {
		name, _, _ := strings.Cut(given, "=")
		plan.Policy.NamedBrokers = append(plan.Policy.NamedBrokers, name)
	}
	result, both, err := p.runPlan(c.Context(), plan)
	if err != nil {
		return err
	}
	for _, exception := range sc.Suite.Module().Shipped.Exceptions() {
		at.note(c, exception)
	}
	return p.printComparison(c, *at, result, both)
}

func (p *compare) printComparison(c *cobra.Command, at about, result *gate.Comparison, both *results.Report) error {
	return p.print(c, ofComparison(result, both, at), result.ExitCode())
}

// ofComparison returns a comparison in every output format. The report named both has the runs of base and head.
func ofComparison(result *gate.Comparison, both *results.Report, at about) printable {
	return printable{
		result: compared{result.Decision(), result, at}, text: render.ComparisonText(result),
		junit:    func(w io.Writer) error { return junitxml.WriteComparison(w, result, at.Notes...) },
		markdown: func() string { return render.ComparisonMarkdown(result) + at.markdown() },
		page: &htmlreport.Page{
			Title: result.Title(), Code: result.ExitCode(), Lead: at.lead(result.Closing()), Comparison: result, Report: both,
		},
	}
}

// unchanged reports a change that touches no broker client or, with --own, only documents.
func (p *compare) unchanged(c *cobra.Command, sc *changes.Scope, at about) error {
	same, err := sc.Unchanged()
	nothing := "allow: both have the same versions of the clients under test: " + same.String()
	switch {
	case sc.ComparesFiles():
		nothing = "allow: nothing but documents has changed"
	case err != nil:
		return exitNothing(c, fmt.Errorf("nothing to compare: %s and %s have %w", p.base, p.head, err))
	case same.IsZero():
		nothing = "allow: --ignore names every client that changed"
	}
	base := cmp.Or(same.Label(), p.base)
	head := cmp.Or(same.Label(), p.head)
	none := &gate.Comparison{Base: base, Head: head, Changes: []gate.Change{}, Other: []results.Failure{}, Known: sc.Known}
	all := ofComparison(none, results.NewReport(), at)
	all.result = compared{"allow", none, at}
	all.text = render.IgnoredText(sc.Known.Ignored) + nothing + "\n"
	all.markdown = func() string {
		return "### " + escape.Markdown(nothing) + "\n" + render.IgnoredMarkdown(sc.Known.Ignored) + at.markdown()
	}
	lead := strings.Join(append([]string{"no case had to run"}, render.IgnoredLines(sc.Known.Ignored)...), "; ")
	all.page = &htmlreport.Page{Title: nothing, Lead: at.lead(lead), Report: results.NewReport()}
	return p.print(c, all, results.ExitOK)
}

func (p *compare) runPlan(ctx context.Context, plan *comparison.Plan) (*gate.Comparison, *results.Report, error) {
	plan.Parallel = p.parallel
	plan.InCore = p.isRequired
	plan.Base.Name = cmp.Or(plan.Base.Label(), p.base)
	plan.Head.Name = cmp.Or(plan.Head.Label(), p.head)
	plan.Confirmed = func(ch gate.Change) {
		_, _ = fmt.Fprint(plan.Stderr, render.ConfirmedText(ch))
	}
	if p.reuse {
		in, err := settings.FromEnvironment()
		if err != nil {
			return nil, nil, err
		}
		plan.Base.Cache = filepath.Join(in.Cache, "verdicts")
	}
	return runComparison(plan, ctx)
}

// isRequired reports whether a time-limited decision requires a case. A user's ordinary tests are required, and
// so are their cases, each of which reproduces an incident.
func (p *compare) isRequired(e results.Entry) bool {
	return comparison.IsCore(e.Case) || p.own && e.ClaimID == ""
}

// refused writes the requested reports after a comparison has failed, and returns the error.
func (p *compare) refused(c *cobra.Command, sc *changes.Scope, at about, err error) error {
	reason := err
	switch printed, wasPrinted := errors.AsType[explained](err); {
	case wasPrinted:
		reason = printed.reason
	case err == nil || errors.As(err, new(exit)): // the result was written
		return err
	}
	none := &gate.Comparison{
		Base: cmp.Or(p.base, p.head), Head: p.head, Changes: []gate.Change{}, Other: []results.Failure{{Output: reason.Error()}},
	}
	none.Untested = sc.Untested(nil)
	none.Known = sc.Known
	none.Strict = p.strict
	if none.Blocks() { // A retraction or a known bug needs no test.
		none.Subject = sc.Subject()
		return p.printComparison(c, at, none, results.NewReport())
	}
	all := ofComparison(none, results.NewReport(), at)
	all.text = ""
	all.page.Comparison = nil
	all.page.Lead = at.lead(reason.Error() + "; " + none.Closing())
	if failure := p.write(c, all); failure != nil {
		complain(c.ErrOrStderr(), failure)
	}
	return err
}

// compared is the JSON output of compare.
type compared struct {
	// Decision is "allow", "block" or "undecided".
	Decision string `json:"decision"`
	*gate.Comparison
	about
}

// about holds the commits that were compared, and notes for the reader of the result.
type about struct {
	// BaseCommit and HeadCommit are the commits from which compare read the versions. A side that is a file has none.
	BaseCommit string `json:"base_commit,omitempty"`
	// BaseBranch is the branch whose merge base is BaseCommit, if --base names a branch.
	BaseBranch string `json:"base_branch,omitempty"`
	// BaseDirectory is where BaseCommit has the module, if the change moved it.
	BaseDirectory string `json:"base_directory,omitempty"`
	HeadCommit    string `json:"head_commit,omitempty"`
	// Notes are remarks on the decision, such as which clients were not compared.
	Notes []string `json:"notes,omitempty"`
}

// note prints a remark, and adds it to every format of the result.
func (a *about) note(c *cobra.Command, text string) {
	tell(c, "%s", text)
	a.Notes = append(a.Notes, text)
}

func (a about) text() string {
	text := ""
	if a.BaseCommit != "" {
		text = "the base is commit " + a.BaseCommit
		if a.BaseBranch != "" {
			text += ", at which the change left " + a.BaseBranch
		}
		if a.BaseDirectory != "" {
			text += "; the module is in " + a.BaseDirectory + " there"
		}
		text += "\n"
	}
	if a.HeadCommit != "" {
		text += "the head is commit " + a.HeadCommit + "\n"
	}
	return text
}

func (a about) markdown() string {
	text := ""
	for line := range strings.Lines(a.text() + strings.Join(a.Notes, "\n")) {
		text += "\n" + escape.Markdown(strings.TrimSpace(line)) + "\n"
	}
	return text
}

// lead returns the opening of the HTML page: a summary and the notes.
func (a about) lead(summary string) string {
	return strings.Join(append([]string{summary}, a.Notes...), "; ")
}

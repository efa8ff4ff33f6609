// Package export writes a bug as a folder for an upstream issue: a test, its go.mod and the text of the issue.
//
// The test takes the first available form: a standalone test that was written for the finding and needs only a broker;
// a replay of the bug's schedule through the client's API; or the case that showed the bug.
package export

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/mod/modfile"
	"golang.org/x/mod/module"
	"golang.org/x/mod/semver"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/audit/bugs"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/escape"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/schedule"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/sweep"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/gocmd"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/findings"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/panicking"
)

// Module is the path of brokerfault's module.
const Module = "github.com/brokerfault/brokerfault"

// Form says how a folder's test reproduces the bug.
type Form string

// The forms, the smallest first.
const (
	Standalone Form = "standalone"
	Program    Form = "schedule"
	Case       Form = "case"
)

// Folder holds a bug's test and issue text before they are written. Its texts are Markdown.
type Folder struct {
	Form Form
	// Name is the default name of its directory.
	Name string

	finding            *findings.Finding // nil for a failure that is not listed
	title, fault       string
	expected, observed string
	// rate says how often a measured run has failed, or is empty.
	rate string
	// stack is plain text that shows where the client panics or loops, or empty.
	stack string
	// failure is a sentence about how the test fails with the bug.
	failure string
	// client is the module and version to build with. Its version is empty if a broker's bug needs no client.
	client module.Version
	// broker is "Kafka", "Pulsar" or "RocketMQ".
	broker, brokerVersion string
	// shownBy is the case that the test runs if Form is Case.
	shownBy findings.Case
	// rare means that a single run of a Program may pass.
	rare bool
	// source is the text of bug_test.go.
	source string
}

const (
	caseFailure = "With the bug, `TestBug` fails and prints what the client did."
	loopFailure = "Nothing can stop the loop, so brokerfault ends the test with a panic that shows the loop's stack."
)

// OfFinding returns the folder of a known bug, for the newest version that reproduces it.
func OfFinding(f *findings.Finding) (*Folder, error) {
	if !f.Reproduced() {
		return nil, fmt.Errorf("%s was not reproduced, so it has no test; it is reported at %s", f.ID(), f.Reports[0])
	}
	c, at := bugs.Reproduction(f)
	folder := &Folder{
		Name: directoryName(f.ID()), finding: f, title: f.Title, broker: f.Product().Broker,
		expected: expectation(f, c), observed: f.Description, failure: caseFailure,
	}
	if err := folder.useCase(c, at); err != nil {
		return nil, err
	}
	if at.Sometimes || bugs.CaseArguments(c.Name, "", "", at)[0] == sweep.Explore {
		folder.failure += " It runs the case several times, because one run may pass."
	}
	if found, err := folder.useStandalone(); found || err != nil {
		folder.client.Version = f.LastTested()
		return folder, err
	}
	if f.Episode == nil || f.Episode.Schedule == "" {
		return folder, nil
	}
	checks := f.Episode.Checks()
	if err := folder.useProgram(f.Episode.Schedule, checks); err != nil || folder.Form != Program {
		return folder, err
	}
	folder.client.Version = slices.MaxFunc(f.Episode.Fails, results.ByVersion)
	folder.brokerVersion = f.Episode.Broker
	folder.stack = f.Episode.Stack
	folder.rate = f.Episode.Rate
	folder.rare = f.Episode.Rare
	folder.expected = cmp.Or(expectation(f, findings.Case{}), folder.expected)
	folder.failure = caseFailure
	switch {
	case len(checks) > 0:
		folder.failure = "With the bug, `TestBug` fails and names the check `" + strings.Join(seq.Set(checks), "` or `") + "`."
		folder.failure += " It replays the schedule many times, and prints how many replays have failed."
	case strings.Contains(f.Episode.Failures[0].Cause, panicking.BusyLoop):
		folder.failure = loopFailure
	}
	if folder.rare {
		folder.failure += " It is a rare race, so the command repeats the test up to ten times."
	}
	return folder, nil
}

// expectation returns what a correct client does: the claim of the case, or else the rule of the check that fails.
func expectation(f *findings.Finding, c findings.Case) string {
	if c.Claim != "" {
		return sentence(c.Claim)
	}
	var checks []string
	if f.Episode != nil {
		if f.Episode.Expected != "" {
			return f.Episode.Expected
		}
		checks = f.Episode.Checks()
	}
	if f.Seen != nil && f.Seen.Check != "" && (f.Seen.Case == c.Name || len(checks) == 0) {
		checks = []string{f.Seen.Check}
	}
	if len(checks) == 0 {
		return ""
	}
	first, _ := check.Find(checks[0]) // Tests of the findings check the IDs.
	return sentence(first.Text)
}

func sentence(claim string) string {
	first, size := utf8.DecodeRuneInString(claim)
	return escape.Markdown(string(unicode.ToUpper(first)) + claim[size:] + ".")
}

// OfFailure returns the folder of a failure in a report. It names the finding that explains the failure, if one does.
func OfFailure(db findings.Database, f Failure) (*Folder, error) {
	p := db.Client(f.Client)
	if p == nil || !strings.HasPrefix(f.Package, Module+"/") {
		return nil, fmt.Errorf("%s is a test of your own code, which a maintainer cannot run; "+
			"if the library fails without it, export that failure", f.Case)
	}
	if module.Check(f.Client, f.ClientVersion) != nil {
		return nil, fmt.Errorf("%s ran with %q, which is not a release that a maintainer can download", f.Case, f.ClientVersion)
	}
	first := evidence.FailedCheck{Reason: f.Reason}
	if len(f.FailedChecks) > 0 {
		first = f.FailedChecks[0]
	}
	folder := &Folder{
		Name: directoryName(f.ShortName()), finding: explaining(p, f), broker: p.Broker,
		title:    escape.Markdown(p.Name + " fails " + f.ShortName()),
		fault:    escape.Markdown(first.Fault),
		expected: escape.Markdown(cmp.Or(first.Expected, first.Claim, f.Claim)),
		observed: escape.Markdown(cmp.Or(first.Observed, first.Reason, f.Reason)),
		failure:  caseFailure,
		rate:     fmt.Sprintf("It failed in %d of %d runs.", f.Failed, f.Runs),
	}
	folder.describeLoop(f)
	at := results.Combination{Client: f.ClientVersion, Broker: f.BrokerVersion, Sometimes: f.Failed < f.Runs}
	if err := folder.useCase(findings.Case{Name: f.Case, Package: f.Package, Client: f.Client}, at); err != nil {
		return nil, err
	}
	if known := folder.finding; known != nil {
		folder.title = known.Title
		folder.observed = known.Description
		folder.expected = cmp.Or(known.Episode.Expected, folder.expected)
		if found, err := folder.useStandalone(); found || err != nil {
			return folder, err
		}
	}
	if !schedule.IsNamed(f.Trial()) {
		return folder, nil
	}
	return folder, folder.useProgram(f.Trial(), []string{first.Check})
}

var (
	loopingFunction = regexp.MustCompile(panicking.BusyLoop + ` (\S+)`)
	// profileFrame matches a frame of a goroutine profile, with its function, file name and line.
	profileFrame = regexp.MustCompile(`(?m)^\s*#\s+0x\w+\s+(\S+)\+0x\w+\s+\S*/(\S+:\d+)$`)
)

// describeLoop describes the client's busy loop, if there is one, in place of the panic with which brokerfault ended
// it.
func (f *Folder) describeLoop(failure Failure) {
	loop := loopingFunction.FindStringSubmatch(failure.Reason)
	if loop == nil {
		return
	}
	f.expected = "The client's goroutines make progress or wait."
	f.failure = loopFailure
	f.observed = "A goroutine of the client loops in " + escape.Markdown(loop[1]) + " and keeps a CPU busy."
	for _, frame := range profileFrame.FindAllStringSubmatch(failure.Output, -1) {
		f.stack += frame[1] + "\n\t" + frame[2] + "\n"
	}
}

// explaining returns the known bug that explains a failed episode, or nil.
func explaining(p *findings.Product, f Failure) *findings.Finding {
	return seq.Find(p.Findings, func(known *findings.Finding) bool {
		explains := func(failed evidence.FailedCheck) bool { return known.Episode.Explains(failed, f.Trial()) }
		affected := known.Episode != nil && known.Affects(f.ClientVersion).Known()
		return affected && schedule.IsNamed(f.Trial()) && slices.ContainsFunc(f.FailedChecks, explains)
	})
}

func (f *Folder) useStandalone() (found bool, err error) {
	tests, err := standaloneTests()
	i := slices.IndexFunc(tests, func(t Test) bool { return t.Finding == f.finding.ID() })
	if i < 0 {
		return false, err
	}
	t := tests[i]
	f.Form = Standalone
	f.source = t.source
	f.brokerVersion = t.Broker
	f.expected = t.Expected
	f.rate = t.Rate
	f.failure = "With the bug, `TestBug` fails with `" + t.Observed + "`."
	return true, nil
}

func (f *Folder) useProgram(text string, checks []string) error {
	plan, err := schedule.Parse(text)
	if err != nil {
		return err
	}
	source, err := program(f.client.Path, plan, checks)
	if source != "" {
		f.Form = Program
		f.source = source
	}
	return err
}

// directoryName returns a name without separators, or characters that a shell interprets.
func directoryName(id string) string {
	return strings.Trim(schedule.Word(id), "-")
}

// Origin is the copy of brokerfault that a folder uses.
type Origin struct {
	// Dir is its source directory.
	Dir string
	// Version is the published version, or empty for a clone.
	Version string
}

// mayRaise reports whether brokerfault may require a newer version of a client, which Go would then select.
func (o Origin) mayRaise(client module.Version) bool {
	text, err := os.ReadFile(filepath.Join(o.Dir, "go.mod"))
	if err != nil {
		return true
	}
	gomod, err := modfile.ParseLax("go.mod", text, nil)
	return err != nil || slices.ContainsFunc(gomod.Require, func(r *modfile.Require) bool {
		return r.Mod.Path == client.Path && semver.Compare(r.Mod.Version, client.Version) > 0
	})
}

// Write creates a directory with the folder's files. It fails if dir exists.
func (f *Folder) Write(dir string, origin Origin) error {
	files := map[string]string{"go.mod": f.goMod(origin), "README.md": f.issue(origin), "bug_test.go": f.source}
	if err := os.Mkdir(dir, 0o755); err != nil {
		return err
	}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			return errors.Join(err, os.RemoveAll(dir))
		}
	}
	return nil
}

func (f *Folder) goMod(origin Origin) string {
	if f.Form == Standalone {
		return fmt.Sprintf("module bug\n\ngo 1.24\n\nrequire %s %s\n", f.client.Path, f.client.Version)
	}
	text := fmt.Sprintf("module bug\n\ngo %s\n\nrequire %s %s\n", gocmd.OldestGo, Module, cmp.Or(origin.Version, "v0.0.0"))
	if origin.Version == "" {
		text += fmt.Sprintf("\nreplace %s => %s\n", Module, modfile.AutoQuote(origin.Dir))
	}
	if f.Form == Case {
		text += "\ntool " + Module + "/testenv/cmd/faultgate\n"
	}
	if f.client.Version == "" {
		return text
	}
	text += fmt.Sprintf("\nrequire %s %s\n", f.client.Path, f.client.Version)
	if origin.mayRaise(f.client) {
		text += fmt.Sprintf("\n// brokerfault requires a newer version.\nreplace %[1]s => %[1]s %[2]s\n", f.client.Path, f.client.Version)
	}
	return text
}

// Package export writes a bug as a folder for an upstream issue: a test, its go.mod and the text of the issue.
//
// The test is the first of these that exists: one that was written for the finding and needs only a broker; one
// that replays the bug's schedule with the client's own calls; or the case that has shown the bug.
package export

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/mod/modfile"
	"golang.org/x/mod/module"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/escape"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/findings"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/check"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/schedule"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

// Module is the path of brokerfault's module.
const Module = "github.com/brokerfault/brokerfault"

// Form is the kind of a folder's test.
type Form string

// The forms, the smallest first.
const (
	Standalone Form = "standalone"
	Program    Form = "schedule"
	Case       Form = "case"
)

// Folder is a bug that is ready to be written. Its texts are Markdown.
type Folder struct {
	Form Form
	// Name is the usual name of its directory.
	Name string

	finding                  *findings.Finding // nil for a failure that is not listed
	title, description       string
	versions                 string
	expected, observed, rate string
	// client is the module and version to build with, and broker has the name of a product.
	client                module.Version
	broker, brokerVersion string
	// rare says that one run of a Program may pass.
	rare bool
	// source is the text of bug_test.go.
	source string
}

// OfFinding returns the folder of a known bug, with the newest version that has shown it.
func OfFinding(f *findings.Finding) (*Folder, error) {
	if !f.Reproduced() {
		return nil, fmt.Errorf("%s was not reproduced, so it has no test; it is reported at %s", f.ID(), f.Reports[0])
	}
	p := f.Product()
	folder := &Folder{
		Form: Case, Name: directoryName(f.ID()), finding: f, title: f.Title, description: f.Description,
		versions: strings.TrimSpace(p.Module + " " + f.Fails()), expected: "`TestBug` passes.",
		observed: "It fails, and prints the claim, the fault and what has happened.", rate: "It is listed to fail in every run.",
		client: module.Version{Path: p.Module, Version: f.LastTested()}, broker: p.Broker, source: caseSource(f.Command()),
	}
	if strings.Contains(f.Command(), "-count=") || strings.Contains(f.Command(), " explore ") {
		folder.rate = "It fails in some runs, so the test makes several."
	}
	if found, err := folder.useStandalone(); found || err != nil {
		return folder, err
	}
	if f.Episode == nil || f.Episode.Schedule == "" {
		return folder, nil
	}
	var checks []string
	for _, failure := range f.Episode.Failures {
		checks = append(checks, failure.Checks...)
	}
	folder.client.Version, folder.brokerVersion = slices.MaxFunc(f.Episode.Fails, results.ByVersion), f.Episode.Broker
	if err := folder.useProgram(f.Episode.Schedule, checks); err != nil || folder.Form != Program {
		return folder, err
	}
	folder.versions = folder.describeVersions()
	folder.expected, folder.observed = "The process keeps running.", "`TestBug` crashes."
	if len(checks) > 0 {
		first, _ := check.Find(checks[0]) // Loading has checked the ID.
		folder.expected = escape.Markdown(first.Text)
		folder.observed = "`TestBug` fails, and names the check `" + strings.Join(slices.Compact(slices.Sorted(slices.Values(checks))), "` or `") + "`."
	}
	folder.rate = "It depends on timing, so the test makes up to 240 attempts, and prints how many have failed."
	if f.Episode.Rare {
		folder.rare, folder.rate = true, "It is a rare race, so the command repeats the test up to ten times."
	}
	return folder, nil
}

// OfFailure returns the folder of a failure in a report. It names the finding that explains the failure, if one does.
func OfFailure(db findings.Database, f Failure) (*Folder, error) {
	p := db.Client(f.Client)
	if p == nil || !strings.HasPrefix(f.Package, Module+"/") {
		return nil, fmt.Errorf("%s is a test of your own code, which a maintainer cannot run; "+
			"if the library fails without it, export that failure", f.Case)
	}
	if module.Check(f.Client, f.ClientVersion) != nil {
		return nil, fmt.Errorf("%s ran with %q, which is no release that a maintainer can download", f.Case, f.ClientVersion)
	}
	at := results.Combination{Client: f.ClientVersion, Broker: f.BrokerVersion, Sometimes: f.Failed < f.Runs}
	first := evidence.FailedCheck{Reason: f.Reason}
	if len(f.FailedChecks) > 0 {
		first = f.FailedChecks[0]
	}
	folder := &Folder{
		Form: Case, Name: directoryName(f.ShortName()), finding: explaining(p, f),
		title:    escape.Markdown(p.Name + " fails " + f.ShortName()),
		expected: escape.Markdown(cmp.Or(first.Expected, first.Claim, f.Claim)),
		observed: escape.Markdown(cmp.Or(first.Observed, first.Reason, f.Reason)),
		rate:     fmt.Sprintf("It failed in %d of %d runs.", f.Failed, f.Runs),
		client:   module.Version{Path: f.Client, Version: f.ClientVersion}, broker: p.Broker, brokerVersion: f.BrokerVersion,
		source: caseSource(findings.CaseCommand(f.Case, f.Client, p.BrokerName(), at)),
	}
	folder.versions = folder.describeVersions()
	if first.Fault != "" {
		folder.description = "The fault: " + escape.Markdown(first.Fault)
	}
	if known := folder.finding; known != nil {
		folder.title, folder.description = known.Title, known.Description
		if found, err := folder.useStandalone(); found || err != nil {
			return folder, err
		}
	}
	if !schedule.IsNamed(f.Trial()) {
		return folder, nil
	}
	folder.rate = "It depends on timing. Each run makes up to 240 attempts, and says how many have failed."
	return folder, folder.useProgram(f.Trial(), []string{first.Check})
}

// explaining returns the finding of an episode's failure, or nil.
func explaining(p *findings.Product, f Failure) *findings.Finding {
	for _, known := range p.Findings {
		explains := func(failed evidence.FailedCheck) bool { return known.Episode.Explains(failed, f.Trial()) }
		affected := known.Episode != nil && known.Affects(f.ClientVersion).Known()
		if affected && schedule.IsNamed(f.Trial()) && slices.ContainsFunc(f.FailedChecks, explains) {
			return known
		}
	}
	return nil
}

func (f *Folder) useStandalone() (found bool, err error) {
	tests, err := standaloneTests()
	i := slices.IndexFunc(tests, func(t Test) bool { return t.Finding == f.finding.ID() })
	if i < 0 {
		return false, err
	}
	t := tests[i]
	f.Form, f.source, f.brokerVersion = Standalone, t.source, t.Broker
	f.versions, f.expected, f.rate = f.describeVersions(), t.Expected, t.Rate
	f.observed = "`TestBug` fails with `" + t.Observed + "`."
	return true, nil
}

func (f *Folder) useProgram(text string, checks []string) error {
	plan, err := schedule.Parse(text)
	if err != nil {
		return err
	}
	source, err := program(f.client.Path, plan, checks)
	if source != "" {
		f.Form, f.source = Program, source
	}
	return err
}

// directoryName returns a name without separators, or characters that a shell interprets.
func directoryName(id string) string {
	return strings.Trim(schedule.Word(id), "-")
}

// Origin is the copy of brokerfault that a folder uses: a directory, or else a published version.
type Origin struct{ Dir, Version string }

// Write creates a directory with the folder's files. It replaces nothing.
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
	text := fmt.Sprintf("module bug\n\ngo 1.26\n\nrequire %s %s\n", Module, cmp.Or(origin.Version, "v0.0.0"))
	if origin.Dir != "" {
		text += fmt.Sprintf("\nreplace %s => %s\n", Module, modfile.AutoQuote(origin.Dir))
	}
	if f.Form == Program { // brokerfault may require a newer version.
		text += fmt.Sprintf("\nrequire %[1]s %[2]s\n\nreplace %[1]s => %[1]s %[2]s\n", f.client.Path, f.client.Version)
	}
	return text
}

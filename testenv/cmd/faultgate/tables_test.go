package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/clientgrid"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/docgen"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/findings"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/trackrecord"
	"github.com/brokerfault/brokerfault/testenv/internal/knownbugs"
)

// The command is a main package, so only its own test can render its help.
//go:generate go test -vet=off -run TestCommandTable|TestUpTables -update

var update = flag.Bool("update", false, "write the generated parts of README.md and docs")

// root is the repository's directory.
const root = "../../../"

func TestSettingsTable(t *testing.T) { sectionsUpToDate(t, docgen.SettingsSections()...) }

func TestErrorCodeTables(t *testing.T) { sectionsUpToDate(t, docgen.ErrorCodeSections()...) }

func TestCommandTable(t *testing.T) { sectionsUpToDate(t, docgen.CommandsSection(newRoot())) }

func TestExamplesOfTheDocuments(t *testing.T) {
	sections, err := docgen.ExampleSections(root)
	require.NoError(t, err)
	sectionsUpToDate(t, sections...)
}

func TestClientGridHasTheClaimsOfTheCode(t *testing.T) {
	record, err := clientgrid.Read(root)
	require.NoError(t, err)
	sectionsUpToDate(t, record.Section(catalogue(t)))
}

func sectionsUpToDate(t *testing.T, sections ...docgen.Section) {
	t.Helper()
	for _, s := range sections {
		upToDate(t, root+s.File, s.Begin, s.End, s.Content)
	}
}

func TestCaseTable(t *testing.T) {
	cases := catalogue(t)
	record, err := trackrecord.Read(root + "testenv/testdata/trackrecord.json")
	require.NoError(t, err)
	sectionsUpToDate(t, docgen.CasesSection("cases", cases, record), docgen.ClaimsSection(cases))
}

// catalogue has all cases of this repository.
func catalogue(t *testing.T) results.Catalogue {
	t.Helper()
	tier.Harness(t)
	cases, err := listed()
	require.NoError(t, err)
	return cases
}

// listed returns the cases, which it lists once for all tests.
var listed = sync.OnceValues(func() (cases results.Catalogue, err error) {
	var out, words bytes.Buffer
	if code := Main([]string{"list", "-json", "-packages", "github.com/brokerfault/brokerfault/..."}, &out, &words); code != 0 {
		return nil, errors.New(words.String())
	}
	return cases, json.Unmarshal(out.Bytes(), &cases)
})

// upToDate compares the text between two markers of a file with the expected text, or writes it
// with -update.
func upToDate(t *testing.T, file, begin, end, want string) {
	t.Helper()
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	updated, err := docgen.Splice(string(text), begin, end, want)
	require.NoError(t, err, file)
	got := string(text)
	if *update && got != updated {
		require.NoError(t, os.WriteFile(file, []byte(updated), 0o600))
		return
	}
	if got != updated {
		missing := slices.DeleteFunc(strings.SplitAfter(want, "\n"), func(line string) bool { return strings.Contains(got, line) })
		t.Errorf("%s is out of date; update it with: go test -tags harness ./testenv/cmd/faultgate -run '^%s$' -update\nit lacks:\n%s",
			strings.TrimPrefix(file, root), t.Name(), strings.Join(missing, ""))
	}
}

const regenerate = "out of date; run: go generate ./testenv/cmd/faultgate"

// The module testenv/clients has the same test for its cases, because listing them downloads its clients.
func TestEmbeddedRecordMatchesTheCases(t *testing.T) {
	recorded, err := findings.Recorded()
	require.NoError(t, err)
	recorded = slices.DeleteFunc(recorded, func(c findings.Case) bool { return strings.Contains(c.Package, "/testenv/clients/") })
	require.Equal(t, findings.Record(catalogue(t)), recorded, regenerate)
}

func TestFindingsPagesMatchTheEmbeddedData(t *testing.T) {
	db, err := findings.Load()
	require.NoError(t, err)
	upToDate(t, root+"docs/reference/findings.md", "<!-- findings:begin -->\n", "<!-- findings:end -->", docgen.FindingsIndex(db))
	for _, p := range db {
		page, err := os.ReadFile(root + "docs/" + p.Page())
		require.NoError(t, err, regenerate)
		assert.Equal(t, docgen.FindingsPage(p), string(page), regenerate)
	}
	var bugs []knownbugs.Finding
	text, err := os.ReadFile(root + "testenv/internal/knownbugs/findings.json")
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, &bugs))
	assert.Equal(t, docgen.KnownBugs(db), bugs, regenerate)
	pages, err := filepath.Glob(root + "docs/reference/findings/*")
	require.NoError(t, err)
	assert.Len(t, pages, len(db), "docs/reference/findings has a page that is not generated")
}

func TestFindingsAndTheManualAgreeOnTheOldestVersionThatCompiles(t *testing.T) {
	db, err := findings.Load()
	require.NoError(t, err)
	page, err := os.ReadFile(root + "docs/reference/running.md")
	require.NoError(t, err)
	for _, p := range db {
		if p.Module != "" {
			oldest, _, _ := strings.Cut(strings.TrimPrefix(p.Compiles, ">="), " ")
			assert.Regexp(t, `(?m)^\| `+p.Name+`[ ,].*\| `+oldest+` \|$`, string(page))
		}
	}
}

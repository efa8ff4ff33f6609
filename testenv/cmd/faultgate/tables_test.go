package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/clientgrid"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/docgen"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/trackrecord"
)

// The command is a main package, so only its own test can render its help.
//go:generate go test -vet=off -run TestCommandTable|TestUpTables -update

var update = flag.Bool("update", false, "write the generated parts of README.md and docs")

// root is the repository's directory.
const root = "../../../"

func TestSettingsTable(t *testing.T) { sectionsUpToDate(t, docgen.SettingsSections()...) }

func TestErrorCodeTables(t *testing.T) { sectionsUpToDate(t, docgen.ErrorCodeSections()...) }

func TestCommandTable(t *testing.T) { sectionsUpToDate(t, docgen.CommandsSection(newRoot())) }

func TestBenchmarkTable(t *testing.T) {
	sections, err := docgen.BenchmarkSections(root)
	require.NoError(t, err)
	sectionsUpToDate(t, sections...)
}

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

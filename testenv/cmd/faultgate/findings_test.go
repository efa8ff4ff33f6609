package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/docgen"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/findings"
	"github.com/brokerfault/brokerfault/testenv/internal/knownbugs/episodebugs"
	"github.com/brokerfault/brokerfault/testenv/internal/knownbugs/openbugs"
)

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
	var fixes []openbugs.Fix
	text, err := os.ReadFile(root + "testenv/internal/knownbugs/openbugs/fixed.json")
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, &fixes))
	assert.Equal(t, docgen.FixedBugs(db), fixes, regenerate)
	var recognizable []openbugs.Recognizable
	text, err = os.ReadFile(root + "testenv/internal/knownbugs/openbugs/recognizable.json")
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, &recognizable))
	assert.Equal(t, docgen.RecognizableBugs(db), recognizable, regenerate)
	for _, bug := range recognizable {
		_, err := regexp.Compile(bug.Signature)
		require.NoError(t, err, bug.Finding)
	}
	var bugs []episodebugs.Bug
	text, err = os.ReadFile(root + "testenv/internal/knownbugs/episodebugs/episodebugs.json")
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, &bugs))
	assert.Equal(t, docgen.EpisodeBugs(db), bugs, regenerate)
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

package main

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// manual has the pages that a new user reads. Everything else is for look-up.
var manual = []string{
	"README.md", "docs/running.md", "docs/writing-cases.md", "docs/conformance.md",
	"docs/service.md", "docs/existing-tests.md", "docs/upgrades.md", "docs/failures.md",
}

// word matches a word of prose or code, but not the borders of a table.
var word = regexp.MustCompile(`\S*[\p{L}\p{N}]\S*`)

func countWords(text string) int { return len(word.FindAllString(text, -1)) }

func TestManualHasAtMost8000Words(t *testing.T) {
	total, counts := 0, map[string]int{}
	for _, page := range manual {
		counts[page] = countWords(readPage(t, page))
		total += counts[page]
	}
	assert.LessOrEqual(t, total, 8000, "move a topic to docs/reference: %v", counts)
}

func TestOtherChaptersOnlyPointToTheReference(t *testing.T) {
	pages, err := filepath.Glob(root + "docs/*.md")
	require.NoError(t, err)
	for _, file := range pages {
		page := strings.TrimPrefix(file, root)
		if !slices.Contains(manual, page) && page != "docs/internals.md" && page != "docs/README.md" {
			assert.Less(t, countWords(readPage(t, page)), 60, "%s belongs in docs/reference", page)
		}
	}
}

// jargon has the terms that only the reference explains.
var jargon = regexp.MustCompile(`(?i)\b(sweeps?|trials?|episodes?|schedules?|adapters?|harness|cells?|cohorts?|extents?)\b`)

func TestManualAvoidsTheTermsOfTheReference(t *testing.T) {
	for _, page := range manual {
		prose := literal.ReplaceAllString(fenced.ReplaceAllString(readPage(t, page), ""), "")
		assert.Empty(t, jargon.FindAllString(prose, -1), page)
	}
}

func TestTablesInTheManualFit(t *testing.T) {
	for _, page := range manual {
		assertFits(t, strings.Join(regexp.MustCompile(`(?m)^[┌│].*$`).FindAllString(readPage(t, page), -1), "\n"))
	}
}

func TestIndexHasEachPageOfTheReference(t *testing.T) {
	pages, err := filepath.Glob(root + "docs/reference/*.md")
	require.NoError(t, err)
	index := readPage(t, "docs/reference/README.md")
	for _, file := range pages {
		name := filepath.Base(file)
		assert.True(t, name == "README.md" || strings.Contains(index, "]("+name+")"), "add %s to docs/reference/README.md", name)
	}
}

func TestIndexHasEachPageOfTheManual(t *testing.T) {
	index := readPage(t, "docs/README.md")
	for _, page := range manual {
		if name, inDocs := strings.CutPrefix(page, "docs/"); inDocs {
			assert.Contains(t, index, "]("+name+")")
		}
	}
}

package main

import (
	"encoding/csv"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/findings"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/seq"
)

func readPage(t *testing.T, page string) string {
	t.Helper()
	text, err := os.ReadFile(root + page)
	require.NoError(t, err)
	return string(text)
}

// readRows returns the rows of a table in testenv/testdata, by the headings of their columns.
func readRows(t *testing.T, name string) (rows []map[string]string) {
	t.Helper()
	r := csv.NewReader(strings.NewReader(readPage(t, "testenv/testdata/"+name)))
	r.Comma, r.Comment, r.LazyQuotes, r.FieldsPerRecord = '\t', '#', true, -1
	records, err := r.ReadAll()
	require.NoError(t, err)
	for _, record := range records[1:] {
		row := map[string]string{}
		for i, value := range record {
			row[records[0][i]] = value
		}
		rows = append(rows, row)
	}
	return rows
}

func where(rows []map[string]string, column string, values ...string) []map[string]string {
	return seq.Filter(rows, func(row map[string]string) bool { return slices.Contains(values, row[column]) })
}

func TestFiguresOfTheReadmeAreThoseOfTheData(t *testing.T) {
	db, err := findings.Load()
	require.NoError(t, err)
	var reproduced []*findings.Finding
	for _, p := range db {
		reproduced = append(reproduced, seq.Filter(p.Findings, (*findings.Finding).Reproduced)...)
	}
	open := seq.Count(reproduced, func(f *findings.Finding) bool { return f.Status() == "open" })
	clients := seq.Count(db, func(p *findings.Product) bool { return p.Module != "" })

	pairs := readRows(t, "regressions.tsv")
	harmless := where(pairs, "now", "clean")
	fixes := readRows(t, "reverted-fixes.tsv")
	fixes = where(fixes, "set", fixes[0]["set"]) // The newest set is first.

	readme := readPage(t, "README.md")
	_, section, _ := strings.Cut(readme, "## What it finds")
	section, _, _ = strings.Cut(section, "\n## ")
	want := []int{
		len(reproduced), clients, len(db) - clients, open,
		len(pairs) - len(harmless), len(where(pairs, "now", "shown")), len(where(harmless, "decision", "allow")),
		len(where(fixes, "outcome", "noticed by episodes", "noticed by the sweep")), len(fixes),
	}
	assert.Equal(t, fmt.Sprint(want), fmt.Sprint(regexp.MustCompile(`\b\d+\b`).FindAllString(section, -1)), section)
}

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

	fixes := readRows(t, "reverted-fixes.tsv")
	fixes = where(fixes, "set", fixes[0]["set"]) // The newest set is first.

	readme := readPage(t, "README.md")
	_, section, _ := strings.Cut(readme, "## What it finds")
	section, _, _ = strings.Cut(section, "\n## ")
	section = strings.Replace(section, gateFigures(t)[0], "", 1)
	want := []int{
		len(reproduced), clients, len(db) - clients, open,
		len(where(fixes, "outcome", "noticed by episodes", "noticed by the sweep")), len(fixes),
	}
	assert.Equal(t, fmt.Sprint(want), fmt.Sprint(regexp.MustCompile(`\b\d+\b`).FindAllString(section, -1)), section)
}

// gateFigures returns the sentences that state what the gate made of real upgrades. The first has the blind figure.
func gateFigures(t *testing.T) []string {
	t.Helper()
	pairs := readRows(t, "regressions.tsv")
	unseen, seen, clean := where(pairs, "set", "unseen"), where(pairs, "set", "seen", "tuned"), where(pairs, "set", "clean")
	count := func(rows []map[string]string, column, value string) int { return len(where(rows, column, value)) }
	tuned := func(rows []map[string]string) string {
		return fmt.Sprintf("it blocks %d, lists %d as a change, and misses %d.",
			count(rows, "after_tuning", "blocks"), count(rows, "after_tuning", "lists a change"), count(rows, "after_tuning", "missed"))
	}
	return []string{
		fmt.Sprintf("The gate was run with `-within 5m` on %d real regressions that were unknown when its tests were written. "+
			"It blocked %d of those upgrades, allowed %d, and could not decide %d. "+
			"It blocked %d for the regression itself, and listed %d more as a change.",
			len(unseen), count(unseen, "decision", "block"), count(unseen, "decision", "allow"), count(unseen, "decision", "undecided"),
			count(unseen, "first_try", "blocks"), count(unseen, "first_try", "lists a change")),
		fmt.Sprintf("Of %d other regressions, with which its tests were written or tuned, %s", len(seen), tuned(seen)),
		fmt.Sprintf("It allows %d of %d harmless upgrades.", count(clean, "after_tuning", "clean"), len(clean)),
	}
}

func TestFiguresOfTheGateAreThoseOfTheDataWithTheUnseenPairsFirst(t *testing.T) {
	figures := gateFigures(t)
	require.Contains(t, readPage(t, "README.md"), figures[0])
	rest := readPage(t, "docs/reference/benchmark.md")
	for _, sentence := range figures {
		var found bool
		_, rest, found = strings.Cut(rest, sentence)
		require.True(t, found, "the page lacks, or has too early: %s", sentence)
	}
}

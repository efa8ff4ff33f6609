package check

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

var update = flag.Bool("update", false, "rewrite docs/reference/checks.md")

const introduction = `<!-- Generated from testenv/internal/check by go test -update. Do not edit. -->

# Checks

Messages, reports and ` + "`Combination.Check`" + ` name a check by its ID.

In a claim, a limit counts from the client's latest progress, so a slow client passes. A limit that a claim's text states
replaces it, and counts from the fault or its end, for producer and consumer together. A client that is making steady progress
by then may finish. While the broker takes more than 100 ms to respond to the reference client, the clock runs
up to three times slower, except for checks that ` + "`KnownBad`" + ` lists.
No wait of a claim takes more than four minutes. A case gives its waits their own budgets.

` + "`faultgate judge`" + ` decides the checks marked *history* again from a saved history.

A check only *warns* if a correct client may be configured to violate it.
` + "`go test -v`" + ` and the reports show warnings, and ` + "`compare`" + ` treats a new one as a regression.

| ID | requires | limit | a violation | judged from |
| --- | --- | --- | --- | --- |
`

func TestReferencePageIsCurrent(t *testing.T) {
	var page strings.Builder
	page.WriteString(introduction)
	for _, c := range All() {
		require.NotEmpty(t, c.Doc, c.ID)
		limit := ""
		result := "fails"
		source := "observation"
		if c.Limit > 0 {
			limit = fmt.Sprintf("%.0f s", c.Limit.Seconds())
		}
		if c.Warns() {
			result = "warns"
		}
		if c.Rule != nil {
			source = "history"
		}
		fmt.Fprintf(&page, "| `%s` | %s | %s | %s | %s |\n", c.ID, c.Doc, limit, result, source)
	}
	const file = "../../../docs/reference/checks.md"
	if *update {
		require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o755))
		require.NoError(t, os.WriteFile(file, []byte(page.String()), 0o644))
	}
	current, err := os.ReadFile(file)
	require.NoError(t, err)
	if page.String() != string(current) {
		t.Error("docs/reference/checks.md is out of date; run: " +
			"go test ./testenv/internal/check -run TestReferencePageIsCurrent -update")
	}
}

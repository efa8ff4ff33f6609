package htmlreport

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

func TestWhatTheRunSaidIsShownAsText(t *testing.T) {
	r := fixture(t)
	text, elements := rendered(t, Page{Report: r, Title: hostile, Lead: hostile})
	// The text appears in the title, h1, lead, reason, known-bad note, a count's name and the failure.
	// For a cell with artifacts, it also appears in the timeline's chart and entries, and in a log.
	require.GreaterOrEqual(t, strings.Count(text, hostile), 10)
	for _, n := range elements {
		assert.NotContains(t, []string{"script", "img", "iframe", "object", "link", "base", "form"}, n.Data)
		for _, a := range n.Attr {
			assert.False(t, strings.HasPrefix(a.Key, "on") || a.Key == "src" || a.Key == "style", "<%s %s=%q>", n.Data, a.Key, a.Val)
			assert.NotContains(t, a.Val, "javascript:")
		}
	}
	assert.NotContains(t, style, "url(")
	assert.NotContains(t, style, "@import")
}

func TestPageTellsVerdictsTimelineEvidenceAndLogs(t *testing.T) {
	text, _ := rendered(t, Page{Report: fixture(t), Made: time.Date(2026, 1, 2, 3, 4, 0, 0, time.UTC)})
	for _, want := range []string{
		"2 January 2026, 03:04 UTC", "1 of 10 results failed", "✗ 1 failed", "≈ 1 fails as listed", "! 1 inconclusive", "✓ 6 recovered",
		"not recovered (client)", "recovered in 2.14 s of 30 s, 7% of the budget", "not recovered within 30 s",
		"the same producer sends again", // the claim
		"observation sends fail took 5.00 s of 5.00 s", "onerror=alert(2)> failed", "witness a fresh producer sends took 300 ms of 15 s",
		"A fault was active from 10 s to 15.1 s", "will retry 3", "The end of client.log reconnecting", "12:00 ERROR red",
		"cannot be read from here", "None were kept", "undefined: x", "duration: 17.6 s",
		// These are the times of one cell, then their sums over nine of the ten cells.
		"start: 5.20 s fault and observation: 0 ms recovery: 2.14 s clean-up: 800 ms",
		"several run at a time. build: 61.5 s download, images and class archives: 0 ms waiting for other starts: 0 ms start: 46.8 s fault and observation: 0 ms recovery: 19.3 s clean-up: 7.20 s",
	} {
		assert.Contains(t, text, want)
	}
	assert.NotContains(t, text, "\x1b")
	assert.Equal(t, 1+9, strings.Count(text, "Where the time went"), "a cell that does not say has none")
}

func TestPageShowsControlCharactersAsPictures(t *testing.T) {
	var page strings.Builder
	require.NoError(t, Write(&page, Page{Report: results.NewReport(), Title: "\x1b[31mred \u202eturned"}))
	require.Contains(t, page.String(), "␛[31mred \ufffdturned")
	require.NotContains(t, page.String(), "\x1b")
	require.NotContains(t, page.String(), "\u202e")
}

func TestPageOfAnEmptyReportSaysSo(t *testing.T) {
	text, _ := rendered(t, Page{Report: results.NewReport()})
	require.Contains(t, text, "No case ran")
}

func TestEveryLinkOnThePageLeadsSomewhere(t *testing.T) {
	_, elements := rendered(t, Page{Report: fixture(t)})
	var ids []string
	for _, n := range elements {
		if id := attribute(n, "id"); id != "" {
			require.NotContains(t, ids, id, "an id is there once")
			ids = append(ids, id)
		}
	}
	for _, n := range elements {
		if to, is := strings.CutPrefix(attribute(n, "href"), "#"); is {
			assert.Contains(t, ids, to)
		}
		for id := range strings.FieldsSeq(attribute(n, "aria-labelledby")) {
			assert.Contains(t, ids, id)
		}
		if n.Data == "svg" {
			assert.True(t, attribute(n, "aria-label") != "" || attribute(n, "aria-hidden") == "true", "a chart has words")
		}
	}
}

func TestHeadingsSkipNoLevel(t *testing.T) {
	_, elements := rendered(t, Page{Report: fixture(t)})
	before := 0
	for _, n := range elements {
		if level := slices.Index([]string{"h1", "h2", "h3", "h4", "h5", "h6"}, n.Data) + 1; level > 0 {
			assert.LessOrEqual(t, level, before+1, "%s after h%d", n.Data, before)
			before = level
		}
	}
}

func TestLinksToArtifactsAreRelativeToThePage(t *testing.T) {
	dir := keep(t, map[string]string{"a#b?c%2f d.log": "x\n", "e:f.log": "y\n"})
	r := results.NewReport()
	r.Cells = []results.Cell{{Case: "x/y", Verdict: "recovered", Result: "pass", Artifacts: dir}}
	_, elements := rendered(t, Page{Report: r, Dir: filepath.Dir(dir)})
	var links []string
	for _, n := range elements {
		if href := attribute(n, "href"); strings.HasSuffix(href, ".log") {
			links = append(links, href)
		}
	}
	base := filepath.Base(dir)
	require.Equal(t, []string{base + "/a%23b%3Fc%252f%20d.log", base + "/e:f.log"}, links)
}

func TestArtifactsThatCannotBeReadAreToldAndDoNotStopThePage(t *testing.T) {
	for name, tt := range map[string]struct {
		files map[string]string
		want  string
	}{
		"no JSON":        {map[string]string{"timeline.json": "{"}, "timeline.json cannot be read: unexpected end of JSON input"},
		"no entries":     {map[string]string{"timeline.json": "{}"}, "timeline.json has no entries"},
		"text alone":     {map[string]string{"timeline.txt": "started <b>\n"}, "started <b>"},
		"nothing":        {nil, "Artifacts"},
		"an empty log":   {map[string]string{"client.log": ""}, "client.log"},
		"no waits in it": {map[string]string{"timeline.json": `{"entries":[{"at_ms":0,"kind":"note","text":"one"}]}`}, "0.000s note one"},
		"odd times":      {map[string]string{"timeline.json": `{"entries":[{"at_ms":-5,"kind":"holds","text":"one","wait":{"name":"x","took_ms":9}},{"at_ms":0,"kind":"within","text":"two","wait":{"name":"x"}}]}`}, "healthy x failed"},
	} {
		t.Run(name, func(t *testing.T) {
			r := results.NewReport()
			r.Cells = []results.Cell{{Case: "x/y", Verdict: "recovered", Result: "pass", Artifacts: keep(t, tt.files)}}
			text, _ := rendered(t, Page{Report: r})
			require.Contains(t, text, tt.want)
		})
	}
}

func TestAFolderInPlaceOfALogIsLeftOut(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"client.log", "timeline.json"} {
		require.NoError(t, os.Mkdir(filepath.Join(dir, name), 0o755))
	}
	r := results.NewReport()
	r.Cells = []results.Cell{{Case: "x/y", Verdict: "recovered", Result: "pass", Artifacts: dir}}
	text, _ := rendered(t, Page{Report: r})
	require.NotContains(t, text, "client.log")
	require.Contains(t, text, "not a regular file")
}

func TestFailuresGetTheRoomForEvidenceFirst(t *testing.T) {
	r := fixture(t)
	passed, failed := cellOf(r.Cells[0], 1), cellOf(r.Cells[1], 2)
	addEvidence([]*cell{passed, failed}, ".", 1)
	require.True(t, passed.Artifacts.Omitted)
	require.NotEmpty(t, failed.Artifacts.Logs())
}

// BenchmarkReport writes a page of 2,000 results, each with a chart, a timeline and three logs of 300 KB.
func BenchmarkReport(b *testing.B) {
	seed, r := fixture(b).Cells, results.NewReport()
	log := strings.Repeat("2026-01-02 03:04:05,678 INFO [ReplicaFetcher replicaId=1, leaderId=2] Truncating partition orders-0 to offset 1234 (kafka.server.ReplicaFetcherThread)\n", 2000)
	for _, name := range []string{"1.log", "2.log", "3.log"} {
		require.NoError(b, os.WriteFile(filepath.Join(seed[0].Artifacts, name), []byte(log), 0o600))
	}
	for i := range 2000 {
		c := seed[i%2]
		c.Case += strconv.Itoa(i / 2)
		r.Cells = append(r.Cells, c)
	}
	for b.Loop() {
		require.NoError(b, Write(io.Discard, Page{Report: r}))
	}
}

func TestPageSaysWhatAPassLeftOut(t *testing.T) {
	r := results.NewReport()
	skipped := evidence.Omissions{{Check: "consumer/order", Reason: "it is <b>Shared</b>"}}
	r.Cells = []results.Cell{{Case: "orders", Verdict: evidence.Recovered, Omissions: skipped}}
	text, _ := rendered(t, Page{Report: r})
	assert.Contains(t, text, "orders: skipped consumer/order (it is <b>Shared</b>)")
}

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v4"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/controls"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/findings"
)

func TestEachOpenFindingCanBeRecordedWithoutChangingAnother(t *testing.T) {
	db, err := findings.Load()
	require.NoError(t, err)
	for _, p := range db {
		text, err := os.ReadFile("../../../../../internal/verdict/findings/reproduced/" + strings.ToLower(p.Name) + ".yaml")
		require.NoError(t, err)
		for _, f := range seq.Filter(p.Findings, func(f *findings.Finding) bool { return f.Reproduced() && f.Fixed == "" }) {
			for _, result := range []result{fixed, stillOpen, undecided} {
				o := outcome{finding: f, result: result}
				want := parse(t, string(text))
				want.Retested = append(want.Retested, "99.0.0")
				if p.Module != "" || result == fixed {
					want.Recommended = "99.0.0"
				}
				switch entry := seq.Find(want.Findings, func(other *findings.Finding) bool { return other.ID() == f.ID() }); result {
				case stillOpen:
					entry.LastSeen = "99.0.0"
				case fixed:
					entry.Fixed = "99.0.0"
					entry.UnreleasedFix = ""
					if f.Episode != nil && f.Episode.Schedule != "" {
						o.probes = []controls.Probe{{Episode: f.Episode}}
						entry.Episode.Passes = append(entry.Episode.Passes, "99.0.0")
					}
				}
				edited, err := release{p, "99.0.0"}.editFindings(string(text), []outcome{o})
				require.NoError(t, err)
				require.Equal(t, want, parse(t, edited), "%s: %s", f.ID(), result)
			}
		}
	}
}

func parse(t *testing.T, text string) *findings.Product {
	t.Helper()
	var db findings.Database
	require.NoError(t, yaml.Load([]byte(text), &db))
	return db[0]
}

func TestFixEndsOnlyTheEntriesOfItsCase(t *testing.T) {
	const before = `package p

var a = testenv.Case{
	Name: "p/a",
	KnownBad: []testenv.Combination{
		{Client: "v1.0.0", Versions: ">=v1.0.0 <v1.1.0"},
		{
			Client: "v1.1.0", Versions: ">=v1.1.0", Open: issue,
			Check: "sends",
		},
	},
}

var b = testenv.Case{
	Name:      "p/b",
	KnownBad:  []testenv.Combination{{Client: "v1.1.0", Open: issue}},
	KnownGood: []testenv.Combination{{Client: "v1.0.0"}},
}

var claims = map[string][]testenv.Combination{
	"restart": {{
		Client: "v1.1.0", Versions: ">=v0.9.0",
		Open:  issue,
		Check: "sends",
	}},
}

var ofAnotherClient = map[string][]testenv.Combination{"restart": {{Client: "v7.0.0", Versions: ">=v1.0.0", Open: issue}}}
`
	r := release{&findings.Product{Module: "m"}, "v1.2.0"}
	for name, edits := range map[string][]string{
		"p/a": {
			`">=v1.1.0", Open: issue,`, `">=v1.1.0 <v1.2.0",`,
			"\t\t},\n\t},\n", "\t\t},\n\t},\n\tKnownGood: []testenv.Combination{{Client: \"v1.2.0\"}},\n",
		},
		"p/b":         {`"v1.1.0", Open: issue}`, `"v1.1.0"}`, `{Client: "v1.0.0"}`, `{Client: "v1.0.0"}, {Client: "v1.2.0"}`},
		"p/restart/m": {"v0.9.0\",\n\t\tOpen:  issue,", "v0.9.0 <v1.2.0\","},
		"p/missing":   nil,
	} {
		root := t.TempDir()
		file := filepath.Join(root, "p_test.go")
		require.NoError(t, os.WriteFile(file, []byte(before), 0o644))
		e := results.Entry{Case: name, ClaimID: seq.When(name == "p/restart/m", "restart")}
		e.KnownBad = []results.Combination{{Client: "v1.1.0"}}
		assert.Equal(t, edits == nil, r.recordInCase(root, e) != nil, name)
		after, err := os.ReadFile(file)
		require.NoError(t, err)
		assert.Equal(t, strings.NewReplacer(edits...).Replace(before), string(after), name)
	}
}

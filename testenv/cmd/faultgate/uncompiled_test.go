package main

import (
	"encoding/json"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
)

const featurePackage = "example.com/pulsarcases/feature"

// Releases of the client with and without the constant Feature. The case cases/one fails with those that are named bad.
const (
	lacks, lacksToo, lacksAndIsBad = "v1.4.0", "v1.5.0", "v1.1.0"
	has, hasAndIsBad               = "v1.6.0", "v1.1.6"
)

// casesWithFeature is cases with a second package, which compiles only with some releases. Each release has a file VERSION.mod.
func casesWithFeature(t *testing.T) {
	t.Helper()
	cases(t)
	for _, version := range []string{lacks, lacksToo, lacksAndIsBad, has, hasAndIsBad} {
		source := "package client\n\nconst Version = \"" + version + "\"\n"
		if version == has || version == hasAndIsBad {
			source += "\nconst Feature = true\n"
		}
		if version != lacksAndIsBad {
			publish(t, clientModule, version, "", map[string]string{"client.go": source})
		}
		writeFiles(t, map[string]string{version + ".mod": "module x\n\ngo 1.26\n\nrequire " + clientModule + " " + version + "\n"})
	}
	writeFeature(t)
	listWith(t, has)
}

// writeFeature writes the second package, with replacements in its source.
func writeFeature(t *testing.T, oldNew ...string) {
	t.Helper()
	source := strings.ReplaceAll(healsAtTwo, "cases/one", "feature/two") + "\nvar _ = client.Feature\n"
	writeFiles(t, map[string]string{"feature/x_test.go": strings.NewReplacer(oldNew...).Replace(source)})
}

// listWith sets the release in the go.mod of the cases.
func listWith(t *testing.T, version string) {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "go", "get", clientModule+"@"+version).CombinedOutput()
	require.NoError(t, err, "%s", out)
}

func TestCompareNamesAPackageThatDoesNotCompileAndRunsTheOthers(t *testing.T) {
	casesWithFeature(t)
	const allow, block, undecided = results.ExitOK, results.ExitFailed, results.ExitEnvironment
	own, all, others := []string{"-own"}, []string{"cases/one", "feature/two"}, []string{"cases/one"}
	suite := []string{`t.Attr("case", `, `t.Attr("claim_id", "two"); t.Attr("case", `}
	listedFailure := []string{`client.Version < "v1.2.0"`, "true", `"symptom":"loss"`, `"symptom":"loss","listed":true`}
	openBug := slices.Concat(listedFailure, []string{`t.Fatal("dead")`, `t.Skip("open")`})
	for _, tt := range []struct {
		name, base, head, side string
		flags, edits           []string
		isUnlisted             bool
		code                   int
		ran                    []string
	}{
		{name: "neither side", base: lacks, head: lacksToo, side: "either side", code: allow, ran: others},
		{name: "neither side, quick", base: lacks, head: lacksToo, side: "either side", flags: []string{"-quick"}, code: allow,
			ran: others},
		{name: "neither side, and a regression", base: lacks, head: lacksAndIsBad, side: "either side", code: block, ran: others},
		{name: "neither side, own", base: lacks, head: lacksToo, side: "either side", flags: own, code: undecided, ran: others},
		{name: "neither side, a suite", base: lacks, head: lacksToo, side: "either side", edits: suite, code: undecided, ran: others},
		{name: "no other case", base: lacks, head: lacksToo, side: "either side", flags: []string{"-case", "two"}, code: undecided},
		{name: "head", base: has, head: lacks, side: "the head", code: undecided, ran: others},
		{name: "head, own", base: has, head: lacks, side: "the head", flags: own, code: undecided, ran: others},
		{name: "head, own, unlisted", base: has, head: lacks, side: "the head", flags: own, isUnlisted: true, code: undecided, ran: others},
		{name: "head, and a regression", base: has, head: lacksAndIsBad, side: "the head", flags: own, isUnlisted: true, code: block,
			ran: others},
		{name: "base", base: lacks, head: has, side: "the base", code: allow, ran: all},
		{name: "base, own", base: lacks, head: has, side: "the base", flags: own, code: allow, ran: all},
		{name: "base, a suite", base: lacks, head: has, side: "the base", edits: suite, code: undecided, ran: all},
		{name: "base, and a failure", base: lacksAndIsBad, head: hasAndIsBad, side: "the base", code: undecided, ran: all},
		{name: "base, and a listed failure", base: lacks, head: has, side: "the base", edits: listedFailure, code: undecided, ran: all},
		{name: "base, and an open bug", base: lacks, head: has, side: "the base", edits: openBug, code: allow, ran: all},
	} {
		for _, limit := range []string{"", "-within=10m"} {
			t.Run(tt.name+limit, func(t *testing.T) {
				writeFeature(t, tt.edits...)
				if tt.isUnlisted {
					listWith(t, tt.head)
					defer listWith(t, has)
				}
				files := "-markdown out.md -html out.html -junit out.xml " + limit
				result := decision(t, tt.code, slices.Concat(strings.Fields(files), tt.flags, sides(tt.base, tt.head))...)
				var ran []string
				for _, ch := range result.Changes {
					require.True(t, ch.Head.HasVerdict(), ch.Case)
					ran = append(ran, ch.Case)
				}
				assert.ElementsMatch(t, tt.ran, ran)
				require.Len(t, result.Uncompiled, 1)
				assert.Equal(t, featurePackage, result.Uncompiled[0].Package)
				for _, file := range []string{"out.md", "out.html", "out.xml"} {
					text, err := os.ReadFile(file)
					require.NoError(t, err)
					assert.Regexp(t, "not tested.*: "+featurePackage+": it does not compile on "+tt.side+": .*undefined: "+
						"client.Feature", string(text))
					if file == "out.xml" {
						assert.Equal(t, tt.code == allow, !strings.Contains(string(text), "<error") &&
							!strings.Contains(string(text), "<failure"))
					}
				}
			})
		}
	}
	t.Run("terminal", func(t *testing.T) {
		writeFeature(t)
		out, _ := says(t, allow, append([]string{"compare"}, sides(lacks, lacksToo)...)...)
		assert.Contains(t, out, "\nallow: 1 unchanged; not tested: "+featurePackage+"\n")
	})
}

func sides(base, head string) []string {
	return []string{"-base", base + ".mod", "-head", head + ".mod"}
}

func TestOwnTestsThatDoNotCompileNeverPass(t *testing.T) {
	casesWithFeature(t)
	git := repositoryIn(t, ".")
	listWith(t, lacks)
	require.Len(t, decision(t, results.ExitEnvironment, "-own", "-base", "main").Uncompiled, 1)
	for _, args := range [][]string{
		{"compare", "-own", "-base", "go.mod"}, {"compare", "-own", "-base", "main", "-case", "two"},
		{"compare", "-own", "-base", "main", "-packages", "./feature"}, {"run", "-own", "-case", "two"}, {"sweep", "-own"},
		{"list", "-own"}, {"controls", "-own"},
	} {
		_, words := says(t, results.ExitEnvironment, args...)
		assert.Contains(t, words, featurePackage+" does not compile", args)
	}

	git("commit", "-qam", "break the tests")
	writeFeature(t, "client.Feature", "0")
	repaired := decision(t, results.ExitOK, "-own", "-base", "main")
	assert.Len(t, repaired.Changes, 2)
	assert.Contains(t, repaired.Closing(), "not tested on the base: "+featurePackage)
}

func TestRunNamesAPackageThatDoesNotCompileAndRunsTheOthers(t *testing.T) {
	casesWithFeature(t)
	check := func(args ...string) {
		t.Helper()
		out, _ := says(t, results.ExitEnvironment, append([]string{"run", "-json"}, args...)...)
		var r results.Report
		require.NoError(t, json.Unmarshal([]byte(out), &r))
		assert.True(t, slices.ContainsFunc(r.Cells, func(c results.Cell) bool { return c.Case == "cases/one" && c.Holds() }), args)
		require.Len(t, r.Environment, 1, args)
		assert.Equal(t, featurePackage, r.Environment[0].Package)
		assert.Regexp(t, "(?s)^not tested: the package does not compile with .*undefined: client.Feature", r.Environment[0].Output)
	}
	check("-client", clientModule+"="+lacks)
	check("-own", "-client", clientModule+"="+has+","+lacks)
	listWith(t, lacks)
	check("-own")
	check("-own", "-case", "one")
}

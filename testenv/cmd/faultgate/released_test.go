package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/trackrecord"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/check"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/history"
	"github.com/brokerfault/brokerfault/testenv/internal/settings"
)

// releasedDir has the names and files of earlier releases. Add to it; never remove from it.
const releasedDir = "testdata/released/"

func releasedLines(t *testing.T, name string) []string {
	t.Helper()
	text, err := os.ReadFile(releasedDir + name)
	require.NoError(t, err)
	return strings.Split(strings.TrimSpace(string(text)), "\n")
}

func TestReleasedCommandsAndFlagsExist(t *testing.T) {
	var present []string
	for _, c := range newRoot().Commands() {
		present = append(present, c.Name())
		c.Flags().VisitAll(func(f *pflag.Flag) {
			value := ""
			if f.NoOptDefVal == "" {
				value = " VALUE"
			}
			present = append(present, c.Name()+" --"+f.Name+value, c.Name()+" -"+f.Shorthand+value)
		})
	}
	require.Subset(t, present, releasedLines(t, "flags.txt"))
}

func TestReleasedSettingsExist(t *testing.T) {
	var present []string
	for _, s := range settings.Table {
		present = append(present, s.Name)
	}
	require.Subset(t, present, releasedLines(t, "settings.txt"))
}

func TestReleasedInputsOfTheActionAndTheWorkflowExist(t *testing.T) {
	type callable struct {
		Inputs, Outputs, Secrets map[string]struct {
			Type     string
			Required bool
		}
	}
	type workflow struct {
		On struct {
			Call callable `yaml:"workflow_call"`
		}
	}
	var present []string
	for file, c := range map[string]callable{
		"action.yml": readYAML[callable](t, "action.yml"),
		"gate.yml":   readYAML[workflow](t, ".github/workflows/gate.yml").On.Call,
	} {
		for name, input := range c.Inputs {
			present = append(present, strings.TrimSpace(file+" input "+name+" "+input.Type))
			assert.False(t, input.Required, "existing callers of %s may lack %s", file, name)
		}
		for name := range c.Outputs {
			present = append(present, file+" output "+name)
		}
		for name := range c.Secrets {
			present = append(present, file+" secret "+name)
		}
	}
	require.Subset(t, present, releasedLines(t, "inputs.txt"))
}

func TestReleasedCaseNamesSelectACase(t *testing.T) {
	cases := catalogue(t)
	for _, name := range releasedLines(t, "cases.txt") {
		assert.NotEmpty(t, cases.Matching(regexp.MustCompile("^"+regexp.QuoteMeta(name)+"$")), name)
	}
}

// Users copy the texts of the suites' waits into Combination.Fails. The registry has most of them. Reaching the
// other waits takes a broker, so their texts must be string literals of their package.
func TestReleasedWaitTextsExist(t *testing.T) {
	var registered []string
	for _, c := range check.All() {
		registered = append(registered, strconv.Quote(c.Text))
	}
	texts := map[string][]string{"internal/engine/check": registered}
	for _, line := range releasedLines(t, "waits.txt") {
		pkg, literal, _ := strings.Cut(line, " ")
		if texts[pkg] == nil {
			texts[pkg] = slices.Concat(registered, stringLiterals(t, pkg), stringLiterals(t, "internal/engine/conformance"))
		}
		assert.True(t, slices.Contains(texts[pkg], literal), line)
	}
}

// stringLiterals returns the quoted string literals of a package under testenv, excluding its tests.
func stringLiterals(t *testing.T, pkg string) (literals []string) {
	t.Helper()
	files, err := filepath.Glob(root + "testenv/" + pkg + "/*.go")
	require.NoError(t, err)
	for _, file := range slices.DeleteFunc(files, func(file string) bool { return strings.HasSuffix(file, "_test.go") }) {
		parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.SkipObjectResolution)
		require.NoError(t, err)
		for node := range ast.Preorder(parsed) {
			if literal, is := node.(*ast.BasicLit); is && literal.Kind == token.STRING {
				literals = append(literals, literal.Value)
			}
		}
	}
	return literals
}

func TestReleasedReportsOpenWhole(t *testing.T) {
	releases, err := os.ReadDir(root + ".ci/released")
	require.NoError(t, err)
	for _, release := range releases {
		name := "run-" + release.Name() + ".json"
		report, err := results.Read(releasedDir + name)
		require.NoError(t, err)
		assertKeepsFile(t, name, report)
		for _, format := range []string{"-output", "-markdown"} {
			page, _ := says(t, results.ExitOK, "report", format, "-", releasedDir+name)
			for _, cell := range report.Cells {
				assert.True(t, strings.Contains(page, cell.Case) || cell.ClaimID != "" && strings.Contains(page, cell.ClaimID), "%s %s lacks %s", format, name, cell.Case)
			}
		}
	}
}

func TestReleasedControlsKeepTheirFieldsAndOutcomes(t *testing.T) {
	const name = "controls-c1e0bad6.json"
	var controls results.Controls
	require.NoError(t, json.Unmarshal([]byte(strings.Join(releasedLines(t, name), "\n")), &controls))
	assertKeepsFile(t, name, controls)
	for i, code := range []int{results.ExitOK, results.ExitOK, results.ExitFailed, results.ExitNothingRan} {
		assert.Equal(t, code, controls[i:i+1].ExitCode(), controls[i].Outcome)
	}
}

// An installed faultgate runs the control in tests that are built with another release.
func TestReleasedVariableOfTheControlIsKept(t *testing.T) {
	const value = `{"orders/killed":{"TestKilled":2}}`
	assert.Equal(t, "FAULTGATE_LOCK_OUT="+value, evidence.LockOutsOf(value).Variable())
}

func TestReleasedTrackRecordOpensWhole(t *testing.T) {
	const name = "trackrecord-a0cc592.json"
	record, err := trackrecord.Read(releasedDir + name)
	require.NoError(t, err)
	assertKeepsFile(t, name, record)
	for _, s := range record { // Unknown fields are written back too, so check that these were decoded.
		assert.NotContains(t, []string{s.Broker, s.BrokerVersion, s.Runtime, s.Symptom}, "", s.Case)
	}
}

func TestReleasedHistoryOpensWhole(t *testing.T) {
	const name = "history-23e3900.jsonl"
	stored := releasedLines(t, name)
	loaded, err := history.Load(strings.NewReader(strings.Join(stored, "\n")))
	require.NoError(t, err)
	var saved strings.Builder
	require.NoError(t, loaded.Save(&saved))
	written := strings.Split(strings.TrimSpace(saved.String()), "\n")
	require.Len(t, written, len(stored))
	for i := range stored {
		var want, got any
		require.NoError(t, json.Unmarshal([]byte(stored[i]), &want))
		require.NoError(t, json.Unmarshal([]byte(written[i]), &got))
		assertKeepsValue(t, fmt.Sprintf("%s:%d", name, i+1), want, got)
	}
	verdict, _ := says(t, results.ExitOK, "judge", releasedDir+name)
	require.Contains(t, verdict, ": recovered;")
}

func TestReleasedServiceFileOpensWhole(t *testing.T) {
	text, err := os.ReadFile(releasedDir + "faultgate-76a5e70b.yaml")
	require.NoError(t, err)
	got, err := fromFile(string(text))
	require.NoError(t, err)
	want, err := fromFile("accept: [{claim: sigkill, check: output/no-loss, reason: offsets are committed automatically until the next release}]",
		"--broker=kafka=3.9.2", "--in=orders", "--in=refunds", "--out=billed", "--group=billing", `--message={"id":"{id}"}`,
		"--tls", "--auth=scram-sha-512", "--exactly-once", "--ordered")
	require.NoError(t, err)
	want.service.Env = []string{"BROKERS={brokers}", "IN_TOPIC={in}", "OUT_TOPIC={out}", "GROUP={group}"}
	want.fileCommand = []string{"./service", "-name", "billing relay", "-dir", "{dir}"}
	assert.Equal(t, want, got)

	got, err = fromFile(strings.Join(releasedLines(t, "faultgate-a43ebadf.yaml"), "\n"))
	require.NoError(t, err)
	want, err = fromFile("command: ./service",
		"--broker=kafka", "--in=orders", "--out=billed", "--header=reply-to={out}", "--verify=python3 verify.py {dir}")
	require.NoError(t, err)
	assert.Equal(t, want, got)
}

// assertKeepsFile asserts that every value of a stored file is still there when its decoded form is written again.
func assertKeepsFile(t *testing.T, name string, decoded any) {
	t.Helper()
	stored, err := os.ReadFile(releasedDir + name)
	require.NoError(t, err)
	// This check has a new ID, which it gets when its report is read.
	stored = bytes.ReplaceAll(stored, []byte(`"it-goes-on-sending"`), []byte(`"sends/continue"`))
	written, err := json.Marshal(decoded)
	require.NoError(t, err)
	var want, got any
	require.NoError(t, json.Unmarshal(stored, &want))
	require.NoError(t, json.Unmarshal(written, &got))
	assertKeepsValue(t, name, want, got)
}

func assertKeepsValue(t *testing.T, path string, want, got any) {
	t.Helper()
	switch want := want.(type) {
	case map[string]any:
		fields, _ := got.(map[string]any)
		for name, value := range want {
			assertKeepsValue(t, path+"."+name, value, fields[name])
		}
	case []any:
		elements, _ := got.([]any)
		require.Len(t, elements, len(want), path)
		for i, value := range want {
			assertKeepsValue(t, fmt.Sprintf("%s[%d]", path, i), value, elements[i])
		}
	default:
		assert.Equal(t, want, got, path)
	}
}

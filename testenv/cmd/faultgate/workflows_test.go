package main

import (
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v4"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
)

// asCommand makes the test binary run as faultgate.
const asCommand = "TEST_BINARY_IS_FAULTGATE"

// runsOnce makes that command do what [runOnce] does.
const runsOnce = "TEST_FAULTGATE_RUNS_ONCE"

func TestMain(m *testing.M) {
	if os.Getenv(asCommand) != "" {
		_ = os.Unsetenv(asCommand)
		if os.Getenv(runsOnce) != "" {
			executeOnce()
		}
		os.Exit(Main(os.Args[1:], os.Stdout, os.Stderr))
	}
	// These tests spend their time in hundreds of short runs of the go command, the compiler and the linker.
	_ = os.Setenv("GOGC", "400")
	os.Exit(m.Run())
}

// workflowStep is a step of a workflow that runs a script.
type workflowStep struct {
	ID, Name, Run string
	Shell, Uses   string
	Env, With     map[string]string
}

// shellFlags returns the flags that a GitHub runner passes to bash.
func (s workflowStep) shellFlags() []string {
	if s.Shell == "bash" {
		return []string{"-e", "-o", "pipefail"}
	}
	return []string{"-e"}
}

// stepNamed reads a step from the workflow that GitHub runs.
func stepNamed(t *testing.T, file, job, name string) workflowStep {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(workflowsDir, file))
	require.NoError(t, err)
	var w struct {
		Jobs map[string]struct{ Steps []workflowStep }
	}
	require.NoError(t, yaml.Load(text, &w))
	steps := w.Jobs[job].Steps
	i := slices.IndexFunc(steps, func(s workflowStep) bool { return s.Name == name })
	require.GreaterOrEqual(t, i, 0, "%s: the job %s has no step %q", file, job, name)
	return steps[i]
}

// workflowsDir is absolute because tests change the working directory.
var workflowsDir, _ = filepath.Abs("../../../.github/workflows")

// ran is the result of a step.
type ran struct {
	code    int
	log     string
	outputs map[string]string
	summary string
}

// run runs the script in the current directory as a runner does. The contexts are JSON: {"github": {...}, "inputs": {...}}.
func (s workflowStep) run(t *testing.T, contexts string, env ...string) ran {
	t.Helper()
	var known map[string]any
	require.NoError(t, json.Unmarshal([]byte(contexts), &known), contexts)
	dir := t.TempDir()
	script, output, summary := filepath.Join(dir, "script.sh"), filepath.Join(dir, "output"), filepath.Join(dir, "summary")
	for path, text := range map[string]string{script: evaluated(t, s.Run, known), output: "", summary: ""} {
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	}
	cmd := exec.CommandContext(t.Context(), "bash", append(s.shellFlags(), script)...)
	cmd.Env = append(os.Environ(), "GITHUB_OUTPUT="+output, "GITHUB_STEP_SUMMARY="+summary)
	cmd.Env = append(cmd.Env, env...)
	for name, value := range s.Env {
		cmd.Env = append(cmd.Env, name+"="+evaluated(t, value, known))
	}
	log, err := cmd.CombinedOutput()
	if _, hasRun := errors.AsType[*exec.ExitError](err); !hasRun {
		require.NoError(t, err)
	}
	end := ran{code: cmd.ProcessState.ExitCode(), log: string(log), outputs: map[string]string{}}
	text, err := os.ReadFile(output)
	require.NoError(t, err)
	for line := range strings.Lines(string(text)) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		end.outputs[name] = value
	}
	text, err = os.ReadFile(summary)
	require.NoError(t, err)
	end.summary = string(text)
	return end
}

var (
	expression = regexp.MustCompile(`\$\{\{ *(.*?) *\}\}`)
	property   = regexp.MustCompile(`^[a-z]\w*(\.[\w-]+)*$`)
)

// evaluated expands the workflow expressions in text. It supports properties, literals and "||".
func evaluated(t *testing.T, text string, contexts map[string]any) string {
	t.Helper()
	return expression.ReplaceAllStringFunc(text, func(all string) string {
		for operand := range strings.SplitSeq(expression.FindStringSubmatch(all)[1], " || ") {
			if literal, is := strings.CutPrefix(operand, "'"); is {
				return strings.TrimSuffix(literal, "'")
			}
			require.Regexp(t, property, operand, "this test cannot evaluate %s", all)
			var value any = contexts
			for name := range strings.SplitSeq(operand, ".") {
				of, _ := value.(map[string]any)
				value = of[name]
			}
			if value == true {
				return "true"
			}
			if text, _ := value.(string); text != "" {
				return text
			}
		}
		return ""
	})
}

// installs puts a fake go command first in PATH. Instead of building faultgate, the fake installs the given script
// and records the call in a file. It passes other calls to the real go.
func installs(t *testing.T, faultgate string) (calls string) {
	t.Helper()
	goCommand, err := exec.LookPath("go")
	require.NoError(t, err)
	dir := t.TempDir()
	calls = filepath.Join(dir, "calls")
	put := func(name, text string) {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte("#!/usr/bin/env bash\n"+text), 0o755))
	}
	put("faultgate", faultgate)
	put("go", `
given='`+dir+`/faultgate'
note() { echo "GOTOOLCHAIN=$GOTOOLCHAIN go $*" >> '`+calls+`'; }
case "$*" in
*none.example*) echo "no such version"; exit 1 ;;
"install "*/faultgate*) note "$@"; mkdir -p "$GOBIN"; cp "$given" "$GOBIN/faultgate" ;;
"run ./testenv/cmd/faultgate "*) note "$@"; shift 2; exec "$given" "$@" ;;
*" build -o "*) note "$@"; mkdir -p "${5%/*}"; cp "$given" "$5" ;;
*) exec '`+goCommand+`' "$@" ;;
esac
`)
	t.Setenv("PATH", dir+string(filepath.ListSeparator)+os.Getenv("PATH"))
	return calls
}

// realFaultgate is a script that runs this package's command.
func realFaultgate(t *testing.T) string {
	t.Helper()
	self, err := os.Executable()
	require.NoError(t, err)
	return asCommand + "=1 exec '" + self + "' \"$@\"\n"
}

// downloaded arranges artifacts as actions/download-artifact does with a pattern. Each gets a subdirectory
// with its name, unless there is only one. Without artifacts, no directory is created.
func downloaded(t *testing.T, to string, artifacts map[string]string) {
	t.Helper()
	for name, from := range artifacts {
		at := filepath.Join(to, name)
		if len(artifacts) == 1 {
			at = to
		}
		require.NoError(t, os.CopyFS(at, os.DirFS(from)))
	}
}

func TestGridMergesWhatItsMachinesReport(t *testing.T) {
	tier.Harness(t)
	module(t, fourCases)
	workspace, err := os.Getwd()
	require.NoError(t, err)
	calls := installs(t, realFaultgate(t))
	plan := stepNamed(t, "grid.yml", "plan", "plan").run(t,
		`{"inputs": {"flags": "-broker pulsar=3.0.2,4.0.0 -case one", "shards": "2"}}`, "GOTOOLCHAIN=local")
	require.Zero(t, plan.code, plan.log)
	var m matrix
	require.NoError(t, json.Unmarshal([]byte(plan.outputs["matrix"]), &m), plan.log)
	require.Len(t, m.Include, 2)

	shards := map[string]string{}
	for _, job := range m.Include {
		temp := t.TempDir()
		args, err := json.Marshal(job.Args)
		require.NoError(t, err)
		got := stepNamed(t, "grid.yml", "run", "run").run(t,
			`{"inputs": {"runtime": "process"}, "matrix": {"args": `+string(args)+`}}`, "RUNNER_TEMP="+temp, "GOTOOLCHAIN=local")
		require.Zero(t, got.code, got.log)
		shards["shard-"+strconv.Itoa(job.Shard)] = filepath.Join(temp, "evidence")
	}
	text, err := os.ReadFile(calls)
	require.NoError(t, err)
	assert.NotContains(t, string(text), "GOTOOLCHAIN=local", "a client may want a newer Go")

	cutOff := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(cutOff, "run.json"), nil, 0o600))
	for _, tt := range []struct {
		name      string
		artifacts map[string]string
		code      int
		cells     int
	}{
		{"two", shards, results.ExitOK, m.Include[0].Cells + m.Include[1].Cells},
		{"one", map[string]string{"shard-1": shards["shard-1"]}, results.ExitEnvironment, m.Include[0].Cells},
		{"one that was cut off", map[string]string{"shard-1": shards["shard-1"], "shard-2": cutOff}, results.ExitEnvironment,
			m.Include[0].Cells},
		{"none", nil, results.ExitEnvironment, 0},
	} {
		t.Run(tt.name, func(t *testing.T) {
			temp := t.TempDir()
			downloaded(t, filepath.Join(temp, "report"), tt.artifacts)
			got := stepNamed(t, "grid.yml", "merge", "merge").run(t, `{}`, "RUNNER_TEMP="+temp, "GITHUB_WORKSPACE="+workspace)
			require.Equal(t, tt.code, got.code, got.log)
			if tt.cells == 0 {
				assert.Contains(t, got.log, "::error::No machine has left a report")
				return
			}
			r, err := results.Read(filepath.Join(temp, "report", "report.json"))
			require.NoError(t, err)
			assert.Len(t, r.Cells, tt.cells)
			assert.Contains(t, got.summary, "cases/one")
		})
	}
}

func TestGridRefusesMoreMachinesThanAMatrixTakes(t *testing.T) {
	installs(t, "echo a plan\n")
	got := stepNamed(t, "grid.yml", "plan", "plan").run(t, `{"inputs": {"flags": "", "shards": "257"}}`)
	assert.Equal(t, exitUsage, got.code)
	assert.Contains(t, got.log, "up to 256 jobs of a matrix, not 257")
}

func TestNightlyAddsWhatWasSeenToTheTrackRecord(t *testing.T) {
	if _, err := exec.LookPath("jq"); err != nil {
		t.Skip("the step needs jq, which GitHub's runners have")
	}
	t.Chdir(t.TempDir())
	put := func(dir, text string) string {
		require.NoError(t, os.MkdirAll(dir, 0o755))
		require.NoError(t, os.WriteFile(filepath.Join(dir, "trackrecord.json"), []byte(text), 0o600))
		return dir
	}
	seen := func(name, date string) string {
		return `[{"case": "` + name + `", "client_version": "v1", "broker_version": "4", "runtime": "process", "date": "` + date + `"}]`
	}
	put("testenv/testdata", seen("one", "2026-01-01"))
	newer, other := put(t.TempDir(), seen("one", "2026-02-02")), put(t.TempDir(), seen("two", "2026-02-02"))
	for _, tt := range []struct {
		name      string
		artifacts map[string]string
		want      string
	}{
		{"two", map[string]string{"seen-a": newer, "seen-b": other}, "one 2026-02-02, two 2026-02-02, "},
		{"one", map[string]string{"seen-a": newer}, "one 2026-02-02, "},
		{"none", nil, "one 2026-01-01, "},
	} {
		temp := t.TempDir()
		downloaded(t, filepath.Join(temp, "seen"), tt.artifacts)
		got := stepNamed(t, "nightly.yml", "record", "add what was seen").run(t, `{}`, "RUNNER_TEMP="+temp)
		require.Zero(t, got.code, got.log)
		text, err := os.ReadFile(filepath.Join(temp, "trackrecord.json"))
		require.NoError(t, err)
		var record []struct{ Case, Date string }
		require.NoError(t, json.Unmarshal(text, &record))
		all := ""
		for _, r := range record {
			all += r.Case + " " + r.Date + ", "
		}
		assert.Equal(t, tt.want, all, tt.name)
	}
}

func TestRequiredCheckPassesOnlyIfEachJobHasPassedOrWasNotNeeded(t *testing.T) {
	jobs := readYAML[struct {
		Jobs map[string]struct {
			If    string
			Needs any
		}
	}](t, ".github/workflows/ci.yml").Jobs
	assert.Equal(t, "always()", jobs["required"].If)
	for name := range jobs {
		if name != "required" {
			assert.Contains(t, jobs["required"].Needs, name)
		}
	}
	step := stepNamed(t, "ci.yml", "required", "each job has passed, or was not needed")
	step.Env = nil
	for results, passes := range map[string]bool{
		"success success success": true, "success skipped success": true,
		"success failure success": false, "success success cancelled": false,
		"failure skipped skipped": false, "skipped skipped skipped": false,
	} {
		got := step.run(t, `{}`, "PLAN="+strings.Fields(results)[0], "RESULTS="+results)
		assert.Equal(t, passes, got.code == 0, results)
	}
}

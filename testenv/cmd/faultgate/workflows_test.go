package main

import (
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"
)

// asCommand makes the test binary be faultgate.
const asCommand = "TEST_BINARY_IS_FAULTGATE"

func TestMain(m *testing.M) {
	if os.Getenv(asCommand) != "" {
		_ = os.Unsetenv(asCommand)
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

// shellFlags are those that a runner gives to bash.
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
	require.NoError(t, yaml.Unmarshal(text, &w))
	steps := w.Jobs[job].Steps
	i := slices.IndexFunc(steps, func(s workflowStep) bool { return s.Name == name })
	require.GreaterOrEqual(t, i, 0, "%s: the job %s has no step %q", file, job, name)
	return steps[i]
}

// workflowsDir is absolute, for tests change the directory.
var workflowsDir, _ = filepath.Abs("../../../.github/workflows")

// ran is how a step has ended.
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
	if failed := (*exec.ExitError)(nil); !errors.As(err, &failed) {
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

// evaluated replaces the expressions of a text. It knows properties, literals and "||".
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

// installs puts a go command first in PATH that builds no faultgate: it installs the one given, and
// notes in a file how it was called. Everything else is left to the real one.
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
given=`+dir+`/faultgate
note() { echo "GOTOOLCHAIN=$GOTOOLCHAIN go $*" >> `+calls+`; }
case "$*" in
*none.example*) echo "no such version"; exit 1 ;;
"install "*/faultgate*) note "$@"; mkdir -p "$GOBIN"; cp "$given" "$GOBIN/faultgate" ;;
"tool faultgate "*) note "$@"; shift 2; exec "$given" "$@" ;;
*" build -o "*) note "$@"; mkdir -p "${5%/*}"; cp "$given" "$5" ;;
*) exec `+goCommand+` "$@" ;;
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

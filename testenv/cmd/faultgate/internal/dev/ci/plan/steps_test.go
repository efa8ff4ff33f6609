package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/hermetic"
)

// checkout is absolute because tests change the working directory.
var checkout, _ = filepath.Abs("../../../../../../..")

// bash runs a script in a directory, and returns what it has printed.
func bash(t *testing.T, dir, script string) string {
	t.Helper()
	if runtime.GOOS != "linux" {
		t.Skip(".ci/run needs Debian")
	}
	cmd := exec.CommandContext(t.Context(), "bash", "-ec", script)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "CI_BASE=")
	cmd.Stderr = t.Output()
	out, err := cmd.Output()
	require.NoError(t, err, script)
	return strings.TrimSpace(string(out))
}

func TestRareStepsRunIfTheirFilesHaveChanged(t *testing.T) {
	const commit = "git add -A; git -c user.name=t -c user.email=t@example.com commit -qm t; "
	for _, tt := range []struct{ name, change, arguments, want string }{
		{name: "no change", arguments: "changed"},
		{name: "another file", change: "touch env.go; " + commit, arguments: "changed"},
		{name: "a page of the reference", change: "touch docs/reference/gate.md; " + commit, arguments: "changed"},
		{name: "a page of the manual", change: "touch docs/running.md; " + commit, arguments: "changed", want: "published installed"},
		{name: "an edit that is not committed", change: "echo >> .ci/bump; ", arguments: "changed", want: "bump"},
		{name: "a version", change: "touch go.mod; " + commit, arguments: "changed", want: "exports open_bugs"},
		{name: "a deleted file", change: "rm .ci/machine; " + commit, arguments: "changed", want: "machines"},
		{
			name: "code for macOS in a new place", arguments: "changed", want: "fallbacks",
			change: "mkdir new; echo '//go:build brokerfault_fallbacks' > new/a.go; " + commit,
		},
		{name: "a later base", change: "echo >> .ci/bump; " + commit + "export CI_BASE=HEAD; ", arguments: "changed"},
		{
			name: "an unknown base", change: "export CI_BASE=0000000; ", arguments: "changed -machines",
			want: "readme published installed browser fallbacks bump exports open_bugs",
		},
		{name: "a step that is named twice", change: "echo >> .ci/bump; ", arguments: "bump lint changed", want: "bump lint"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			dir := t.TempDir()
			require.NoError(t, os.CopyFS(filepath.Join(dir, ".ci"), os.DirFS(filepath.Join(checkout, ".ci"))))
			bash(t, dir, "git init -q; mkdir -p docs/reference; "+commit+"git update-ref refs/remotes/origin/main HEAD")
			assert.Equal(t, tt.want, bash(t, dir, tt.change+"bash .ci/run -n "+tt.arguments))
		})
	}
}

func TestFilesThatRareStepsWatchExist(t *testing.T) {
	watched := strings.Fields(bash(t, checkout, `source .ci/steps; echo "${watched[*]}"`))
	require.NotEmpty(t, watched)
	for _, pattern := range watched {
		found, err := filepath.Glob(filepath.Join(checkout, strings.TrimPrefix(pattern, ":(glob)")))
		require.NoError(t, err)
		assert.NotEmpty(t, found, pattern)
	}
}

func TestCasesOfOpenBugsRunInTheirOwnStep(t *testing.T) {
	if _, err := exec.LookPath("jq"); err != nil {
		t.Skip("the steps need jq, which .ci/run installs")
	}
	dir := t.TempDir()
	hermetic.Files{"internal/run/catalogue/catalogue.json": `{"empty": {}, "a": {"cases": [
		{"package": "a", "tests": ["TestOpen/one", "TestOpen/two"], "known_bad": [{}, {"open": "an issue"}]},
		{"package": "a", "tests": ["TestFlaky"], "known_bad": [{"open": "an issue", "sometimes": true}]},
		{"package": "a", "tests": ["TestFixed"], "known_bad": [{}]},
		{"package": "a", "tests": ["TestSound"], "known_bad": null},
		{"package": "m/testenv/kafkatest", "tests": ["TestSuite/claim"], "known_bad": [{"open": "an issue"}]}]}}`}.Write(t, dir)
	t.Setenv("COMMAND", dir)
	const script = `source .ci/steps; command=$COMMAND; go_test() { echo "$@"; }; packages_of_cases() { echo a; }
		step_cases; step_open_bugs`
	assert.Equal(t, "-run . -skip ^(TestOpen)$ a\n-run ^(TestOpen)$ a", bash(t, checkout, script))
}

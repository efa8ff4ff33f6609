package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// withProgram returns a PATH variable that begins with a shell script of the given name.
func withProgram(t *testing.T, name, script string) string {
	t.Helper()
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\n"+script), 0o755))
	return "PATH=" + dir + string(filepath.ListSeparator) + os.Getenv("PATH")
}

func TestWindowsJobPassesOnlyIfTheCasesFailAndNameWSL(t *testing.T) {
	step := stepNamed(t, "ci.yml", "windows", "a case fails, and names WSL")
	for goTest, passes := range map[string]bool{
		"echo run the tests in WSL 2; exit 1": true,
		"echo run the tests in WSL 2":         false,
		"echo build failed; exit 1":           false,
	} {
		got := step.run(t, `{}`, withProgram(t, "go", goTest), "RUNNER_TEMP="+t.TempDir())
		assert.Equal(t, passes, got.code == 0, goTest)
	}
}

func TestOnlyALaterCommitOfAPullRequestCancelsARun(t *testing.T) {
	group := readYAML[struct{ Concurrency struct{ Group string } }](t, ".github/workflows/ci.yml").Concurrency.Group
	groupOf := func(run, pullRequest string) string {
		event := map[string]any{"pull_request": map[string]any{"number": pullRequest}}
		return evaluated(t, group, map[string]any{"github": map[string]any{"ref": "refs/heads/main", "run_id": run, "event": event}})
	}
	assert.Equal(t, groupOf("1001", "7"), groupOf("1002", "7"))
	assert.NotEqual(t, groupOf("1001", "7"), groupOf("1002", "8"))
	assert.NotEqual(t, groupOf("1001", ""), groupOf("1002", ""))
}

func TestReleaseNeedsPassedTestsOfItsCommit(t *testing.T) {
	release := readYAML[struct {
		Jobs map[string]struct{ Needs string }
	}](t, ".github/workflows/release.yml")
	require.Equal(t, "tests", release.Jobs["binaries"].Needs)

	const gh = `case "$*" in
		"run list "*"--commit passed "*) echo 1 ;;
		"run list "*"--commit failed "*) echo 2 ;;
		"run watch 2 --exit-status"*) exit 1 ;;
	esac`
	step := stepNamed(t, "release.yml", "tests", "wait for the tests of this commit")
	for _, commit := range []string{"passed", "failed", "untested"} {
		got := step.run(t, `{}`, withProgram(t, "gh", gh), "GITHUB_SHA="+commit)
		assert.Equal(t, commit == "passed", got.code == 0, commit)
	}
}

func TestWorkflowsGetJavaOnlyTogetherWithMaven(t *testing.T) {
	files, err := filepath.Glob(filepath.Join(workflowsDir, "*.yml"))
	require.NoError(t, err)
	for _, file := range append(files, filepath.Join(workflowsDir, "../actions/setup/action.yml")) {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		assert.NotContains(t, string(text), "actions/setup-java", "%s has to use .github/actions/java", file)
	}
}

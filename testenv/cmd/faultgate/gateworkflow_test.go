package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/tier"
)

// remote is a repository on a server, of which a job has a checkout.
type remote struct {
	t   *testing.T
	dir string
}

func newRemote(t *testing.T) remote {
	t.Helper()
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	for _, who := range []string{"AUTHOR", "COMMITTER"} {
		t.Setenv("GIT_"+who+"_NAME", "a")
		t.Setenv("GIT_"+who+"_EMAIL", "a@example.com")
	}
	r := remote{t, t.TempDir()}
	r.git("init", "--quiet", "--initial-branch=main")
	r.git("config", "uploadpack.allowAnySHA1InWant", "true") // as GitHub does
	return r
}

func (r remote) git(args ...string) string {
	r.t.Helper()
	return gitIn(r.t, r.dir, args...)
}

func gitIn(t *testing.T, dir string, args ...string) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "git", append([]string{"-C", dir}, args...)...).CombinedOutput()
	require.NoError(t, err, "git %v: %s", args, out)
	return strings.TrimSpace(string(out))
}

// commit writes a file to the current branch.
func (r remote) commit(path, text string) string {
	r.t.Helper()
	file := filepath.Join(r.dir, path)
	require.NoError(r.t, os.MkdirAll(filepath.Dir(file), 0o755))
	require.NoError(r.t, os.WriteFile(file, []byte(text), 0o600))
	r.git("add", "--all")
	r.git("commit", "--quiet", "--allow-empty", "--message", "write "+path)
	return r.git("rev-parse", "HEAD")
}

// checkout enters what actions/checkout makes with fetch-depth: 0.
func (r remote) checkout(commit string) {
	r.t.Helper()
	dir := r.t.TempDir()
	gitIn(r.t, dir, "init", "--quiet", "--initial-branch=none")
	gitIn(r.t, dir, "remote", "add", "origin", r.dir)
	gitIn(r.t, dir, "fetch", "--quiet", "origin", "+refs/heads/*:refs/remotes/origin/*", "+refs/tags/*:refs/tags/*", "+"+commit+":refs/remotes/pull/1/merge")
	gitIn(r.t, dir, "checkout", "--quiet", "--detach", commit)
	r.t.Chdir(dir)
}

func TestGateComparesWithWhatTheEventChanges(t *testing.T) {
	r := newRemote(t)
	first := r.commit("go.mod", "module example.com/service\n")
	r.git("tag", "v1.0.0")
	r.git("branch", "release")
	r.git("switch", "--quiet", "--create", "bump")
	bump := r.commit("go.mod", "module example.com/service\n\ngo 1.25\n")
	r.git("switch", "--quiet", "--create", "prose", "main")
	prose := r.commit("README.md", "a service\n")
	r.git("switch", "--quiet", "--create", "module", "main")
	module := r.commit("tools/go.mod", "module example.com/tools\n")
	r.git("switch", "--quiet", "--create", "client", "main")
	client := r.commit("go.mod", "module github.com/IBM/sarama\n")
	patched := r.commit("client.go", "package sarama\n")
	r.git("switch", "--quiet", "--create", "moved", "main")
	r.git("rm", "--quiet", "go.mod")
	moved := r.commit("service/go.mod", "module example.com/service\n\ngo 1.25\n")
	r.git("switch", "--quiet", "--create", "forced-away", "main")
	forcedAway := r.commit("go.mod", "module example.com/service\n\ngo 1.24\n")
	r.git("switch", "--quiet", "main")
	r.git("branch", "--quiet", "--delete", "--force", "forced-away")
	second := r.commit("main.go", "package main\n")
	r.git("switch", "--quiet", "--detach")
	r.git("merge", "--quiet", "--message", "merge", "bump")
	merge := r.git("rev-parse", "HEAD")
	r.git("switch", "--quiet", "main")
	r.checkout(merge)

	const zeros = "0000000000000000000000000000000000000000"
	const repository = `"repository": {"default_branch": "main"}`
	push := func(before string) string { return `{"before": "` + before + `", ` + repository + `}` }
	for _, tt := range []struct {
		name string
		// commit is what the job checks out, and ref the name of its branch or tag.
		commit, ref string
		event       string
		payload     string
		inputs      string
		base        string
		// says is in the log where there is no base; then the code is 2, or 0 where it says allow.
		says string
	}{
		{name: "pull request", commit: merge, ref: "1/merge", event: "pull_request", payload: `{"pull_request": {"base": {"ref": "main"}}, "before": "` + first + `", ` + repository + `}`, base: "origin/main"},
		{name: "pull request for a release", commit: merge, ref: "2/merge", event: "pull_request", payload: `{"pull_request": {"base": {"ref": "release"}}, ` + repository + `}`, base: "origin/release"},
		{name: "merge queue", commit: merge, ref: "gh-readonly-queue/main/pr-1", event: "merge_group", payload: `{"merge_group": {"base_sha": "` + second + `"}, ` + repository + `}`, base: second},
		{name: "push to main", commit: merge, ref: "main", event: "push", payload: push(second), base: second},
		{name: "first push of a branch", commit: bump, ref: "bump", event: "push", payload: push(zeros), base: "origin/main"},
		{name: "push after the one with the bump", commit: bump, ref: "bump", event: "push", payload: push(bump), base: "origin/main"},
		{name: "forced push to main", commit: merge, ref: "main", event: "push", payload: push(forcedAway), base: forcedAway},
		{name: "forced push from a commit that is gone", commit: merge, ref: "main", event: "push", payload: push("00000000000000000000000000000000000000ff"), says: "can no longer be fetched. Name a branch"},
		{name: "first push of main", commit: merge, ref: "main", event: "push", payload: push(zeros), says: "There is nothing to compare main with"},
		{name: "run by hand on a branch", commit: bump, ref: "bump", event: "workflow_dispatch", payload: `{` + repository + `}`, base: "origin/main"},
		{name: "run by hand on main", commit: merge, ref: "main", event: "workflow_dispatch", payload: `{` + repository + `}`, says: "the event workflow_dispatch does not say"},
		{name: "schedule", commit: merge, ref: "main", event: "schedule", payload: `{"schedule": "0 3 * * *"}`, says: "the event schedule does not say"},
		{name: "schedule with a tag", commit: merge, ref: "main", event: "schedule", payload: `{}`, inputs: `"base": "v1.0.0"`, base: "v1.0.0"},
		{name: "another branch", commit: merge, ref: "main", event: "schedule", payload: `{}`, inputs: `"base": "prose"`, base: "origin/prose"},
		{name: "unknown base", commit: merge, ref: "main", event: "schedule", payload: `{}`, inputs: `"base": "v2"`, says: `"v2" is no branch, tag or commit`},
		{name: "pull_request_target", commit: second, ref: "main", event: "pull_request_target", payload: `{"pull_request": {"base": {"ref": "main"}}}`, says: "Call this workflow on pull_request."},
		{name: "without a bump", commit: prose, ref: "prose", event: "push", payload: push(zeros), says: "allow: no go.mod differs from origin/main"},
		{name: "broker upgrade without a bump", commit: prose, ref: "prose", event: "push", payload: push(zeros), inputs: `"base-broker": "kafka=3.9.2", "broker": "kafka=4.0.0"`, base: "origin/main"},
		{name: "broker upgrade by hand", commit: merge, ref: "main", event: "workflow_dispatch", payload: `{` + repository + `}`, inputs: `"base-broker": "kafka=3.9.2", "broker": "kafka=4.0.0"`, base: "HEAD"},
		{name: "same broker", commit: prose, ref: "prose", event: "push", payload: push(zeros), inputs: `"base-broker": "kafka=4.0.0", "broker": "pulsar=4.2.4 kafka=4.0.0"`, says: "allow: no go.mod differs"},
		{name: "new module", commit: module, ref: "module", event: "push", payload: push(zeros), inputs: `"directory": "tools"`, base: "origin/main"},
		{name: "source of a client", commit: patched, ref: "main", event: "push", payload: push(client), base: client},
		{name: "moved module", commit: moved, ref: "moved", event: "push", payload: push(zeros), inputs: `"directory": "service"`, base: "origin/main"},
		{name: "other module than the new one", commit: module, ref: "module", event: "push", payload: push(zeros), base: "origin/main"},
		{name: "no go.mod there", commit: module, ref: "module", event: "push", payload: push(zeros), inputs: `"directory": "cmd"`, says: `no go.mod in the folder "cmd". Name its folder with the input "directory"; the repository has: go.mod tools/go.mod`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			gitIn(t, ".", "checkout", "--quiet", "--detach", tt.commit)
			contexts := `{"github": {"event": ` + tt.payload + `}, "inputs": {` + tt.inputs + `}}`
			got := stepNamed(t, "gate.yml", "compare", "find the base").run(t, contexts,
				"GITHUB_EVENT_NAME="+tt.event, "GITHUB_REF_TYPE=branch", "GITHUB_REF_NAME="+tt.ref)
			assert.Equal(t, tt.base, got.outputs["base"], got.log)
			assert.Contains(t, got.log, tt.says)
			switch {
			case tt.base != "":
				assert.Zero(t, got.code, got.log)
				gitIn(t, ".", "rev-parse", "--verify", tt.base+"^{commit}")
			case strings.HasPrefix(tt.says, "allow: "):
				assert.Zero(t, got.code, got.log)
				assert.Contains(t, got.summary, tt.says)
			default:
				assert.Equal(t, exitUsage, got.code, got.log)
				assert.Contains(t, got.log, "::error title=Not judged::")
			}
		})
	}
}

func TestGateBlocksWithTheCodesThatSayNoToTheMerge(t *testing.T) {
	service := t.TempDir()
	t.Chdir(service)
	require.NoError(t, os.MkdirAll("services/orders", 0o755))
	require.NoError(t, os.WriteFile("services/orders/go.mod", []byte("module example.com/orders\n"), 0o600))
	calls := installs(t, `echo "in ${PWD##*/}: $*"; exit "$CODE"`+"\n")
	const contexts = `{"inputs": {"directory": "services/orders", "suite": "v0.1.0", "runtime": "process"}, "steps": {"base": {"outputs": {"base": "origin/main"}}}}`
	step := stepNamed(t, "gate.yml", "compare", "compare")
	temp := t.TempDir()
	for _, tt := range []struct {
		code string
		ends int
		says string
	}{
		{"0", 0, "Exit code 0, allow"},
		{"1", 1, "::error title=Block::Exit code 1"},
		{"2", 2, "::error title=Not judged::Exit code 2"},
		{"3", 3, "::error title=Not judged::Exit code 3"},
		{"4", 0, "::warning title=Nothing to compare::Exit code 4"},
		{"137", 137, "::error title=Not judged::Exit code 137"},
	} {
		// setup-go leaves GOTOOLCHAIN=local behind.
		got := step.run(t, contexts, "RUNNER_TEMP="+temp, "CODE="+tt.code, "GOTOOLCHAIN=local")
		assert.Equal(t, tt.ends, got.code, got.log)
		assert.Contains(t, got.log, tt.says)
		assert.Contains(t, got.log, "in orders: compare -base origin/main -head go.mod -runtime process -artifacts "+temp+"/evidence\n")
		assert.Equal(t, "evidence-process-services-orders", got.outputs["evidence"])
	}
	text, err := os.ReadFile(calls)
	require.NoError(t, err)
	assert.Contains(t, string(text), "GOTOOLCHAIN=auto go install github.com/brokerfault/brokerfault/testenv/cmd/faultgate@v0.1.0\n")

	more := `"broker": "kafka=4.4.0 pulsar=4.2.4", "base-broker": "kafka=3.9.2", "quick": true, "fail-fast": true, "ignore": "example.com/*", "within": "5m", "strict": true, "suite"`
	got := step.run(t, strings.Replace(contexts, `"suite"`, more, 1), "RUNNER_TEMP="+temp, "CODE=0")
	assert.Contains(t, got.log, "/evidence -broker kafka=4.4.0 -broker pulsar=4.2.4 -base-broker kafka=3.9.2 -quick -fail-fast -ignore example.com/* -within 5m -strict\n")
	assert.Equal(t, "evidence-process-services-orders-kafka-3-9-2-kafka-4-4-0-pulsar-4-2-4", got.outputs["evidence"], "each job of a matrix needs its own name")
	got = step.run(t, strings.Replace(contexts, "v0.1.0", "none.example", 1), "RUNNER_TEMP="+temp, "CODE=0")
	assert.Equal(t, 3, got.code, "a suite that is not there judges nothing: %s", got.log)
	assert.Contains(t, got.log, "faultgate@none.example could not be installed")
}

var clientVersion = regexp.MustCompile(`v1\.\d\.0`)

func TestGateJudgesAPullRequest(t *testing.T) {
	tier.Harness(t)
	cases(t)
	r := newRemote(t)
	at := func(version string) (commit string) {
		gomod, err := os.ReadFile("go.mod")
		require.NoError(t, err)
		require.NoError(t, os.WriteFile("go.mod", clientVersion.ReplaceAll(gomod, []byte(version)), 0o600))
		require.NoError(t, exec.CommandContext(t.Context(), "go", "mod", "tidy").Run())
		for _, file := range []string{"x_test.go", "go.sum", "go.mod"} {
			text, err := os.ReadFile(file)
			require.NoError(t, err)
			commit = r.commit(file, string(text))
		}
		return commit
	}
	at("v1.2.0")
	r.git("switch", "--quiet", "--create", "bump")
	r.checkout(at("v1.1.0"))

	installs(t, realFaultgate(t))
	const event = `{"github": {"event": {"pull_request": {"base": {"ref": "main"}}}}, "inputs": {}`
	base := stepNamed(t, "gate.yml", "compare", "find the base").run(t, event+`}`, "GITHUB_EVENT_NAME=pull_request")
	require.Equal(t, "origin/main", base.outputs["base"], base.log)
	got := stepNamed(t, "gate.yml", "compare", "compare").run(t, event+`, "steps": {"base": {"outputs": {"base": "origin/main"}}}}`, "RUNNER_TEMP="+t.TempDir())
	assert.Equal(t, 1, got.code, got.log)
	assert.Contains(t, got.log, "::error title=Block::")
	assert.Contains(t, got.summary, "| regressed | cases/one |")
	assert.Equal(t, "evidence-container", got.outputs["evidence"])
}

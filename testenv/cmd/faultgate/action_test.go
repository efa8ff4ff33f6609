package main

import (
	"encoding/json"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v4"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
)

// actionDir is absolute because tests change the working directory.
var actionDir, _ = filepath.Abs(root)

type action struct {
	Inputs map[string]struct{ Default string }
	Runs   struct{ Steps []workflowStep }
}

func readYAML[T any](t *testing.T, file string) (value T) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(actionDir, file))
	require.NoError(t, err)
	require.NoError(t, yaml.Load(text, &value))
	return value
}

// runAction runs the action's scripts in order until one fails, and returns the last result with the outputs of all
// steps. It skips steps that use other actions (Go, caches, artifacts), because they need GitHub.
func runAction(t *testing.T, with map[string]string, env ...string) (last ran) {
	t.Helper()
	a := readYAML[action](t, "action.yml")
	inputs, steps, outputs := map[string]string{}, map[string]any{}, map[string]string{}
	for name, input := range a.Inputs {
		inputs[name] = input.Default
	}
	require.Subset(t, slices.Collect(maps.Keys(inputs)), slices.Collect(maps.Keys(with)))
	maps.Copy(inputs, with)
	// setup-go leaves GOTOOLCHAIN=local behind.
	env = append(env, "RUNNER_TEMP="+t.TempDir(), "GITHUB_ACTION_PATH="+actionDir, "GOTOOLCHAIN=local")
	for _, step := range a.Runs.Steps {
		if step.Run == "" || last.code != 0 {
			continue
		}
		contexts, err := json.Marshal(map[string]any{"inputs": inputs, "steps": steps})
		require.NoError(t, err)
		last = step.run(t, string(contexts), env...)
		steps[step.ID] = map[string]any{"outputs": last.outputs}
		maps.Copy(outputs, last.outputs)
	}
	last.outputs = outputs
	return last
}

// echoes is a fake faultgate that prints its arguments and exits with $CODE ($BASE_CODE for the base command).
const echoes = `if [ "$1" = base ]; then [ -z "$BASE_CODE" ] || exit "$BASE_CODE"; echo "of-${3:-event}"; exit; fi
echo "in ${PWD##*/}: ${*/#$RUNNER_TEMP*/TEMP}"; exit "${CODE:-0}"
`

func TestActionPassesItsInputsAndBlocksByTheExitCode(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.MkdirAll("services/orders", 0o755))
	require.NoError(t, os.WriteFile("services/orders/go.mod", []byte("module example.com/orders\n"), 0o600))
	calls := installs(t, echoes)
	type with = map[string]string
	for name, tt := range map[string]struct {
		with with
		env  string
		code int
		log  string
	}{
		"allow":             {log: "in orders: compare -artifacts TEMP -base=of-event\nExit code 0: allow"},
		"block":             {env: "CODE=1", code: 1, log: "::error title=Block::Exit code 1"},
		"undecided":         {env: "CODE=3", code: 3, log: "::error title=Not judged::Exit code 3"},
		"no client":         {env: "CODE=4", code: 4, log: "::error title=Not judged::Exit code 4: the module has no broker client"},
		"no own test":       {with: with{"own": "true"}, env: "CODE=4", code: 4, log: "::error title=Not judged::Exit code 4"},
		"killed":            {env: "CODE=137", code: 137, log: "::error title=Not judged::Exit code 137"},
		"no base":           {env: "BASE_CODE=4", code: 4, log: "the base was not found"},
		"only a new broker": {with: with{"base-broker": "kafka=3.9.2"}, env: "BASE_CODE=4", log: "TEMP -base-broker=kafka=3.9.2\n"},
		"unknown base":      {with: with{"base-broker": "kafka=3.9.2"}, env: "BASE_CODE=2", code: 2, log: "the base was not found"},
		"no go.mod":         {with: with{"directory": "services"}, code: 2, log: `"directory" has no go.mod`},
		"service":           {with: with{"directory": "services", "service": "my faultgate.yaml"}, log: "in services: service -f my faultgate.yaml -artifacts TEMP\n"},
		"text stays text":   {with: with{"base": "$(exit 9)", "args": "-case *"}, log: "-base=of-$(exit 9) -case *\n"},
		"published suite":   {with: with{"suite": "v0.1.0"}, log: "allow"},
		"unknown suite":     {with: with{"suite": "none.example"}, code: 3, log: "faultgate could not be built"},
		"all flags": {
			with: with{"broker": "kafka=4.4.0 pulsar=4.2.4", "quick": "true", "fail-fast": "true", "ignore": "example.com/*", "within": "5m", "strict": "true", "runtime": "process"},
			log:  " -within=5m -ignore=example.com/* -strict=true -quick=true -fail-fast=true -runtime=process -broker=kafka=4.4.0 -broker=pulsar=4.2.4\n",
		},
	} {
		inputs := with{"directory": "services/orders"}
		maps.Copy(inputs, tt.with)
		got := runAction(t, inputs, strings.Fields(tt.env)...)
		assert.Equal(t, tt.code, got.code, "%s: %s", name, got.log)
		assert.Contains(t, got.log, tt.log, name)
		assert.Empty(t, got.outputs["needs-go"], name)
		if name == "all flags" {
			assert.Equal(t, "evidence-process-services-orders-kafka-4-4-0-pulsar-4-2-4", got.outputs["label"])
		}
	}
	text, err := os.ReadFile(calls)
	require.NoError(t, err)
	assert.Contains(t, string(text), "GOTOOLCHAIN=auto go -C "+actionDir+" build -o ")
	assert.Contains(t, string(text), "GOTOOLCHAIN=auto go install github.com/brokerfault/brokerfault/testenv/cmd/faultgate@v0.1.0\n")
}

func TestReusableWorkflowPassesItsReleasedInputsToTheAction(t *testing.T) {
	w := readYAML[struct {
		On struct {
			Call struct{ Inputs map[string]any } `yaml:"workflow_call"`
		}
		Jobs map[string]struct{ Steps []workflowStep }
	}](t, ".github/workflows/gate.yml")
	steps, a := w.Jobs["compare"].Steps, readYAML[action](t, "action.yml")
	for name := range strings.FieldsSeq("directory base suite runtime broker base-broker ignore fail-fast within strict quick") {
		assert.Contains(t, w.On.Call.Inputs, name)
	}
	for name := range w.On.Call.Inputs {
		assert.Contains(t, steps[len(steps)-1].With[name], "inputs."+name+" ")
		assert.Contains(t, a.Inputs, name)
	}
	assert.Equal(t, "recursive", steps[0].With["submodules"])
	assert.Equal(t, "./"+steps[2].With["path"], steps[len(steps)-1].Uses)
}

func TestUnreadableSubmoduleDoesNotLeaveTheOthersEmpty(t *testing.T) {
	service, private, library, inner := newRemote(t), newRemote(t), newRemote(t), newRemote(t)
	private.commit("README.md", "private\n")
	inner.commit("inner.go", "package inner\n")
	for _, pair := range [][2]remote{{library, inner}, {service, library}} {
		pair[0].git("submodule", "--quiet", "add", "file://"+private.dir, "a")
		pair[0].git("submodule", "--quiet", "add", "file://"+pair[1].dir, "the lib")
		pair[0].commit("README.md", "public\n")
	}
	require.NoError(t, os.RemoveAll(private.dir))
	t.Chdir(t.TempDir())
	gitIn(t, ".", "clone", "--quiet", "file://"+service.dir, ".")
	require.Error(t, exec.Command("git", "submodule", "update", "--init", "--force", "--recursive").Run(), "as in actions/checkout")
	require.NoFileExists(t, "the lib/README.md")

	step := stepNamed(t, "gate.yml", "compare", "check out each submodule that can be read")
	got := step.run(t, `{"secrets": {"token": "t"}, "github": {"token": "g"}}`, "GITHUB_SERVER_URL=https://git.example")
	require.Zero(t, got.code, got.log)
	assert.FileExists(t, "the lib/the lib/inner.go")
}

func TestKeyOfTheActionsCacheChangesWithItsBrokers(t *testing.T) {
	t.Chdir(t.TempDir())
	installs(t, echoes)
	for system, caches := range map[string]string{"Linux": ".cache", "macOS": "Library/Caches"} {
		home := t.TempDir()
		outputs := func() map[string]string {
			env := []string{"HOME=" + home, "RUNNER_OS=" + system, "XDG_CACHE_HOME=", "GOCACHE=", "BROKERFAULT_CACHE="}
			return runAction(t, map[string]string{"service": "a.yaml"}, env...).outputs
		}
		empty := outputs()
		assert.Equal(t, filepath.Join(home, caches, "go-build"), empty["build-cache"], system)
		jars := filepath.Join(home, caches, "brokerfault/jars/kafka")
		require.NoError(t, os.MkdirAll(jars, 0o700))
		assert.Equal(t, empty["brokers"], outputs()["brokers"], system)
		require.NoError(t, os.WriteFile(filepath.Join(jars, "manifest.json"), nil, 0o600))
		assert.NotEqual(t, empty["brokers"], outputs()["brokers"], system)
	}
}

func TestCallsOfTheActionWithEqualInputsKeepTheirEvidenceApart(t *testing.T) {
	t.Chdir(t.TempDir())
	installs(t, echoes)
	artifact := func() string { return runAction(t, map[string]string{"service": "a.yaml"}).outputs["artifact"] }
	first := artifact()
	assert.Regexp(t, `^evidence-a-yaml-\w+$`, first)
	assert.NotEqual(t, first, artifact())
}

// ordersCase is the team's own case. It fails if the client, the service or the library in the submodule is broken.
const ordersCase = `package brokertests

import (
	"os"
	"testing"

	"example.com/client"
	"example.com/orders"
)

func TestOrders(t *testing.T) {
	t.Attr("case", "brokertests/orders")
	t.Attr("client", "example.com/client")
	t.Attr("client_version", client.Version)
	if os.Getenv("BROKERFAULT_LIST") == "1" {
		t.Skip("only lists")
	}
	t.Log("tested with", client.Version)
	if !orders.KeepsRecords() {
		t.Attr("verdict", "not recovered")
		t.Attr("at_fault", "client")
		t.Attr("failed_checks", "[{\"check\":\"stored\",\"symptom\":\"loss\"}]")
		t.Fatal("a record is lost")
	}
	t.Attr("verdict", "recovered")
}
`

const ordersService = `package orders

import (
	"example.com/client"
	"example.com/lib"
	"private.example/retry"
)

const fixed = true

func KeepsRecords() bool { return fixed && lib.Works && retry.Works && client.Works }
`

// ordersRepository returns a service with a submodule, a private module, and a tests module that pins the client.
// Both the client and the codec that it imports are broken in v1.2.0.
func ordersRepository(t *testing.T) (service, library remote) {
	t.Helper()
	tier.Harness(t)
	proxy(t)
	for name, value := range map[string]string{"GOFLAGS": "-modcacherw", "GOWORK": "", "GOPRIVATE": "private.example", "GONOPROXY": "none", "GONOSUMDB": "example.com,private.example"} {
		t.Setenv(name, value)
	}
	publish(t, "private.example/retry", "v1.0.0", "", map[string]string{"retry.go": "package retry\n\nconst Works = true\n"})
	for version, works := range map[string]string{"v1.0.0": "true", "v1.1.0": "true", "v1.2.0": "false"} {
		publish(t, "example.com/codec", version, "", map[string]string{"codec.go": "package codec\n\nconst Works = " + works + "\n"})
		publish(t, clientModule, version, "\nrequire example.com/codec v1.0.0\n", map[string]string{
			"client.go": "package client\n\nimport \"example.com/codec\"\n\nconst Version, Works = \"" + version + "\", codec.Works && " + works + "\n",
		})
	}
	service, library = newRemote(t), newRemote(t)
	library.commit("go.mod", "module example.com/lib\n\ngo 1.27\n")
	library.commit("lib.go", "package lib\n\nconst Works = true\n")
	service.git("submodule", "--quiet", "add", "file://"+library.dir, "lib")
	service.commit("orders.go", ordersService)
	service.commit("go.mod", "module example.com/orders\n\ngo 1.27\n\nrequire example.com/client v1.0.0\n"+
		"require example.com/lib v0.0.0\nreplace example.com/lib => ./lib\n")
	service.goCommand("mod", "tidy")
	service.commit("brokertests/orders_test.go", ordersCase)
	service.commit("brokertests/go.mod", "module example.com/orders/brokertests\n\ngo 1.27\n")
	says(t, results.ExitOK, "pin", filepath.Join(service.dir, "brokertests"))
	service.commit("README.md", "a service\n")
	return service, library
}

func (r remote) goCommand(args ...string) string {
	r.t.Helper()
	out, err := exec.CommandContext(r.t.Context(), "go", append([]string{"-C", r.dir}, args...)...).CombinedOutput()
	require.NoError(r.t, err, "go %v: %s", args, out)
	return string(out)
}

func TestActionGatesPullRequestsWithTheTeamsOwnTests(t *testing.T) {
	service, library := ordersRepository(t)
	installs(t, realFaultgate(t))
	t.Setenv(runsOnce, "1")
	// Dependabot and Renovate run go get and go mod tidy in the service's module, and leave the tests module as it is.
	bump := func(query string) func() {
		return func() {
			service.goCommand("get", query)
			service.goCommand("mod", "tidy")
		}
	}
	for _, tt := range []struct {
		name    string
		change  func()
		code    int
		summary string
	}{
		{"no change", func() {}, 0, "allow: nothing but documents has changed"},
		{"harmless bump", bump("example.com/client@v1.1.0"), 0, "allow: client v1.0.0 → v1.1.0"},
		{"bad bump", bump("example.com/client@v1.2.0"), 1, "| regressed | brokertests/orders |"},
		{"harmless bump of the codec", bump("example.com/codec@v1.1.0"), 0, "allow: codec v1.0.0 → v1.1.0"},
		{"bad bump of the codec", bump("example.com/codec@v1.2.0"), 1, "| regressed | brokertests/orders |"},
		{"reverted fix", func() {
			service.commit("orders.go", strings.Replace(ordersService, "fixed = true", "fixed = false", 1))
		}, 1, "| regressed | brokertests/orders |"},
		{"bad commit of the submodule", func() {
			library.commit("lib.go", "package lib\n\nconst Works = false\n")
			service.git("-C", "lib", "pull", "--quiet", "origin", "main")
		}, 1, "| regressed | brokertests/orders |"},
	} {
		service.git("switch", "--quiet", "--detach", "main")
		tt.change()
		head := service.commit("README.md", tt.name)
		require.Empty(t, service.git("diff", "main", "--", "brokertests"))
		t.Run(tt.name, func(t *testing.T) {
			service.checkout(t, head)
			got := runAction(t, map[string]string{"own": "true", "directory": "brokertests"}, onGitHub(t, "pull_request", "1/merge", pullRequest)...)
			assert.Equal(t, tt.code, got.code, got.log)
			assert.Contains(t, strings.ReplaceAll(got.summary, `\`, ""), tt.summary, got.log)
			assert.Empty(t, gitIn(t, ".", "status", "--porcelain"))
		})
	}
}

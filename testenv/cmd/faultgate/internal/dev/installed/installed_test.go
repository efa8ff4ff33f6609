// Package installed_test runs the built command as a service does. It is a separate package, so that it runs
// beside the command's other tests, which cannot be parallel.
package installed_test

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
)

// build returns the path of the command, which finds its own source only when it is not a test binary.
func build(t testing.TB, flags ...string) string {
	t.Helper()
	tier.Harness(t)
	command := filepath.Join(t.TempDir(), "faultgate")
	args := slices.Concat([]string{"build", "-ldflags=-w", "-o", command}, flags, []string{"../../.."})
	out, err := exec.CommandContext(t.Context(), "go", args...).CombinedOutput()
	require.NoError(t, err, string(out))
	return command
}

// install puts the command on PATH, and gives the go command its default settings.
func install(t testing.TB) {
	t.Helper()
	installForFork(t)
	// The tests module must take this checkout, wherever its commit has been pushed.
	for remote := range strings.FieldsSeq(shell(t, 0, "git remote 2>/dev/null || true")) {
		configureGit(t, "remote."+remote+".url", os.DevNull)
	}
}

// installForFork is like [install], but hides no remote, because that would hide the fork's remote of the same name too.
func installForFork(t testing.TB, flags ...string) {
	t.Helper()
	t.Setenv("PATH", filepath.Dir(build(t, flags...))+string(filepath.ListSeparator)+os.Getenv("PATH"))
	t.Setenv("GOWORK", "")
	t.Setenv("GOFLAGS", "")
}

func TestInstalledCommandTestsTheSaramaOfAService(t *testing.T) {
	command := build(t)
	t.Chdir(t.TempDir())
	run := func(code int, result any, args ...string) (progress string) {
		var log bytes.Buffer
		cmd := exec.CommandContext(t.Context(), command, append(args, "-json", "-case", "/stalled-batch")...)
		cmd.Stderr = &log
		out, _ := cmd.Output()
		require.Equal(t, code, cmd.ProcessState.ExitCode(), "%s%s", &log, out)
		require.NoError(t, json.Unmarshal(out, result))
		return log.String()
	}
	const requires = "module example.com/orders\n\ngo 1.27\n\nrequire "
	for name, text := range map[string]string{
		"shopify.mod":   requires + "github.com/Shopify/sarama v1.38.1\n",
		"go.mod":        requires + "github.com/IBM/sarama v1.60.0\n",
		"fixed.mod":     requires + "github.com/IBM/sarama v1.60.1\n",
		"confluent.mod": requires + "github.com/confluentinc/confluent-kafka-go/v2 v2.14.1\n",
	} {
		require.NoError(t, os.WriteFile(name, []byte(text), 0o600))
	}

	var report results.Report
	progress := run(results.ExitFailed, &report, "run")
	require.Equal(t, "v1.60.0", report.Cells[0].ClientVersion)
	require.Equal(t, 1, strings.Count(progress, "listing the cases"), "only sarama's cases are built")

	if os.Getenv("BROKERFAULT_PROFILE") == "full" { // It builds two more versions and starts their brokers.
		var moved gate.Comparison
		run(results.ExitOK, &moved, "compare", "-base", "shopify.mod", "-head", "fixed.mod")
		require.Equal(t, []string{"v1.38.1", "v1.60.1"}, []string{moved.Changes[0].Base.ClientVersion, moved.Changes[0].Head.ClientVersion})
	}

	t.Setenv("CGO_ENABLED", "0")
	var withoutCgo gate.Comparison
	require.Contains(t, run(results.ExitEnvironment, &withoutCgo, "compare", "-base", "go.mod", "-head", "confluent.mod"), "needs cgo")
	require.Len(t, withoutCgo.Untested, 1)
}

const ordersSource = "package orders\n\nimport \"github.com/twmb/franz-go/pkg/kgo\"\n\nvar Open = kgo.NewClient\n"

// shell runs a script in the current directory, and returns its output. Its last command must exit with code.
func shell(t testing.TB, code int, script string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "sh", "-ec", script)
	out, _ := cmd.CombinedOutput()
	require.Equal(t, code, cmd.ProcessState.ExitCode(), "%s\n%s", script, out)
	return string(out)
}

func TestNewGivesAServiceATestsModuleWithItsVersions(t *testing.T) {
	install(t)
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("orders.go", []byte(ordersSource), 0o600))
	const newCase = "faultgate new -client franz-go -issue https://example.com/17"
	const checksums = "find . -path ./brokertests -prune -o -type f -exec cksum {} + | sort"
	shell(t, 0, "go mod init example.com/orders; go get github.com/twmb/franz-go@v1.20.7; go mod tidy; go work init .; mkdir cmd")
	service := shell(t, 0, checksums)

	shell(t, 2, newCase+" -name Invalid")
	shell(t, results.ExitEnvironment, "GOPROXY=off GOMODCACHE='"+t.TempDir()+"' "+newCase)
	require.NoDirExists(t, "brokertests")

	require.Contains(t, shell(t, 0, "cd cmd; "+newCase), "\n  cd ../brokertests\n  export GOWORK=off ")
	const versions = "go list -m -f '{{(or .Replace .).Version}}' github.com/twmb/franz-go github.com/pierrec/lz4/v4"
	require.Equal(t, shell(t, 0, versions), shell(t, 0, "cd brokertests; GOWORK=off "+versions))
	require.Equal(t, shell(t, 0, "cat brokertests/go.mod"),
		shell(t, 0, "faultgate pin brokertests >/dev/null 2>&1; cat brokertests/go.mod"))

	require.Contains(t, shell(t, 2, newCase), "brokertests/incident")
	shell(t, 0, newCase+" -name second")
	require.Contains(t, shell(t, 0, "cd brokertests; GOWORK=off BROKERFAULT_LIST=1 go test -v -vet=off"), "brokertests/second")
	require.Equal(t, service, shell(t, 0, checksums))
}

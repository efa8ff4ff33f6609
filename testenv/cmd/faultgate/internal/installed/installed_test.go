// Package installed_test runs the built command as a service does. It is a separate package, so that it runs
// beside the command's other tests, which cannot be parallel.
package installed_test

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
)

// The command finds its own cases only when it is not a test binary, so this test builds it.
func TestInstalledCommandTestsTheSaramaOfAService(t *testing.T) {
	tier.Harness(t)
	command := filepath.Join(t.TempDir(), "faultgate")
	out, err := exec.CommandContext(t.Context(), "go", "build", "-o", command, "../..").CombinedOutput()
	require.NoError(t, err, string(out))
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
	const requires = "module example.com/orders\n\ngo 1.26\n\nrequire "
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
	require.Equal(t, 1, strings.Count(progress, "list the cases"), "only sarama's cases are built")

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

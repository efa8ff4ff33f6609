package main

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
)

func TestCompareNamesTheChangedFunctionsThatNoTestExecuted(t *testing.T) {
	cases(t)
	const source = `package client

const Version = "VERSION"

func Send() string { return "VERSION" }

func Flush() string { return "VERSION" }

func Close() string { return "unchanged" }
`
	for _, version := range []string{"v1.4.0", "v1.5.0"} {
		text := strings.ReplaceAll(source, "VERSION", version)
		publish(t, clientModule, version, "", map[string]string{"client.go": text, "unused/unused.go": strings.ReplaceAll(text, "package client", "package unused")})
	}
	writeFiles(t, map[string]string{
		"send_test.go": "package cases\n\nimport \"example.com/client\"\n\nvar _ = client.Send()\n",
		"old.mod":      "module example.com/pulsarcases\n\ngo 1.26\n\nrequire example.com/client v1.4.0\n",
	})
	require.NoError(t, exec.CommandContext(t.Context(), "go", "get", clientModule+"@v1.5.0").Run())

	for _, flags := range [][]string{nil, {"-within", "1h"}} {
		out, words := says(t, results.ExitOK, append([]string{"compare", "-base", "old.mod", "-markdown", "report.md"}, flags...)...)
		require.Contains(t, out, "the tests never entered 3 of the 4 changed functions of example.com/client; "+
			"a function that was entered may still have a regression; to cover the calls that you make, add your own tests (--own)\n")
		require.NotContains(t, words, "warning")
		report, err := os.ReadFile("report.md")
		require.NoError(t, err)
		require.Contains(t, string(report), "that no test is known to have run\n\n- client.Flush\n- unused.Send\n- unused.Flush\n")
	}
	out, _ := says(t, results.ExitOK, "compare", "-base", "old.mod", "--", "-cover")
	require.NotContains(t, out, "changed functions", "the user's own measurement takes precedence")
}

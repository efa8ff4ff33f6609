package main

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
)

func TestOwnGateBlocksTheUpgradeThatTheAuditWarnsOf(t *testing.T) {
	const pulsar, bug = "github.com/apache/pulsar-client-go", "pulsarconsumer/resubscribe-lost"
	alwaysPasses := strings.NewReplacer(clientModule, pulsar, `client.Version < "v1.2.0"`, "false").Replace(healsAtTwo)
	module(t, alwaysPasses)
	proxy(t)
	scripted(t, func(s side) []scriptedTest {
		passes := healing(s)[0]
		passes.attrs = append(passes.attrs, "client", pulsar)
		return []scriptedTest{passes}
	})
	t.Setenv("GONOSUMDB", pulsar)
	t.Setenv("GOFLAGS", "-modcacherw")
	for file, version := range map[string]string{"go.mod": "v0.19.0", "new.mod": "v0.21.0"} {
		publish(t, pulsar, version, "", map[string]string{"client.go": "package client\n\nconst Version = \"" + version + "\"\n"})
		text := "module example.com/pulsarcases\n\ngo 1.27\n\nrequire " + pulsar + " " + version + "\n"
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	}
	require.NoError(t, exec.CommandContext(t.Context(), "go", "mod", "tidy").Run())

	out, _ := says(t, results.ExitFailed, "audit")
	require.NotContains(t, out, bug)
	writeFiles(t, map[string]string{"head/go.mod": filesOf(t, ".")["new.mod"]})
	out, _ = says(t, results.ExitFailed, "audit", "head")
	require.Contains(t, out, "("+bug+")")

	compare := []string{"compare", "-own", "-base", "go.mod", "-head", "new.mod"}
	out, _ = says(t, results.ExitFailed, append(compare, "-markdown", "out.md", "-html", "out.html", "-junit", "out.xml")...)
	require.Contains(t, out, "block: 1 unchanged; blocked by 1 known bug")
	files := filesOf(t, ".")
	for _, result := range []string{out, files["out.md"], files["out.html"], files["out.xml"]} {
		require.Contains(t, result, "to accept it, pass -ignore "+bug)
	}
	require.Contains(t, files["out.xml"], `<failure message="known bug: `)

	out, _ = says(t, results.ExitOK, append(compare, "-ignore", bug, "-ignore", "transactions")...)
	require.Contains(t, out, "  - -ignore "+bug+": "+bug+" (loss)\n  - -ignore transactions: nothing\n")
}

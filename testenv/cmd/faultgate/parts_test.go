package main

import (
	"os"
	"os/exec"
	"path"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
)

// franz-go is built of pkg/kmsg, which has releases of its own.
func TestUpgradeOfAPartOfTheClientIsJudged(t *testing.T) {
	const part = clientModule + "/protocol"
	proxy(t)
	for _, v := range []string{"v1.1.0", "v1.2.0"} {
		publish(t, part, v, "", map[string]string{"protocol.go": "package protocol\n\nconst Version = \"" + v + "\"\n"})
	}
	publish(t, clientModule, "v1.0.0", "\nrequire "+part+" v1.1.0\n",
		map[string]string{"client.go": "package client\n\nimport \"" + part + "\"\n\nconst Release, Version = \"v1.0.0\", protocol.Version\n"})
	module(t, strings.Replace(healsAtTwo, `"client_version", client.Version`, `"client_version", client.Release`, 1))
	t.Setenv("GOFLAGS", "-modcacherw")
	for file, version := range map[string]string{"go.mod": "v1.2.0", "old.mod": "v1.1.0"} {
		text := "module example.com/pulsarcases\n\ngo 1.26\n\nrequire " + clientModule + " v1.0.0\nrequire " + part + " " + version + " // indirect\n"
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	}
	require.NoError(t, exec.CommandContext(t.Context(), "go", "mod", "tidy").Run())

	out, _ := says(t, results.ExitFailed, "compare", "-base", "go.mod", "-head", "old.mod")
	require.Contains(t, out, "block: "+path.Base(part)+" v1.2.0 → v1.1.0\n")
	_, words := says(t, results.ExitOK, "compare", "-base", "go.mod", "-head", "go.mod")
	require.NotContains(t, words, "build the tests")

	text, err := os.ReadFile("old.mod")
	require.NoError(t, err)
	publish(t, "example.com/fork", "v1.2.0", "", map[string]string{"protocol.go": "package protocol\n\nconst Version = \"v1.1.0\"\n"})
	require.NoError(t, os.WriteFile("fork.mod", append(text, "\nreplace "+part+" => example.com/fork v1.2.0\n"...), 0o600))
	require.Contains(t, decision(t, results.ExitFailed, "-base", "go.mod", "-head", "fork.mod").Head, part+" example.com/fork@v1.2.0")

	// Where the client differs as well, each side has its own release of the part.
	publish(t, clientModule, "v1.0.1", "\nrequire "+part+" v1.1.0\n",
		map[string]string{"client.go": "package client\n\nimport \"" + part + "\"\n\nconst Release, Version = \"v1.0.1\", protocol.Version\n"})
	require.NoError(t, os.WriteFile("both.mod", []byte(strings.Replace(string(text), clientModule+" v1.0.0", clientModule+" v1.0.1", 1)), 0o600))
	out, _ = says(t, results.ExitFailed, "compare", "-base", "go.mod", "-head", "both.mod")
	require.Contains(t, out, "block: client v1.0.0 → v1.0.1, "+path.Base(part)+" v1.2.0 → v1.1.0\n")
}

package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
)

func TestChangesThatTheSelectedVersionsHideAreNotAllowed(t *testing.T) {
	tier.Harness(t)
	cases(t)
	dir := t.TempDir()
	const gomod = "module example.com/orders\n\ngo 1.26\n\nrequire example.com/client "
	vendored := dir + "/vendor/example.com/client/"
	writeFiles(t, map[string]string{dir + "/go.mod": gomod + "v1.2.0\n", dir + "/other/go.mod": gomod + "v1.2.0\n", vendored + "client.go": "package client\n"})
	git := repositoryIn(t, dir)

	writeFiles(t, map[string]string{vendored + "newer/newer.go": "package newer\n", dir + "/other/go.mod": gomod + "v1.1.0\n"})
	git("add", "-A")
	result := decision(t, results.ExitOK, "-base", "main", "-head", dir)
	require.Contains(t, strings.Join(result.Notes, "\n"), "other/go.mod")

	writeFiles(t, map[string]string{vendored + "client.go": "package client // patched\n"})
	require.Len(t, decision(t, results.ExitEnvironment, "-base", "main", "-head", dir).Untested, 1)

	git("reset", "-q", "--hard")
	t.Setenv("GOWORK", "")
	writeFiles(t, map[string]string{dir + "/go.mod": gomod + "v1.1.0\n", dir + "/go.work": "go 1.26\n\nuse .\n\nreplace example.com/client => example.com/client v1.2.0\n"})
	require.Len(t, decision(t, results.ExitEnvironment, "-base", "main", "-head", dir).Untested, 1)
}

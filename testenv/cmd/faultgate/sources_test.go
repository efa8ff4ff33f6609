package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
)

func writeFiles(t *testing.T, files map[string]string) {
	t.Helper()
	for name, text := range files {
		require.NoError(t, os.MkdirAll(filepath.Dir(name), 0o755))
		require.NoError(t, os.WriteFile(name, []byte(text), 0o600))
	}
}

// clientSource returns the source of a client that behaves as a release does, and is none.
func clientSource(like string) string {
	return "package client\n\nconst Version = \"" + like + " patched\"\n"
}

func TestForksAndDirectoriesAreTested(t *testing.T) {
	tier.Harness(t)
	cases(t)
	publish(t, "example.com/fork", "v1.9.0", "", map[string]string{"client.go": clientSource("v1.1.0")})
	const replaces = "module x\n\ngo 1.26\n\nrequire example.com/client v1.2.0\n\nreplace example.com/client => "
	writeFiles(t, map[string]string{
		"my client/go.mod": "module " + clientModule + "\n", "my client/client.go": clientSource("v1.1.0"),
		"fork.mod": replaces + "example.com/fork v1.9.0\n", "dir.mod": replaces + "\"./my client\"\n",
	})
	dir := filepath.Join(workingDirectory(t), "my client")
	require.Equal(t, gate.Fixed, decision(t, results.ExitOK, "-base", "fork.mod").Changes[0].Kind)
	require.Equal(t, dir, decision(t, results.ExitFailed, "-base", "go.mod", "-head", "dir.mod").Changes[0].Head.ClientVersion)
	for _, source := range []string{"./my client", "example.com/fork@v1.9.0"} {
		out, _ := says(t, results.ExitFailed, "run", "-json", "-client", clientModule+"="+source)
		require.Contains(t, out, `"verdict": "not recovered"`)
	}
	for _, source := range []string{"./missing", "example.com/fork@", "@v1.0.0"} {
		_, words := says(t, exitUsage, "run", "-client", clientModule+"="+source)
		require.NotContains(t, words, "build")
	}
}

func TestChangeInTheRepositoryOfAClientIsTested(t *testing.T) {
	tier.Harness(t)
	cases(t)
	dir := t.TempDir()
	writeFiles(t, map[string]string{
		dir + "/go.mod": "module " + clientModule + "\n\ngo 1.26\n", dir + "/client.go": clientSource("v1.2.0"), dir + "/.gitattributes": "* export-ignore\n",
	})
	git := repositoryIn(t, dir)
	require.Empty(t, decision(t, results.ExitOK, "-base", "main", "-head", dir).Changes)
	writeFiles(t, map[string]string{dir + "/client.go": clientSource("v1.1.0")})
	result := decision(t, results.ExitFailed, "-base", "main", "-head", dir)
	require.Contains(t, result.Changes[0].Base.ClientVersion, git("rev-parse", "--short=12", "main"))
	require.Equal(t, "M client.go", git("status", "--porcelain"))
}

func TestDirectoryWhoseBaseIsUnknownIsNotAllowed(t *testing.T) {
	tier.Harness(t)
	cases(t)
	client, dir := t.TempDir(), t.TempDir()
	writeFiles(t, map[string]string{
		client + "/go.mod": "module " + clientModule + "\n",
		dir + "/go.mod":    "module x\n\ngo 1.26\n\nrequire example.com/client v1.2.0\n\nreplace example.com/client => " + client + "\n",
	})
	repositoryIn(t, dir)
	require.Len(t, decision(t, results.ExitEnvironment, "-base", "main", "-head", dir).Untested, 1)
}

func TestChangeOfAWrapperIsTested(t *testing.T) {
	tier.Harness(t)
	for name, of := range map[string]struct{ wrapper, requires string }{
		"a module beside the tests": {"example.com/orders", "require example.com/orders v0.0.0\nreplace example.com/orders => ./wrapper"},
		"a package of the module":   {"example.com/pulsarcases/wrapper", ""},
	} {
		t.Run(name, func(t *testing.T) {
			wraps(t, of.wrapper, of.wrapper, of.requires)
			git := repositoryIn(t, ".")
			git("switch", "-q", "-c", "change")
			writeFiles(t, map[string]string{"README.md": "text", "other/other.go": "package other\n", "wrapper/unit_test.go": "package wrapper\n"})
			git("add", "-A")
			require.Empty(t, decision(t, results.ExitOK, "-own", "-base", "main").Changes, "the cases are not built from these files")

			writeFiles(t, map[string]string{"wrapper/wrapper.go": "package wrapper\n\nimport _ \"" + driverModule + "\"\n\nconst Version = \"v1.1.0\"\n"})
			require.Equal(t, gate.Regressed, decision(t, results.ExitFailed, "-own", "-base", "main").Changes[0].Kind)

			git("commit", "-qam", "bug")
			git("switch", "-q", "main")
			require.Equal(t, gate.Regressed, decision(t, results.ExitFailed, "-own", "-base", "main", "-head", "change").Changes[0].Kind)

			writeFiles(t, map[string]string{"y_test.go": strings.NewReplacer("TestCase", "TestNew", "cases/one", "cases/two").Replace(filesOf(t, ".")["x_test.go"])})
			result := decision(t, results.ExitOK, "-own", "-base", "main")
			require.Equal(t, []gate.Kind{gate.Unchanged, gate.Holds}, []gate.Kind{result.Changes[0].Kind, result.Changes[1].Kind}, "the base lacks the new case")
		})
	}
}

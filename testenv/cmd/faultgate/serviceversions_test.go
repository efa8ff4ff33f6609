package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
)

// The tests require a newer client than the service has, as testenv does.
func TestModuleOfTestsComparesTheVersionsOfItsService(t *testing.T) {
	cases(t)
	for name, value := range map[string]string{"GIT_AUTHOR_NAME": "a", "GIT_AUTHOR_EMAIL": "a@example.com", "GIT_COMMITTER_NAME": "a", "GIT_COMMITTER_EMAIL": "a@example.com"} {
		t.Setenv(name, value)
	}
	git := func(args ...string) {
		out, err := exec.CommandContext(t.Context(), "git", args...).CombinedOutput()
		require.NoError(t, err, "%s", out)
	}
	service := func(version string) {
		text := "module example.com/orders\n\ngo 1.26\n\nrequire example.com/client " + version + "\n"
		require.NoError(t, os.WriteFile("go.mod", []byte(text), 0o600))
	}
	test, err := os.ReadFile("x_test.go")
	require.NoError(t, err)
	elsewhere := t.TempDir() // in no repository
	require.NoError(t, os.WriteFile(filepath.Join(elsewhere, "go.mod"), []byte("module example.com/elsewhere\n"), 0o600))
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("orders.go", []byte("package orders\n\nimport _ \"example.com/client\"\n"), 0o600))
	require.NoError(t, os.Mkdir("brokertests", 0o755))
	require.NoError(t, os.WriteFile(filepath.Join("brokertests", "x_test.go"), test, 0o600))
	require.NoError(t, os.WriteFile(filepath.Join("brokertests", "orders_test.go"), []byte("package cases\n\nimport _ \"example.com/orders\"\n"), 0o600))
	require.NoError(t, os.WriteFile(filepath.Join("brokertests", "go.mod"), []byte("module example.com/orders/brokertests\n\ngo 1.26\n\n"+
		"require example.com/client v1.2.0\nrequire example.com/orders v0.0.0\nreplace example.com/elsewhere => "+elsewhere+"\nreplace example.com/missing => ../missing\nreplace example.com/orders => ..\n"), 0o600))
	service("v1.2.0")
	t.Chdir("brokertests")
	require.NoError(t, exec.CommandContext(t.Context(), "go", "mod", "tidy").Run())
	git("init", "-q", "-b", "main", "..")
	git("add", "-A", "..")
	git("commit", "-q", "-m", "v1.2.0")

	t.Chdir("..")
	service("v1.1.0")
	t.Chdir("brokertests")
	out, words := says(t, results.ExitFailed, "compare", "-own", "-base", "HEAD")
	require.Contains(t, out, "block: client v1.2.0 → v1.1.0")
	require.Regexp(t, "those of the service in .*"+regexp.QuoteMeta(filepath.Dir(workingDirectory(t))), words)

	out, _ = says(t, results.ExitFailed, "run", "-own", "-json")
	require.Contains(t, out, `"client_version": "v1.1.0"`)
	says(t, results.ExitOK, "run", "-own", "-client", "example.com/client=v1.2.0")

	// The service is upgraded beyond the tests' go.mod, which is not tidy any more.
	t.Chdir("..")
	service("v1.3.0")
	t.Chdir("brokertests")
	require.Equal(t, clientModule+" v1.3.0", decision(t, results.ExitOK, "-own", "-base", "HEAD").Head)
	t.Chdir("..")
	service("v1.1.0")
	t.Chdir("brokertests")

	// A program is built with what its own go.mod says.
	require.NoError(t, os.Mkdir("cmd", 0o755))
	require.NoError(t, os.WriteFile(filepath.Join("cmd", "main.go"), []byte("package main\n\nfunc main() {}\n"), 0o600))
	out, _ = says(t, results.ExitOK, "compare", "-own", "-base", "HEAD")
	require.Contains(t, out, "allow: both have the same versions")
}

func workingDirectory(t *testing.T) string {
	t.Helper()
	dir, err := os.Getwd()
	require.NoError(t, err)
	return dir
}

// The branch that adds the tests module changes no client, unless it also changes the service's go.mod.
func TestNewModuleOfTestsTakesTheVersionsOfTheBaseFromItsService(t *testing.T) {
	tier.Harness(t)
	cases(t)
	publish(t, driverModule, "v1.0.0", "", map[string]string{"driver.go": "package driver\n"})
	t.Chdir(t.TempDir())
	service := func(version string) string {
		return "module example.com/orders\n\ngo 1.26\n\nrequire example.com/client " + version + "\nrequire " + driverModule + " v1.0.0\n"
	}
	writeFiles(t, map[string]string{
		"go.mod":    service("v1.2.0"),
		"orders.go": "package orders\n\nimport _ \"example.com/client\"\nimport _ \"" + driverModule + "\"\n",
	})
	require.NoError(t, exec.CommandContext(t.Context(), "go", "mod", "tidy").Run())
	git := repositoryIn(t, ".")

	require.NoError(t, os.Mkdir("brokertests", 0o755))
	t.Chdir("brokertests")
	writeFiles(t, map[string]string{
		"go.mod":         "module example.com/orders/brokertests\n\ngo 1.26\n\nrequire example.com/orders v0.0.0\nreplace example.com/orders => ..\n",
		"x_test.go":      healsAtTwo,
		"orders_test.go": "package cases\n\nimport _ \"example.com/orders\"\n",
	})
	require.NoError(t, exec.CommandContext(t.Context(), "go", "mod", "tidy").Run())
	git("add", "-A")

	// No test covers the driver, which is no reason to be undecided, because the driver has not changed.
	out, _ := says(t, results.ExitOK, "compare", "-own", "-base", "HEAD")
	require.Contains(t, out, "allow: your code\n")

	writeFiles(t, map[string]string{"../go.mod": service("v1.1.0")})
	out, _ = says(t, results.ExitEnvironment, "compare", "-own", "-base", "HEAD")
	require.Contains(t, out, "undecided: client v1.2.0 → v1.1.0, your code\n")
	require.Contains(t, out, "cases/one: failing without a base: lost")
	require.Contains(t, out, "it must pass, because there is nothing to compare it with")
}

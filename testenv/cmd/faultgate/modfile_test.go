package main

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
)

const clientModule = "example.com/client"

// proxy makes a module proxy of files with versions of example.com/client, oldest
// first. All but the first have a package newer.
func proxy(t *testing.T, versions ...string) {
	t.Helper()
	t.Setenv("GOPROXY", "file://"+filepath.ToSlash(t.TempDir()))
	t.Setenv("GONOSUMDB", "example.com")
	t.Setenv("GOMODCACHE", t.TempDir())
	for i, v := range versions {
		files := map[string]string{"client.go": "package client\n\nconst Version = \"" + v + "\"\n"}
		if i > 0 {
			files["newer/newer.go"] = "package newer\n"
		}
		publish(t, clientModule, v, "", files)
	}
}

// publish adds a release of a module to the proxy of proxy(t).
func publish(t *testing.T, module, version, requires string, files map[string]string) {
	t.Helper()
	at := filepath.Join(strings.TrimPrefix(os.Getenv("GOPROXY"), "file://"), module, "@v")
	require.NoError(t, os.MkdirAll(at, 0o755))
	files["go.mod"] = "module " + module + "\n\ngo 1.26\n" + requires
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	for name, text := range files {
		f, err := z.Create(module + "@" + version + "/" + name)
		require.NoError(t, err)
		_, err = f.Write([]byte(text))
		require.NoError(t, err)
	}
	require.NoError(t, z.Close())
	for ext, text := range map[string]string{
		".info": `{"Version":"` + version + `"}`, ".mod": files["go.mod"], ".zip": b.String(),
	} {
		require.NoError(t, os.WriteFile(filepath.Join(at, version+ext), []byte(text), 0o600))
	}
	list, err := os.OpenFile(filepath.Join(at, "list"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	require.NoError(t, err)
	_, err = list.WriteString(version + "\n")
	require.NoError(t, errors.Join(err, list.Close()))
}

const tellsItsClient = `package cases

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"example.com/client"
)

func TestCase(t *testing.T) {
	t.Attr("case", "cases/one")
	t.Attr("client", "example.com/client")
	t.Attr("client_version", client.Version)
	out, err := exec.Command("go", "list", "-m", "-f", "{{.Version}}", "example.com/client").Output()
	if err != nil {
		t.Fatal(err, os.Getenv("GOFLAGS"))
	}
	t.Attr("reason", strings.TrimSpace(string(out)))
	t.Attr("verdict", "recovered")
}
`

func TestRunTakesAnotherClientAndLeavesTheCheckoutAsItIs(t *testing.T) {
	tier.Harness(t)
	proxy(t, "v1.0.0", "v1.1.0")
	module(t, tellsItsClient)
	t.Setenv("GOFLAGS", "-modcacherw")
	const gomod = "module example.com/pulsarcases\n\ngo 1.26\n\nrequire example.com/client v1.1.0\n"
	require.NoError(t, os.WriteFile("go.mod", []byte(gomod), 0o600))

	require.NoError(t, exec.CommandContext(t.Context(), "go", "mod", "tidy").Run())
	sum, err := os.ReadFile("go.sum")
	require.NoError(t, err)

	var out, progress bytes.Buffer
	code := Main([]string{"run", "-json", "-client", clientModule + "=v1.0.0"}, &out, &progress)
	require.Equal(t, results.ExitOK, code, progress.String()+out.String())
	var r results.Report
	require.NoError(t, json.Unmarshal(out.Bytes(), &r))
	require.Len(t, r.Cells, 1)
	assert.Equal(t, "v1.0.0", r.Cells[0].ClientVersion)
	assert.Equal(t, "v1.0.0", r.Cells[0].Reason, "the go command that a test runs sees the same version")
	after, err := os.ReadFile("go.mod")
	require.NoError(t, err)
	assert.Equal(t, gomod, string(after))
	left, err := os.ReadFile("go.sum")
	require.NoError(t, err)
	assert.Equal(t, string(sum), string(left))

	assert.Equal(t, results.ExitEnvironment, Main([]string{"run", "-client", clientModule + "=v9.9.9"}, &out, &progress))
	assert.Contains(t, progress.String(), "v9.9.9")
}

func TestReleaseThatLacksAPackageIsNotRunAsANewerOne(t *testing.T) {
	proxy(t, "v1.0.0", "v1.1.0")
	module(t, strings.Replace(tellsItsClient, `"example.com/client"`, "\"example.com/client\"\n\t_ \"example.com/client/newer\"", 1))
	t.Setenv("GOFLAGS", "-modcacherw")
	const gomod = "module example.com/pulsarcases\n\ngo 1.26\n\nrequire example.com/client v1.1.0\n"
	require.NoError(t, os.WriteFile("go.mod", []byte(gomod), 0o600))
	require.NoError(t, exec.CommandContext(t.Context(), "go", "mod", "tidy").Run())

	var out, progress bytes.Buffer
	require.Equal(t, results.ExitEnvironment, Main([]string{"run", "-client", clientModule + "=v1.0.0"}, &out, &progress), out.String())
	assert.Contains(t, progress.String()+out.String(), "v1.0.0 was requested, but the go command selected v1.1.0")
	assert.NotContains(t, out.String(), "recovered")
}

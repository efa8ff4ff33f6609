package built

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
)

func TestReplacedModuleHasTheSourceOfItsReplacement(t *testing.T) {
	g, err := decode([]byte(`
		{"ImportPath": "a", "Module": {"Path": "a", "Version": "v1.2.0", "Replace": {"Path": "a", "Version": "v1.1.0"}}}
		{"ImportPath": "b", "Module": {"Path": "b", "Version": "v1.2.0", "Replace": {"Path": "fork", "Version": "v1.1.0"}}}
		{"ImportPath": "c", "Module": {"Path": "c", "Version": "v1.2.0", "Replace": {"Path": "../c", "Dir": "/c"}}}`))
	require.NoError(t, err)
	require.Equal(t, map[string]pins.Source{"a": {Version: "v1.1.0"}, "b": {Version: "v1.1.0", Fork: "fork"}, "c": {Dir: "/c"}}, g.sources)
}

func TestSourcePathGivesOnlyTheVersionOfTheModuleItself(t *testing.T) {
	for file, want := range map[string]string{
		"/mod/github.com/!i!b!m/sarama@v1.2.0-!r!c1/client.go": "v1.2.0-RC1",
		"/mod/github.com/fork/sarama@v1.2.0/client.go":         "",
		"/mod/github.com/!i!b!m/sarama/mocks@v1.2.0/mock.go":   "",
		"/orders@v1.0.0/vendor/github.com/IBM/sarama/a.go":     "",
		"github.com/IBM/sarama@v1.2.0/client.go":               "",
	} {
		require.Equal(t, want, Client{Path: "github.com/IBM/sarama", file: file}.cachedVersion(), file)
	}
}

func TestReplacedModuleIsBasedOnItsTagOrItsRequiredVersion(t *testing.T) {
	repository := t.TempDir()
	for _, args := range []string{"init -q", "commit -q --allow-empty -m one", "tag v1.7.0", "commit -q --allow-empty -m two", "tag pkg/kmsg/v1.9.0"} {
		git := exec.CommandContext(t.Context(), "git", append([]string{"-C", repository}, strings.Fields(args)...)...)
		out, err := git.CombinedOutput()
		require.NoError(t, err, "%s", out)
	}
	vendored := filepath.Join(repository, "third_party")
	require.NoError(t, os.Mkdir(vendored, 0o755))
	g, err := decode(fmt.Appendf(nil, `
		{"ImportPath": "release", "Module": {"Path": "release", "Version": "v1.2.0"}}
		{"ImportPath": "fork", "Module": {"Path": "fork", "Version": "v1.2.0", "Replace": {"Path": "other", "Version": "v0.0.0-20250101000000-0123456789ab"}}}
		{"ImportPath": "clone", "Module": {"Path": "clone", "Version": "v1.2.0", "Replace": {"Path": "../c", "Dir": %q}}}
		{"ImportPath": "copy", "Module": {"Path": "copy", "Version": "v1.2.1-0.20250101000000-0123456789ab", "Replace": {"Path": "../c", "Dir": %q}}}`, repository, vendored))
	require.NoError(t, err)
	for module, want := range map[string]string{"release": "", "fork": "v1.2.0", "clone": "v1.7.0", "copy": "v1.2.0"} {
		require.Equal(t, want, g.baseRelease(module), module)
	}
}

func TestOnlyTheModulesThatOwnRunsWouldChangeAreNamed(t *testing.T) {
	g, err := decode([]byte(`
		{"ImportPath": "svc/tests", "Imports": ["svc", "oftests"], "Module": {"Path": "svc/tests"}}
		{"ImportPath": "svc", "DepOnly": true, "Imports": ["retry", "github.com/IBM/sarama", "go.uber.org/mock"], "Module": {"Path": "svc"}}
		{"ImportPath": "github.com/IBM/sarama", "DepOnly": true, "Imports": ["codec"], "Module": {"Path": "github.com/IBM/sarama"}}
		{"ImportPath": "retry", "DepOnly": true, "Imports": ["clock"], "Module": {"Path": "retry", "Version": "v1.2.0"}}
		{"ImportPath": "clock", "DepOnly": true, "Module": {"Path": "clock", "Version": "v1.2.0"}}
		{"ImportPath": "codec", "DepOnly": true, "Module": {"Path": "codec", "Version": "v1.2.0"}}
		{"ImportPath": "go.uber.org/mock", "DepOnly": true, "Module": {"Path": "go.uber.org/mock", "Version": "v1.2.0"}}
		{"ImportPath": "oftests", "DepOnly": true, "Module": {"Path": "oftests", "Version": "v1.2.0"}}`))
	require.NoError(t, err)
	const line = "go test and faultgate -own compile separately: go test has "
	for older, want := range map[string]string{
		"":                               "",
		"codec go.uber.org/mock oftests": "",
		"retry":                          line + "retry v1.2.0, and the service v1.1.0",
		"retry clock":                    line + "clock v1.2.0, and the service v1.1.0 (2 modules differ)",
	} {
		require.Equal(t, want, g.differences("svc", func(module string) pins.Source {
			if strings.Contains(older, module) {
				return pins.Source{Version: "v1.1.0"}
			}
			return g.sources[module]
		}), older)
	}
}

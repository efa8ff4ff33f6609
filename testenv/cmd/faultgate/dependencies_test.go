package main

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
)

// The cases' module has newer versions than either side, as the harness has.
func TestModulesThatTheClientImportsAreComparedOrNamed(t *testing.T) {
	proxy(t)
	const codec, hash, unrelated = "example.com/codec", "example.com/hash", "example.com/unrelated"
	for _, v := range []string{"v1.1.0", "v1.2.0", "v1.3.0"} {
		publish(t, codec, v, "", map[string]string{"codec.go": "package codec\n\nconst Version = \"" + v + "\"\n"})
		publish(t, hash, v, "", map[string]string{"hash.go": "package hash\n\nconst Since" + strings.ReplaceAll(v, ".", "") + " = 1\n"})
		publish(t, unrelated, v, "", map[string]string{"unrelated.go": "package unrelated\n"})
	}
	publish(t, clientModule, "v1.0.0", "\nrequire "+codec+" v1.1.0\nrequire "+hash+" v1.1.0\n", map[string]string{
		"client.go": "package client\n\nimport (\"" + codec + "\"; _ \"" + hash + "\")\n\nconst Version, Codec = \"v1.0.0\", codec.Version\n",
	})
	module(t, strings.NewReplacer("client.Version <", "client.Codec <", "\n)\n", "\n\t\""+hash+"\"\n)\n\nconst _ = hash.Sincev130\n").Replace(healsAtTwo))
	t.Setenv("GOFLAGS", "-modcacherw")
	gomod := func(file, codecVersion, hashVersion string) string {
		text := "module example.com/pulsarcases\n\ngo 1.26\n\nrequire example.com/client v1.0.0\nrequire " + codec + " " + codecVersion +
			"\nrequire " + hash + " " + hashVersion + "\nrequire " + unrelated + " " + codecVersion + "\n"
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
		return file
	}
	gomod("go.mod", "v1.3.0", "v1.3.0")
	require.NoError(t, exec.CommandContext(t.Context(), "go", "mod", "tidy").Run())
	base := gomod("base.mod", "v1.2.0", "v1.1.0")

	result := decision(t, results.ExitFailed, "-base", base, "-head", gomod("head.mod", "v1.1.0", "v1.2.0"))
	require.Equal(t, clientModule+" v1.0.0, "+codec+" v1.1.0", result.Head)
	require.Contains(t, strings.Join(result.Notes, "\n"), "not tested: "+hash+" v1.1.0 to v1.2.0, which example.com/client imports: the head: compile the tests: ")
	require.NotContains(t, strings.Join(result.Notes, "\n"), unrelated)

	result = decision(t, results.ExitOK, "-base", base, "-head", "head.mod", "-ignore", codec)
	require.Empty(t, result.Changes)
	require.Contains(t, result.Notes, "not tested: "+codec+" v1.2.0 to v1.1.0, which example.com/client imports: --ignore names it")

	says(t, results.ExitFailed, "run", "-dependency", codec+"=v1.1.0")
	says(t, exitUsage, "run", "-dependency", codec)
}

func TestRetractionThatCannotBeLookedUpIsNoted(t *testing.T) {
	cases(t)
	const unknown = "it is not known whether example.com/client v1.2.0 is retracted"
	_, words := says(t, results.ExitOK, "compare", "-base", "old.mod")
	require.NotContains(t, words, unknown)
	t.Setenv("GOPROXY", "off")
	_, words = says(t, results.ExitOK, "compare", "-base", "old.mod")
	require.Contains(t, words, unknown)
}

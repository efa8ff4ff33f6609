package main

import (
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
)

// driverModule is a client that a wrapper is built on.
const driverModule = "example.com/kafka-driver"

// wraps makes a module whose case names a client, and is about a wrapper, which go.mod may have to require. It heals
// with v1.2.0 of the driver below it: go.mod has that one, and old.mod v1.1.0.
func wraps(t *testing.T, client, wrapper, requires string) {
	t.Helper()
	proxy(t, "v1.2.0")
	for _, v := range []string{"v1.1.0", "v1.2.0"} {
		publish(t, driverModule, v, "", map[string]string{"driver.go": "package driver\n\nconst Version = \"" + v + "\"\n"})
	}
	text := "package wrapper\n\nimport driver \"" + driverModule + "\"\n\nconst Version = driver.Version\n"
	publish(t, "example.com/wrapper", "v1.0.0", "\nrequire "+driverModule+" v1.1.0\n", map[string]string{"wrapper.go": text})
	test := strings.NewReplacer(`"example.com/client"`+"\n)", `client "`+wrapper+"\"\n)", `"client", "example.com/client"`, `"client", "`+client+`"`,
		`"client_version", client.Version`, `"client_version", "v1.0.0"`).Replace(healsAtTwo)
	module(t, test)
	t.Setenv("GOFLAGS", "-modcacherw")
	require.NoError(t, os.Mkdir("wrapper", 0o755))
	require.NoError(t, os.WriteFile(filepath.Join("wrapper", "wrapper.go"), []byte(text), 0o600))
	if strings.Contains(requires, "=> ./wrapper") {
		text := "module " + wrapper + "\n\ngo 1.26\n\nrequire " + driverModule + " v1.1.0\n"
		require.NoError(t, os.WriteFile(filepath.Join("wrapper", "go.mod"), []byte(text), 0o600))
	}
	for file, version := range map[string]string{"go.mod": "v1.2.0", "old.mod": "v1.1.0"} {
		text := "module example.com/pulsarcases\n\ngo 1.26\n\nrequire " + driverModule + " " + version + "\n" + requires + "\n"
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	}
	require.NoError(t, exec.CommandContext(t.Context(), "go", "mod", "tidy").Run())
}

func TestUpgradeOfTheClientBelowAWrapperIsJudged(t *testing.T) {
	tier.Harness(t)
	for name, of := range map[string]struct{ client, wrapper, requires string }{
		"a library":                 {"example.com/wrapper", "example.com/wrapper", "require example.com/wrapper v1.0.0"},
		"a module beside the tests": {"example.com/orders", "example.com/orders", "require example.com/orders v0.0.0\nreplace example.com/orders => ./wrapper"},
		"a package of the module":   {"example.com/pulsarcases/wrapper", "example.com/pulsarcases/wrapper", ""},
		"the module itself":         {"example.com/pulsarcases", "example.com/pulsarcases/wrapper", ""},
	} {
		t.Run(name, func(t *testing.T) {
			wraps(t, of.client, of.wrapper, of.requires)
			out, _ := says(t, results.ExitFailed, "compare", "-base", "go.mod", "-head", "old.mod")
			require.Contains(t, out, "block: "+path.Base(driverModule)+" v1.2.0 → v1.1.0")
			out, _ = says(t, results.ExitOK, "compare", "-base", "old.mod", "-head", "go.mod")
			require.Contains(t, out, "allow: "+path.Base(driverModule)+" v1.1.0 → v1.2.0")
			out, _ = says(t, results.ExitOK, "compare", "-base", "go.mod", "-head", "go.mod")
			require.Contains(t, out, "allow: both have the same versions")
			require.Contains(t, out, driverModule+" v1.2.0")
		})
	}
}

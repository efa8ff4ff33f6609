package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
)

func TestRunAtARevisionTestsItsCodeAndItsClientWithTodaysCases(t *testing.T) {
	tier.Harness(t)
	for name, hasOwnModule := range map[string]bool{"a tests module": true, "the service's module": false} {
		t.Run(name, func(t *testing.T) {
			proxy(t)
			t.Setenv("GOFLAGS", "-modcacherw")
			for version, works := range map[string]string{"v1.0.0": "false", "v1.1.0": "true"} {
				publish(t, clientModule, version, "", map[string]string{"client.go": "package client\n\nconst Version, Works = \"" + version + "\", " + works + "\n"})
			}
			dir := t.TempDir()
			write := func(file, text string) {
				require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, file)), 0o755))
				require.NoError(t, os.WriteFile(filepath.Join(dir, file), []byte(text), 0o600))
			}
			service := func(fixed, client string) {
				write("orders.go", "package orders\n\nimport \"example.com/client\"\n\nfunc KeepsRecords() bool { return "+fixed+" && client.Works }\n")
				write("go.mod", "module example.com/orders\n\ngo 1.26\n\nrequire example.com/client "+client+"\n")
				require.NoError(t, exec.CommandContext(t.Context(), "go", "-C", dir, "mod", "tidy").Run())
			}
			service("false", "v1.1.0")
			git := repositoryIn(t, dir)
			git("tag", "own-bug")
			service("true", "v1.0.0")
			git("commit", "-qam", "an old client")
			git("tag", "old-client")
			service("true", "v1.1.0")
			git("commit", "-qam", "both work")

			// No commit has the case.
			write("brokertests/orders_test.go", ordersCase)
			t.Chdir(dir)
			if hasOwnModule {
				write("brokertests/go.mod", "module example.com/orders/brokertests\n\ngo 1.26\n")
				says(t, results.ExitOK, "pin", "brokertests")
				t.Chdir("brokertests")
			}
			before := filesOf(t, dir)
			out, _ := says(t, results.ExitFailed, "run", "-own", "-at", "own-bug")
			assert.Contains(t, out, "client v1.1.0")
			out, _ = says(t, results.ExitFailed, "run", "-own", "-at", "old-client", "-case", "orders")
			assert.Contains(t, out, "client v1.0.0")
			says(t, results.ExitOK, "run", "-own", "-at", "old-client", "-client", clientModule+"=v1.1.0")
			says(t, results.ExitOK, "run", "-own", "-at", "HEAD")
			_, words := says(t, exitUsage, "run", "-own", "-at", "no-such-tag")
			assert.Contains(t, words, `"no-such-tag" is not a git revision`)
			_, words = says(t, exitUsage, "run", "-at", "HEAD")
			assert.Contains(t, words, "--at needs --own")
			assert.Equal(t, before, filesOf(t, dir))
		})
	}
}

func TestClientOfAnIncidentIsFoundInTheSource(t *testing.T) {
	wraps(t, "", "example.com/pulsarcases/wrapper", "")
	require.NoError(t, os.Mkdir("testenv", 0o755))
	require.NoError(t, os.WriteFile("testenv/incident.go", []byte("package testenv\n\nfunc Incident(any) {}\n"), 0o600))
	require.NoError(t, os.WriteFile("x_test.go", []byte(strings.Join([]string{
		`package cases`, `import ("testing"; "example.com/pulsarcases/testenv"; "example.com/pulsarcases/wrapper")`,
		`func TestCase(*testing.T) { testenv.Incident(wrapper.Version) }`,
	}, "\n")), 0o600))
	s := &suite.Suite{Packages: []string{"./..."}}
	require.NoError(t, s.Here(t.Context()))
	clients, _ := s.ClientsInSource(t.Context())
	assert.Equal(t, []string{driverModule}, clients)
}

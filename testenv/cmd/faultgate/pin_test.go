package main

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
)

func TestPinMakesPlainGoTestFollowTheService(t *testing.T) {
	service, _ := ordersRepository(t)
	t.Chdir(service.dir)
	tests := remote{t, filepath.Join(service.dir, "brokertests")}
	for _, version := range []string{"v1.1.0", "v1.0.0"} { // An upgrade, and its revert.
		service.goCommand("get", clientModule+"@"+version)
		out, _ := says(t, results.ExitOK, "pin", "brokertests")
		require.Contains(t, out, "+ replace example.com/client => example.com/client "+version)
		require.NotContains(t, out, "example.com/orders =>", "that directive has not changed")
		out, words := says(t, results.ExitOK, "pin", "brokertests")
		require.Equal(t, filepath.Join(tests.dir, "go.mod")+" is up to date.\n\n", out)
		require.NotContains(t, words, "go: ")
		require.Contains(t, tests.goCommand("test", "-vet=off", "-v"), "tested with "+version)
	}

	_, words := says(t, exitUsage, "pin")
	require.Contains(t, words, "example.com/orders is not the tests module of a service")

	before := filesOf(t, "brokertests")
	writeFiles(t, map[string]string{"go.mod": "module example.com/orders\n\ngo 1.27\n\nrequire example.com/client v1.99.0\n"})
	_, words = says(t, results.ExitEnvironment, "pin", "brokertests")
	require.Contains(t, words, "v1.99.0")
	require.Equal(t, before, filesOf(t, "brokertests"))
}

// pinnedService describes a service, and a module that stands for brokerfault. Each string of code follows its package
// clause. The module example.com/metrics has the constant Old up to v1.0.0, and New from v1.1.0, which brokerfault
// requires. The client imports example.com/codec, which has the same releases, and golang.org/x/mod.
type pinnedService struct {
	requires, code   string
	harness, command string
}

// enter creates the service with a tests module that declares the command as its tool, and enters that module.
func (s pinnedService) enter(t *testing.T) remote {
	t.Helper()
	tier.Harness(t)
	proxy(t)
	t.Setenv("GOFLAGS", "-modcacherw")
	t.Setenv("GOSUMDB", "off")
	for _, module := range []string{"example.com/metrics", "example.com/codec", "golang.org/x/mod"} {
		clause := "package " + filepath.Base(module)
		publish(t, module, "v1.0.0", "", map[string]string{"a.go": clause + "; const Old = 1", "legacy/a.go": "package legacy"})
		publish(t, module, "v1.1.0", "", map[string]string{"a.go": clause + "; const New = 1"})
	}
	publish(t, "example.com/proto", "v1.0.0", "", map[string]string{"a.go": "package proto", "rpc/a.go": "package rpc"})
	publish(t, "example.com/proto", "v1.1.0", "", map[string]string{"a.go": "package proto"})
	publish(t, "example.com/proto/rpc", "v1.1.0", "", map[string]string{"a.go": "package rpc"})
	publish(t, clientModule, "v1.0.0", "require (\nexample.com/codec v1.0.0\ngolang.org/x/mod v1.0.0\n)\n", map[string]string{
		"a.go": `package client; import (_ "example.com/codec"; _ "golang.org/x/mod"); const Version = "v1.0.0"`,
	})
	const raised = "require (\nexample.com/metrics v1.1.0\nexample.com/codec v1.1.0\n" +
		"golang.org/x/mod v1.1.0\nexample.com/proto/rpc v1.1.0\n)\n"
	publish(t, pins.Harness, "v0.1.0", raised, map[string]string{
		"testenv/a.go":                   "package testenv; " + s.harness,
		"testenv/cmd/faultgate/main.go":  "package main; " + s.command + "\nfunc main() {}",
		"testenv/tool/faultgate/main.go": "package main; func main() {}",
	})
	service := newRemote(t)
	service.commit("go.mod", "module example.com/orders\n\ngo 1.27\n\nrequire example.com/client v1.0.0\n"+s.requires)
	service.commit("client.go", `package orders; import _ "example.com/client"; func KeepsRecords() bool { return true }`)
	service.commit("orders.go", "package orders; "+s.code)
	service.goCommand("mod", "tidy")
	service.commit("brokertests/orders_test.go", ordersCase)
	service.commit("brokertests/harness_test.go", `package brokertests; import _ "`+pins.Harness+`/testenv"`)
	service.commit("brokertests/go.mod",
		"module example.com/orders/brokertests\n\ngo 1.27\n\nrequire "+pins.Harness+" v0.1.0\n\ntool "+pins.Command+"\n")
	tests := remote{t, filepath.Join(service.dir, "brokertests")}
	t.Chdir(tests.dir)
	return tests
}

func TestPinLeavesAModuleThatBuilds(t *testing.T) {
	const oldMetrics = "require example.com/metrics v1.0.0"
	for name, s := range map[string]pinnedService{
		"the command needs a newer dependency of the client": {command: `import "example.com/codec"; const _ = codec.New`},
		"brokerfault needs newer tooling":                    {harness: `import "golang.org/x/mod"; const _ = mod.New`},
		"the service needs an old name": {
			requires: oldMetrics, code: `import "example.com/metrics"; const _ = metrics.Old`,
		},
		"the service needs an old package": {requires: oldMetrics, code: `import _ "example.com/metrics/legacy"`},
		"a module of the service has been split": {
			requires: "require example.com/proto v1.0.0",
			code:     `import _ "example.com/proto/rpc"`, harness: `import _ "example.com/proto/rpc"`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			tests := s.enter(t)
			out, words := says(t, results.ExitOK, "pin")
			assert.Contains(t, out, "example.com/codec => example.com/codec v1.0.0")
			assert.NotContains(t, words, "not tested as shipped")
			tests.goCommand("list", "-test", "-export", "./...")
			tests.goCommand("tool", "faultgate")
			says(t, results.ExitOK, "run", "-own")
			tests.goCommand("mod", "tidy")
			tests.goCommand("list", "-test", "-export", "./...")
		})
	}
}

func TestPinNamesTwoRequirementsThatConflict(t *testing.T) {
	for name, code := range map[string]string{
		"a name":    `import "example.com/metrics"; const _ = metrics.Old`,
		"a package": `import _ "example.com/metrics/legacy"`,
	} {
		t.Run(name, func(t *testing.T) {
			const harness = `import "example.com/metrics"; const _ = metrics.New`
			pinnedService{requires: "require example.com/metrics v1.0.0", code: code, harness: harness}.enter(t)
			before := filesOf(t, ".")
			_, words := says(t, results.ExitEnvironment, "pin")
			assert.Contains(t, words, "the service requires example.com/metrics v1.0.0, and brokerfault requires v1.1.0;")
			assert.Contains(t, words, "go get example.com/metrics@v1.1.0\n")
			assert.Equal(t, before, filesOf(t, "."))
		})
	}
}

func TestPinVendorsTheCommandIfItCompiles(t *testing.T) {
	for command, tool := range map[string]string{"": pins.Command, `import "example.com/codec"; const _ = codec.New`: pins.Launcher} {
		t.Run(filepath.Base(filepath.Dir(tool)), func(t *testing.T) {
			tests := pinnedService{command: command}.enter(t)
			says(t, results.ExitOK, "pin")
			tests.goCommand("mod", "vendor")
			says(t, results.ExitOK, "pin")
			if tool == pins.Command {
				t.Setenv("GOMODCACHE", t.TempDir())
			}
			t.Setenv("GOPROXY", "off")
			assert.Equal(t, tool+"\n", tests.goCommand("list", "tool"))
			tests.goCommand("tool", "faultgate")
		})
	}
}

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
)

// A module "harness" stands for brokerfault, and raises each dependency of the client to v1.2.0. The case fails with
// v1.0.0 of the codec.
func TestOwnTestsHaveTheClientsDependenciesOfTheService(t *testing.T) {
	tier.Harness(t)
	proxy(t)
	t.Setenv("GOFLAGS", "-modcacherw")
	requiring := func(version string, names ...string) (gomod string) {
		for _, name := range names {
			gomod += "\nrequire example.com/" + name + " " + version + "\n"
		}
		return gomod
	}
	release := func(name, version, gomod, code string) {
		publish(t, "example.com/"+name, version, gomod, map[string]string{"a.go": "package " + name + "\n" + code})
	}
	release("codec", "v1.0.0", "", `const Works = false`)
	release("codec", "v1.1.0", "", `const Works = true`)
	release("codec", "v1.2.0", "", `const Works = true`)
	// The harness needs a newer name of hash, and a newer package of text. The old sum does not build with the new hash.
	release("hash", "v1.0.0", "", `const Old = 1`)
	release("hash", "v1.2.0", "", `const New = 1`)
	release("sum", "v1.0.0", requiring("v1.0.0", "hash"), `import "example.com/hash"; const _ = hash.Old`)
	release("sum", "v1.2.0", "", "")
	release("text", "v1.0.0", "", "")
	publish(t, "example.com/text", "v1.2.0", "", map[string]string{"a.go": "package text", "width/a.go": "package width"})
	release("harness", "v1.0.0", requiring("v1.2.0", "codec", "hash", "sum", "text"),
		`import (_ "example.com/codec"; "example.com/hash"; _ "example.com/text/width"); const _ = hash.New`)
	for _, version := range []string{"v1.0.0", "v1.1.0"} {
		release("client", version, requiring(version, "codec")+requiring("v1.0.0", "hash", "sum", "text"),
			`import ("example.com/codec"; _ "example.com/hash"; _ "example.com/sum"; _ "example.com/text")
			const Version, Works = "`+version+`", codec.Works`)
	}
	service := newRemote(t)
	service.commit("orders.go", `package orders; import "example.com/client"; func KeepsRecords() bool { return client.Works }`)
	service.commit("go.mod", "module example.com/orders\n\ngo 1.26\n"+requiring("v1.0.0", "client"))
	service.goCommand("mod", "tidy")
	service.commit("brokertests/orders_test.go", ordersCase)
	service.commit("brokertests/harness/a_test.go", `package harness; import _ "example.com/harness"`)
	service.commit("brokertests/go.mod", "module example.com/orders/brokertests\n\ngo 1.26\n"+requiring("v1.0.0", "harness"))
	tests := remote{t, filepath.Join(service.dir, "brokertests")}
	t.Chdir(tests.dir)
	namesTheRest := func(stderr string) {
		t.Helper()
		for _, name := range []string{"hash", "sum", "text"} {
			assert.Contains(t, stderr, "example.com/"+name+" is v1.2.0 in the tests, which do not build with v1.0.0")
		}
		assert.Equal(t, 3, strings.Count(stderr, "not tested as shipped"), stderr)
	}

	_, stderr := says(t, results.ExitOK, "pin")
	namesTheRest(stderr)
	assert.Contains(t, tests.goCommand("list", "-m", "example.com/codec"), "=> example.com/codec v1.0.0")
	tests.goCommand("list", "-test", "-export", "./...")
	_, stderr = says(t, results.ExitFailed, "run", "-own")
	namesTheRest(stderr)
	says(t, results.ExitOK, "run", "-own", "-client", clientModule+"=v1.1.0")
	says(t, results.ExitOK, "run", "-own", "-dependency", "example.com/codec=v1.1.0")

	service.goCommand("get", "example.com/codec@v1.2.0")
	says(t, results.ExitOK, "run", "-own") // The pin is out of date.
	out, _ := says(t, results.ExitOK, "pin")
	assert.NotContains(t, out+tests.goCommand("list", "-m", "example.com/codec"), "=> example.com/codec")

	// A package with a mistake is no reason to give up a version.
	require.NoError(t, os.Mkdir("draft", 0o755))
	require.NoError(t, os.WriteFile("draft/a.go", []byte(`package draft; import "example.com/codec"; const _ = codec.Typo`), 0o600))
	_, stderr = says(t, results.ExitFailed, "run", "-own", "-at", "HEAD", "-case", "orders")
	namesTheRest(stderr)
}

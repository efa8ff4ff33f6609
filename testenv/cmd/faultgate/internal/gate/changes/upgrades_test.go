package changes

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/hermetic"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/gocmd"
)

// Each release of a module of the chain requires the same release of the next one. The tests module has the newest
// releases, as if brokerfault required them.
func TestChosenClientIsBuiltWithWhatGoGetWouldGiveTheService(t *testing.T) {
	const wrapper, library, carrier = "example.com/kafka-bus", "github.com/twmb/franz-go", "github.com/twmb/franz-go/pkg/kmsg"
	chain := []string{wrapper, library, carrier, codec, logger}
	proxy := hermetic.NewProxy(t)
	for _, version := range []string{"v1.0.0", "v1.1.0", "v1.2.0"} {
		proxy.Publish(logger, version, "", hermetic.Files{"a.go": "package a"})
		for i, next := range chain[1:] {
			proxy.Publish(chain[i], version, "require "+next+" "+version, hermetic.Files{"a.go": `package a; import _ "` + next + `"`})
		}
	}
	versionsIn := func(t *testing.T, dir string, env []string) []string {
		const format = "-f={{with .Replace}}{{.Version}}{{else}}{{.Version}}{{end}}"
		out, err := gocmd.Runner{Dir: dir}.RunWith(t.Context(), env, slices.Concat([]string{"list", "-m", format}, chain)...)
		require.NoError(t, err)
		return strings.Fields(out)
	}
	for name, test := range map[string]struct{ directives, module, version string }{
		"the wrapper":            {"", wrapper, "v1.1.0"},
		"the library":            {"", library, "v1.1.0"},
		"a query":                {"", wrapper, "v1.1"},
		"a newer dependency":     {"require " + logger + " v1.2.0", library, "v1.1.0"},
		"a dependency held back": {"replace " + codec + " => " + codec + " v1.0.0", wrapper, "v1.1.0"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(hermetic.RealTempDir(t))
			hermetic.Files{
				"go.mod":       hermetic.GoMod("example.com/orders", "require "+wrapper+" v1.0.0\n"+test.directives),
				"a.go":         `package orders; import _ "` + wrapper + `"`,
				"tests/go.mod": hermetic.GoMod("example.com/tests", "require "+wrapper+" v1.2.0\nreplace example.com/orders => ../"),
				"tests/a.go":   `package tests; import _ "example.com/orders"`,
			}.Write(t, ".")
			goGet(t, ".")
			s := newSuite().WithDir("tests")
			s, shipped, err := WithServiceOf(t.Context(), s, "tests")
			require.NoError(t, err)
			pinned := slices.Concat(shipped...)
			for _, module := range []string{wrapper, library} {
				if !slices.ContainsFunc(pinned, func(c suite.ModuleVersion) bool { return c.Module == module }) {
					pinned = append(pinned, suite.ModuleVersion{Module: module, Version: "v1.0.0"})
				}
			}
			chosen := []suite.ModuleVersion{{Module: test.module, Version: test.version}}
			pinned, err = s.Module().RaisePinned(t.Context(), chosen, pinned)
			require.NoError(t, err)
			selected, done, err := s.Module().WithShipped(t.Context(), append(chosen, pinned...))
			require.NoError(t, err)
			defer done()
			built := versionsIn(t, "tests", selected.Env)

			goGet(t, test.module+"@"+test.version)
			assert.Equal(t, versionsIn(t, ".", nil), built)
		})
	}
}

package changes

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/hermetic"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/buildlist"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/suite"
)

func TestTestsModuleComparesTheVersionsOfItsService(t *testing.T) {
	enterService(t, hermetic.Files{
		"brokertests/go.mod":    hermetic.GoMod("example.com/orders/brokertests", "require "+testedClient+" v1.1.0"),
		"brokertests/a_test.go": "package brokertests",
	})
	goGet(t, testedClient+"@v1.1.0")
	t.Chdir("brokertests")

	sc, notes := findSinceCommit(t, Scope{Own: true})
	assert.Equal(t, "client v1.0.0 → v1.1.0", sc.Subject())
	require.NotEmpty(t, *notes)
	assert.Contains(t, (*notes)[0], "the client versions are those of the service in ")
}

func TestServicesHaveToAgreeOnlyOnTheModulesThatTheyShare(t *testing.T) {
	const client, part = "github.com/twmb/franz-go", "github.com/twmb/franz-go/pkg/kadm"
	const withPart = client + " v1.0.0\n" + part + " v1.0.0"
	proxy := hermetic.NewProxy(t)
	for _, version := range []string{"v1.0.0", "v1.1.0"} {
		proxy.Publish(client, version, "", hermetic.Files{"a.go": "package a"})
		proxy.Publish(part, version, "", hermetic.Files{"a.go": "package a"})
	}
	for name, tt := range map[string]struct {
		// a and b are the requirements of two services.
		a, b          string
		isInWorkspace bool
		// version is the client's, and conflict is the module on which the services disagree.
		version, conflict string
	}{
		"the first has a further part":  {a: withPart, b: client + " v1.0.0", version: "v1.0.0"},
		"the second has a further part": {a: client + " v1.0.0", b: withPart, version: "v1.0.0"},
		"a workspace selects a version": {a: client + " v1.1.0", b: withPart, isInWorkspace: true, version: "v1.1.0"},
		"the clients differ":            {a: withPart, b: client + " v1.1.0", conflict: client},
		"the parts differ":              {a: withPart, b: client + " v1.0.0\n" + part + " v1.1.0", conflict: part},
	} {
		t.Run(name, func(t *testing.T) {
			root := hermetic.RealTempDir(t)
			files := hermetic.Files{
				"a/go.mod": hermetic.GoMod("example.com/a", "require (\n"+tt.a+"\n)"),
				"b/go.mod": hermetic.GoMod("example.com/b", "require (\n"+tt.b+"\n)"),
			}
			if tt.isInWorkspace {
				t.Setenv("GOWORK", "")
				files["go.work"] = "go 1.27\n\nuse ./a\nuse ./b\n"
			}
			files.Write(t, root)
			a, b := filepath.Join(root, "a"), filepath.Join(root, "b")
			side, err := buildlist.OpenOne(t.Context(), filepath.Join(a, "go.mod"))
			require.NoError(t, err)

			shipped, err := shippedIn(t.Context(), true, []string{a, b}, []string{client}, side)
			if tt.conflict != "" {
				require.ErrorContains(t, err, tt.conflict+", v1.0.0 in "+a+" and v1.1.0 in "+b)
				return
			}
			require.NoError(t, err)
			want := []suite.ModuleVersion{{Module: client, Version: tt.version}, {Module: part, Version: "v1.0.0"}}
			assert.Equal(t, ShippedClients{want}, shipped)
		})
	}
}

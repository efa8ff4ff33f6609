package changes

import (
	"io"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/hermetic"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/buildlist"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/gocmd"
	"github.com/brokerfault/brokerfault/testenv/internal/support/system/gitcmd"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// The service of [enterService] imports all of these modules, but its case is built only from the first two.
const (
	testedClient = "example.com/client"
	// codec is imported by the tested client.
	codec = "example.com/codec"
	// otherClient has no case. Its path shows that it is a broker's client.
	otherClient = "example.com/kafka-bus"
	logger      = "example.com/logger"
)

// listedCases stands for the listing of the cases, which would have to compile them.
var listedCases = results.Catalogue{
	{Case: "orders/of-the-broker", Package: "example.com/orders", Client: testedClient, About: evidence.AboutBroker},
	{Case: "orders/sends", Package: "example.com/orders", Client: testedClient},
}

// enterService changes to a new git repository with one commit of a service and further files. The service has v1.0.0 of
// each module, and its proxy has v1.1.0 too.
func enterService(t *testing.T, more hermetic.Files) {
	t.Helper()
	proxy := hermetic.NewProxy(t)
	for _, version := range []string{"v1.0.0", "v1.1.0"} {
		proxy.Publish(testedClient, version, "require "+codec+" v1.0.0", hermetic.Files{"a.go": `package client; import _ "` + codec + `"`})
		for _, module := range []string{codec, otherClient, logger} {
			proxy.Publish(module, version, "", hermetic.Files{"a.go": "package a"})
		}
	}
	t.Chdir(hermetic.RealTempDir(t))
	hermetic.Files{
		"go.mod":         hermetic.GoMod("example.com/orders", ""),
		"orders.go":      `package orders; import _ "` + testedClient + `"`,
		"orders_test.go": "package orders",
		"admin/admin.go": `package admin; import (_ "` + otherClient + `"; _ "` + logger + `")`,
	}.Write(t, ".")
	more.Write(t, ".")
	goGet(t, testedClient+"@v1.0.0", codec+"@v1.0.0", otherClient+"@v1.0.0", logger+"@v1.0.0")
	for _, args := range [][]string{{"init"}, {"add", "."}, {"commit", "-m", "Add the service"}} {
		_, err := gitcmd.Output(gitcmd.Command(t.Context(), ".", nil, args...))
		require.NoError(t, err)
	}
}

func goGet(t *testing.T, queries ...string) {
	t.Helper()
	_, err := gocmd.Runner{}.Run(t.Context(), append([]string{"get"}, queries...)...)
	require.NoError(t, err)
}

// newSuite returns the suite of the module in the current directory.
func newSuite() suite.Suite { return suite.Suite{Packages: []string{"./..."}, Stderr: io.Discard} }

// findSinceCommit compares the working tree with the last commit, as sc asks. It returns the result and its notes.
func findSinceCommit(t *testing.T, sc Scope) (found *Scope, notes *[]string) {
	t.Helper()
	base, head, err := buildlist.Open(t.Context(), "HEAD", "go.mod")
	require.NoError(t, err)
	t.Cleanup(base.Close)
	notes = new([]string)
	sc.Base, sc.Head = base, head
	sc.Suite = newSuite()
	sc.Pattern = regexp.MustCompile("")
	sc.List = func(suite.Suite, suite.Search, []string) (results.Catalogue, suite.Listing, error) {
		return listedCases, suite.Listing{Cases: listedCases}, nil
	}
	sc.Note = func(note string) { *notes = append(*notes, note) }
	require.NoError(t, sc.Find(t.Context()))
	return &sc, notes
}

package changes

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/hermetic"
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

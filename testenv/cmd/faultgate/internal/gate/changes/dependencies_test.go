package changes

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/audit/ignore"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
)

func TestUpgradeOfAModuleThatNoCaseIsBuiltFromNeedsNoVerdict(t *testing.T) {
	enterService(t, nil)
	goGet(t, logger+"@v1.1.0")
	sc, _ := findSinceCommit(t, Scope{})
	assert.True(t, sc.IsEmpty())
	same, err := sc.Unchanged()
	require.NoError(t, err)
	assert.Equal(t, testedClient+" v1.0.0", same.String())
}

func TestIgnoredUpgradeOfAModuleThatTheClientImportsIsNamed(t *testing.T) {
	enterService(t, nil)
	goGet(t, codec+"@v1.1.0")
	for own, users := range map[bool]string{false: testedClient + " imports", true: "your tests are built from"} {
		sc, notes := findSinceCommit(t, Scope{Own: own, OwnCode: own, Known: gate.Known{Ignored: ignore.New(codec)}})
		assert.Equal(t, own, !sc.IsEmpty(), "only the user's own tests run for every change")
		assert.Equal(t, []string{"not tested: " + codec + " v1.0.0 to v1.1.0, which " + users + ": --ignore names it"}, *notes)
	}
}

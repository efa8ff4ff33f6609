package tier

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestOnlyPlainRunsOfThisRepositoryOmitCases(t *testing.T) {
	const ordinary, valuable = "kafkasecurity/new-password", "pulsarexclusive/creation-timed-out"
	for name, test := range map[string]struct {
		run   run
		name  string
		isRun bool
	}{
		"outside the core":     {run{pkg: "kafkasecurity"}, ordinary, false},
		"in the core":          {run{pkg: "pulsarexclusive"}, valuable, true},
		"selected":             {run{pkg: "kafkasecurity", wantsAll: true}, ordinary, true},
		"founding":             {run{pkg: "kafkatxn"}, "kafkatxn/zombie", true},
		"example":              {run{pkg: "docs/kafkaorders"}, "kafkaorders/broker-killed", true},
		"short":                {run{pkg: "kafkatxn", isShort: true, wantsAll: true}, "kafkatxn/zombie", false},
		"a user's":             {run{}, ordinary, true},
		"a user's, short":      {run{isShort: true}, ordinary, true},
		"the harness's, short": {run{pkg: "testenv", isShort: true}, "testenv/fake", true},
	} {
		assert.Equal(t, test.isRun, test.run.omitsCase(test.name) == "", name)
	}
}

func TestWrappersOfUsersMeetEveryClaim(t *testing.T) {
	const claim = "kafkatest/slow-network/franz-go"
	require.NotEmpty(t, run{pkg: "testenv/kafkatest"}.omitsClaim(claim, true))
	require.Empty(t, run{pkg: "testenv/kafkatest", wantsAll: true}.omitsClaim(claim, true))
	require.Empty(t, run{}.omitsClaim(claim, true))
}

func TestRunKnowsItsPackageAndFaultgateSelectsForItself(t *testing.T) {
	t.Setenv("FAULTGATE_RUN", "1")
	require.Equal(t, run{pkg: "testenv/internal/tier", wantsAll: true}, currentRun())
}

func TestPlainRunTestsEachClaimWithOneAdapter(t *testing.T) {
	for claim, hasFault := range map[string]bool{"kafkatest/buffers-full/franz-go": true, "kafkatest/feature-keys/franz-go": false} {
		assert.Empty(t, run{pkg: "testenv/kafkatest"}.omitsClaim(claim, hasFault))
		assert.NotEmpty(t, run{pkg: "testenv/kafkatest"}.omitsClaim(claim+"-keyed", hasFault))
		assert.Empty(t, run{pkg: "testenv/kafkatest", wantsAll: true}.omitsClaim(claim+"-keyed", hasFault))
	}
}

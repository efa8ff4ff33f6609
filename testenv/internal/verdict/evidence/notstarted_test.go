package evidence

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestStoredReasonOfABrokerThatDidNotStartKeepsItsLines(t *testing.T) {
	const reason = "a part of this version is missing;\nmissing: g:a:1;\nthe nearest tested release is 2"
	stored := Result{Verdict: Environment, Kind: NotStarted, Reason: OneLine(reason)}
	require.Equal(t, "inconclusive: "+reason, stored.Explain().Headline)
}

package suite

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
)

func TestTimeoutCoversTheReplaysOfCostlyEpisodes(t *testing.T) {
	o := Options{Episodes: &Episodes{Budget: time.Hour}, cases: results.Catalogue{{Case: "kafkatest/explore/franz-go"}}}
	require.Equal(t, []string{"-timeout=4h0m0s"}, packageLimit("", moduleRun{Runner: Runner{Options: o}}.budgets()))
}

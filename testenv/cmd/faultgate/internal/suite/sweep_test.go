package suite

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
)

func TestTimeoutCoversTheReplaysOfCostlyEpisodes(t *testing.T) {
	s := &Suite{Mode: Mode{Episodes: &Episodes{Budget: time.Hour}}, only: results.Catalogue{{Case: "kafkatest/explore/franz-go"}}}
	require.Equal(t, []string{"-timeout=4h0m0s"}, packageLimit("", moduleRun{suite: s}.budgets()))
}

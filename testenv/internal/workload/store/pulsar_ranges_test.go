package store

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/pulsar/wire"
)

func TestAcknowledgedRangesExcludeTheirStart(t *testing.T) {
	ranges, err := parseRanges("[(3:4..3:9], (5:-1‥5:0]]")
	require.NoError(t, err)
	assert.Equal(t, []Range{{wire.Offset(3, 5), wire.Offset(3, 9)}, {wire.Offset(5, 0), wire.Offset(5, 0)}}, ranges)
}

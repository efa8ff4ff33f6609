package kafkatest

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/ledger"
)

func TestWhatIsStoredWronglyComesWithAdvice(t *testing.T) {
	message := []ledger.Message{{Key: "orders", Number: 7}}
	lost := &ledger.Error{Lost: message}
	var hinted *evidence.HintedError
	require.ErrorAs(t, advised(lost, false, false), &hinted)
	require.Contains(t, hinted.Hint, "acks=all")
	require.Same(t, lost, advised(lost, false, true), "the producer already uses acks=all")
	require.ErrorAs(t, advised(&ledger.Error{Repeated: message}, true, false), &hinted)
	require.Contains(t, hinted.Hint, "Client.Repeats")
	other := errors.New("it cannot be read")
	require.Equal(t, other, advised(other, false, false))
	require.NoError(t, advised(nil, false, false))
}

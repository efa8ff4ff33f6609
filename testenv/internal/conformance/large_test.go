package conformance

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOnlyTheWholeTextOfALargeRecordIsKnown(t *testing.T) {
	var h history
	small := h.issue(0, 1)[0]
	h.setLengths(1, 100, 200)
	values := h.issue(0, 2)
	texts := h.texts(values)
	require.Greater(t, len(texts[0]), 100)
	require.Equal(t, values[0], h.value(texts[0]))
	require.Equal(t, small, h.value(h.text(small)))
	for _, damaged := range []string{values[0], texts[0][:50], values[0] + texts[1][1:], small + "-"} {
		require.False(t, h.isKnown(h.value(damaged)), damaged)
	}
}

func FuzzValue(f *testing.F) {
	var h history
	h.setLengths(1, 2, 10)
	f.Add(h.text(h.issue(0, 1)[0]))
	f.Add("01")
	f.Fuzz(func(t *testing.T, text string) {
		if value := h.value(text); h.isKnown(value) {
			require.Equal(t, text, h.text(value))
		}
	})
}

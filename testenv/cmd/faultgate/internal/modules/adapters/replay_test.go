package adapters

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
)

func TestStandaloneReplayHasTheAPIOfEachLibrary(t *testing.T) {
	for _, lib := range library.All {
		text, err := Standalone{Module: lib.Module, Package: "orders", Test: "TestBus", Prefix: "bus", Trial: "producer_1ms.close"}.Source()
		require.NoError(t, err, lib.Module)
		require.Regexp(t, `(?s)test\.Replay\(t, busUnderTest2?\(\), "producer_1ms\.close"\).*episode\.API\[.*episode\.Pick\(`, string(text), lib.Module)
	}
}

func TestTestOfAFailureListsNoKnownBug(t *testing.T) {
	for _, lib := range library.All {
		for _, trial := range []string{"producer_1ms.close", "run.send.request-lost.once"} {
			text, err := Standalone{Module: lib.Module, Package: "orders", Test: "TestBus", Prefix: "bus", Trial: trial}.Source()
			require.NoError(t, err, lib.Module)
			require.NotContains(t, string(text), "KnownBad", lib.Module)
		}
	}
}

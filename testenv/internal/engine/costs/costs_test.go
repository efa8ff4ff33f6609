package costs

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestOnlyAFarHigherCostExceedsTheBase(t *testing.T) {
	for name, c := range map[string]struct {
		base, head Costs
		want       string
	}{
		"a new error":          {Costs{}, Costs{"send-errors": 1}, "[{send-errors 0}]"},
		"more errors":          {Costs{"send-errors": 1}, Costs{"send-errors": 50}, "[]"},
		"within the margin":    {Costs{"close-ms": 100, "fetch-requests": 10}, Costs{"close-ms": 700, "fetch-requests": 50, "delivery-duplicates": 3}, "[]"},
		"a new request":        {Costs{}, Costs{"fetch-requests": 500}, "[{fetch-requests 20}]"},
		"the base gives up":    {Costs{"send-errors": 1, "produce-requests": 1}, Costs{"send-ms": 5000, "produce-requests": 9}, "[{send-ms 500}]"},
		"an excused error":     {Costs{}, Costs{Excused: 1}, "[]"},
		"both give up":         {Costs{"send-errors": 1}, Costs{"send-errors": 1, "send-ms": 5000}, "[{send-ms 500}]"},
		"a cost of other code": {Costs{}, Costs{"cpu-seconds": 9}, "[]"},
		"the head is cheaper":  {Costs{"close-ms": 5000}, Costs{}, "[]"},
		"a shorter back-off":   {Costs{"fault-retries": 5}, Costs{"fault-retries": 15}, "[{fault-retries 14}]"},
		"a faster recovery":    {Costs{"fault-retries": 1, "recovery-ms": 3000}, Costs{"fault-retries": 15, "recovery-ms": 400}, "[{fault-retries 6}]"},
		"no sign-off":          {Costs{}, Costs{"leave-group-omissions": 1}, "[{leave-group-omissions 0}]"},
		"a hidden denial":      {Costs{Excused: 1}, Costs{Quiet: 1, Unreported: 1}, "[{error-omissions 0}]"},
		"a denial is not met":  {Costs{Excused: 1, Quiet: 1}, Costs{Quiet: 1, Unreported: 1}, "[]"},
		"beyond the margin": {
			Costs{"close-ms": 100, "fetch-requests": 10}, Costs{"close-ms": 701, "fetch-requests": 51, "delivery-duplicates": 4, "run-errors": 1},
			"[{run-errors 0} {delivery-duplicates 3} {close-ms 700} {fetch-requests 50}]",
		},
	} {
		bounds := c.head.Exceeded(c.base)
		assert.Equal(t, c.want, fmt.Sprint(bounds), name)
		assert.True(t, len(bounds) == 0 || c.head.Notable(), name)
	}
	require.False(t, Costs{"close-ms": 500, "fetch-requests": 20}.Notable())
}

func TestSuspectsOutlastACrashAndARestart(t *testing.T) {
	dir, first := t.TempDir(), Suspect{Schedule: "producer", Head: Costs{"send-errors": 1}}
	second := Suspect{Schedule: "consumer", Base: Costs{}} // an empty Base differs from a nil one
	for _, s := range []Suspect{first, second, {Schedule: first.Schedule}} {
		require.NoError(t, Append(dir, "a/explore/b", s))
	}
	text, err := os.ReadFile(fileOf(dir, "a/explore/b"))
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(fileOf(dir, "a/explore/b"), append(text, `{"schedule":"tra`...), 0o600))
	for exploration, want := range map[string][]Suspect{"a/explore/b": {first, second}, "a/explore/c": nil} {
		got, err := Read(dir, exploration)
		require.NoError(t, err)
		require.Equal(t, want, got)
	}
	require.ErrorContains(t, Append(filepath.Join(dir, "missing"), "a", first), "write the costs")
}

func TestCostsTakeTurnsWithTheirShortestSchedules(t *testing.T) {
	dir, want := t.TempDir(), []Suspect{
		{Schedule: "producer_0ms.flush.a", Head: Costs{"calls-once-failures": 1, "close-ms": 900}},
		{Schedule: "producer", Head: Costs{"close-ms": 900}},
		{Schedule: "producer_0ms.send.a.x1_0ms.close", Head: Costs{"close-ms": 900, "fault-retries": 90}},
		{Schedule: "producer_10ms.flush.a", Head: Costs{"calls-once-failures": 1}},
		{Schedule: "producer_0ms.close", Head: Costs{"close-ms": 900}},
	}
	for i := range want {
		require.NoError(t, Append(dir, "a", want[len(want)-1-i]))
	}
	got, err := Read(dir, "a")
	require.NoError(t, err)
	require.Equal(t, want, got)
}

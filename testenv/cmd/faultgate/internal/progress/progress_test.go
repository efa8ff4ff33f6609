package progress

import (
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jedib0t/go-pretty/v6/text"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

func ended(name, result string, verdict evidence.Verdict) results.Progress {
	return results.Progress{Test: name, Result: result, Elapsed: 1, Cell: &results.Cell{Case: name, Result: result, Verdict: verdict}}
}

func TestPipeGetsPlainLinesAndNoneForPassingTrials(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		d := New(&out, func() int { return 0 })
		end := d.Begin(3)
		d.Report(results.Progress{Test: "p/early", Case: "p/early", WaitsFor: "a broker"})
		d.Report(results.Progress{Test: "p/late", Case: "p/late", WaitsFor: "a leader"})
		d.Report(results.Progress{Trials: 300})
		d.Report(ended("p/early", "fail", evidence.NotRecovered))
		d.Report(ended("p/sweep/bus/start.fetch.drop.once", "pass", evidence.Recovered))
		time.Sleep(plainInterval + time.Second)
		end()
		time.Sleep(time.Minute)
		require.Equal(t, `fail    1.0s p/early: not recovered
[15s] 1 of 3 cases and 1 of 300 trials done, 1 failed
  p/late waits for: a leader
`, out.String())
	})
}

func TestStatusFitsTheTerminalAndIsErasedAtTheEnd(t *testing.T) {
	t.Setenv("TERM", "xterm")
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		d := New(&out, func() int { return 40 })
		end := d.Begin(9)
		for i := range 9 {
			d.Report(results.Progress{Test: strconv.Itoa(i), WaitsFor: "\x1b[2J\n" + strings.Repeat("分区", 50)})
		}
		time.Sleep(1500 * time.Millisecond)
		end()
		block, erased := strings.CutSuffix(out.String(), "\r\x1b[7A\x1b[J")
		require.True(t, erased, "%q", block)
		require.Equal(t, 7, strings.Count(block, "\n"))
		require.Less(t, text.LongestLineLen(block), 40)
		require.NotContains(t, block, "\x1b")
	})
}

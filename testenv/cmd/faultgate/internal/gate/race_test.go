package gate

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOutputBeginsWithTheAccessesOfTheFirstRace(t *testing.T) {
	report := func(function string) string {
		return "WARNING: DATA RACE\nRead at 0x01 by goroutine 7:\n  " + function + "\n\nPrevious write at 0x01 by goroutine 8:\n  kgo.Close()\n\n" +
			"Goroutine 7 (running) created at:\n" + strings.Repeat("  explore.spawn()\n", tailLines)
	}
	racy := test{result: failed, attrs: map[string]string{"case": "k/explore/c", "verdict": "not recovered", "reason": "an assertion of the test failed"}}
	for line := range strings.SplitSeq(report("kgo.Flush()")+report("kgo.Produce()"), "\n") {
		racy.say(line)
	}
	accesses, _, _ := strings.Cut(report("kgo.Flush()"), "Goroutine 7")
	require.True(t, strings.HasPrefix(racy.tail(), accesses+"...\n"), racy.tail())
	cell, _ := new(Collector).cell(&racy)
	require.True(t, strings.HasPrefix(cell.Output, accesses+"...\n"), cell.Output)
}

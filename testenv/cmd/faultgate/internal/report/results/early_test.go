package results

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

func TestCaseIsAnnouncedOnceAndWithoutWaitingForItsEvent(t *testing.T) {
	var results []string
	c := Collector{Finished: func(p Progress) { results = append(results, fmt.Sprint(p.Result, " ", p.Elapsed)) }}
	send := func(fields string) { _, _ = fmt.Fprintf(&c, `{"Package":"orders","Test":"TestOne",%s}`+"\n", fields) }
	send(`"Action":"attr","Key":"case","Value":"orders/one"`)
	send(`"Action":"attr","Key":"verdict","Value":"not recovered"`)
	send(`"Action":"output","OutputType":"frame","Output":"--- FAIL: TestOne (6.50s)\n"`)
	require.Equal(t, []string{"fail 6.5"}, results)
	send(`"Action":"fail","Elapsed":6.5`)
	require.Len(t, results, 1)
}

func TestFailureIsAnnouncedWhileItsCaseRunsOn(t *testing.T) {
	var cells []Cell
	c := Collector{Finished: func(p Progress) { cells = append(cells, *p.Cell) }}
	send := func(e Event) {
		e.Package, e.Test = "orders", "TestOne"
		require.NoError(t, json.NewEncoder(&c).Encode(e))
	}
	attr := func(key, value string) { send(Event{Action: "attr", Key: key, Value: value}) }
	// The reason is so long that the attribute has several parts.
	stall := evidence.FailedCheck{Check: "consumer/resumes", Symptom: evidence.Stall, Reason: strings.Repeat("long", 3000)}
	attr("case", "orders/one")
	for i, accepted := range []bool{true, false} {
		soFar, err := json.Marshal(evidence.SoFar{Failures: []evidence.FailedCheck{stall}, Accepted: accepted, ScenarioMS: 75000})
		require.NoError(t, err)
		evidence.Attrs("TestOne", evidence.SoFarAttr, string(soFar), attr)
		require.Len(t, cells, i+1)
		require.Equal(t, Unfinished, cells[i].Partial)
		require.True(t, cells[i].Fails())
		require.Equal(t, accepted, cells[i].Accepted())
		require.Equal(t, []evidence.FailedCheck{stall}, cells[i].Checks())
		require.InDelta(t, 75, cells[i].ScenarioTime().Seconds(), 0)
	}
	require.False(t, c.Report(false).Cells[0].HasVerdict(), "a report has only what a test has concluded")

	attr(evidence.ShortenedAttr, "true")
	attr("verdict", "not recovered")
	send(Event{Action: failed})
	require.Len(t, cells, 3)
	require.Equal(t, Shortened, cells[2].Partial)
}

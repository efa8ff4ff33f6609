package trackrecord

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

func day(n int) time.Time { return time.Date(2026, 3, n, 23, 30, 0, 0, time.UTC) }

// judged returns the controls of a case with this verdict for these versions.
func judged(bad bool, client, runtime string, verdict evidence.Verdict, reason string) results.Controls {
	c := results.Control{Case: "pulsarquota/one", At: results.Combination{Client: client}, Bad: bad}
	r := results.NewReport()
	r.Cells = append(r.Cells, results.Cell{
		Case: "pulsarquota/one", Client: "example.com/client", ClientVersion: client, Broker: "pulsar", BrokerVersion: "3.0.2",
		Runtime: runtime, Verdict: verdict, Reason: reason,
	})
	c.Judge(r)
	return results.Controls{c}
}

func sighting(client, runtime, date, commit, symptom string) Sighting {
	return Sighting{
		Case: "pulsarquota/one", Client: "example.com/client", ClientVersion: client, Broker: "pulsar", BrokerVersion: "3.0.2",
		Runtime: runtime, Date: date, Commit: commit, Symptom: symptom,
	}
}

func TestOnlyAListedFailureThatWasSeenIsNoted(t *testing.T) {
	require.Equal(t, Record{sighting("v1.0.0", "process", "2026-03-01", "abc", "the same producer sends again: not within 30s")},
		Record{}.With(judged(true, "v1.0.0", "process", evidence.NotRecovered, "the same producer sends again: not within 30s listed as known-bad: seen dead"), day(1), "abc"))
	require.Empty(t, Record{}.With(judged(true, "v1.0.0", "process", evidence.Recovered, ""), day(1), "abc"), "it held")
	require.Empty(t, Record{}.With(judged(true, "v1.0.0", "process", evidence.Environment, "no engine"), day(1), "abc"), "not recorded")
	require.Empty(t, Record{}.With(judged(false, "v1.0.0", "process", evidence.NotRecovered, "dead"), day(1), "abc"), "listed as holding")
}

func TestNewSightingsAreMergedInAndOthersStay(t *testing.T) {
	r := Record{}.With(judged(true, "v1.1.0", "process", evidence.NotRecovered, "first"), day(1), "a")
	r = r.With(judged(true, "v1.0.0", "process", evidence.NotRecovered, "second"), day(2), "b")
	r = r.With(judged(true, "v1.0.0", "container", evidence.NotRecovered, "third"), day(3), "c")
	want := Record{
		sighting("v1.0.0", "container", "2026-03-03", "c", "third"),
		sighting("v1.0.0", "process", "2026-03-02", "b", "second"),
		sighting("v1.1.0", "process", "2026-03-01", "a", "first"),
	}
	require.Equal(t, want, r)

	want[2] = sighting("v1.1.0", "process", "2026-03-04", "d", "again")
	r = r.With(judged(true, "v1.1.0", "process", evidence.NotRecovered, "again"), day(4), "d")
	require.Equal(t, want, r, "the later one of a place is kept")
	require.Equal(t, want, r.With(judged(true, "v1.1.0", "process", evidence.NotRecovered, "old"), day(2), "b"), "an older one is not")
	want[2] = sighting("v1.1.0", "process", "2026-03-04", "e", "same day")
	require.Equal(t, want, r.With(judged(true, "v1.1.0", "process", evidence.NotRecovered, "same day"), day(4), "e"))
}

func TestSightingsOfAListedCombinationAreTheLatestOfEachRuntime(t *testing.T) {
	r := Record{
		sighting("v1.0.0", "container", "2026-03-03", "c", "third"),
		sighting("v1.0.0", "process", "2026-03-02", "b", "second"),
		sighting("v1.1.0", "process", "2026-03-05", "a", "first"),
	}
	require.Equal(t, []Sighting{r[0], r[2]}, r.Of("pulsarquota/one", "", "3.0.2"))
	require.Equal(t, []Sighting{r[0], r[1]}, r.Of("pulsarquota/one", "v1.0.0", ""))
	require.Empty(t, r.Of("pulsarquota/one", "", "4.2.4"))
	require.Empty(t, r.Of("pulsarquota/two", "", ""))
}

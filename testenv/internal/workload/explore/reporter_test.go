package explore

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/testdouble"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/episode"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/schedule"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/claims"
)

// duplicating returns a producer that stores a record twice after a lost response, and always causes a warning.
func duplicating(b *fakeBroker, once bool) func(*Path, episode.Setup) (episode.Producer, error) {
	return func(p *Path, s episode.Setup) (episode.Producer, error) {
		var sends atomic.Int64
		return episode.Producer{Retries: true, Once: once, Send: func(_ context.Context, value string) error {
			switch n := sends.Add(1); {
			case b.loses(p):
				b.topic(s.Topic).store(value, value)
			case n == 2:
				return errors.New("transient")
			default:
				b.topic(s.Topic).store(value)
			}
			return nil
		}}, nil
	}
}

// judgeSaved returns the verdict of the only history below a directory, and the checks that have not passed.
func judgeSaved(t *testing.T, dir string) (verdict evidence.Verdict, checks []string) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "*", "history*.jsonl"))
	require.NoError(t, err)
	require.Len(t, files, 1)
	file, err := os.Open(files[0])
	require.NoError(t, err)
	defer file.Close()
	h, err := history.Load(file)
	require.NoError(t, err)
	judgments, err := check.Rejudge(h)
	require.NoError(t, err)
	for _, j := range judgments {
		require.False(t, j.Changed(), j.Recorded.Name)
		if j.Recorded.Kind != history.CheckPassed {
			checks = append(checks, j.Recorded.Kind.String()+" "+j.Recorded.Name)
		}
	}
	verdict, _, err = check.Verdict(h, judgments)
	require.NoError(t, err)
	return verdict, checks
}

func TestSavedHistoryOfAnEpisodeHasTheVerdictOfItsTest(t *testing.T) {
	const (
		plan    = "producer_start.send.response-lost.x1_0ms.send-sync.a.x3"
		warning = "check-warned calls/errors-hidden"
	)
	for name, c := range map[string]struct {
		once, forgets bool
		// searched reports only the warning, as if a search had found it in an episode with both failures.
		searched bool
		verdict  evidence.Verdict
		checks   []string
	}{
		"the producer does not promise Once":  {verdict: evidence.Recovered, checks: []string{warning}},
		"a fault allows duplicates":           {once: true, forgets: true, verdict: evidence.Recovered, checks: []string{warning}},
		"another case reports the duplicates": {once: true, searched: true, verdict: evidence.Recovered, checks: []string{warning}},
		"duplicates break a promise": {
			once: true, verdict: evidence.NotRecovered, checks: []string{warning, "check-failed topic/no-duplicates"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			t.Setenv("TMPDIR", dir)
			t.Setenv("BROKERFAULT_KEEP", "1")
			b, requests := &fakeBroker{}, slices.Clone(fakeRequests)
			b.newProducer, requests[0].Faults = duplicating(b, c.once), slices.Clone(requests[0].Faults)
			requests[0].Faults[0].Forgets = c.forgets
			e := Suite{
				Broker: "kafka", Client: claims.Subject{Client: testenv.NoClient, Name: "fake"}, Requests: requests,
				Kinds: []schedule.Kind{schedule.Producer},
				Start: func(testing.TB, *testenv.Env) Driver { return b },
			}.explorer(t)
			s := newSession(t.Context(), e.Subject, b, requests, 1)
			defer s.close()
			o := s.playAll([]schedule.Schedule{parse(t, plan)}, limits{until: t.Context()})[0]
			var found []*discovery
			for _, f := range o.failures {
				if !c.searched || f.check.Warns() {
					found = append(found, &discovery{failure: f, first: o, plan: o.plan, count: 1, known: true})
				}
			}
			testdouble.Run(t, func(d *testdouble.T) {
				d.Artifacts = filepath.Join(dir, "artifacts") // With -artifacts too, the evidence is below dir.
				require.NoError(d, os.Mkdir(d.Artifacts, 0o700))
				e.replay(d, "", o.plan, found)
			}).RequireVerdict(t, string(c.verdict))
			verdict, checks := judgeSaved(t, dir)
			require.Equal(t, c.verdict, verdict)
			require.Equal(t, c.checks, checks)
		})
	}
}

func TestExplorerRejectsAnInvalidScheduleInTheSettings(t *testing.T) {
	suite := Suite{Client: claims.Subject{Name: "bus"}, Kinds: schedule.Kinds}
	for avoided, fails := range map[string]bool{"producer_1ms.close": false, "nonsense": true} {
		t.Setenv("BROKERFAULT_EXPLORE_AVOID", avoided)
		d := testdouble.Run(t, func(d *testdouble.T) { suite.explorer(d) })
		require.Equal(t, fails, d.Failed(), avoided)
	}
}

func TestOnlyTheUserAcceptsCorruptedDataInAnEpisode(t *testing.T) {
	const plan = "producer_start.send.response-lost.x1_0ms.send-sync.a.x3"
	bug := testenv.Combination{Check: check.TopicNoDuplicates.ID, Fails: `send\.response-lost`, Open: "by design"}
	for name, ofLibrary := range map[string]bool{"the user's entry": false, "the library's entry": true} {
		b := &fakeBroker{}
		b.newProducer = duplicating(b, true)
		e := Suite{
			Broker: "kafka", Client: claims.Subject{Client: testenv.NoClient, Name: "fake"}, Requests: fakeRequests,
			Kinds: []schedule.Kind{schedule.Producer}, KnownBad: []testenv.Combination{bug},
			Start: func(testing.TB, *testenv.Env) Driver { return b },
		}.explorer(t)
		if ofLibrary {
			e.firstOfLibrary = 0
		}
		test := testdouble.Run(t, func(d *testdouble.T) { e.replay(d, "", parse(t, plan), nil) })
		require.Equal(t, string(evidence.NotRecovered), test.Attrs()["verdict"], name)
		require.Equal(t, ofLibrary, test.Failed(), name)
		var failed []evidence.FailedCheck
		require.NoError(t, json.Unmarshal([]byte(test.Attrs()["failed_checks"]), &failed))
		const entry = `API.KnownBad: {Check: "topic/no-duplicates", Fails: "send\\.response-lost", Open: "by design"},`
		require.Equal(t, ofLibrary, strings.HasSuffix(failed[0].Next, entry), "%s: %s", name, failed[0].Next)
		_, acceptsStall := e.entry(failure{check: check.TopicNoDuplicates, symptom: evidence.Stall}, parse(t, plan))
		require.True(t, acceptsStall, name)
	}
}

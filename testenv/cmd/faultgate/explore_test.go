package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
)

const badSchedule = "producer_buffer=1_1ms.close_1ms.send.a.x3"

// explorations is a fake exploration. It finds one schedule that fails with the versions in BAD. The schedules in CRASH
// crash the versions in CRASHES.
const explorations = `package cases

import (
	"context"
	"os"
	"runtime/pprof"
	"strings"
	"testing"

	"example.com/client"
)

func begin(t *testing.T, name string) {
	t.Attr("case", "cases/"+name)
	t.Attr("client", "example.com/client")
	t.Attr("client_version", client.Version)
	if os.Getenv("BROKERFAULT_LIST") == "1" {
		t.Skip("only lists")
	}
}

func play(t *testing.T, schedule string) {
	if strings.Contains(os.Getenv("CRASHES"), client.Version) && strings.Contains(os.Getenv("CRASH"), schedule) {
		pprof.Do(t.Context(), pprof.Labels("brokerfault.test", t.Name(), "brokerfault.schedule", schedule), func(context.Context) { go panic("closed twice") })
		<-t.Context().Done()
	}
}

func TestClientExplore(t *testing.T) {
	trials, bad := os.Getenv("BROKERFAULT_TRIALS"), strings.Contains(os.Getenv("BAD"), client.Version)
	if !strings.HasPrefix(trials, "producer") {
		trials = ""
		t.Run("explore", func(t *testing.T) {
			begin(t, "explore/client")
			for _, schedule := range strings.Fields(os.Getenv("CRASH")) {
				if !strings.Contains(os.Getenv("BROKERFAULT_EXPLORE_AVOID"), schedule) {
					play(t, schedule)
				}
			}
			t.Attr("reason", os.Getenv("BROKERFAULT_EXPLORE_BUDGET")+" "+os.Getenv("BROKERFAULT_EXPLORE_SEED"))
			t.Attr("evidence.producer_episodes", "4711")
			t.Attr("verdict", "recovered")
			if bad {
				trials = "` + badSchedule + `"
			}
		})
	}
	for _, name := range strings.FieldsFunc(trials, func(r rune) bool { return r == ',' }) {
		t.Run(name, func(t *testing.T) {
			begin(t, "explore/client/"+name)
			play(t, name)
			if bad {
				t.Attr("verdict", "not recovered")
				t.Fatal("stalled")
			}
			t.Attr("verdict", "recovered")
		})
	}
}

func TestLater(t *testing.T) {
	begin(t, "later")
	t.Attr("verdict", "recovered")
}
`

func exploreModule(t *testing.T) {
	t.Helper()
	cases(t)
	for _, name := range []string{"BROKERFAULT_TRIALS", "BROKERFAULT_EXPLORE_BUDGET", "BAD", "CRASHES"} {
		t.Setenv(name, "")
	}
	writeFiles(t, map[string]string{"x_test.go": explorations})
}

func TestExploreRunsOnlyExplorationsAndPassesWithoutAFinding(t *testing.T) {
	exploreModule(t)
	cells := cellsByName(t, results.ExitOK, "explore", "-seed", "7")
	require.Len(t, cells, 1)
	require.Equal(t, "45s 7", cells["client"].Reason)
	says(t, results.ExitNothingRan, "sweep")
	t.Setenv("BAD", "v1.1.0 v1.2.0")
	out, _ := says(t, results.ExitFailed, "explore")
	require.Regexp(t, `(?s)`+badSchedule+`.*episodes of cases/explore/client.*: 4711`, out)
	require.Len(t, cellsByName(t, results.ExitFailed, "explore", "-trial", badSchedule), 1)
}

func TestExploreRejectsInvalidFlags(t *testing.T) {
	for want, args := range map[string][]string{
		"invalid part":                {"explore", "-trial", "producer_soon"},
		"cannot be used with --trial": {"explore", "-trial", badSchedule, "-seed", "1"},
		"up to 24h":                   {"explore", "-budget", "-1s"}, "no episode would run": {"explore", "-budget", "0"},
		"faultgate explore replays": {"sweep", "-trial", badSchedule},
	} {
		_, words := says(t, exitUsage, args...)
		assert.Contains(t, words, want)
	}
}

func TestCompareRunsEpisodesUnlessTheirBudgetIsZero(t *testing.T) {
	runOnce(t)
	exploreModule(t)
	require.Len(t, decision(t, results.ExitOK, "-quick", "-base", "old.mod").Changes, 2)
	require.Len(t, decision(t, results.ExitOK, "-quick", "-base", "old.mod", "-budget", "0").Changes, 1)
}

// longSchedule is so long that go test splits the line that names it.
var longSchedule = "producer" + strings.Repeat("_2ms.close", 150)

func TestWholeComparisonBlocksOnAScheduleThatFailsOrCrashesOnlyOnTheHead(t *testing.T) {
	exploreModule(t)
	upgrade := []string{"-base", "go.mod", "-head", "old.mod", "-case", "explore"}
	t.Setenv("CRASH", longSchedule)
	t.Setenv("CRASHES", "v1.1.0 v1.2.0")
	t.Setenv("BAD", "v1.1.0 v1.2.0")
	decision(t, results.ExitOK, upgrade...)

	t.Setenv("BAD", "v1.1.0")
	t.Setenv("CRASHES", "")
	blocked := decision(t, results.ExitFailed, upgrade...).Changes[0]
	require.Equal(t, "cases/explore/client/"+badSchedule, blocked.Case)
	require.Equal(t, 9, blocked.BaseRuns.All)

	t.Setenv("BAD", "")
	t.Setenv("CRASHES", "v1.1.0")
	require.Equal(t, "cases/explore/client/"+longSchedule, decision(t, results.ExitFailed, upgrade...).Changes[0].Case)
}

func TestCrashedEpisodeIsAScheduleOfItsOwnAndHidesNoOther(t *testing.T) {
	exploreModule(t)
	t.Setenv("CRASH", longSchedule)
	t.Setenv("CRASHES", "v1.1.0")
	t.Setenv("BAD", "v1.1.0")
	cells := cellsByName(t, results.ExitFailed, "explore")
	require.Contains(t, cells, badSchedule)
	require.Contains(t, cells[longSchedule].Reason, "the client crashed the test process: panic: closed twice")
	require.Contains(t, cells[longSchedule].Replay, longSchedule)
	require.EqualValues(t, 4711, cells["client"].Episodes())
}

func TestExplorationThatKeepsCrashingEnds(t *testing.T) {
	exploreModule(t)
	t.Setenv("CRASH", "producer_1ms.close producer_2ms.close producer_3ms.close producer_4ms.close producer_5ms.close producer_6ms.close")
	t.Setenv("CRASHES", "v1.1.0 v1.2.0")
	cells := cellsByName(t, results.ExitFailed, "explore")
	require.Len(t, cells, 5)
	require.Contains(t, cells["client"].Reason, "the client crashed")
}

func TestNewWritesAScheduleWithTheClientOfThePackagesExploration(t *testing.T) {
	module(t, "package orders\n\nimport (\n\t\"testing\"\n\n\t\"example.com/kafkatest\"\n)\n\nfunc TestBusExplore(t *testing.T) { kafkatest.Explore(t, bus()) }\n")
	says(t, results.ExitOK, "new", "-trial", badSchedule)
	files, err := filepath.Glob("bus_producer_episode_*_test.go")
	require.NoError(t, err)
	require.Len(t, files, 1)
	text, err := os.ReadFile(files[0])
	require.NoError(t, err)
	require.Contains(t, string(text), `kafkatest.Replay(t, bus(), "`+badSchedule+`")`)
}

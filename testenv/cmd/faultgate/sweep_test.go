package main

import (
	"encoding/json"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

const badTrial = "run.produce.bad.once"

// sweeps imitates a sweep of four concurrent trials, followed by a case. With v1.1.0, one trial fails
// as BUG specifies. With HANG, the case never ends.
const sweeps = `package cases

import (
	"context"
	"os"
	"runtime/pprof"
	"strings"
	"sync"
	"testing"
	"time"

	"example.com/client"
)

func begin(t *testing.T, name string) {
	t.Attr("case", "cases/"+name)
	t.Attr("client", "example.com/client")
	t.Attr("client_version", client.Version)
	pprof.SetGoroutineLabels(pprof.WithLabels(context.Background(), pprof.Labels("brokerfault.test", t.Name())))
	if os.Getenv("BROKERFAULT_LIST") == "1" {
		t.Skip("only lists")
	}
}

func crash() { panic("boom") }

func TestClientSweep(t *testing.T) {
	trials := os.Getenv("BROKERFAULT_TRIALS")
	if trials == "*" || trials == "" {
		t.Run("sweep", func(t *testing.T) {
			begin(t, "sweep/client")
			t.Attr("reason", os.Getenv("BROKERFAULT_SWEEP_BUDGET")+" "+os.Getenv("BROKERFAULT_SWEEP_SEED"))
			t.Attr("verdict", "recovered")
			trials = "run.produce.a.once,run.produce.b.once,run.produce.unreached.once,run.produce.bad.once"
		})
	}
	if strings.Contains(trials, "typo") {
		t.Fatal("unknown fault")
	}
	names := strings.FieldsFunc(trials, func(r rune) bool { return r == ',' })
	var started, running sync.WaitGroup
	var crashing sync.RWMutex
	started.Add(len(names))
	for _, name := range names {
		running.Go(func() {
			arrive := sync.OnceFunc(started.Done)
			defer arrive()
			t.Run(name, func(t *testing.T) {
				begin(t, "sweep/client/"+name)
				t.Log("timeline of", name)
				bad, bug := strings.Contains(name, "bad") && client.Version == "v1.1.0", os.Getenv("BUG")
				if bad && bug != "" {
					crashing.Lock()
				}
				arrive()
				started.Wait()
				switch {
				case strings.Contains(name, "unreached"):
					t.Skip()
				case !bad:
				case bug == "goroutine":
					go crash()
				case bug == "timer":
					time.AfterFunc(0, crash)
				case bug == "test":
					crash()
				default:
					t.Attr("verdict", "not recovered")
					t.Fatal("stalled")
				}
				crashing.RLock()
				t.Attr("verdict", "recovered")
			})
		})
	}
	running.Wait()
}

func TestLater(t *testing.T) {
	begin(t, "later")
	if os.Getenv("HANG") != "" {
		time.Sleep(time.Hour)
	}
	t.Attr("verdict", "recovered")
}
`

func sweepModule(t *testing.T) {
	t.Helper()
	tier.Harness(t)
	cases(t)
	t.Setenv("BROKERFAULT_TRIALS", "")
	writeFiles(t, map[string]string{"x_test.go": sweeps})
}

// cellsByName runs a command with v1.1.0, and returns the cells by the last part of their names. Nothing else may fail.
func cellsByName(t *testing.T, code int, args ...string) map[string]results.Cell {
	t.Helper()
	out, _ := says(t, code, append(args, "-json", "-client", clientModule+"=v1.1.0")...)
	var r results.Report
	require.NoError(t, json.Unmarshal([]byte(out), &r))
	require.Empty(t, append(r.Failures, r.Environment...))
	cells := map[string]results.Cell{}
	for _, c := range r.Cells {
		cells[path.Base(c.Case)] = c
	}
	require.Len(t, r.Cells, len(cells))
	return cells
}

func TestSweepRunsTheSelectedTrialsAndNoOtherCase(t *testing.T) {
	sweepModule(t)
	cells := cellsByName(t, results.ExitFailed, "sweep", "-budget", "1m", "-seed", "7")
	require.Len(t, cells, 5)
	require.Equal(t, "1m0s 7", cells["client"].Reason)
	require.Len(t, cellsByName(t, results.ExitNothingRan, "sweep", "-trial", "run.produce.unreached.once"), 1)
	_, words := says(t, results.ExitOK, "sweep", "-trial", badTrial, "--", "-v")
	require.Contains(t, words, "timeline of "+badTrial)
	for want, flags := range map[string][]string{
		"unknown fault": {"-trial", "run.produce.typo.once"}, "invalid trial": {"-trial", "produce"},
		"only with --budget": {"-seed", "1"}, "up to 24h": {"-budget", "-1s"},
	} {
		_, words := says(t, exitUsage, append([]string{"sweep"}, flags...)...)
		assert.Contains(t, words, want)
	}
}

func TestPanicCostsNoOtherCaseItsVerdict(t *testing.T) {
	sweepModule(t)
	for bug, blame := range map[string]evidence.Blame{"goroutine": evidence.Client, "timer": evidence.Client, "test": evidence.Unknown} {
		t.Setenv("BUG", bug)
		cells := cellsByName(t, results.ExitFailed, "run", "-artifacts", "kept")
		for _, name := range []string{"client", "run.produce.a.once", "run.produce.b.once", "later"} {
			assert.Equal(t, evidence.Recovered, cells[name].Verdict, "%s: %s", bug, name)
		}
		culprit := cells[badTrial]
		assert.Equal(t, blame, culprit.AtFault, bug)
		assert.Contains(t, culprit.Replay, "-trial "+badTrial, bug)
		kept, err := os.ReadFile(filepath.Join(culprit.Artifacts, "crash.txt"))
		require.NoError(t, err, bug)
		assert.Regexp(t, `(?s)timeline of `+badTrial+`.*panic: boom.*pulsarcases.crash`, string(kept), bug)
	}
}

func TestCompareSweepsOnlyTheHeadWhileNoTrialFails(t *testing.T) {
	runOnce(t)
	sweepModule(t)
	result := decision(t, results.ExitOK, "-base", "old.mod")
	require.Len(t, result.Changes, 6)
	for _, ch := range result.Changes {
		assert.Equal(t, ch.Case == "cases/later", ch.Base != nil, ch.Case)
	}
}

func TestWholeComparisonWithFailFastStopsAtAConfirmedTrial(t *testing.T) {
	sweepModule(t)
	t.Setenv("HANG", "1")
	out, words := says(t, results.ExitFailed, "compare", "-json", "-fail-fast", "-parallel", "2", "-base", "go.mod", "-head", "old.mod")
	require.Equal(t, 1, strings.Count(words, "regression confirmed: cases/sweep/client/"+badTrial))
	var result compared
	require.NoError(t, json.Unmarshal([]byte(out), &result))
	require.True(t, result.Stopped)
	require.Empty(t, result.Other)
	require.Equal(t, 9, result.Changes[0].HeadRuns.All)
}

func TestNewWritesATrialWithTheClientOfThePackagesSweep(t *testing.T) {
	module(t, "package orders\n")
	_, words := says(t, exitUsage, "new", "-trial", badTrial)
	require.Contains(t, words, "no test calls Sweep")
	says(t, results.ExitOK, "new", "-trial", "kafkaclients/sweep/sarama/"+badTrial)
	says(t, results.ExitOK, "new", "-client", "sarama", "-name", "orders-bus")
	says(t, results.ExitOK, "new", "-client", "kafka-go")
	_, words = says(t, exitUsage, "new", "-trial", badTrial)
	require.Contains(t, words, "--name with one of kafkago, ordersbus")
	says(t, results.ExitOK, "new", "-trial", "orders/sweep/orders-bus/"+badTrial)
	for file, client := range map[string]string{"sarama": "saramaUnderTest()", "ordersbus": "ordersBusUnderTest()"} {
		text, err := os.ReadFile(file + "_run_produce_bad_once_test.go")
		require.NoError(t, err)
		assert.Contains(t, string(text), "kafkatest.Trial(t, "+client+`, "`+badTrial+`")`)
	}
}

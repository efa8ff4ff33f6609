package testenv

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/testdouble"
	"github.com/brokerfault/brokerfault/testenv/internal/broker"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/judge"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/record"
)

// fakeNode is a node without a JVM.
type fakeNode struct {
	runtime.Node

	log    string
	dumped string
	err    error
	launch func() broker.Launch
}

func (n *fakeNode) Name() string                { return "kafka-1" }
func (n *fakeNode) LogFile() string             { return n.log }
func (n *fakeNode) Where() string               { return "the image" }
func (n *fakeNode) PID() int                    { return 0 }
func (n *fakeNode) Close(context.Context) error { return nil }

func (n *fakeNode) Launch() broker.Launch {
	if n.launch != nil {
		return n.launch()
	}
	return broker.Launch{
		JVM:   []string{"-Xmx320m"},
		Main:  broker.Program{Class: "kafka.Kafka", Args: []string{"server.properties"}},
		Files: map[string]string{"server.properties": "node.id=1\nkey=-----BEGIN PRIVATE KEY-----\\nSECRET\\n-----END PRIVATE KEY-----\\n\n", "tls.key": "SECRET\n"},
	}
}

func (n *fakeNode) DumpThreads(context.Context) error {
	if n.err != nil {
		return n.err
	}
	return n.say(n.dumped)
}

func (n *fakeNode) say(text string) error {
	f, err := os.OpenFile(n.log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = f.WriteString(text)
	return errors.Join(err, f.Close())
}

const wholeDump = "2026-01-02 03:04:05\nFull thread dump OpenJDK:\n\"main\" #1\n\nJNI global refs: 15, weak refs: 0\n"

// withFake gives an Env a broker whose only node is n.
func withFake(e *Env, n *fakeNode) {
	adopt(e.holder, "kafka", lease.Plan{Version: "3.5.1", Setting: "BROKERFAULT_KAFKA=3.5.1"}, n)
}

// bundled runs a scenario on a virtual clock with BROKERFAULT_KEEP=1, and returns its bundle's directory. With -artifacts,
// go test provides that directory.
func bundled(t *testing.T, run func(tb testing.TB)) (*testdouble.T, string) {
	t.Helper()
	t.Setenv("TMPDIR", t.TempDir())
	t.Setenv("BROKERFAULT_KEEP", "1")
	d := timedScenario(t, run)
	_, dir, found := strings.Cut(d.Text(), "evidence: ")
	require.True(t, found, d.Text())
	dir, _, _ = strings.Cut(dir, "\n")
	require.DirExists(t, dir)
	return d, dir
}

func file(t *testing.T, dir, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(dir, name))
	require.NoError(t, err)
	return string(text)
}

func TestFailureLeavesABundle(t *testing.T) {
	t.Setenv("BROKERFAULT_PROFILE", "") // it would appear in the replay command
	n := &fakeNode{log: filepath.Join(t.TempDir(), "kafka-1.log"), dumped: wholeDump}
	d, dir := bundled(t, func(tb testing.TB) {
		e := New(tb, Case{Name: "testenv/double", Claim: "it sends"})
		withFake(e, n)
		require.NoError(t, n.say("2026-01-02 03:04:05,678 ERROR [t] A - before 1\n2026-01-02 03:04:05,678 ERROR [t] A - early\n"))
		_, _ = e.Log("client").Write([]byte("reconnecting\n"))
		e.Inject(harmless).Heal()
		require.NoError(t, n.say("2026-01-02 03:04:06,678 ERROR [t] A - before 2\n2026-01-02 03:04:06,678 ERROR [t] A - after 3\n"))
		e.Recovers("it sends", short, times)
	})
	d.RequireVerdict(t, "not recovered")

	require.Regexp(t, `^started .*\n +0\.\d{3}s  case     testenv/double: it sends\n`, file(t, dir, "timeline.txt"))
	require.Contains(t, file(t, dir, "timeline.txt"), "probe    fails: message send timeout")
	require.Equal(t, "reconnecting\n", file(t, dir, "client.log"))
	require.Contains(t, file(t, dir, "broker-kafka-1.log"), "before 1")
	since := file(t, dir, "broker-kafka-1-since-fault.log")
	require.NotContains(t, since, "before 1")
	require.Contains(t, since, "before 2")
	require.Equal(t, "1x (and 1x before the fault):\n2026-01-02 03:04:06,678 ERROR [t] A - before 2\n\n"+
		"1x:\n2026-01-02 03:04:06,678 ERROR [t] A - after 3\n\n"+
		"1x, only before the fault:\n2026-01-02 03:04:05,678 ERROR [t] A - early\n\n", file(t, dir, "broker-kafka-1-errors.txt"))
	require.Equal(t, wholeDump[len("2026-01-02 03:04:05\n"):], file(t, dir, "threads-kafka-1.txt"))
	require.Contains(t, file(t, dir, "goroutines.txt"), "TestFailureLeavesABundle", "it was taken before the test's goroutine ended")
	config := file(t, dir, "config-kafka-1.txt")
	require.Contains(t, config, "\n\njava -Xmx320m -cp ... kafka.Kafka server.properties\n")
	require.Contains(t, config, "---- server.properties\nnode.id=1\n")
	require.NotContains(t, config, "SECRET")

	summary := file(t, dir, "summary.txt")
	const replay = "BROKERFAULT_KAFKA=3.5.1 BROKERFAULT_BACKEND=process go test -run '^double$' -count=1 ./testenv"
	for _, want := range []string{
		"verdict   stalled (at fault: unknown)\n", "reason    it sends: not within 200ms", "broker    kafka 3.5.1\n",
		"runs on   process: the image\n", "replay    " + replay, "threads-kafka-1.txt",
	} {
		require.Contains(t, summary, want)
	}
	require.NotContains(t, summary, "Missing or incomplete")
	require.Contains(t, d.Text(), "replay:      "+replay)
	require.Contains(t, d.Text(), "evidence: "+dir)
}

func TestArtifactsAreSavedEvenIfABrokerDoesNotRespond(t *testing.T) {
	n := &fakeNode{
		log: filepath.Join(t.TempDir(), "never-started.log"), err: errors.New("it is paused"),
		launch: func() broker.Launch { sleepsLong(); return broker.Launch{} },
	}
	d, dir := bundled(t, func(tb testing.TB) {
		e := New(tb, Case{})
		withFake(e, n)
		e.Inject(harmless).Heal()
		e.Recovers("it sends", short, times)
	})
	d.RequireVerdict(t, "not recovered")
	summary := file(t, dir, "summary.txt")
	require.Regexp(t, `threads-kafka-1\.txt .*: it is paused\n`, summary)
	require.Regexp(t, `broker-kafka-1\.log .*: open .*: no such file or directory\n`, summary)
	require.Regexp(t, `config-kafka-1\.txt .*: .*did not return`, summary)
}

func TestPassLeavesNoBundleWithoutBeingAsked(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	t.Setenv("BROKERFAULT_KEEP", "1")
	scenario(t, func(tb testing.TB) {
		e := New(tb, Case{})
		e.Inject(harmless).Heal()
		e.Recovers("it sends", 5*time.Second, succeeds)
	})
	all, err := os.ReadDir(os.Getenv("TMPDIR"))
	require.NoError(t, err)
	require.Empty(t, all)
}

// bundleScenario makes this test binary run the scenario below.
const bundleScenario = "BUNDLE_SCENARIO"

func TestBundleScenario(t *testing.T) {
	if os.Getenv(bundleScenario) == "" {
		t.Skip("it is run by the tests of bundles")
	}
	e := New(t, Case{Name: "testenv/panic"})
	e.Inject(harmless)
	if os.Getenv(bundleScenario) == "panic" {
		panic("index out of range")
	}
	e.Within("it never comes", time.Hour, times)
}

// inOwnProcess runs the scenario with -artifacts and returns what it printed and its bundle.
func inOwnProcess(t *testing.T, what string, flags ...string) (string, string) {
	t.Helper()
	out := t.TempDir()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	args := append([]string{"-test.run", "^TestBundleScenario$", "-test.v", "-test.artifacts", "-test.outputdir", out}, flags...)
	cmd := exec.CommandContext(ctx, os.Args[0], args...)
	cmd.Env = append(os.Environ(), bundleScenario+"="+what)
	printed, err := cmd.CombinedOutput()
	require.Error(t, err, "%s", printed)
	require.NoError(t, ctx.Err(), "%s", printed)
	var found []string // How deep go test puts a test's directory depends on the release of Go.
	require.NoError(t, filepath.WalkDir(out, func(path string, _ fs.DirEntry, err error) error {
		if filepath.Base(path) == "summary.txt" {
			found = append(found, path)
		}
		return err
	}))
	require.Len(t, found, 1, "%s", printed)
	return string(printed), filepath.Dir(found[0])
}

func TestPanicLeavesABundle(t *testing.T) {
	t.Setenv("BROKERFAULT_PROFILE", "") // it would appear in the replay command
	printed, dir := inOwnProcess(t, "panic")
	require.Contains(t, printed, "panic: index out of range")
	require.Contains(t, printed, "replay:      go test -run '^TestBundleScenario$' -count=1 ./testenv")
	require.Contains(t, file(t, dir, "summary.txt"), "verdict   panic (at fault: unknown)")
	require.Contains(t, file(t, dir, "goroutines.txt"), "record_test.go")
}

func TestTestIsGivenUpBeforeItsTimeoutAndLeavesABundle(t *testing.T) {
	t.Parallel()
	printed, dir := inOwnProcess(t, "slow", "-test.timeout=10s") // this includes a one-second grace period
	require.NotContains(t, printed, "panic: test timed out")
	require.Contains(t, printed, "=== ATTR  TestBundleScenario verdict environment\n")
	summary := file(t, dir, "summary.txt")
	require.Contains(t, summary, "verdict   inconclusive\n")
	require.Regexp(t, `go test's -timeout expires in \d+`, summary)
	require.Contains(t, summary, "last: message send timeout")
	require.Contains(t, file(t, dir, "timeline.txt"), "heal the quota is exceeded: done")
}

func TestFailedTrialLeavesASmallBundle(t *testing.T) {
	n := &fakeNode{log: filepath.Join(t.TempDir(), "kafka-1.log")}
	_, dir := bundled(t, func(tb testing.TB) {
		e := New(tb, Case{Name: "p/sweep/bus/run.fetch.request-lost.once", Concurrent: true})
		withFake(e, n)
		e.Inject(harmless).Heal()
		require.NoError(tb, n.say(strings.Repeat("INFO\n", lease.MaxTrialLog)))
		e.Check("it sends", times)
	})
	require.Len(t, file(t, dir, "broker-kafka-1.log"), lease.MaxTrialLog)
	require.NoFileExists(t, filepath.Join(dir, "threads-kafka-1.txt"))
	require.Contains(t, file(t, dir, "goroutines.txt"), t.Name())
	require.NotContains(t, file(t, dir, "goroutines.txt"), "testing.(*M).Run")
}

func TestTimelineForProgramsTellsEachWaitWithBudgetAndTime(t *testing.T) {
	dir := t.TempDir()
	var began time.Time
	timedScenario(t, func(tb testing.TB) {
		began = time.Now()
		e := New(tb, Case{Name: "cases/one"})
		e.CloseAtEnd("the evidence", func() {
			record.AddTimeline(&evidence.Bundle{Dir: dir, Limit: time.Minute}, e.record.Timeline())
		})
		e.Within("it sends before", 2*time.Second, succeeds)
		e.Inject(harmless).Heal()
		e.Recovers("it sends", short, times)
	})
	text, err := os.ReadFile(filepath.Join(dir, "timeline.json"))
	require.NoError(t, err)
	var was evidence.Record
	require.NoError(t, json.Unmarshal(text, &was))
	require.WithinDuration(t, began, was.Started, 0)
	begun, ended := map[string]int64{}, map[string]int64{}
	for _, e := range was.Entries {
		switch {
		case e.Wait == nil:
		case e.Wait.TookMS == nil:
			begun[e.Kind+" "+e.Wait.Name] = e.Wait.BudgetMS
		default:
			ended[e.Kind+" "+e.Wait.Name] = *e.Wait.TookMS
		}
	}
	require.EqualValues(t, judge.BeforeFault*2000, begun["within it sends before"])
	require.Equal(t, short.Milliseconds(), begun["recovers it sends"])
	require.Contains(t, ended, "holds it sends before")
	require.Contains(t, ended, "fault "+harmless.Name)
	require.Contains(t, ended, "heal "+harmless.Name)
	require.NotContains(t, ended, "recovered it sends", "a wait that did not come true has no end")
	require.FileExists(t, filepath.Join(dir, "timeline.txt"))
}

func TestOnlyAComparisonGetsTheCountsOfALog(t *testing.T) {
	for keepGoing, want := range map[string]string{"": "", "1": `{"name":"the frame is invalid","family":"log-warnings","count":2}`} {
		t.Setenv(evidence.KeepGoing, keepGoing)
		d := timedScenario(t, func(tb testing.TB) {
			env := New(tb, Case{Name: "p/logs", Claim: "it logs", Client: NoClient})
			for _, log := range []string{"producer", "consumer"} {
				_, _ = fmt.Fprintln(env.Log(log), "12:00:00 [WARN] the frame is invalid; of:", log)
			}
		})
		require.Equal(t, want, d.Attrs()[evidence.TraitsAttr])
	}
}

package conformance_test

import (
	"cmp"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	engine "github.com/brokerfault/brokerfault/testenv/internal/workload/conformance"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/conformance/memory"
)

func (o *outcome) recoveries(t *testing.T) (all map[string]evidence.Recovery) {
	t.Helper()
	require.NoError(t, json.Unmarshal([]byte(cmp.Or(o.Attrs()["recoveries"], "{}")), &all))
	for wait, r := range all {
		require.LessOrEqual(t, r.MS, r.BudgetMS, wait)
	}
	return all
}

const sameConsumer = "the same consumer reads every partition"

func TestStatedLimitsCountFromTheFault(t *testing.T) {
	t.Setenv("BROKERFAULT_SCALE", "1")
	inTime := test(t, claim("resumes-in-time"), memory.Options{ProducerPause: 28 * time.Second, ConsumerPause: 10 * time.Second})
	require.Equal(t, "recovered", inTime.Attrs()["verdict"], "%v", inTime)
	require.InDelta(t, 9000, inTime.recoveries(t)[sameConsumer].MS, 1000, "the wait for the producer is not the consumer's time")

	for _, pause := range []time.Duration{33 * time.Second, 57 * time.Second} {
		late := test(t, claim("resumes-in-time"), memory.Options{ProducerPause: 29 * time.Second, ConsumerPause: pause})
		require.Equal(t, []string{"consumer/resumes"}, late.violated(t), "%v", late)
		require.Contains(t, late.Attrs()["reason"], "it has not resumed within 30s")
	}
}

func TestSlowClientPassesWithinItsLimit(t *testing.T) {
	t.Setenv("BROKERFAULT_SCALE", "1")
	for _, resume := range []engine.Step{engine.Resume, engine.ResumeWithin(engine.Consuming(30 * time.Second))} {
		backlog := engine.Repeat(8, engine.Backlog)
		o := test(t, own("", engine.Consumer, 0, start, engine.Idle, engine.Cut, backlog, engine.Last(time.Second), engine.Heal, resume), memory.Options{HandlerTime: 1500 * time.Millisecond})
		require.Equal(t, "recovered", o.Attrs()["verdict"], "%v", o)
		require.Len(t, o.recoveries(t), 2)
		require.Contains(t, o.String(), "count against the limit")
	}
}

func TestSlowConsumerMayHandleWhatWasSentDuringItsWait(t *testing.T) {
	t.Setenv("BROKERFAULT_SCALE", "1")
	resume := engine.ResumeWithin(engine.Sending(15*time.Second), engine.Consuming(15*time.Second))
	claim := own("", engine.Either, 0, start, engine.Cut, engine.Last(time.Second), engine.Heal, resume)
	for _, each := range []time.Duration{3 * time.Second, 4 * time.Second, 5 * time.Second} {
		// After its pause, the consumer fetches the new records at once, and handles one partition after another.
		o := test(t, claim, memory.Options{HandlerTime: each, ConsumerPause: 2 * time.Second})
		assert.Contains(t, o.String(), "recovered "+sameConsumer, "%v for each record", each)

		late := test(t, claim, memory.Options{HandlerTime: each, ConsumerPause: 18 * time.Second})
		assert.Contains(t, late.violated(t), "consumer/resumes", "%v", late)
	}
}

func TestFlowOfOtherPartitionsDoesNotExtendTheLimitOfAStalledOne(t *testing.T) {
	t.Setenv("BROKERFAULT_SCALE", "1")
	claim := own("", engine.Either, 0, start, engine.AddPartitions, engine.ResumeWithin(engine.Consuming(15*time.Second)))
	o := test(t, claim, memory.Options{Bug: memory.NeverRefreshes})
	require.Contains(t, o.Attrs()["reason"], "it has not resumed within 15s", "%v", o)
}

func TestPartThatFollowsAKnownStallGetsItsWholeLimit(t *testing.T) {
	t.Setenv("BROKERFAULT_SCALE", "1")
	o := test(t, claim("resumes-in-time"), memory.Options{ProducerPause: 49 * time.Second, ConsumerPause: 49 * time.Second},
		testenv.Combination{Check: "producer/resumes", Open: "on purpose"})
	require.Equal(t, []string{"producer/resumes"}, o.violated(t), "%v", o)
	require.False(t, o.Failed())
}

func TestScaleStretchesOnlyUnlistedWaits(t *testing.T) {
	t.Setenv("BROKERFAULT_SCALE", "2")
	stalls := memory.Options{ProducerPause: 49 * time.Second}
	require.Empty(t, test(t, claim("resumes-in-time"), stalls).violated(t))

	for _, entry := range []testenv.Combination{{Check: "producer/resumes"}, {Fails: check.ProducerResumes.Text}} {
		entry.Open = "on purpose"
		o := test(t, claim("resumes-in-time"), stalls, entry)
		require.Equal(t, []string{"producer/resumes"}, o.violated(t), "%v", o)
		require.False(t, o.Failed(), "%v", o)
	}
}

func TestClaimContinuesWithARestartAfterAKnownFailureToDiscover(t *testing.T) {
	o := test(t, claim("partitions-added"), memory.Options{Bug: memory.NeverRefreshes},
		testenv.Combination{Check: "metadata/discovers", Open: "on purpose"})
	require.Equal(t, []string{"metadata/discovers"}, o.violated(t), "%v", o)
	require.False(t, o.Failed())
}

func TestFailureOfTheReferenceClientIsNeverTheClients(t *testing.T) {
	t.Setenv("BROKERFAULT_SCALE", "1")
	downFor := func(d time.Duration) engine.Step {
		return engine.With(func(b broker, _ *engine.Run) {
			b.ReferenceDown.Store(true)
			time.AfterFunc(d, func() { b.ReferenceDown.Store(false) })
		})
	}
	resume := engine.ResumeWithin(engine.Consuming(30 * time.Second))
	for name, test := range map[string]struct {
		steps steps
		want  string
	}{
		"past the limit":         {steps{start, shortOutage, downFor(40 * time.Second), resume}, "recovered//"},
		"until the witness":      {steps{start, shortOutage, downFor(65 * time.Second), resume}, "environment/harness-failed/"},
		"for good":               {steps{start, shortOutage, downFor(time.Hour), resume}, "not recovered/wait-failed/broker"},
		"in a preparation":       {steps{start, shortOutage, downFor(65 * time.Second), engine.Backlog}, "environment/harness-failed/"},
		"in a discovery":         {steps{start, shortOutage, downFor(65 * time.Second), engine.Discover}, "environment/harness-failed/"},
		"in a proof":             {steps{start, downFor(time.Hour), engine.AddPartitions}, "environment/proof-failed/"},
		"before the first fault": {steps{downFor(time.Hour), start}, "environment/harness-failed/"},
	} {
		o := simulate(t, testenv.Case{}, func(t testing.TB, env *testenv.Env, b broker) {
			own("", engine.Consumer, 0, test.steps...).Test(t, env, b, b.Client(memory.Options{}))
		})
		require.Equal(t, test.want, o.Attrs()["verdict"]+"/"+o.Attrs()["reason_kind"]+"/"+o.Attrs()["at_fault"], "%s: %v", name, o)
		require.Empty(t, o.Attrs()["warnings"], name)
	}
}

func TestViolationComesWithTheSettingThatMayExplainIt(t *testing.T) {
	hint := func(claim engine.Plain, bug memory.Bug) string {
		return simulate(t, testenv.Case{}, func(t testing.TB, env *testenv.Env, b broker) {
			claim.Test(t, env, b, b.Client(memory.Options{Bug: bug}))
		}).checks(t, "failed_checks")[0].Hint
	}
	require.Contains(t, hint(claim("acks-lost-under-load"), memory.NotIdempotent), "Client.Repeats")
	require.NotContains(t, hint(claim("uninterrupted"), memory.HidesErrors), "acks", "no request has shown acks=1")
}

func TestFailureHasTheEventsOfItsFirstRecord(t *testing.T) {
	o := test(t, claim("one-record-hangs"), memory.Options{Bug: memory.CommitsFirst})
	var kinds []string
	for _, e := range o.checks(t, "failed_checks")[0].Trace.Events {
		kinds = append(kinds, e.Kind)
	}
	require.Subset(t, kinds, []string{"sent", "acknowledged", "stored", "delivered", "committed", "injected", "healed"})
	require.Less(t, slices.Index(kinds, "committed"), slices.Index(kinds, "handled"))
}

func TestWarningHasTheLinesAndTheEvidenceOfAFailure(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("TMPDIR", dir)
	t.Setenv("BROKERFAULT_KEEP", "1")
	o := test(t, claim("commits-rejected"), memory.Options{Bug: memory.NoCommitRetries})
	require.False(t, o.Failed())
	warning := o.checks(t, "warnings")[0]
	require.Contains(t, warning.Responsible, "the client: on the same broker")
	read := func(name string) string {
		files, err := filepath.Glob(filepath.Join(dir, "*", name))
		require.NoError(t, err)
		asArtifacts, err := filepath.Glob(filepath.Join(o.Artifacts, name))
		require.NoError(t, err)
		files = append(files, asArtifacts...)
		require.Len(t, files, 1, name)
		text, err := os.ReadFile(files[0])
		require.NoError(t, err)
		return string(text)
	}
	require.Regexp(t, `(?s)warning .*consumer/retries-commit.*responsible: `, read("summary.txt"))
	require.Contains(t, read("goroutines.txt"), "memory.client.consume")
	require.Contains(t, read(history.FileName), `"kind":"check-warned"`)
}

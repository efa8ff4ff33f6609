package testenv

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

const childSetting = "TESTENV_LOGGED_CASE"

// loggedCases fail in a child process, whose output shows what go test makes of their logs.
var loggedCases = map[string]func(*testing.T, *Env){
	"a wait fails": func(_ *testing.T, e *Env) {
		advisory(e, "consumer/closes").Check("it closes", times)
		e.Note("the orders are seeded")
		e.Named("consumer/reads").Check("the consumer"+strings.Repeat(" really", 12)+" reads", func(context.Context) error {
			return errors.New(strings.Repeat("it has failed, ", 20))
		})
	},
	"an assertion fails": func(t *testing.T, _ *Env) { t.Error("the total is wrong") },
	"the time runs out":  func(_ *testing.T, e *Env) { e.Within("it reads", time.Hour, times) },
}

func TestLogOfAFailure(t *testing.T) {
	if run := loggedCases[os.Getenv(childSetting)]; run != nil {
		e := New(t, Case{Name: "orders/outage", Claim: "it recovers"})
		e.Within("it works", time.Second, succeeds)
		e.Inject(harmless).Heal()
		run(t, e)
		return
	}
	t.Parallel()
	output := func(name string, flags ...string) string {
		cmd := exec.Command(os.Args[0], append(flags, "-test.run=^TestLogOfAFailure$")...)
		cmd.Env = append(os.Environ(), childSetting+"="+name)
		out, err := cmd.CombinedOutput()
		require.Error(t, err, "%s", out)
		return string(out)
	}

	quiet := output("a wait fails")
	assert.Regexp(t, `^--- FAIL: .*\n +log_test.go:\d+: check failed: "the consumer really`, quiet)
	assert.Regexp(t, `(?s)\[check consumer/reads\]\n +fault: +the quota is exceeded, (at|from) \d.*observed: .*responsible: .*`+
		`also: .*\(warning\).*replay: .*timeline.*holds +it works.*fault .*heal .*note +the orders are seeded`, quiet)
	assert.Equal(t, 1, strings.Count(quiet, `"the consumer`), quiet)
	assert.NotContains(t, quiet, "orders/outage: it recovers")
	for line := range strings.Lines(quiet) {
		if !strings.Contains(line, "replay:") && !strings.Contains(line, "next:") {
			assert.LessOrEqual(t, len(strings.TrimRight(line, "\n")), evidence.Columns, line)
		}
	}

	assert.Regexp(t, `(?s)orders/outage: it recovers.*holds +it works.*check failed: .*verdict`, output("a wait fails", "-test.v"))
	assert.Regexp(t, `(?s)^--- FAIL: [^\n]*\n[^\n]*the total is wrong\n[^\n]*assertion failed.*timeline`, output("an assertion fails"))
	assert.Regexp(t, `(?s)^--- FAIL: [^\n]*\n[^\n]*inconclusive: .*orders/outage: it recovers.*verdict`,
		output("the time runs out", "-test.timeout=3s"))
}

func TestFailureSaysWhenAFunctionOfGoHasReturned(t *testing.T) {
	d, _ := afterFault(t, Case{}, func(e *Env) {
		e.Go(func(context.Context) { time.Sleep(2 * time.Second) })
		e.Go(func(ctx context.Context) { <-ctx.Done() })
		e.Within("it reads", time.Minute, times)
	})
	assert.Regexp(t, `call: +the function of env.Go \(log_test.go:\d+\) returned at 2.0s`, d.Text())
	assert.Equal(t, 1, strings.Count(d.Text(), "returned at"))
}

func TestNoRecordOfAStallCallsUnreadMessagesLost(t *testing.T) {
	var timeline strings.Builder
	d, labels := afterFault(t, Case{}, func(e *Env) {
		defer func() { _, _ = e.record.Timeline().WriteTo(&timeline) }()
		e.Named("consumer/complete").Within("it reads all records", time.Minute, hasRead(1))
	})
	require.Equal(t, []string{"stall in consumer/complete"}, labels)
	for _, text := range []string{timeline.String(), d.Attrs()["reason"]} {
		assert.Contains(t, text, "acknowledged but not consumed")
		assert.NotContains(t, text, "lost")
	}
}

func waitInHelper(done chan struct{}) { <-done }

func TestFailureNamesOnlyTheCallsOfItsOwnRun(t *testing.T) {
	done := make(chan struct{})
	defer close(done)
	stall := func(tb testing.TB, wait func()) string {
		d, _ := scenario(tb, func(tb testing.TB) {
			e := New(tb, Case{NoFault: true})
			go wait()
			e.Within("it reads", 200*time.Millisecond, times)
		})
		return d.Text()
	}
	first := stall(t, func() { waitInHelper(done) })
	assert.Regexp(t, `at log_test.go:\d+ \(testenv.waitInHelper\), from log_test.go:\d+`, first)
	t.Run("again", func(t *testing.T) { // Both doubles have the same name, as two runs of go test -count do.
		assert.NotContains(t, stall(t, func() {}), "waitInHelper")
	})
}

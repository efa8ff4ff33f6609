package testenv

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestSkippedCheckEndsTheCaseUnlessItIsDeclared(t *testing.T) {
	holds := func(e *Env) { e.Within("it sends", time.Minute, succeeds) }
	fails := func(e *Env) { e.Named("producer/closes").Within("it closes", time.Minute, times) }
	skips := func(e *Env) { e.judge.NotChecked("producer/closes", "it has no Close: add one") }
	isNotPromised := func(e *Env) { e.judge.NotPromised("topic/order", "the broker has no order") }
	excuses := func(e *Env) { e.judge.Excused("topic/no-loss", 2, "compaction has removed them") }
	declares := func(id string) func(*Env) { return func(e *Env) { e.MaySkip(id) } }
	const remedies = `skipped producer/closes (it has no Close: add one); ` +
		`to accept a pass all the same, call env.MaySkip("producer/closes")`
	for name, c := range map[string]struct {
		steps                 []func(*Env)
		verdict, kind, reason string
	}{
		"a skip":                      {[]func(*Env){holds, skips}, "environment", "check-skipped", remedies},
		"a declared skip":             {[]func(*Env){declares("producer/closes"), holds, skips}, "recovered", "", ""},
		"a skip of another check":     {[]func(*Env){declares("producer/close"), holds, skips}, "environment", "check-skipped", remedies},
		"a declared check that fails": {[]func(*Env){declares("producer/closes"), fails}, "not recovered", "wait-failed", "it closes"},
		"a skip beside a failure":     {[]func(*Env){skips, fails}, "not recovered", "wait-failed", "it closes"},
		"a check without a promise":   {[]func(*Env){holds, isNotPromised}, "recovered", "", ""},
		"excused messages":            {[]func(*Env){holds, excuses}, "recovered", "", ""},
		"an invalid ID":               {[]func(*Env){declares("It closes"), holds}, "environment", "bad-scenario", "invalid check ID"},
	} {
		d, _ := afterFault(t, Case{}, func(e *Env) {
			for _, step := range c.steps {
				step(e)
			}
		})
		assert.Equal(t, c.verdict, d.Attrs()["verdict"], name)
		assert.Equal(t, c.kind, d.Attrs()["reason_kind"], name)
		assert.Contains(t, d.Attrs()["reason"], c.reason, name)
		assert.Equal(t, c.verdict != "recovered", d.Failed(), name)
	}
}

func TestPassNamesWhatItLeftOut(t *testing.T) {
	d, _ := afterFault(t, Case{}, func(e *Env) {
		e.MaySkip("consumer/order", "consumer/no-replay")
		e.Within("it sends", time.Minute, succeeds)
		e.judge.NotChecked("consumer/order", "the subscription is Shared")
		e.judge.Excused("topic/no-loss", 2, "compaction has removed them")
		e.judge.NotApplicable("topic/order", "the broker has no order")
		e.judge.NotChecked("consumer/no-replay", "the subscription is Shared")
		e.judge.NotChecked("consumer/order", "the subscription is Shared")
		e.judge.Excused("topic/no-loss", 1, "compaction has removed them")
		e.judge.Excused("consumer/complete", 0, "retention has removed them")
	})
	d.RequireVerdict(t, "recovered")
	assert.Contains(t, d.Text(), "skipped consumer/order, consumer/no-replay (the subscription is Shared); "+
		"excused 3 messages in topic/no-loss (compaction has removed them)\n")
	assert.JSONEq(t, `[
		{"check": "consumer/order", "reason": "the subscription is Shared"},
		{"check": "topic/no-loss", "messages": 3, "reason": "compaction has removed them"},
		{"check": "consumer/no-replay", "reason": "the subscription is Shared"}
	]`, d.Attrs()["omissions"])
}

func TestFailureNamesAnEarlierWarning(t *testing.T) {
	d, _ := afterFault(t, Case{}, func(e *Env) {
		advisory(e, "producer/closes").Within("it closes", time.Minute, times)
		e.Named("consumer/reads").Within("it reads", time.Minute, times)
	})
	d.RequireVerdict(t, "not recovered")
	assert.Regexp(t, `also: +hang on close \(warning\): .* \[check producer/closes\]`, d.Text())
}

package acceptance

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/clients/casetest"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// scriptedCase is a case on the in-memory broker. It passes unless fails or rejects is set.
type scriptedCase struct {
	spec numbered.Spec
	// fails and rejects are parts of the reason for the verdicts "not recovered" and "environment".
	fails, rejects string
	// cause is that of the failure, unless it is empty.
	cause string
	// advises is a part of the log.
	advises string
	// warns and omits are parts of the warnings and the omissions of a pass. If one is empty, the case has none.
	warns, omits string
	steps        func(compactedCase)
}

// runScripted runs each case as a subtest on the virtual clock.
func runScripted(t *testing.T, cases map[string]scriptedCase, declared ...testenv.Case) {
	for name, tt := range cases {
		casetest.RunVirtual(t, name, func(t *testing.T) { tt.run(t, declared...) })
	}
}

func (tt scriptedCase) run(t *testing.T, declared ...testenv.Case) {
	var recorded *history.History
	o := casetest.Run(t, kgo.NewClient, func(env *testenv.Env) {
		c := compactedCase{onKafka: startFake(t, &plantedConsumer{env: env}, tt.spec)}
		recorded = c.history()
		c.producer = c.newProducer()
		tt.steps(c)
	}, declared...)
	assert.Contains(t, o.Text(), tt.advises)
	switch {
	case tt.rejects != "":
		o.RequireVerdict("environment", tt.rejects)
	case tt.fails != "":
		o.RequireVerdict("not recovered", tt.fails)
		assert.Contains(t, o.Attrs["failed_checks"], seq.When(tt.cause != "", fmt.Sprintf(`"cause":%q`, tt.cause)))
		isWait := o.HasFailed(check.ProducerResumes.ID) || o.HasFailed(check.ConsumerSettles.ID)
		requireSameJudgments(t, recorded, !isWait)
	default:
		o.RequireVerdict("recovered", "")
		assert.Contains(t, o.Attrs["warnings"], tt.warns)
		assert.Equal(t, tt.warns == "", o.Attrs["warnings"] == "", o.Attrs["warnings"])
		assert.Contains(t, o.Omissions().String(), tt.omits)
		assert.Equal(t, tt.omits == "", len(o.Omissions()) == 0, o.Omissions())
		requireSameJudgments(t, recorded, false)
	}
}

func (c compactedCase) history() *history.History { return hooks.Of(c.env).Record.History() }

// number returns the number of the message at a place in the case's latest topic.
func (c compactedCase) number(place int) string {
	return c.history().Promises().Value(history.ID(place))
}

// requireSameJudgments checks that the rules give the case's results again once its history has been saved and loaded.
func requireSameJudgments(t *testing.T, recorded *history.History, violatesRule bool) {
	var saved bytes.Buffer
	require.NoError(t, recorded.Save(&saved))
	loaded, err := history.Load(&saved)
	require.NoError(t, err)
	all, err := check.Rejudge(loaded)
	require.NoError(t, err)
	for _, j := range all {
		assert.False(t, j.Changed(), "the saved history changes the result of %s", j.Recorded.Name)
	}
	isViolated := func(j check.Judgment) bool { return j.Again != nil && len(j.Again.Violations) > 0 }
	assert.Equal(t, violatesRule, slices.ContainsFunc(all, isViolated), "whether the saved history violates a rule")
}

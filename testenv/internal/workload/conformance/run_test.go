package conformance_test

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/testdouble"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/claims"
	engine "github.com/brokerfault/brokerfault/testenv/internal/workload/conformance"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/conformance/memory"
)

// outcome is what a test of a claim has reported.
type outcome struct {
	*testdouble.T
	history *history.History
}

// simulate runs a scenario against a broker in memory, on a fake clock. Its failure does not fail t.
func simulate(t *testing.T, c testenv.Case, scenario func(testing.TB, *testenv.Env, *memory.Broker)) *outcome {
	t.Helper()
	o := new(outcome)
	artifacts := t.TempDir()
	c.Name = "memory/claim/client"
	synctest.Test(t, func(t *testing.T) {
		b := memory.New()
		o.T = testdouble.Run(t, func(d *testdouble.T) {
			d.Artifacts = artifacts
			env := claims.NewEnv(d, c)
			defer func() { o.history = hooks.Of(env).Record.History() }()
			scenario(d, env, b)
		})
		b.Close()
		time.Sleep(time.Hour) // for the timers of a faulty client
	})
	return o
}

// test runs a claim with a client.
func test(t *testing.T, claim engine.Plain, client memory.Options, knownBad ...testenv.Combination) *outcome {
	t.Helper()
	return simulate(t, testenv.Case{KnownBad: knownBad}, func(t testing.TB, env *testenv.Env, b *memory.Broker) {
		client.Uses = claim.Uses
		bound := b.Client(client)
		claim.KnownBad = knownBad
		claim.Steps = slices.Insert(slices.Clone(claim.Steps), 0, engine.Callers(3))
		claim.Test(t, env, b, bound)
	})
}

func (o *outcome) String() string { return o.Text() }

// checks returns the checks in the attribute "failed_checks" or "warnings".
func (o *outcome) checks(t *testing.T, attribute string) (all []evidence.FailedCheck) {
	t.Helper()
	require.NoError(t, json.Unmarshal([]byte(cmp.Or(o.Attrs()[attribute], "[]")), &all))
	return all
}

// results returns the IDs of the checks that have one of these results in the saved history. It requires each rule to
// reproduce the recorded result.
func (o *outcome) results(t *testing.T, kinds ...history.Kind) (ids []string) {
	t.Helper()
	var file bytes.Buffer
	require.NoError(t, o.history.Save(&file))
	saved, err := history.Load(&file)
	require.NoError(t, err)
	judgments, err := check.Rejudge(saved)
	require.NoError(t, err)
	for _, j := range judgments {
		if j.Again != nil {
			require.Equal(t, j.Recorded.Kind, j.Again.Event().Kind, j.Recorded.Name)
		}
		if slices.Contains(kinds, j.Recorded.Kind) && !slices.Contains(ids, j.Recorded.Name) {
			ids = append(ids, j.Recorded.Name)
		}
	}
	return ids
}

func (o *outcome) violated(t *testing.T) []string {
	t.Helper()
	return o.results(t, history.CheckFailed, history.CheckWarned)
}

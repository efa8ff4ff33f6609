package detection

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/mod/semver"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/library"
)

func TestEachBugHasItsOwnPairOfReleases(t *testing.T) {
	bugs, err := Bugs()
	require.NoError(t, err)
	require.GreaterOrEqual(t, len(bugs), 25)
	seen := map[string]bool{}
	for _, b := range bugs {
		assert.Contains(t, library.Paths(), b.Module)
		assert.True(t, semver.IsValid(b.Bad) && semver.Compare(b.Bad, b.Fixed) < 0, b.ID)
		for _, key := range []string{b.ID, b.Module + b.Bad + b.Fixed} {
			assert.False(t, seen[key], key)
			seen[key] = true
		}
	}
}

func TestTableHasTheRecordedResults(t *testing.T) {
	bugs, err := Bugs()
	require.NoError(t, err)
	results, err := Load("../../../../../")
	require.NoError(t, err)
	require.Regexp(t, `\| pulsar-quota \|.*\| v0.18.0 \| v0.19.0 \| detected \|`, results.Table(bugs))
}

func TestOnlyClaimsAndSweepsCount(t *testing.T) {
	cases := results.Catalogue{{Case: "k/sweep/c"}, {Case: "k/leader-killed/c", ClaimID: "leader-killed"}, {Case: "k/stalled-batch"}, {Case: "k/run.fetch.request-lost.once/c"}}
	require.Equal(t, cases[:2], general(slices.Clone(cases)))
}

func TestOnlyAConfirmedNewFailureIsADetection(t *testing.T) {
	runs := func(v evidence.Verdict, n int) *results.Report {
		r := &results.Report{Cells: slices.Repeat([]results.Cell{{Case: "k/a", Test: "A", Verdict: v}}, n)}
		if v != evidence.Environment {
			r.Cells = append(r.Cells, results.Cell{Case: "k/b", Test: "B", Verdict: evidence.Recovered})
		}
		return r
	}
	outcome := func(fixed, bad evidence.Verdict, n int) Outcome {
		return Judge(gate.Decide(gate.Results{Base: runs(fixed, n), Head: runs(bad, n)}, gate.Policy{Base: "", Head: "", Quick: true})).Outcome
	}
	assert.Equal(t, Detected, outcome(evidence.Recovered, evidence.NotRecovered, 3))
	assert.Equal(t, Undecided, outcome(evidence.Recovered, evidence.NotRecovered, 1))
	assert.Equal(t, Undecided, outcome(evidence.Environment, evidence.NotRecovered, 3))
	assert.Equal(t, Missed, outcome(evidence.NotRecovered, evidence.NotRecovered, 3))
	assert.Equal(t, NotRun, outcome(evidence.Recovered, evidence.Environment, 1))
}

func TestPairsOfASetAreReadFromTheData(t *testing.T) {
	pairs, err := Pairs("../../../../../", "unseen")
	require.NoError(t, err)
	require.Len(t, pairs, 8)
	pairs, err = Pairs("../../../../../", "tuned")
	require.NoError(t, err)
	require.Contains(t, pairs, Pair{Module: "github.com/twmb/franz-go", Base: "6d06afae", Head: "90bcc2bb", Broker: "kafka=4.4.0"})
	require.Contains(t, pairs, Pair{Module: "github.com/segmentio/kafka-go", Base: "v0.4.22", Head: "v0.4.23"})
	_, err = Pairs("../../../../../", "set")
	require.ErrorContains(t, err, "the sets are unseen, tuned, seen and clean")
}

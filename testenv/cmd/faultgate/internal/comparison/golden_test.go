package comparison

import (
	"crypto/sha256"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
)

var update = flag.Bool("update", false, "rewrite the golden decisions")

// goldenFile has a line for each seed: the decision, and a hash of what the result says.
const (
	goldenFile = "testdata/decisions.golden"
	seeds      = 1024
)

// behaviors are what a claim may do.
var behaviors = []script{
	{".", "l"}, {".", "s"}, {".", "l."}, {".", "s."}, {".", "s..s."}, {"s", "."}, {"s", "s"}, {"l", "l"}, {"s", "c"}, {"s", "l"},
	{".s.", "s."}, {".", "w"}, {".", "b"}, {".", "b."}, {".", "h"}, {"h.", "h."}, {"n", "n"}, {"n", "s"}, {"1", "2"}, {"3", "9"}, {"3", "93"},
}

// randomMachine returns the machine of a seed. The lowest bits of the seed enumerate the combinations of flags.
func randomMachine(seed int) *machine {
	random := rand.New(rand.NewPCG(uint64(seed), 0))
	m := &machine{
		takes: map[string]time.Duration{}, scripts: map[string]script{}, listed: map[string]string{}, stalls: random.IntN(2) == 0,
		more: []string{"feature-protocol-old", "core-added"},
	}
	all := slices.Concat(claims, m.more)
	for range random.IntN(4) {
		claim := all[random.IntN(len(all))]
		m.scripts[claim] = behaviors[random.IntN(len(behaviors))]
		m.listed[claim] = []string{"", "", ">=v1.0.0", ">=v1.1.0"}[random.IntN(4)]
		m.takes[claim] = []time.Duration{0, 0, 10 * time.Second, 30 * time.Second}[random.IntN(4)]
	}
	if random.IntN(3) == 0 {
		m.takes[all[random.IntN(len(all))]] = time.Duration(random.IntN(400)) * time.Second
	}
	m.flags = func(p *Plan) {
		has := func(bit int) bool { return seed>>bit&1 == 1 }
		p.Within, p.Quick = []time.Duration{0, 0, limit, 2 * time.Minute}[seed%4], has(0)
		p.FailFast = has(2)
		if has(3) {
			p.Parallel = 1
		}
		if has(4) {
			ownCodeChanged(p)
		}
		if has(5) {
			p.NamedBrokers, p.Head.Brokers = []string{"kafka"}, []suite.Broker{{Name: "kafka", Version: "4.0.0"}}
		}
		if has(6) && has(7) {
			p.Suite = p.Suite.Times(2)
		}
	}
	return m
}

// describe returns what a reader sees of a result, and the runs that it has taken.
func describe(c *gate.Comparison, m *machine) string {
	lines := append(c.Remarks(), c.Closing(), fmt.Sprint(c.Differences, c.Other, slices.Sorted(slices.Values(m.runs))))
	for _, ch := range c.Changes {
		lines = append(lines, fmt.Sprint(ch.Case, ": ", ch.Label(), ch.BaseRuns.All, ch.HeadRuns.All, ch.Checks))
	}
	return strings.Join(lines, "\n")
}

func TestDecisionsAreThePinnedOnes(t *testing.T) {
	var lines, descriptions []string
	for seed := range seeds {
		synctest.Test(t, func(t *testing.T) {
			m := randomMachine(seed)
			result, _ := m.compare(t.Context())
			text := describe(result, m)
			lines = append(lines, fmt.Sprintf("%s %.3x", result.Decision(), sha256.Sum256([]byte(text))))
			descriptions = append(descriptions, fmt.Sprintf("seed %d: scripts %v, listed %v, takes %v\n%s", seed, m.scripts, m.listed, m.takes, text))
		})
	}
	if *update {
		require.NoError(t, os.WriteFile(goldenFile, []byte(strings.Join(lines, "\n")+"\n"), 0o600))
		t.Log(strings.Join(descriptions, "\n\n"))
	}
	golden, err := os.ReadFile(goldenFile)
	require.NoError(t, err)
	pinned := strings.Split(strings.TrimSpace(string(golden)), "\n")
	require.Len(t, pinned, seeds)
	for seed, want := range pinned {
		require.Equal(t, want, lines[seed], "%s\nafter an intended change, run this test with -update", descriptions[seed])
	}
}

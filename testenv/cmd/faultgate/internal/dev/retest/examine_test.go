package main

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/controls"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/findings"
)

func TestOnlyRepeatedPassesBesideRepeatedFailuresAreAFix(t *testing.T) {
	// Each letter is a run of the finding's controls: p passes, b shows the bug, o fails otherwise, and e has no verdict.
	for _, tt := range []struct {
		name, release, listed string
		isFlaky               bool
		want                  result
	}{
		{"the release has the bug", "b", "", false, stillOpen},
		{"the release has the fix", "ppppppppp", "bbbbbbbb", false, fixed},
		{"the first pass was luck", "pppbppppp", "bbbbbbbb", false, stillOpen},
		{"only the second case has the bug", "ppppppbpp", "bbbbbbbb", false, stillOpen},
		{"this machine hides the bug", "ppppppppp", "bbpbbbbb", false, undecided},
		{"the listed version has no verdict", "ppppppppp", "bbbbbbbe", false, undecided},
		{"some runs are missing", "pppp", "bbbbbbbb", false, undecided},
		{"another failure hides the bug", "o", "", false, undecided},
		{"a repeat has no verdict", "ppepppppp", "bbbbbbbb", false, noVerdict},
		{"a flaky bug passes", "p", "", true, undecided},
		{"a flaky bug shows", "b", "", true, stillOpen},
	} {
		bad := []results.Combination{{Client: "v1.0.0"}, {Client: "v1.1.0", Sometimes: tt.isFlaky}}
		cases := results.Catalogue{{Case: "p/a", KnownBad: bad}, {Case: "p/b", KnownBad: bad}}
		scripts := map[string]string{"v1.2.0": tt.release, "v1.1.0": tt.listed}
		r := release{&findings.Product{Module: "m"}, "v1.2.0"}
		outcomes, err := r.examine([]*findings.Finding{{Cases: []string{"p/a", "p/b"}}}, cases, scripted(scripts))
		require.NoError(t, err)
		assert.Equal(t, tt.want, outcomes[0].result, tt.name)
		assert.Equal(t, map[string]string{"v1.2.0": "", "v1.1.0": ""}, scripts, "%s: runs are left", tt.name)
	}
}

// scripted returns a prober that consumes a letter of the client version's script for each run.
func scripted(scripts map[string]string) prober {
	return func(probes []controls.Probe, count int) ([]controls.Tally, error) {
		tallies := make([]controls.Tally, len(probes))
		for i, p := range probes {
			script := scripts[p.At.Client]
			n := min(count, len(script))
			scripts[p.At.Client] = script[n:]
			for _, letter := range script[:n] {
				switch letter {
				case 'p':
					tallies[i].Passed++
				case 'b':
					tallies[i].Shown++
				case 'o':
					tallies[i].Other = &results.Control{Outcome: results.NotAsListed}
				case 'e':
					tallies[i].Other = &results.Control{Outcome: results.Environment}
				}
			}
		}
		return tallies, nil
	}
}

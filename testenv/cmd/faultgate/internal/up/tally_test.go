package up

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestSummaryClaimsNoMoreThanTheFaultsHaveShown(t *testing.T) {
	never := Tally{Fault: Request{Fault: "cut"}}
	unmet := never
	unmet.add(nil)
	met := unmet
	met.add([]string{"lost 2 connections"})
	assert.Equal(t, "cut: 2 injected, 1 hit; a client lost 2 connections", met.String())

	for _, c := range []struct {
		code    int
		tallies []Tally
		want    string
	}{
		{0, []Tally{met}, "^the command passes with faults too; faultgate did not check for loss$"},
		{0, []Tally{met, never}, "^the command passes, but not every fault hit a client: the run says nothing about cut; .* loss$"},
		{0, []Tally{unmet, met}, "^the command passes, but not every fault hit a client"},
		{0, []Tally{unmet}, "^no fault hit a client"},
		{1, []Tally{never, met}, "^the command fails only with faults: it exited with 1$"},
		{1, []Tally{unmet}, "^the command fails only with faults.*flaky"},
		{1, []Tally{never}, "^no fault hit a client.*flaky"},
	} {
		assert.Regexp(t, c.want, Summary(c.code, c.tallies, Stored{}, Stored{})[len(c.tallies)+2])
	}

	lines := Summary(0, []Tally{met}, Stored{Records: 10}, Stored{})
	assert.Equal(t, []string{"run 1 stored 10 records", "run 2 stored 0 records"}, lines[1:3])
	assert.Contains(t, lines[3], "went from 10 to 0")
	assert.NotContains(t, Summary(0, []Tally{met}, Stored{Records: 10}, Stored{Err: assert.AnError})[3], "went from")
}

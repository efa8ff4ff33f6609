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
		{0, []Tally{met}, "^the command passes with faults too"},
		{0, []Tally{met, never}, "^the command passes, but not every fault hit a client: the run says nothing about cut$"},
		{0, []Tally{unmet, met}, "^the command passes, but not every fault hit a client"},
		{0, []Tally{unmet}, "^no fault hit a client"},
		{1, []Tally{never, met}, "^the command fails only with faults: it exited with 1$"},
		{1, []Tally{unmet}, "^the command fails only with faults.*flaky"},
		{1, []Tally{never}, "^no fault hit a client.*flaky"},
	} {
		assert.Regexp(t, c.want, Summary(c.code, c.tallies)[len(c.tallies)])
	}
}

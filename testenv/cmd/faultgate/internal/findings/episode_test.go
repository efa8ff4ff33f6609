package findings

import (
	"regexp"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestScheduleOfAFindingMatchesOneOfItsFailures(t *testing.T) {
	for _, p := range load(t) {
		for _, f := range p.Findings {
			if e := f.Episode; e != nil && e.Schedule != "" {
				assert.True(t, slices.ContainsFunc(e.Failures, func(failure Failure) bool {
					return regexp.MustCompile(Failure{Schedule: failure.Schedule}.Pattern()).MatchString("cause: " + e.Schedule)
				}), f.ID())
			}
		}
	}
}

func TestPatternKeepsCauseAndScheduleApart(t *testing.T) {
	pattern := Failure{Cause: "^Send|Flush", Schedule: "close"}.Pattern()
	assert.Regexp(t, pattern, "Flush does not return: producer_1ms.close")
	assert.NotRegexp(t, pattern, "Flush does not return after close: producer_1ms.flush.a")
	assert.NotRegexp(t, pattern, "Close waits for Flush: producer_1ms.close")
}

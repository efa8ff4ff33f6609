package explore

import (
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/check"
	"github.com/brokerfault/brokerfault/testenv/internal/schedule"
)

func TestFormerNameOfAFaultWorksInSchedulesAndPatterns(t *testing.T) {
	names := []string{"connections.refused", "connections.cut"}
	for _, name := range names {
		plan, err := schedule.Parse("producer_1ms." + name + ".30ms")
		require.NoError(t, err)
		assert.NoError(t, generator{requests: []Request{connections}}.validate(plan))
		for _, pattern := range names {
			e := explorer{patterns: []*regexp.Regexp{regexp.MustCompile(pattern)}}
			e.KnownBad = []testenv.Combination{{Check: check.CallsComplete.ID, Fails: pattern}}
			_, listed := e.entry(failure{check: check.CallsComplete}, plan)
			assert.True(t, listed, "%s in %s", pattern, plan)
		}
	}
}

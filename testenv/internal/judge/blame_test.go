package judge

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/brokerfault/brokerfault/testenv/internal/network/requestlog"
)

func TestWitnessOfAConsumerCountsOnlyWithTheSameGroup(t *testing.T) {
	of := func(groups ...string) requestlog.Use { return requestlog.Use{Groups: groups, Consumes: true} }
	for name, tt := range map[string]struct {
		ofCase, ofWitness    requestlog.Use
		isOfConsumer, counts bool
	}{
		"the same group":               {of("billing"), of("billing"), true, true},
		"another group":                {of("billing"), of("fresh"), false, false},
		"no group":                     {of("billing"), of(), false, false},
		"one of two groups":            {of("audit", "billing"), of("audit"), false, false},
		"two readers":                  {of(), of(), false, true},
		"a consumer that was not seen": {of("billing"), requestlog.Use{}, true, false},
		"a producer":                   {of("billing"), requestlog.Use{}, false, true},
		"a producer that reads back":   {requestlog.Use{}, of("fresh"), false, true},
	} {
		assert.Equal(t, tt.counts, usesSameGroup(tt.ofCase, tt.ofWitness, tt.isOfConsumer), name)
	}
}

package acceptance

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/brokerfault/brokerfault/internal/testdouble"
	"github.com/brokerfault/brokerfault/testenv"
)

// row is a case with the result that it has to report.
type row struct {
	name string
	// on counts only for runKafkaRows.
	on  schedule
	run func(testing.TB)
	// atFault is empty for a case that has to pass.
	atFault string
	// unable is a part of the reason of a case that has to end as environment instead.
	unable string
	// says lists the patterns that the log must contain, and omits lists those it must not.
	says, omits []string
}

// runRows runs cases that need a real broker.
func runRows(t *testing.T, rows ...row) {
	for i := range rows {
		rows[i].on = realBroker
	}
	runKafkaRows(t, rows...)
}

// runKafkaRows runs cases that get their broker from startKafka.
func runKafkaRows(t *testing.T, rows ...row) {
	var all []subtest
	for _, r := range rows {
		all = append(all, subtest{r.name, r.on, r.run, r.check})
	}
	runSubtests(t, all...)
}

func (r row) check(t *testing.T, got *testdouble.T) {
	assert.Equal(t, r.atFault, got.Attrs()["at_fault"], got.Text())
	assert.Equal(t, r.atFault+r.unable == "", got.Attrs()["verdict"] == "recovered", got.Attrs()["reason"])
	assert.Contains(t, got.Attrs()["reason"], r.unable)
	for _, text := range r.says {
		assert.Regexp(t, text, got.Text())
	}
	assert.NotContains(t, got.Text(), "may be at fault")
	for _, text := range r.omits {
		assert.NotRegexp(t, text, got.Text())
	}
}

func patterns(all ...string) []string { return all }

// wrapped returns a pattern that also matches if a line of the failure ends between two of its words.
func wrapped(pattern string) string { return strings.ReplaceAll(pattern, " ", `\s+`) }

var concurrent = testenv.Case{Concurrent: true}

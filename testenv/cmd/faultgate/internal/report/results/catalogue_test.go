package results

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The rows of a table that is a map run in a random order.
func TestCatalogueDoesNotDependOnTheOrderOfRows(t *testing.T) {
	first, second := Cell{Case: "orders/kill", Test: "TestKill/first"}, Cell{Case: "orders/kill", Test: "TestKill/second"}
	for _, cells := range [][]Cell{{first, second}, {second, first}} {
		cases, err := NewCatalogue(&Report{Cells: cells})
		require.NoError(t, err)
		assert.Equal(t, []string{first.Test, second.Test}, cases.Entry("orders/kill").Tests)
	}
}

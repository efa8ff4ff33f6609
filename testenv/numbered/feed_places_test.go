package numbered

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
)

func TestPlacesAreThoseOfEachAppend(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var got places
	want := map[history.ID]place{}
	var indexes [2]int
	var offsets [2]int64
	const appends, most = 300, 3
	for n := range appends {
		// Neighboring appends begin out of order, and a producer under test has some of the numbers between them.
		span := history.Span{First: history.ID(1 + most*(n^(n/100%2))), N: most - random.IntN(2)}
		p := random.IntN(2)
		for id := range span.IDs() {
			indexes[p]++
			got.add(id, p, indexes[p])
			want[id] = place{p, indexes[p], -1}
		}
		for id := range span.IDs() {
			if hasFailed := random.IntN(8) == 0; hasFailed {
				break
			}
			offsets[p] += 1 + random.Int64N(5)/4
			got.locate(id, offsets[p])
			want[id] = place{p, want[id].index, offsets[p]}
		}
	}
	for id := range history.ID(appends*most + 2) {
		at, has := got.of(id)
		require.Equal(t, want[id], at, id)
		require.Equal(t, at.index > 0, has, id)
	}
	assert.Less(t, len(got), len(want)*2/3)
}

package commits

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestCommitIsEarlyOnlyIfItPrecedesTheLaterMessages(t *testing.T) {
	const lost = 1
	for script, want := range map[string]int64{
		"h0 c1 h1 c3 fault h2":    3,
		"h0 h1 c2 fault h2 c3":    2,
		"h0 c1 h1 h2 c3":          0,
		"h0 c1 h1 fault":          0,
		"h0 h1 h2 fault c3 h2 c4": 0,
	} {
		o := observe(script)
		o.Partitions[0] = slices.Delete(o.Partitions[0], lost, lost+1) // A script cannot leave out an offset.
		position, found := o.EarlyCommit(0, lost)
		assert.Equal(t, want, position, script)
		assert.Equal(t, want > 0, found, script)
	}
}

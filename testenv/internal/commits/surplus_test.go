package commits

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestRepeatsWithoutADeliveryAreAHabitOnlyIfTheyLastToTheEnd(t *testing.T) {
	// each repeats a step for the offsets from first up to end.
	each := func(step string, first, end int) (script string) {
		for n := first; n < end; n++ {
			script += strings.ReplaceAll(step, "#", fmt.Sprint(n)) + " "
		}
		return script
	}
	doubled := each("h# h#", 0, 6) + "wait " + each("h# h#", 6, 12)
	batch := each("h#", 0, 6) + "wait " + each("h#", 6, 12)
	for name, tt := range map[string]struct {
		script                    string
		received, surplus, steady int
	}{
		"each is handled twice":      {"fault " + doubled, 1, 12, 12},
		"the last one is under way":  {"fault " + doubled + "h12", 1, 12, 12},
		"each is delivered twice":    {"fault " + doubled, 2, 0, 0},
		"the links cannot tell":      {"fault " + doubled, 0, 12, 0},
		"the repeats have ended":     {"fault " + doubled + "h12 h13", 1, 12, 0},
		"they precede the fault":     {doubled + "fault", 1, 12, 0},
		"there is no fault":          {doubled, 1, 12, 0},
		"one batch is retried":       {"fault " + batch + batch, 1, 12, 0},
		"a few messages are retried": {"fault h0 h0 wait h1 h1", 1, 2, 0},
		"nothing is repeated":        {"fault " + batch, 0, 0, 0},
	} {
		o := observe(tt.script)
		for i := range o.Partitions[0] {
			o.Partitions[0][i].Received = tt.received
		}
		assert.Len(t, o.Surplus(), tt.surplus, name)
		assert.Len(t, o.SteadySurplus(), tt.steady, name)
	}
}

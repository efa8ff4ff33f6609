package judge

import (
	"fmt"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
)

const rejoinsClaim = "a rejected member rejoins its group"

// zombie describes the requests of a member that has kept a rejected generation, even if it has rejoined since. It
// returns nil if there is none.
func (j *Judge) zombie() error {
	use := j.leases.Tally().Read().Stale
	if !j.JudgesClient() || !use.IsPersistent() {
		return nil
	}
	const format = "the member has sent %s %d times in %v with a generation that the broker had rejected"
	err := &evidence.HintedError{
		Err:  fmt.Errorf(format, use.Request, use.Count, use.For.Round(time.Second)),
		Hint: "another member may handle the same messages meanwhile, so stop handling the buffered ones when the session ends",
	}
	return WithSigns(verdict.Signs{ClientAct: "it has kept a generation that the broker had rejected"}, err)
}

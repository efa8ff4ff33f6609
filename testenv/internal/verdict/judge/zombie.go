package judge

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// staleUse describes the requests of a member that has kept a rejected generation, even if it has rejoined since. It
// returns nil if there is none.
func (j *Judge) staleUse() error {
	use := j.leases.Tally().Read().Stale
	if !j.JudgesClient() || !use.IsPersistent() {
		return nil
	}
	return describeStaleUse(use)
}

func describeStaleUse(use tally.StaleUse) error {
	var sent []string
	keepsCommitting := false
	for kind, n := range use.Counts {
		if n == 1 {
			sent = append(sent, kind.Name+" once")
			continue
		}
		sent = append(sent, fmt.Sprintf("%s %d times", kind.Name, n))
		keepsCommitting = keepsCommitting || kind.Role != tally.Heartbeat
	}
	slices.Sort(sent)
	const format = "the member has sent %s in %v with a generation that the broker had rejected"
	err := fmt.Errorf(format, strings.Join(sent, " and "), use.For.Round(time.Second))
	if !keepsCommitting { // Heartbeats and a last commit do not show that the handler has taken further messages.
		return err
	}
	const hint = "another member may handle the same messages meanwhile, so stop handling the buffered ones when the session ends"
	return &evidence.HintedError{Err: err, Hint: hint}
}

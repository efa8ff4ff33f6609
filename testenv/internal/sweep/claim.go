package sweep

import (
	"fmt"
	"strings"
)

var phaseTexts = map[Phase]string{
	Start: "at startup", Run: "in steady state", Rebalance: "in a rebalance", Restart: "when it restarts from committed offsets",
	Redeliver: "after a handler has failed",
	Reconnect: "after a reconnect", Close: "at shutdown", Transact: "in transactions", Recovery: "while it recovers",
}

var extentTexts = map[Extent]string{
	Once: "once", Lasting: "repeatedly", OnceOnePartition: "once, for one partition", LastingOnePartition: "repeatedly, for one partition",
	Long: "for 35 s",
}

// Claim returns what the trial requires, as a sentence.
func (t Trial) Claim() string {
	faults := make([]string, len(t))
	for i, s := range t {
		faults[i] = fmt.Sprintf("%s on %s (%s) %s", s.Fault, s.Request, extentTexts[s.Extent], phaseTexts[s.Phase])
	}
	return "the client survives " + strings.Join(faults, ", then ")
}

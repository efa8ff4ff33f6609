package lifecycle

import (
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/network/link"
)

// Reading has the counters that a fault can change.
type Reading struct {
	At time.Time
	// Traffic is that of all links, and Published counts the requests with messages that they could read.
	Traffic   link.Traffic
	Published int64
	// Hit counts the links of the nodes that the fault is about, and All those of every broker of the test.
	Hit, All link.Clients
	// Open is the number of connections on the former.
	Open int
	// BehindOthers says that clients reach those nodes only through other nodes.
	BehindOthers bool
	// BusyClients is their number, and FailedCalls and SlowCalls count their calls.
	BusyClients, FailedCalls, SlowCalls int64
	// Activity is the number of probes and goroutines that the case has started.
	Activity int64
}

// Observation is all that the rules know about one injection.
type Observation struct {
	Traits
	// Start is from before the fault, and Proven from when it had taken effect.
	Start, Proven, Now Reading
	// End is from before its healing, or from the end of a one-shot fault. It is nil while the fault is active.
	End *Reading
	// Effect is what the fault itself knows to have done to the client, or "".
	Effect string
}

// Consequence is what a broken rule means for a case.
type Consequence int

// A case passes silently, passes with a warning, or ends with the verdict environment.
const (
	Passes Consequence = iota
	Warns
	Unproven
)

// ConsequenceOf returns that of a rule which seems to be broken. certain says that the links would have seen it hold.
func ConsequenceOf(strict, certain bool) Consequence {
	switch {
	case strict && certain:
		return Unproven
	case strict || certain:
		return Warns
	}
	return Passes
}

package commits

import (
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/lifecycle"
)

// Observation is all that the rules know about a group and its topic.
type Observation struct {
	// Began is a time before the consumer's start.
	Began    time.Time
	Readings []Reading
	Faults   []Fault
	// Partitions has the messages that were handled, in the order of their offsets.
	Partitions [][]Message
	// Sequential says that one member handles each partition in order, and that it resumes at the committed position.
	Sequential bool
	// Unconfirmed has the times at which redeliveries began while the client had no successful response to its latest commit.
	Unconfirmed []time.Time
}

// Message is a stored message that was handled at least once.
type Message struct {
	Number, Partition int
	Offset            int64
	Sent              time.Time
	Handled           []time.Time
}

// Fault is one injection.
type Fault struct {
	// Ended is zero while it is active, and if another fault began before the client had recovered from it.
	Began, Ended time.Time
	// MayReset says that the fault may move the group's position, as an operator's reset does. MayTruncate says that it
	// may remove records, which forces the consumer to rewind.
	MayReset, MayTruncate bool
}

// Timeline has the times of a test's faults. It is for the test's goroutine.
type Timeline struct {
	Of     *lifecycle.Faults
	faults []Fault
}

// NoteFault records a fault's start. Call it immediately before the injection.
func (t *Timeline) NoteFault() {
	faults := t.Faults()
	if len(faults) > 0 && !t.Of.Waited() {
		faults[len(faults)-1].Ended = time.Time{}
	}
	t.faults = append(t.faults, Fault{Began: time.Now()})
}

// Faults returns the recorded faults.
func (t *Timeline) Faults() []Fault {
	i := t.Of.Latest()
	if len(t.faults) == 0 || i == nil {
		return nil
	}
	latest := &t.faults[len(t.faults)-1]
	if !t.Of.AwaitsHealing() {
		latest.Ended = t.Of.Clock.Start
	}
	latest.MayReset = i.IsOpaque()
	latest.MayTruncate = i.IsOpaque() && i.OfBroker
	return t.faults
}

// ArePossible reports whether a correct client can write and commit under the faults that are active.
func ArePossible(faults *lifecycle.Faults) bool {
	return !faults.Any(func(i *lifecycle.Injection) bool {
		failsOver := i.OfBroker && i.SparesNodes
		isBearable := i.Lasting && (failsOver || i.Slows)
		return i.IsActive() && !isBearable
	})
}

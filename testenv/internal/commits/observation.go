package commits

import (
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/network/tally"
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
	// Unread has the times at which redeliveries began while the position could not be read.
	Unread []time.Time
	// Reads has the periods in which a handler waited for the harness to read the group's state.
	Reads []Read
	// Moves has what the client was seen to do with the position of each partition. It may be nil.
	Moves []tally.Moves
	// IsUnreadable says that the links cannot read every connection, so that Moves may be incomplete.
	IsUnreadable bool
	// CommitsOffsets says that a commit sets the position, as in a Kafka consumer group.
	CommitsOffsets bool
	// HidesResets says that the position advances with each delivery, so that a reading need not show a reset.
	HidesResets bool
	// HasRemovals says that the case has truncated or deleted the topic, and that a handled message is gone.
	HasRemovals bool
}

func (o Observation) movesOf(partition int) tally.Moves {
	if partition < len(o.Moves) {
		return o.Moves[partition]
	}
	return tally.Moves{}
}

// Read is a period in which a handler waited for the harness.
type Read struct{ Began, Ended time.Time }

// Message is a stored message that was handled at least once.
type Message struct {
	Number, Partition int
	Offset            int64
	Sent              time.Time
	Handled           []time.Time
	// Received is how often the links saw the broker deliver it, or zero if they cannot tell.
	Received int
	// IsRedelivered says that the broker has delivered it after its acknowledgement, unasked, and as often as it was handled.
	IsRedelivered bool
}

// Fault is one injection.
type Fault struct {
	// Ended is zero while it is active, and if another fault began before the client had recovered from it.
	Began, Ended time.Time
	// MayReset says that the fault may move the group's position, as an operator's reset does. MayTruncate says that it
	// may remove records, which forces the consumer to rewind.
	MayReset, MayTruncate bool
	// MayForget says that a broker may lose the commits that it had only in memory, and MayDelay that a commit may reach the
	// broker after a later one.
	MayForget, MayDelay bool
}

// Timeline has the times of a test's faults. It is for the test's goroutine.
type Timeline struct {
	// Injections is the test's record of the faults that it has injected.
	Injections *lifecycle.Faults
	faults     []Fault
}

// NoteFault records a fault's start. Call it immediately before the injection.
func (t *Timeline) NoteFault() {
	faults := t.Faults()
	if len(faults) > 0 && !t.Injections.Waited() {
		faults[len(faults)-1].Ended = time.Time{}
	}
	t.faults = append(t.faults, Fault{Began: time.Now()})
}

// Faults returns the recorded faults.
func (t *Timeline) Faults() []Fault {
	i := t.Injections.Latest()
	if len(t.faults) == 0 || i == nil {
		return nil
	}
	latest := &t.faults[len(t.faults)-1]
	if !t.Injections.AwaitsHealing() {
		latest.Ended = t.Injections.Clock.Start
	}
	latest.MayReset = i.IsOpaque()
	latest.MayTruncate = i.IsOpaque() && i.OfBroker
	latest.MayForget = i.MayForget
	latest.MayDelay = i.OfLinks || i.Freezes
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

package commits

import (
	"fmt"
	"time"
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
}

// Message is a stored message that was handled at least once.
type Message struct {
	Number, Partition int
	Offset            int64
	Sent              time.Time
	Handled           []time.Time
}

func (m Message) String() string {
	return fmt.Sprintf("%d (partition %d, offset %d)", m.Number, m.Partition, m.Offset)
}

// Fault is one injection.
type Fault struct {
	// Ended is zero while it is active, and if another fault began before the client had recovered from it.
	Began, Ended time.Time
	// MayReset says that it may move the group's position, as the reset of an operator does. MayTruncate says that it
	// may take records away, after which the consumer has to go back.
	MayReset, MayTruncate bool
}

package ledger

import (
	"fmt"
	"strings"
)

// Error has all messages that broke a promise, each once a kind. Except for the lost ones, they
// are in the order in which they arrived.
type Error struct {
	Lost      []Message // acknowledged, and did not arrive; by key and number
	Repeated  []Message // arrived more often than allowed
	Late      []Late    // arrived out of order
	NeverSent []Message // arrived, and are not in the ledger
	// Unread is how many of Lost the reader has not reached: a reader that is behind may still get
	// them. It skipped the others.
	Unread int
}

// Late is a message that arrived for the first time after a greater number of its key.
type Late struct {
	Message
	After int // the greatest number that had arrived
}

// String returns the message and what it arrived after.
func (l Late) String() string { return fmt.Sprintf("%v after %d", l.Message, l.After) }

func (e *Error) empty() bool {
	return len(e.Lost)+len(e.Repeated)+len(e.Late)+len(e.NeverSent) == 0
}

// Error returns how many messages there are of each kind, and the first five of them.
func (e *Error) Error() string { return e.text("acknowledged but lost") }

// Behind is like Error for a reader that has not reached the end, and so may still get missing messages.
func (e *Error) Behind() string { return e.text("acknowledged but not yet consumed") }

func (e *Error) text(missing string) string {
	var kinds []string
	kinds = describe(kinds, missing, e.Lost)
	kinds = describe(kinds, "repeated", e.Repeated)
	kinds = describe(kinds, "out of order", e.Late)
	kinds = describe(kinds, "never sent", e.NeverSent)
	return "messages " + strings.Join(kinds, "; ")
}

// describe appends a description of the messages of a kind, if there are any.
func describe[M fmt.Stringer](kinds []string, kind string, messages []M) []string {
	const shown = 5
	if len(messages) == 0 {
		return kinds
	}
	var names []string
	for _, m := range messages[:min(shown, len(messages))] {
		names = append(names, m.String())
	}
	if len(messages) > shown {
		names = append(names, "...")
	}
	return append(kinds, fmt.Sprintf("%s: %d (%s)", kind, len(messages), strings.Join(names, ", ")))
}

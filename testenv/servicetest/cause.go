package servicetest

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/engine/history"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

// clues are the observations that can explain why a message is missing.
type clues struct {
	// oneWay says that the service's writes get no responses.
	oneWay bool
	// rejected is the latest message before the end of a fault in which every write failed, or zero.
	rejected history.ID
	// exited says that a process has exited by itself, and may have taken messages with it.
	exited bool

	// ended is the latest message before a fault last ended the service, or zero.
	ended history.ID
	// committed has the group's offsets at that time, by stream of the input. It is nil if the broker has none.
	committed []int64
	// confirmed is how the service confirms an input that has no offsets: "acknowledged". Empty is unknown.
	confirmed string

	// written has the messages that were ever seen in the output.
	written map[history.ID]bool
}

func (r *run) noteFailedWrites() { r.clues.rejected = history.ID(r.history.Len()) }

// noteEnd records what the service had confirmed when a fault ended it.
func (r *run) noteEnd() {
	r.clues.ended, r.clues.committed = history.ID(r.history.Len()), nil
	if r.in.shape == viaHTTP {
		r.clues.confirmed = "accepted with a 2xx"
	}
	if r.in.shape != viaTopic || r.names.group == "" {
		return
	}
	ctx, cancel := context.WithTimeout(r.env.Context(), r.scaled(5*time.Second))
	defer cancel()
	if p, isPulsar := r.broker.(*pulsarBroker); isPulsar && p.redelivers(ctx, r.names) {
		r.clues.confirmed = "acknowledged"
	}
	var all []int64
	for _, topic := range r.names.inputs {
		offsets, err := r.broker.committed(ctx, r.names.group, topic)
		if err != nil {
			return // A loss then has no named cause.
		}
		all = append(all, offsets...)
	}
	r.clues.committed = all
}

// explain adds the cause to the error about a lost message, if the clues show one. input has the messages of the
// input topics.
func (c clues) explain(err error, id history.ID, input []sighting) error {
	because := func(cause, fix, format string, args ...any) error {
		return &evidence.CausedError{Err: fmt.Errorf("%w; %s", err, fmt.Sprintf(format, args...)), Cause: cause, Fix: fix}
	}
	const confirmLater = "confirm a message only after the write of its output has succeeded"
	at := slices.IndexFunc(input, func(s sighting) bool { return s.n == int(id) })
	switch {
	case c.written[id]:
		return fmt.Errorf("%w; the first was in the output, and has disappeared from it", err)
	case c.oneWay:
		return because("one-way sends", "wait for the broker's response to each send: a one-way send cannot fail",
			"the service's sends are one-way")
	case id <= c.rejected && !c.exited:
		return because("dropped write", "retry a failed write until it succeeds, or exit without confirming the message",
			"writes failed during the fault, and that of the first was never retried after it")
	case id > c.ended:
	case at >= 0 && c.committed != nil && input[at].offset < c.committed[input[at].stream]:
		return because("early commit", confirmLater+", and turn automatic commits off",
			"offset %d of partition %d was committed before its output was written", input[at].offset, input[at].stream%keys)
	case c.confirmed != "":
		return because("early acknowledgement", confirmLater, "the first was %s before its output was written", c.confirmed)
	}
	return err
}

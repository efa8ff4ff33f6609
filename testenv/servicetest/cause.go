package servicetest

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// signs are the observations that can explain why a message is missing.
type signs struct {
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
	// confirmed describes how the service confirms an input without offsets, such as "acknowledged". Empty means
	// unknown.
	confirmed string

	// retrying says that the service was still writing near the end of a fault that rejected all writes.
	retrying bool

	// early has the messages that were in the output before the first fault.
	early []history.ID
	// elsewhere maps missing messages to the undeclared topic in which they were found.
	elsewhere map[history.ID]string

	// written has the messages that were ever seen in the output.
	written map[history.ID]bool
}

func (r *run) noteFailedWrites() { r.signs.rejected = history.ID(r.history.Len()) }

// noteEnd records what the service had confirmed when a fault ended it.
func (r *run) noteEnd() {
	r.signs.ended = history.ID(r.history.Len())
	r.signs.committed = nil
	if r.in.shape == viaHTTP {
		r.signs.confirmed = "accepted with a 2xx"
	}
	if r.in.shape != viaTopic || r.names.group == "" {
		return
	}
	ctx, cancel := context.WithTimeout(r.env.Context(), r.scaled(5*time.Second))
	defer cancel()
	if p, isPulsar := r.broker.(*pulsarBroker); isPulsar && p.redelivers(ctx, r.names) {
		r.signs.confirmed = "acknowledged"
	}
	r.signs.committed, _ = r.committedOffsets(ctx) // Without them, a loss has no named cause.
}

// committedOffsets returns the group's offsets by stream of the input.
func (r *run) committedOffsets(ctx context.Context) (all []int64, err error) {
	if r.names.group == "" || !r.broker.showsCommits() {
		return nil, errors.ErrUnsupported
	}
	for _, topic := range r.names.inputs {
		offsets, err := positionOf(ctx, r.broker, r.names.group, topic)
		if err != nil {
			return nil, err
		}
		all = append(all, offsets...)
	}
	return all, nil
}

// findElsewhere looks for missing messages in the other topics that the service has used, and returns the topic names
// in the form that -dead-letter takes. It skips a topic that has most messages from before the first fault, because
// messages always pass through such a topic.
func (r *run) findElsewhere(missing []history.ID) map[history.ID]string {
	ctx, cancel := context.WithTimeout(r.env.Context(), r.scaled(30*time.Second))
	defer cancel()
	found := map[history.ID]string{}
	for _, topic := range r.otherTopics() {
		seen, err := following(r.env, r.broker, topic, r.broker.partitions(ctx, topic), scanner{prefix: r.prefix})(ctx)
		if err != nil {
			r.env.Note("look for the missing messages in %s: %s", r.secrets.Hide(topic), r.secrets.Hide(err.Error()))
			continue
		}
		early := slices.DeleteFunc(slices.Clone(r.signs.early), func(id history.ID) bool { return seen.copies[int(id)] == 0 })
		if len(early) > len(r.signs.early)/2 {
			continue
		}
		if len(r.names.inputs) > 0 && !r.isFixed(r.inTopics) {
			topic = strings.Replace(topic, r.broker.canonical(r.names.inputs[0]), "{in}", 1)
		}
		for _, id := range missing {
			if seen.copies[int(id)] > 0 {
				found[id] = r.secrets.Hide(topic)
			}
		}
	}
	return found
}

// firstLost returns the first missing message that is in no other topic. If there is none, it returns missing[0].
func (c signs) firstLost(missing []history.ID) history.ID {
	return missing[max(0, slices.IndexFunc(missing, func(id history.ID) bool { return c.elsewhere[id] == "" }))]
}

// explain adds the cause to the error about missing messages, if the signs show one. input has the messages of the
// input topics.
func (c signs) explain(err error, missing []history.ID, input []sighting) error {
	id, subject := c.firstLost(missing), "the first missing message"
	if len(c.elsewhere) > 0 {
		topics := slices.Compact(slices.Sorted(maps.Values(c.elsewhere)))
		err = fmt.Errorf("%w; the service has written %d of them to %s", err, len(c.elsewhere), strings.Join(topics, " and "))
		subject = "the first of the others"
	}
	because := func(cause, fix, format string, args ...any) error {
		return &evidence.CausedError{Err: fmt.Errorf("%w; %s", err, fmt.Sprintf(format, args...)), Cause: cause, Fix: fix}
	}
	// The run cannot see whether commits are automatic, or whether the service has its own store.
	const confirmLater = " only after the write of its output has succeeded; if the service stores the message in between, " +
		"as an outbox does, delete it there only after that write"
	at := slices.IndexFunc(input, func(s sighting) bool { return s.n == int(id) })
	switch {
	case c.elsewhere[id] != "":
		fix := fmt.Sprintf("if the service retries messages from that topic, raise -recovery above its delay; if they stay there, "+
			"add -dead-letter '%s'", c.elsewhere[id])
		return &evidence.CausedError{Err: err, Cause: "detour through " + c.elsewhere[id], Fix: fix}
	case c.written[id]:
		return fmt.Errorf("%w; %s was in the output, and has disappeared from it", err, subject)
	case c.oneWay:
		return because("one-way sends", "wait for the broker's response to each send: a one-way send cannot fail",
			"the service's sends are one-way")
	case id <= c.rejected && !c.exited:
		return because("dropped write", "retry a failed write until it succeeds, or exit without confirming the message",
			"the write of %s failed during the fault, and the service did not repeat it", subject)
	case id > c.ended: // The message was sent after the service last ended, so that end cannot have lost it.
	case at >= 0 && c.committed != nil && input[at].offset < c.committed[input[at].stream]:
		return because("early commit", "commit the offset of a message"+confirmLater,
			"offset %d of partition %d was committed before its output was written", input[at].offset, input[at].stream%keys)
	case c.confirmed != "":
		return because("early acknowledgement", "confirm a message"+confirmLater, "%s was %s before its output was written",
			subject, c.confirmed)
	}
	return err
}

package numbered

import (
	"cmp"
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/backend"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/store"
)

// deadLetters is the topic in which the poison messages belong.
type deadLetters struct {
	backend.DeadLetters
	// reading guards tail.
	reading chan struct{}
	tail    store.Tail
	// readAt is the earliest time for the next read of a wait.
	readAt atomic.Pointer[time.Time]
	// unknown is the first value that is no numbered message, and unknownVaries says that there are different ones.
	unknown       atomic.Pointer[string]
	unknownVaries atomic.Bool
}

// createDeadLetters creates the dead-letter topic, so that it keeps its messages and can be read before its first one.
func (rc *recorder) createDeadLetters() (err error) {
	d := &rc.deadLetters
	d.reading = make(chan struct{}, 1)
	rc.deadLetterTopic = cmp.Or(rc.spec.DeadLetters, rc.traits.DeadLetterTopic)
	if hasOrigins := rc.traits.MovesDeadLetters && rc.deadLetterTopic == rc.traits.DeadLetterTopic; !hasOrigins {
		rc.rejectSharedDeadLetters()
	}
	d.DeadLetters, err = rc.backend.CreateDeadLetters(rc.deadLetterTopic, rc.keepingUnknown)
	rc.env.Note("the dead letters of %q belong in %q", rc.name, rc.deadLetterTopic)
	rc.env.CloseAtEnd("the reader of the dead letters", d.tail.Close)
	return err
}

// rejectSharedDeadLetters ends the case if another topic has the same dead-letter topic. A dead letter that names
// neither its topic nor a message could be either's.
func (rc *recorder) rejectSharedDeadLetters() {
	rc.report.T.Helper()
	for _, other := range allTopics(rc.owners) {
		if other.base != rc.base && other.deadLetterTopic == rc.deadLetterTopic && other.nodes == rc.nodes {
			rc.owners.Reject("the dead letters of %q and %q are both in %q, and do not say which topic they come from: "+
				"give each topic its own DeadLetters, or set Poison for only one of them", other.name, rc.name, rc.deadLetterTopic)
		}
	}
}

// readDeadLetters records the dead letters that no earlier call has read.
func (rc *recorder) readDeadLetters(ctx context.Context) error {
	d := &rc.deadLetters
	select {
	case d.reading <- struct{}{}:
		defer func() { <-d.reading }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	err := d.tail.Read(ctx, d.Topic, d.Partitions, func(_ int, r store.Record) {
		e := history.Event{Kind: history.DeadLettered, Text: r.Value}
		if id := rc.find(r.Value); id != 0 {
			e = history.Event{Kind: history.DeadLettered, Span: history.One(id)}
			if rc.shots.justifyDeadLetter(id) && (rc.spec.Poison == nil || !rc.spec.Poison(r.Value)) {
				rc.history.Append(history.Event{Kind: history.Diverted, Span: history.One(id)})
			}
		} else if !d.unknown.CompareAndSwap(nil, &r.Value) && *d.unknown.Load() != r.Value {
			d.unknownVaries.Store(true)
		}
		rc.history.Append(e)
	})
	if err != nil {
		return fmt.Errorf("read the dead-letter topic %q: %w", rc.deadLetterTopic, err)
	}
	return nil
}

// excuseDeadLetters frees the consumer from the messages that it has moved to the dead-letter topic for a good reason. Any
// goroutine may call it.
func (rc *recorder) excuseDeadLetters() {
	if rc.deadLetterTopic != "" && len(rc.shots.withHits()) > 0 {
		ctx, cancel := rc.limited(waits.BestEffort)
		defer cancel()
		_ = rc.readDeadLetters(ctx) // The check of the dead letters reports a topic that cannot be read.
	}
}

// keepingUnknown returns an encoding that leaves a value as it is stored, unless it is one of the topic's messages.
// Spec.Decode may return the same text for different values, as it does for a JSON envelope without the expected field.
func (rc *recorder) keepingUnknown(e store.Encoding) store.Encoding {
	plain := e.Form
	e.Form.Decode = func(stored []byte) (string, error) {
		if number := plain.Value(stored); rc.find(number) != 0 {
			return number, nil
		}
		return string(stored), nil
	}
	return e
}

// pollDeadLetters is [recorder.excuseDeadLetters] for a wait, which may call it at any rate.
func (rc *recorder) pollDeadLetters() {
	if due := rc.deadLetters.readAt.Load(); due == nil || time.Now().After(*due) {
		rc.deadLetters.readAt.Store(new(time.Now().Add(waits.AtDeadLetters)))
		rc.excuseDeadLetters()
	}
}

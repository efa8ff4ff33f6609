package traffic

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/ledger"
)

// Receiver notes what a consumer, or a group of them, was given of a stream.
type Receiver struct {
	stream *Stream
	read   *ledger.Reader

	lock    sync.Mutex
	first   time.Time // when the first message of the stream came; zero if none has
	lowest  int
	highest int
	control int // the greatest number of the stream's control
	others  int // how many messages of other senders are still to come
	calls   int
	pace    pace
	ended   error // why the consumer has given up, if it has
	since   time.Time
	gap     time.Duration
}

// Receiver returns a receiver that has been given nothing yet.
func (s *Stream) Receiver() *Receiver {
	return &Receiver{stream: s, read: s.messages.Reader(), since: time.Now()}
}

// Receiver returns one for another stream, which the same consumer is given from now on.
func (r *Receiver) Receiver(of *Stream) *Receiver {
	next := of.Receiver()
	r.lock.Lock()
	defer r.lock.Unlock()
	next.pace, next.others = r.pace, r.others
	return next
}

// Handle notes a message.
func (r *Receiver) Handle(value string) {
	r.lock.Lock()
	defer r.lock.Unlock()
	r.pace.note(time.Now())
	n, is := r.stream.number(value)
	if !is {
		if c := r.stream.control.Load(); c != nil {
			if n, is := c.number(value); is {
				r.control = max(r.control, n)
				return
			}
		}
		r.others = max(0, r.others-1)
		return
	}
	r.read.Read(r.stream.name, n)
	if r.first.IsZero() {
		r.first, r.lowest = time.Now(), n
	}
	r.lowest = min(r.lowest, n)
	r.gap = max(r.gap, time.Since(r.since))
	r.since = time.Now()
	r.highest = max(r.highest, n)
	r.calls++
}

// AlsoGets notes that the consumer has to handle so many messages of other senders as well.
func (r *Receiver) AlsoGets(messages int) {
	r.lock.Lock()
	defer r.lock.Unlock()
	r.others += messages
}

// Ended notes that the consumer has returned before the test ended. The message of each probe
// begins with it from then on. Function is what a service would have to call again: "Consume".
func (r *Receiver) Ended(function string, err error) {
	r.lock.Lock()
	defer r.lock.Unlock()
	r.ended = Returned(function, err)
}

// Returned is the error of a consumer that has returned before its context ended.
func Returned(function string, err error) error {
	if err == nil {
		return fmt.Errorf("%s returned nil; a service would have to call it again", function)
	}
	return fmt.Errorf("%s returned: %w; a service would have to call it again", function, err)
}

// Highest returns the greatest number that came.
func (r *Receiver) Highest() int {
	r.lock.Lock()
	defer r.lock.Unlock()
	return r.highest
}

// Distinct returns how many different messages were handled.
func (r *Receiver) Distinct() int { return r.read.Distinct() }

// Repeated returns how many messages came that had come before.
func (r *Receiver) Repeated() int {
	distinct := r.read.Distinct()
	r.lock.Lock()
	defer r.lock.Unlock()
	return max(0, r.calls-distinct)
}

// LongestGap returns the longest time without a message, the present one included.
func (r *Receiver) LongestGap() time.Duration {
	r.lock.Lock()
	defer r.lock.Unlock()
	return max(r.gap, time.Since(r.since))
}

// room returns how many more messages may wait for the consumer.
func (r *Receiver) room() int {
	r.lock.Lock()
	defer r.lock.Unlock()
	return max(0, r.pace.window(time.Now())-r.waiting())
}

// waiting returns how many messages wait for the consumer.
func (r *Receiver) waiting() int {
	n := r.others + max(0, r.stream.Totals().Sent-r.highest)
	if c := r.stream.control.Load(); c != nil {
		n += max(0, c.Totals().Sent-r.control)
	}
	return n
}

// Reads returns a probe that succeeds once the consumer has read from the first message on, and it is known how
// fast it is: after a second, or many messages.
func (r *Receiver) Reads() testenv.Probe {
	comes := r.reaches(1)
	return func(ctx context.Context) error {
		if err := comes(ctx); err != nil {
			return err
		}
		first := r.stream.firstAcknowledged()
		r.lock.Lock()
		defer r.lock.Unlock()
		if r.lowest > first {
			return r.because(fmt.Errorf("message %d of %s has not come, and message %d has: a new consumer has to begin with the first message, not with the newest",
				first, r.stream.name, r.lowest))
		}
		if r.calls < far && time.Since(r.first) < time.Second {
			return r.because(fmt.Errorf("messages of %s have come for less than a second", r.stream.name))
		}
		return nil
	}
}

// GoesOn returns a probe that succeeds once a message has come that is not yet sent: while the
// stream goes on, the consumer has then read all up to the present.
func (r *Receiver) GoesOn() testenv.Probe { return r.reaches(r.stream.Totals().Sent + 1) }

func (r *Receiver) reaches(number int) testenv.Probe {
	return func(context.Context) error {
		r.lock.Lock()
		defer r.lock.Unlock()
		if r.highest >= number {
			return nil
		}
		if r.highest == 0 {
			return r.because(fmt.Errorf("no message of %s has come, and %d are acknowledged", r.stream.name, r.stream.Totals().Acknowledged))
		}
		return r.because(fmt.Errorf("message %d of %s has not come; the latest came %v ago, the highest is %d, and %d are acknowledged",
			number, r.stream.name, time.Since(r.since).Round(time.Millisecond), r.highest, r.stream.Totals().Acknowledged))
	}
}

// Unless returns a probe of what the consumer does, which fails for good once the consumer has returned.
func (r *Receiver) Unless(probe testenv.Probe) testenv.Probe {
	return func(ctx context.Context) error {
		err := probe(ctx)
		if err == nil {
			return nil
		}
		r.lock.Lock()
		defer r.lock.Unlock()
		return r.because(err)
	}
}

// because returns the error of a probe. If the consumer has returned, that is the cause, and final.
func (r *Receiver) because(err error) error {
	if r.ended == nil {
		return err
	}
	err = fmt.Errorf("%w; %w", r.ended, err)
	if !errors.As(err, new(*ledger.Error)) {
		err = testenv.WithSymptom(testenv.Stall, err)
	}
	return testenv.Permanent(err)
}

// HasAll returns the probe "all that was acknowledged has come, within these limits". Ask it
// after the stream has stopped.
func (r *Receiver) HasAll(limits ledger.Limits) testenv.Probe {
	return func(context.Context) error {
		err := r.read.Check(limits)
		if err == nil {
			return nil
		}
		r.lock.Lock()
		defer r.lock.Unlock()
		if broke := new(ledger.Error); errors.As(err, &broke) {
			if len(broke.Lost) == 0 {
				return testenv.Permanent(err) // it does not get better
			}
			err = r.behind(broke)
		}
		return r.because(err)
	}
}

// behind returns the error of a consumer that has not read to the end: what it has yet to read is not lost.
func (r *Receiver) behind(broke *ledger.Error) error {
	skipped := len(broke.Lost) - broke.Unread
	if skipped+len(broke.Repeated)+len(broke.Late)+len(broke.NeverSent) > 0 {
		broke.Lost, broke.Unread = broke.Lost[:skipped], 0
		return broke
	}
	return fmt.Errorf("%d acknowledged messages have not come, from message %d of %s on; the latest came %v ago",
		len(broke.Lost), broke.Lost[0].Number, r.stream.name, time.Since(r.since).Round(time.Millisecond))
}

// Check compares what has come with what was acknowledged. Unlike HasAll, it is for a consumer that
// should be past the end of the stream.
func (r *Receiver) Check(limits ledger.Limits) error { return r.read.Check(limits) }

// Package traffic has the messages that flow while a broker fails: a Stream sends numbered
// ones and keeps account of them, a control beside it shows what the broker does to those of another
// client, and a Receiver notes which of them a consumer was given.
// It knows no client: the conformance suites give it functions.
//
// A client may be slow and still right. So no stream sends more than its consumer can handle, and
// what a client needs anyway, before any fault, does not count against it after one.
package traffic

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/panicking"
	"github.com/brokerfault/brokerfault/testenv/ledger"
)

const (
	// pause is the time between two calls.
	pause = 10 * time.Millisecond
	// patience is how long a stream waits for a consumer that is behind. Then it sends one message all
	// the same: the producer is tested as well. A control sends as often while the client's call lasts.
	patience = 500 * time.Millisecond
	// ofControl begins the values of a control.
	ofControl = "control "
)

// Send sends values, in this order, and returns nil once all of them are acknowledged. After
// an error each may be stored or not.
type Send = func(ctx context.Context, values ...string) error

// Stream sends the numbers from 1 on, one batch after another, until it is stopped, Send panics or the
// test ends.
type Stream struct {
	name     string
	mark     string // begins each value
	messages ledger.Ledger
	end      context.CancelFunc
	done     chan struct{}

	consumer atomic.Pointer[Receiver] // whom to wait for; nil is nobody
	control  atomic.Pointer[Stream]   // nil is none
	// turns has a turn for each call of the stream that this one is the control of. Nil is a stream of
	// its own.
	turns chan struct{}

	lock         sync.Mutex
	calls        int   // that have begun
	acknowledged []int // the numbers of the acknowledged calls, ascending
	first        int   // the number of the first acknowledged message; zero if there is none
	tempo        tempo
	failures     int // calls that returned an error
	latest       error
	abandoned    bool      // Stop did not see the outcome of the last call
	waiting      time.Time // since when there is a call without an acknowledgement; zero if there is none
	gap          time.Duration
	more         time.Duration // what the budgets have more, because the client is slow
}

// Env is the part of a [testenv.Env] that a stream needs.
type Env interface {
	Context() context.Context
	Go(f func(ctx context.Context))
}

// Start begins a stream. Its name is used in messages: "orders".
func Start(env Env, name string, send Send) *Stream {
	s := &Stream{name: name}
	s.run(env, send)
	return s
}

// StartControl begins the control of a stream, with which the harness's own client sends to the same
// place. What happens to its messages is the broker's doing. It sends one for each call of the client
// under test, so that a slow consumer is not flooded with them, and ends with the stream.
func (s *Stream) StartControl(env Env, send Send) *Stream {
	c := &Stream{name: s.name, mark: ofControl, turns: make(chan struct{}, 1)}
	c.run(env, send)
	s.control.Store(c)
	return c
}

func (s *Stream) run(env Env, send Send) {
	ctx, end := context.WithCancel(env.Context())
	s.end, s.done = end, make(chan struct{})
	env.Go(func(context.Context) {
		defer close(s.done)
		defer s.rest()
		for first := 1; ; {
			size := s.next(ctx)
			if ctx.Err() != nil {
				return
			}
			values := make([]string, size)
			for i := range values {
				values[i] = s.mark + strconv.Itoa(first+i)
				s.messages.Sent(s.name, first+i)
			}
			began := s.begin()
			// The call on its way when the stream ends is awaited, so that its outcome is known.
			err := Call("Send", func() error { return send(env.Context(), values...) })
			s.note(first, size, began, err)
			if errors.As(err, new(*panicking.Client)) {
				return
			}
			first += size
			sleep(ctx, pause)
		}
	})
}

// next waits until the next call is due, and returns how many messages it has.
func (s *Stream) next(ctx context.Context) int {
	size, patience := 1, patience
	if s.turns == nil {
		s.lock.Lock()
		size = s.tempo.size()
		s.lock.Unlock()
	} else {
		select {
		case <-s.turns:
		case <-time.After(patience):
		case <-ctx.Done():
		}
		patience *= 4 // the client's own messages go first
	}
	consumer := s.consumer.Load()
	if consumer == nil {
		return size
	}
	for began := time.Now(); time.Since(began) < patience && ctx.Err() == nil; sleep(ctx, pause) {
		if room := consumer.room(); room > 0 {
			return min(size, room)
		}
	}
	return 1
}

func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}

// Acknowledged returns a stream that has ended, with so many messages, all acknowledged. They are
// sent by the caller.
func Acknowledged(name string, messages int) *Stream {
	s := &Stream{name: name, end: func() {}, done: make(chan struct{})}
	close(s.done)
	for n := 1; n <= messages; n++ {
		s.messages.Acknowledged(name, n)
	}
	return s
}

// WaitFor has the stream and its control send no faster than a consumer handles. A service may commit
// each message on its own and handle ten in a second: on a faster stream it would look as if it never
// came back.
func (s *Stream) WaitFor(consumer *Receiver) {
	s.consumer.Store(consumer)
	if c := s.control.Load(); c != nil {
		c.consumer.Store(consumer)
	}
}

// begin notes that a call begins, and returns when.
func (s *Stream) begin() time.Time {
	if c := s.control.Load(); c != nil {
		select {
		case c.turns <- struct{}{}:
		default:
		}
	}
	s.lock.Lock()
	defer s.lock.Unlock()
	s.calls++
	now := time.Now()
	if s.waiting.IsZero() {
		s.waiting = now
	}
	return now
}

// note notes the outcome of the latest call.
func (s *Stream) note(first, size int, began time.Time, err error) {
	s.lock.Lock()
	defer s.lock.Unlock()
	if s.abandoned {
		return // an acknowledgement after the topic was read back would look like loss
	}
	if err != nil {
		for n := first; n < first+size; n++ {
			s.messages.Failed(s.name, n)
		}
		s.failures, s.latest = s.failures+1, err
		return
	}
	for n := first; n < first+size; n++ {
		s.messages.Acknowledged(s.name, n)
	}
	if len(s.acknowledged) == 0 {
		s.first = first
	}
	s.acknowledged = append(s.acknowledged, s.calls)
	s.tempo.note(size, time.Since(began))
	s.gap, s.waiting = s.longestGap(), time.Time{}
}

// Name returns the stream's name.
func (s *Stream) Name() string { return s.name }

// Totals returns how many messages were sent, acknowledged and failed.
func (s *Stream) Totals() ledger.Totals { return s.messages.Totals() }

// firstAcknowledged returns the number of the first message that was acknowledged, or 1 if none was yet.
func (s *Stream) firstAcknowledged() int {
	s.lock.Lock()
	defer s.lock.Unlock()
	return max(1, s.first)
}

// Failures returns how many calls have failed, and the latest error.
func (s *Stream) Failures() (int, error) {
	s.lock.Lock()
	defer s.lock.Unlock()
	return s.failures, s.latest
}

// LongestGap returns the longest time that passed between the begin of a call and the next
// acknowledgement, the present one included until the stream has stopped.
func (s *Stream) LongestGap() time.Duration {
	s.lock.Lock()
	defer s.lock.Unlock()
	return s.longestGap()
}

func (s *Stream) longestGap() time.Duration {
	if s.waiting.IsZero() {
		return s.gap
	}
	return max(s.gap, time.Since(s.waiting))
}

// rest ends the measurement of gaps.
func (s *Stream) rest() {
	s.lock.Lock()
	defer s.lock.Unlock()
	s.gap, s.waiting = s.longestGap(), time.Time{}
}

// Judge begins the time in which the client is judged: [Stream.LongestGap] starts anew. If each call is
// slow before any fault, it says so.
func (s *Stream) Judge(env Noter) {
	if took := s.CallTime(); took > 0 {
		env.Note("a call for %s takes about %v before any fault, whatever the broker does: a service that waits for each call makes no more than one in that time", s.name, took)
	}
	s.lock.Lock()
	defer s.lock.Unlock()
	s.gap = 0
	if !s.waiting.IsZero() {
		s.waiting = time.Now()
	}
}

// CallTime returns how long a call takes at best, in whole seconds: zero for all but slow clients.
func (s *Stream) CallTime() time.Duration {
	s.lock.Lock()
	defer s.lock.Unlock()
	return s.tempo.call().Round(time.Second)
}

// GoesOn returns a probe that succeeds once further calls are acknowledged, which begin from now on:
// as many as the client makes in a second, and five at most.
func (s *Stream) GoesOn() testenv.Probe {
	since, enough := s.sinceNow()
	return func(context.Context) error {
		more := since()
		if more >= enough {
			return nil
		}
		calls, latest := s.Failures()
		err := fmt.Errorf("%d of %d further calls for %s were acknowledged; the longest gap is %v, and %d calls failed",
			more, enough, s.name, s.LongestGap().Round(time.Millisecond), calls)
		if took := s.CallTime(); took > 0 {
			err = fmt.Errorf("%w; without a fault a call takes %v", err, took)
		}
		if errors.As(latest, new(*panicking.Client)) {
			return testenv.Permanent(latest)
		}
		if latest != nil {
			err = fmt.Errorf("%w; the latest with: %w", err, latest)
		}
		return err
	}
}

// AcknowledgesNothing returns the probe "no call is acknowledged that began after now". One that was on
// its way when a fault came may have had its acknowledgement already.
func (s *Stream) AcknowledgesNothing() testenv.Probe {
	since, _ := s.sinceNow()
	return func(context.Context) error {
		if calls := since(); calls > 0 {
			return fmt.Errorf("calls for %s that were acknowledged: %d", s.name, calls)
		}
		return nil
	}
}

// sinceNow returns a function that counts the acknowledged calls that begin from now on, and how many
// of them show that traffic flows.
func (s *Stream) sinceNow() (count func() int, enough int) {
	s.lock.Lock()
	defer s.lock.Unlock()
	before := s.calls
	return func() int {
		s.lock.Lock()
		defer s.lock.Unlock()
		later := 0
		for i := len(s.acknowledged) - 1; i >= 0 && s.acknowledged[i] > before; i-- {
			later++
		}
		return later
	}, s.tempo.enough()
}

// Uninterrupted returns the probe "no call has failed, and no gap is longer than longest" and a call
// without any fault.
func (s *Stream) Uninterrupted(longest time.Duration) testenv.Probe {
	return func(context.Context) error {
		if calls, err := s.Failures(); calls > 0 {
			return testenv.WithSymptom(testenv.Violation, fmt.Errorf("%d calls for %s failed: %w", calls, s.name, err))
		}
		if gap := s.LongestGap(); gap > longest+s.CallTime() {
			return fmt.Errorf("no message to %s was acknowledged for %v", s.name, gap.Round(time.Millisecond))
		}
		return nil
	}
}

// Stop is a probe that ends the stream and its control, and waits for the outcome of its last call.
func (s *Stream) Stop(ctx context.Context) error {
	s.end()
	if c := s.control.Load(); c != nil {
		c.end()
	}
	select {
	case <-s.done:
		return nil
	case <-ctx.Done():
		s.lock.Lock()
		defer s.lock.Unlock()
		s.abandoned = true
		return fmt.Errorf("the last call for %s has no outcome: %w", s.name, ctx.Err())
	}
}

// Check compares what is stored, in the order of the topic, with what was sent. Values of other
// senders do not count.
func (s *Stream) Check(stored []string, limits ledger.Limits) error {
	read := s.messages.Reader()
	for _, value := range stored {
		if n, is := s.number(value); is {
			read.Read(s.name, n)
		}
	}
	return read.Check(limits)
}

// number returns the number of a message of this stream.
func (s *Stream) number(value string) (int, bool) {
	text, is := strings.CutPrefix(value, s.mark)
	n, err := strconv.Atoi(text)
	return n, is && err == nil
}

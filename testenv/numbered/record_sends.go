package numbered

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/client/service"
	"github.com/brokerfault/brokerfault/testenv/internal/support/order"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
)

// loopSends is how many sends make a sender a loop.
const loopSends = 3

// sends is what the producers under test have done so far. Messages are numbered in the order of the calls of Send and Next.
type sends struct {
	queued, results, lastAcknowledged int64
	acknowledged                      int64
	// success and failure are the latest results.
	success, failure sendResult
	// sentAt is when the latest successful call of Send began.
	sentAt order.Place
	// workedAt is when the latest message was sent that was acknowledged with no failure in between.
	workedAt order.Place
	// err is the latest failure.
	err error
	// earlyFailures counts the sends that failed before the first fault.
	earlyFailures int64
	// wasSteady says that a loop was at work when a fault began. due is how many services then worked side by side, until a
	// check has seen as many work again. A standby may take the place of any of them.
	wasSteady bool
	due       int
}

// sendResult says when a send has ended. Its place orders it, and its time gives its age.
type sendResult struct {
	place order.Place
	at    time.Time
}

func (s sends) failures() int64 { return s.results - s.acknowledged }

// isStuck reports whether messages are pending, and none was acknowledged after since, as when a buffer stays full.
func (s sends) isStuck(since order.Place) bool {
	return s.results < s.queued && s.lastAcknowledged < s.queued && s.success.place < since
}

// stall returns why the producer has not resumed, or nil. since is when the fault ended, the results after recent are the
// current ones, and before is the message count when the check began.
func (s sends) stall(since order.Place, recent time.Time, before int64) error {
	mayFail := s.earlyFailures > 0 || since == 0
	mayBeClosed := s.sentAt > since // All sends fail once the case has closed a producer that had recovered.
	switch {
	case s.queued > before && s.lastAcknowledged <= before && !mayBeClosed:
		return fmt.Errorf("the producer has taken %d new messages, and none was acknowledged", s.queued-before)
	case s.isStuck(since):
		return fmt.Errorf("%d messages have no result, and none was acknowledged after the fault", s.queued-s.results)
	case s.failure.at.After(recent) && s.success.at.After(recent) && !mayFail:
		return fmt.Errorf("some messages are acknowledged, but others keep failing, as none did before the fault: %w", s.err)
	}
	return nil
}

// sender is a service that sends, or all other senders in the background. The test function and its probes are none, because
// the case decides when they send, and sees their results.
type sender struct {
	// sends counts its messages, and calls its calls of Send in progress.
	sends, calls int
	// turns counts its sends since the latest fault that have followed those of another sender. A takeover is one turn.
	turns int
	// activeAt is when a call last began, or a call of Send last returned. longestPause is the longest time from then to the next.
	activeAt     time.Time
	longestPause time.Duration
	// failedAt is when a send has last failed, and workedAt is that of [sends].
	failedAt, workedAt order.Place
}

func (s *sender) isLoop() bool { return s.sends >= loopSends }

// isAtWork reports whether a loop is in a call of Send, or in a pause of a length that it has shown before.
func (s *sender) isAtWork() bool {
	return s.isLoop() && (s.calls > 0 || poll.Since(s.activeAt) <= 2*s.longestPause)
}

// sendLog follows the calls of Send and Next. It is safe for concurrent use.
type sendLog struct {
	mu     sync.Mutex
	totals sends
	// senders has nil as the key of those that are no service, and latest is that of the latest send.
	senders map[*service.Runner]*sender
	latest  *sender
	// callers maps the number of each call of Send in progress to its message. A number is reused once its call has returned.
	callers map[int]int64
}

// sendCall is a call of Send or Next.
type sendCall struct {
	number int64
	began  order.Place
	// caller numbers the concurrent calls of Send from 1, and is [check.Queuing] for Next.
	caller int
	sender *sender
}

func (l *sendLog) read() sends { return l.update(func(*sends) {}) }

func (l *sendLog) update(change func(*sends)) sends {
	l.mu.Lock()
	defer l.mu.Unlock()
	change(&l.totals)
	return l.totals
}

// begin numbers a new message of a service, which may be nil. blocks says that the call lasts until the send has its result.
func (l *sendLog) begin(r *service.Runner, isOfCase, blocks bool) sendCall {
	l.mu.Lock()
	defer l.mu.Unlock()
	s := &sender{activeAt: time.Now()}
	if !isOfCase {
		s = cmp.Or(l.senders[r], s)
		if l.senders == nil {
			l.senders = map[*service.Runner]*sender{}
		}
		l.senders[r] = s
	}
	if s != l.latest {
		s.turns++
	}
	l.latest = s
	s.sends++
	s.longestPause = max(s.longestPause, poll.Since(s.activeAt))
	s.activeAt = time.Now()
	l.totals.queued++
	call := sendCall{number: l.totals.queued, began: order.Next(), caller: check.Queuing, sender: s}
	if blocks {
		if l.callers == nil {
			l.callers = map[int]int64{}
		}
		for call.caller = 1; l.callers[call.caller] > 0; {
			call.caller++
		}
		l.callers[call.caller] = call.number
		s.calls++
	}
	return call
}

// finish records the result of a send.
func (l *sendLog) finish(call sendCall, err error) {
	l.update(func(s *sends) {
		s.results++
		result := sendResult{order.Next(), time.Now()}
		if err != nil {
			s.failure = result
			s.err = err
			call.sender.failedAt = result.place
			return
		}
		s.acknowledged++
		s.success = result
		s.lastAcknowledged = max(call.number, s.lastAcknowledged)
		if call.caller != check.Queuing {
			s.sentAt = call.began
		}
		if call.began > s.failure.place {
			s.workedAt = max(s.workedAt, call.began)
		}
		if call.began > call.sender.failedAt {
			call.sender.workedAt = max(call.sender.workedAt, call.began)
		}
	})
}

// noteReturn records that a call of Send has returned or panicked.
func (l *sendLog) noteReturn(call sendCall) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.callers, call.caller)
	call.sender.calls--
	call.sender.activeAt = time.Now()
}

// noteFault records which loops are at work when a fault begins. isDue says that no check has seen them work since an earlier one.
func (l *sendLog) noteFault(isDue bool) {
	l.update(func(totals *sends) {
		totals.wasSteady = totals.wasSteady && isDue
		sideBySide := 0
		for r, s := range l.senders {
			totals.wasSteady = totals.wasSteady || s.isAtWork()
			if r != nil && s.isAtWork() && s.turns > 1 {
				sideBySide++
			}
			s.turns = 0
		}
		totals.due = max(totals.due, sideBySide)
	})
}

// count returns how many senders meet a condition. Its first argument says that the sender is a service.
func (l *sendLog) count(meets func(isService bool, s *sender) bool) (n int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for r, s := range l.senders {
		if meets(r != nil, s) {
			n++
		}
	}
	return n
}

// has reports whether a service has sent a message.
func (l *sendLog) has(r *service.Runner) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.senders[r] != nil
}

// hasCallUpTo reports whether a call of Send is in progress for one of the first messages.
func (l *sendLog) hasCallUpTo(count int64) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.ContainsFunc(slices.Collect(maps.Values(l.callers)), func(number int64) bool { return number <= count })
}

// usesSend reports whether any message comes from Send.
func (l *sendLog) usesSend() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.callers != nil
}

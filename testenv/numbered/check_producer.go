package numbered

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/service"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/support/goroutine"
	"github.com/brokerfault/brokerfault/testenv/internal/support/order"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/judge"
)

// loopSends is how many background sends identify a producer loop.
const loopSends = 3

const finiteAdvice = "if the producer is a finite batch, or the case has stopped it, set Finite in the topic's Spec"

// maxWarmUps is how many of the case's own sends may precede a loop. Telling them apart takes the goroutine's ID for each, which is slow.
const maxWarmUps = 1000

// sends is what the producer under test has done so far. Messages are numbered in the order of the calls of Send and Next.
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
	// inBackground counts the first loopSends calls that came neither from the test's goroutine nor from a probe, and warmUps
	// the other calls until then.
	inBackground, warmUps int
	// activeAt is when a call last began, or a call of Send last returned. longestPause is the longest time from then to the
	// next call of the loop.
	activeAt     time.Time
	longestPause time.Duration
	// wasSteady says that a loop was at work when a fault began.
	wasSteady bool
}

// sendResult says when a send has ended. Its place orders it, and its time gives its age.
type sendResult struct {
	place order.Place
	at    time.Time
}

// isStuck reports whether messages are pending, and none was acknowledged after since, as when a buffer stays full.
func (s sends) isStuck(since order.Place) bool {
	return s.results < s.queued && s.lastAcknowledged < s.queued && s.success.place < since
}

// stall returns why the producer has not resumed, or nil. since is when the fault ended, and before is the message
// count when the check began.
func (s sends) stall(since order.Place, now time.Time, before int64) error {
	mayFail := s.earlyFailures > 0 || since == 0
	mayBeClosed := s.sentAt > since // All sends fail once the case has closed a producer that had recovered.
	isRecent := func(r sendResult) bool { return poll.Between(r.at, now) < settleFor }
	switch {
	case s.queued > before && s.lastAcknowledged <= before && !mayBeClosed:
		return fmt.Errorf("the producer has taken %d new messages, and none was acknowledged", s.queued-before)
	case s.isStuck(since):
		return fmt.Errorf("%d messages have no result, and none was acknowledged after the fault", s.queued-s.results)
	case isRecent(s.failure) && isRecent(s.success) && !mayFail:
		return fmt.Errorf("some messages are acknowledged, but others keep failing, as none did before the fault: %w", s.err)
	}
	return nil
}

// mayBecomeLoop reports whether a sender in the background has only just begun.
func (s sends) mayBecomeLoop() bool {
	return s.inBackground > 0 && s.inBackground < loopSends && poll.Since(s.activeAt) < settleFor
}

func (s sends) failures() int64 { return s.results - s.acknowledged }

// sendLog is safe for concurrent use.
type sendLog struct {
	mu sync.Mutex
	s  sends
}

func (l *sendLog) read() sends { return l.update(func(*sends) {}) }

func (l *sendLog) update(change func(*sends)) sends {
	l.mu.Lock()
	defer l.mu.Unlock()
	change(&l.s)
	return l.s
}

// sendCall is a call of Send or Next.
type sendCall struct {
	number int64
	began  order.Place
}

// begin numbers a new message.
func (l *sendLog) begin() sendCall {
	s := l.update(func(s *sends) {
		s.queued++
		if s.inBackground > 0 {
			s.longestPause = max(s.longestPause, poll.Since(s.activeAt))
		}
		s.activeAt = time.Now()
		switch {
		case s.inBackground == loopSends || s.warmUps > maxWarmUps:
		case !goroutine.IsInForeground():
			s.inBackground++
		default:
			s.warmUps++
		}
	})
	return sendCall{number: s.queued, began: order.Next()}
}

func (l *sendLog) finish(call sendCall, err error) {
	l.update(func(s *sends) {
		s.results++
		result := sendResult{order.Next(), time.Now()}
		if err != nil {
			s.failure = result
			s.err = err
			return
		}
		s.acknowledged++
		s.success = result
		s.lastAcknowledged = max(call.number, s.lastAcknowledged)
		if call.began > s.failure.place {
			s.workedAt = max(s.workedAt, call.began)
		}
	})
}

// noteFault records whether a loop is at work: it is in a call of Send, or in a pause of a length that it has shown before.
// isDue says that no check has seen it work since an earlier fault.
func (l *sendLog) noteFault(isInCall, isDue bool) {
	l.update(func(s *sends) {
		isAtWork := isInCall || poll.Since(s.activeAt) <= 2*s.longestPause
		s.wasSteady = s.wasSteady && isDue || s.inBackground == loopSends && isAtWork
	})
}

// producer follows the calls of Send and Next, and checks that they resume after a fault.
type producer struct {
	sends     sendLog
	callers   callers
	producers producers
}

// prepareProducer waits until a producer under Env.Busy has stored a message or failed, since its calls may succeed
// before it has connected. A sender in the background gets the time to show that it is a loop, because only a loop has
// to resume. It does not wait otherwise, because the case then wants the fault to hit its queued messages.
func (t *Topic) prepareProducer() {
	if !t.spec.Finite {
		t.await(loopSends*settleFor, func() bool { return !t.sends.read().mayBecomeLoop() && !t.producers.mayBecomeLoop() })
	}
	if owners := t.owners; len(owners.Busy.All()) > 0 && t.sends.read().queued > 0 {
		t.await(owners.Settings.Scaled(check.UsualLimit), func() bool { return t.sends.read().results > 0 })
		t.awaitFirstStored()
	}
	t.sends.update(func(s *sends) { s.earlyFailures = s.failures() })
}

// awaitFirstStored waits until the topic has a message of a producer that has reported one as sent. The case ends if a
// producer that only queues has stored none, because nothing then shows that it works before the fault.
func (t *Topic) awaitFirstStored() {
	t.report.T.Helper()
	owners := t.owners
	if t.sends.read().acknowledged == 0 {
		return
	}
	isOwn := func(r history.Stored) bool {
		return r.ID == 0 || t.history.Query(func(s *history.State) bool { return s.Record(r.ID).Caller != history.Reference })
	}
	hasOwn := func(records []history.Stored) bool { return slices.ContainsFunc(records, isOwn) }
	limit := owners.Settings.Scaled(t.lingerLimit())
	for began := time.Now(); poll.Since(began) < limit; {
		topic, err := t.readWithoutAppending(bestEffortLimit)
		if err != nil || slices.ContainsFunc(topic.Read.Partitions, hasOwn) || !poll.Sleep(t.env.Context(), time.Second) {
			return // RequireStored reports a broker that cannot be read.
		}
	}
	const format = "the producer's calls succeed, but it has stored no message in %q within %v, before any fault"
	if t.spec.OnlyQueues {
		owners.Reject(format, t.name, limit)
	}
	t.env.Note(format, t.name, limit)
}

// mustResume reports whether the producer has to send a new message after the latest fault: it sent steadily until a fault,
// or it is a loop whose sends have failed since.
func (t *Topic) mustResume() bool {
	s := t.sends.read()
	hasFailed := s.inBackground == loopSends && s.failures() > s.earlyFailures
	isDue := (s.wasSteady || hasFailed) && t.phase.producerIsDue || t.producers.isDue()
	return isDue && !t.spec.Finite && t.owners.Judge.JudgesClient()
}

// requireResumption checks that the producer does not hang, give up or keep failing.
func (t *Topic) requireResumption() {
	t.report.T.Helper()
	before := t.sends.read().queued
	since := t.owners.Faults.OverAt()
	// A case sees the failures of Send itself, and may have listed them under another check.
	isReported := t.owners.Judge.HasFailures() && t.callers.wereUsed()
	if before == 0 || isReported {
		return
	}
	c := check.ProducerResumes.Saying("a new message of the producer is acknowledged")
	if !t.canWork() {
		return
	}
	mustResume := t.mustResume()
	isAtWork := func() bool { return mustResume || t.sends.read().queued > before }
	t.await(settleFor, isAtWork)
	if !isAtWork() && !t.callers.hasCallUpTo(before) && !t.sends.read().isStuck(since) {
		return
	}
	defer t.takeWitness()()
	signs := t.watchProducer()
	hasResumed := t.report.Within(c, check.ProducerLimit, nil, func(context.Context) error {
		s := t.sends.read()
		err := s.stall(since, time.Now(), before)
		switch {
		case t.callers.hasCallUpTo(before):
			err = errors.New("a call of Send has not returned")
		case err == nil && mustResume && s.workedAt < since: // A client also delivers the buffer of a loop that has ended.
			err = &evidence.HintedError{Err: errors.New("the producer's loop has sent no new message since the fault"), Hint: finiteAdvice}
		}
		return judge.WithSigns(signs(), err)
	})
	if hasResumed && mustResume {
		t.requireEachProducer(since)
	}
}

// awaitSigns returns the first evidence that a rule finds within settleFor. Sends in flight can hide a difference
// between two counts, but they do not last.
func (t *Topic) awaitSigns(rule func(*tally.Tally) verdict.Signs) verdict.Signs {
	counted := t.owners.Leases.Tally()
	var found atomic.Pointer[verdict.Signs]
	found.Store(new(verdict.Signs))
	t.await(settleFor, func() bool {
		found.Store(new(rule(counted)))
		return *found.Load() != verdict.Signs{}
	})
	return *found.Load()
}

func (t *Topic) signsOfLostSends(checked, missing int) verdict.Signs {
	return t.awaitSigns(func(counted *tally.Tally) verdict.Signs {
		// The producer's count is read first, because the links count a confirmation before the client receives it.
		reported := t.sends.read().acknowledged
		return facts{requests: counted.Read(), onlyQueues: t.spec.OnlyQueues}.ofLostSends(reported, int64(checked), int64(missing))
	})
}

func (t *Topic) signsOfRepeatedSends(*check.Topic, history.ID) verdict.Signs {
	return t.awaitSigns(func(counted *tally.Tally) verdict.Signs {
		sent := counted.SentTo(t.name) // This count is read first, because a message is queued before it is sent.
		return facts{requests: counted.Read()}.ofRepeatedSends(t.sends.read().queued, sent)
	})
}

// watchProducer returns a function with the evidence against a producer that has stopped sending. Any goroutine may call
// it.
func (t *Topic) watchProducer() func() verdict.Signs {
	counted := t.owners.Leases.Tally()
	atStart := t.facts(nil)
	hasReconnected := t.hasReconnected()
	return func() verdict.Signs {
		f := atStart
		f.requests = counted.Read()
		f.window.Now = time.Now()
		f.awaitsReceipt = counted.AwaitsReceipt()
		return f.ofStoppedProducer(hasReconnected)
	}
}

// stopsProducer reports whether an active fault keeps the producer's remaining checks from running, because no message has
// been sent and acknowledged under it.
func (t *Topic) stopsProducer(active *lifecycle.Injection) bool {
	t.report.T.Helper()
	isForgotten := !active.Lasting && t.owners.Judge.JudgesClient()
	mayPreventRead := active.OfBroker && !t.phase.hasCheckedLoss
	if !isForgotten && !mayPreventRead {
		return false
	}
	works := func() bool { return t.sends.read().workedAt > active.ProvenAt }
	if t.mustResume() {
		t.await(t.implicitBudget(), works)
	}
	return !works()
}

// lingerLimit returns how long the producer gets to store a message that it has reported as sent.
func (t *Topic) lingerLimit() time.Duration {
	if t.spec.OnlyQueues {
		return check.ProducerLimit
	}
	return lingerLimit
}

func (t *Topic) sentBy(i *service.Instance) (sent []history.ID) {
	for e := range t.history.EventsOf(history.Sent) {
		if e.Instance == i.Number {
			sent = append(sent, e.First)
		}
	}
	return sent
}

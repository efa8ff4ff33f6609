package numbered

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/commits"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/check"
	"github.com/brokerfault/brokerfault/testenv/internal/history"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/judge"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
)

// loopSends is how many background sends identify a producer loop.
const loopSends = 10

// maxWarmUps is how many of the case's own sends may precede a loop. Telling them apart takes a stack trace for each.
const maxWarmUps = 1000

// onlyBuffered is why the acknowledgements after a fault do not show that the producer has resumed.
const onlyBuffered = "a send has failed, and only messages from before the failure or the fault's end were acknowledged"

// sends is what the producer under test has done so far. Messages are numbered in the order of the calls of Send and Next.
type sends struct {
	queued, results, lastAcknowledged int64
	acknowledged                      int64
	acknowledgedAt, failedAt          time.Time
	// sentAt is when the latest successful call of Send began.
	sentAt time.Time
	// workedAt is when the latest message was sent that was acknowledged with no failure in between.
	workedAt time.Time
	// err is the latest failure, and lastFailed is the number of its message.
	err        error
	lastFailed int64
	// earlyFailures counts the sends that failed before the first fault.
	earlyFailures int64
	// inBackground counts the first loopSends calls that came neither from the test's goroutine nor from a probe, and warmUps
	// the other calls until then.
	inBackground, warmUps int
}

// isStuck reports whether messages are pending, and none was acknowledged after since, as when a buffer stays full.
func (s sends) isStuck(since time.Time) bool {
	return s.results < s.queued && s.lastAcknowledged < s.queued && s.acknowledgedAt.Before(since)
}

// hasResumed reports whether the producer has worked after since. Once a send has failed, that takes a new message,
// because a client also delivers the buffer of a loop that has ended.
func (s sends) hasResumed(since time.Time) bool {
	if s.failures() > s.earlyFailures {
		return !s.workedAt.Before(since)
	}
	return !s.acknowledgedAt.Before(since)
}

// endsWithFailure reports whether the latest result is a failure, and no message was acknowledged after since.
func (s sends) endsWithFailure(since time.Time) bool {
	return s.failedAt.After(s.acknowledgedAt) && s.acknowledgedAt.Before(since)
}

// hasGivenUp reports whether a stopped producer loop ended with a failure, and has not resumed after since. If its buffer
// was delivered, or the case has begun with sends of its own, it must have stopped at its first failure. Otherwise it may
// be a correct batch that ends with failures.
func (s sends) hasGivenUp(since time.Time) bool {
	stoppedAtFirst := s.failures() == s.earlyFailures+1 && s.lastFailed == s.queued
	onlyLoopFailed := s.warmUps == 0 && s.endsWithFailure(since)
	return s.inBackground == loopSends && !s.hasResumed(since) && (stoppedAtFirst || onlyLoopFailed)
}

// stall returns why the producer has not resumed, or nil. since is when the fault ended, and before is the message
// count when the check began.
func (s sends) stall(since, now time.Time, before int64) error {
	mayFail := s.earlyFailures > 0 || since.IsZero()
	mayBeClosed := s.sentAt.After(since) // All sends fail once the case has closed a producer that had recovered.
	isRecent := func(t time.Time) bool { return now.Sub(t) < settleFor }
	switch {
	case s.queued > before && s.lastAcknowledged <= before && !mayBeClosed:
		return fmt.Errorf("the producer has taken %d new messages, and none was acknowledged", s.queued-before)
	case s.isStuck(since):
		return fmt.Errorf("%d messages have no result, and none was acknowledged after the fault", s.queued-s.results)
	case isRecent(s.failedAt) && isRecent(s.acknowledgedAt) && !mayFail:
		return fmt.Errorf("some messages are acknowledged, but others keep failing, as none did before the fault: %w", s.err)
	}
	return nil
}

func (s sends) failures() int64 { return s.results - s.acknowledged }

// excuseOfFailures returns why [sends.stall] has accepted the sends that failed during the check, or "" if
// the producer has recovered from them.
func (s sends) excuseOfFailures(since time.Time, before int64) string {
	switch {
	case s.lastAcknowledged <= before:
		return "a call of Send has succeeded since the fault, and the case may then have closed the producer"
	case s.earlyFailures > 0 || since.IsZero():
		return "sends have also failed without a fault"
	}
	return ""
}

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
	began  time.Time
}

// begin numbers a new message.
func (l *sendLog) begin() sendCall {
	s := l.update(func(s *sends) {
		s.queued++
		switch {
		case s.inBackground == loopSends || s.warmUps > maxWarmUps:
		case isInBackground():
			s.inBackground++
		default:
			s.warmUps++
		}
	})
	return sendCall{number: s.queued, began: time.Now()}
}

func (l *sendLog) finish(call sendCall, err error) {
	l.update(func(s *sends) {
		s.results++
		if err != nil {
			s.failedAt = time.Now()
			s.err = err
			s.lastFailed = call.number
			return
		}
		s.acknowledged++
		s.acknowledgedAt = time.Now()
		s.lastAcknowledged = max(call.number, s.lastAcknowledged)
		if !call.began.Before(s.failedAt) && call.began.After(s.workedAt) {
			s.workedAt = call.began
		}
	})
}

// isInBackground reports whether the case will not see the result of a call on this goroutine.
func isInBackground() bool {
	stack, _, _ := strings.Cut(string(debug.Stack()), "\ncreated by ")
	return !strings.Contains(stack, "testing.tRunner") && !strings.Contains(stack, "testenv/internal/poll.")
}

// prepareProducer waits until a producer under Env.Busy has stored a message or failed, since its calls may succeed
// before it has connected. It does not wait otherwise, because the case then wants the fault to hit its queued
// messages.
func (t *Topic) prepareProducer() {
	if owners := hooks.Of(t.env); len(owners.Busy.All()) > 0 && t.sends.read().queued > 0 {
		t.await(owners.Settings.Scaled(check.UsualLimit), func() bool { return t.sends.read().results > 0 })
		t.awaitFirstStored()
	}
	t.sends.update(func(s *sends) { s.earlyFailures = s.failures() })
}

// awaitFirstStored waits until the topic has a message of a producer that has reported one as sent. The case ends if a
// producer that only queues has stored none, because nothing then shows that it works before the fault.
func (t *Topic) awaitFirstStored() {
	t.report.T.Helper()
	owners := hooks.Of(t.env)
	if t.sends.read().acknowledged == 0 {
		return
	}
	isOwn := func(r history.Stored) bool {
		return r.ID == 0 || history.Query(t.history, func(s *history.State) bool { return s.Record(r.ID).Caller != history.Reference })
	}
	hasOwn := func(records []history.Stored) bool { return slices.ContainsFunc(records, isOwn) }
	limit := owners.Settings.Scaled(t.lingerLimit())
	for began := time.Now(); time.Since(began) < limit; {
		topic, err := t.readWithoutAppending(bestEffortLimit)
		if err != nil || slices.ContainsFunc(topic.Read.Partitions, hasOwn) || !poll.Sleep(t.env.Context(), time.Second) {
			return // RequireStored reports a broker that cannot be read.
		}
	}
	const format = "the producer's calls succeed, but it has stored no message in %q within %v, before any fault"
	if t.spec.OnlyQueues {
		owners.Reject(format, t.Name, limit)
	}
	t.env.Note(format, t.Name, limit)
}

// lingerLimit returns how long the producer gets to store a message that it has reported as sent.
func (t *Topic) lingerLimit() time.Duration {
	if t.spec.OnlyQueues {
		return check.ProducerLimit
	}
	return lingerLimit
}

// requireNewAcknowledgement checks that the producer does not hang, give up or keep failing.
func (t *Topic) requireNewAcknowledgement() {
	t.report.T.Helper()
	owners := hooks.Of(t.env)
	atStart := t.sends.read()
	before := atStart.queued
	since := owners.Faults.Clock.Start
	// A case sees the failures of Send itself, and may have listed them under another check.
	isReported := owners.Judge.HasFailures() && t.callers.wereUsed()
	if before == 0 || isReported {
		return
	}
	if !commits.ArePossible(owners.Faults) {
		owners.Judge.NotChecked(check.ProducerResumes.ID, "the active fault may stop the sends of any client")
		return
	}
	isAtWork := func() bool { return t.sends.read().queued > before }
	t.await(settleFor, isAtWork)
	if isAtWork() || t.callers.hasCallUpTo(before) || t.sends.read().isStuck(since) {
		if !t.requireProgress(atStart, since) {
			return
		}
		// The progress may have been only that of the buffer of a loop that has ended.
		atStart = t.sends.read()
		t.await(settleFor, func() bool { return t.sends.read().hasResumed(since) })
		if t.sends.read().hasResumed(since) {
			return
		}
	}
	if t.sendsAgain(atStart.queued, since) {
		t.requireProgress(atStart, since)
	}
}

// sendsAgain reports whether the producer takes more than before messages. If it does not, and has not resumed either,
// the result says so, or the case ends.
func (t *Topic) sendsAgain(before int64, since time.Time) bool {
	t.report.T.Helper()
	owners := hooks.Of(t.env)
	isAtWork := func() bool { return t.sends.read().queued > before }
	switch s := t.sends.read(); {
	case s.queued > before:
		return true
	case s.hasGivenUp(since):
		t.await(owners.Settings.Scaled(check.ProducerLimit), isAtWork) // It may be in a long back-off.
		if !isAtWork() {
			owners.Reject("the producer's loop has sent nothing since it failed with: %v; either it has given up, or the case has "+
				"stopped it before its recovery: keep it running, or call it with Busy", s.err)
		}
		return true
	case s.hasResumed(since) || !owners.Judge.JudgesClient():
	case s.acknowledgedAt.Before(since):
		owners.Judge.NotChecked(check.ProducerResumes.ID, "no message was acknowledged since the fault, and the case sends no more")
	default:
		owners.Judge.NotChecked(check.ProducerResumes.ID, onlyBuffered+"; the case sends no more")
	}
	return false
}

// requireProgress checks that the messages that are pending or new since atStart get acknowledgements, and reports
// whether they do.
func (t *Topic) requireProgress(atStart sends, since time.Time) bool {
	t.report.T.Helper()
	before := atStart.queued
	defer t.takeWitness()()
	resumes := check.ProducerResumes.Saying("a new message of the producer is acknowledged")
	signs := t.watchProducer()
	passed := t.report.Within(resumes, check.ProducerLimit, nil, func(context.Context) error {
		if t.callers.hasCallUpTo(before) {
			return judge.WithSigns(signs(), errors.New("a call of Send has not returned"))
		}
		return judge.WithSigns(signs(), t.sends.read().stall(since, time.Now(), before))
	})
	s := t.sends.read()
	if why := s.excuseOfFailures(since, before); passed && why != "" {
		hooks.Of(t.env).Judge.Excused(resumes.ID, int(s.failures()-atStart.failures()), why)
	}
	return passed
}

package numbered

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/service"
	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/support/order"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/judge"
)

const finiteAdvice = "if the producer is a finite batch, or the case has stopped it, set Finite in the topic's Spec"

// prepareProducer waits until a producer under Env.Busy has stored a message or failed, since its calls may succeed
// before it has connected. A sender in the background gets the time to show that it is a loop, because only a loop has
// to resume. It does not wait otherwise, because the case then wants the fault to hit its queued messages.
func (t *Topic) prepareProducer() {
	if !t.spec.Finite {
		hasJustBegun := func(_ bool, s *sender) bool { return !s.isLoop() && poll.Since(s.activeAt) < t.scaled(waits.Settle) }
		t.awaitThat(loopSends*waits.Settle, func() bool { return t.sends.count(hasJustBegun) == 0 })
	}
	if owners := t.owners; len(owners.Busy.All()) > 0 && t.sends.read().queued > 0 {
		t.awaitThat(check.UsualLimit, func() bool { return t.sends.read().results > 0 })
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
	limit := t.scaled(t.lingerLimit())
	_, isStored := t.await(goal{budget: limit, every: waits.AtTopic, holds: func() bool {
		topic, err := t.readWithoutAppending(waits.BestEffort)
		return err != nil || slices.ContainsFunc(topic.Read.Partitions, hasOwn) // RequireStored reports a broker that cannot be read.
	}})
	if isStored {
		return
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
	hasFailed := s.failures() > s.earlyFailures && t.sends.count(func(_ bool, s *sender) bool { return s.isLoop() }) > 0
	isDue := (s.wasSteady || hasFailed) && t.producerIsDue || s.due > 0
	return isDue && !t.spec.Finite && t.owners.Judge.JudgesClient()
}

// requireResumption checks that the producer does not hang, give up or keep failing.
func (t *Topic) requireResumption() {
	t.report.T.Helper()
	before := t.sends.read().queued
	since := t.owners.Faults.OverAt()
	// A case sees the failures of Send itself, and may have listed them under another check.
	isReported := t.owners.Judge.HasFailures() && t.sends.usesSend()
	if before == 0 || isReported {
		return
	}
	c := check.ProducerResumes.Saying("a new message of the producer is acknowledged")
	if !t.canWork() {
		return
	}
	mustResume := t.mustResume()
	isAtWork := func() bool { return mustResume || t.sends.read().queued > before }
	t.awaitThat(waits.Settle, isAtWork)
	if !isAtWork() && !t.sends.hasCallUpTo(before) && !t.sends.read().isStuck(since) {
		return
	}
	defer t.takeWitness()()
	signs := t.watchProducer()
	hasResumed := t.report.Within(c, check.ProducerLimit, nil, func(context.Context) error {
		s := t.sends.read()
		err := s.stall(since, time.Now().Add(-t.scaled(waits.Settle)), before)
		switch {
		case t.sends.hasCallUpTo(before):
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

// requireEachProducer checks that as many services send after a fault as before it, because one would hide that another has
// stopped. since is when the fault ended. An instance whose own fault is active is checked after the healing.
func (t *Topic) requireEachProducer(since order.Place) {
	t.report.T.Helper()
	if t.isInstanceAway() {
		return
	}
	due := t.sends.read().due
	t.sends.update(func(s *sends) { s.due = 0 })
	haveResumed := func() error {
		resumed := t.sends.count(func(isService bool, s *sender) bool { return isService && s.workedAt > since })
		if resumed >= min(due, len(t.owners.Services.Running())) {
			return nil
		}
		err := fmt.Errorf("%s sent steadily until the fault, and new messages of only %d were acknowledged since",
			evidence.Plural(due, "service"), resumed)
		return &evidence.HintedError{Err: err, Hint: finiteAdvice}
	}
	if haveResumed() == nil {
		return
	}
	limit := check.ProducerLimit
	if t.owners.Faults.Any(func(i *lifecycle.Injection) bool { return i.RestartsClient }) {
		limit = check.ConsumerLimit // A service that forwards messages may have to wait for its predecessor's session to expire.
	}
	c := check.ProducerResumes.Saying("a new message of each service's producer is acknowledged")
	t.report.Within(c, limit, nil, func(context.Context) error {
		return judge.WithSigns(omission("one of its producers has stopped, while another sender works"), haveResumed())
	})
}

// awaitSigns returns the first evidence that a rule finds within a moment. Sends in flight can hide a difference
// between two counts, but they do not last.
func (t *Topic) awaitSigns(rule func(*tally.Tally) verdict.Signs) (found verdict.Signs) {
	t.awaitThat(waits.Settle, func() bool {
		found = rule(t.owners.Leases.Tally())
		return found != verdict.Signs{}
	})
	return found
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
	mayPreventRead := active.OfBroker && !t.hasCheckedLoss
	if !isForgotten && !mayPreventRead {
		return false
	}
	works := func() bool { return t.sends.read().workedAt > active.ProvenAt }
	if t.mustResume() {
		t.await(goal{holds: works, budget: t.implicitBudget()})
	}
	return !works()
}

// lingerLimit returns how long the producer gets to store a message that it has reported as sent.
func (t *Topic) lingerLimit() waits.Wait {
	if t.spec.OnlyQueues {
		return waits.Wait(check.ProducerLimit)
	}
	return waits.Linger
}

func (t *Topic) sentBy(i *service.Instance) (sent []history.ID) {
	for e := range t.history.EventsOf(history.Sent) {
		if e.Instance == i.Number {
			sent = append(sent, e.First)
		}
	}
	return sent
}

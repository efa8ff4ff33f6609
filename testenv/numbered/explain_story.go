package numbered

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/service"
	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/aim"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/stores"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// The causes that the story of a message can show, with their fixes. [evidence.EarlyCommit] is the other one.
var (
	droppedWrite = cause{"dropped write", "check the error of each write, and retry it until it succeeds, " +
		"or exit without committing the message"}
	ignoredCommit = cause{"ignored COMMIT", "check the error of COMMIT, and repeat the whole transaction, " +
		"or exit without committing the message"}
	givingUp = cause{"giving up", "retry for as long as the store fails, exit without committing the message, " +
		"or store it in the topic that Spec.DeadLetters names"}
	hastyDeadLetter = cause{"dead letter after one error", "retry a write before its message goes to the dead-letter topic"}
	notIdempotent   = cause{"write that is not idempotent", "an attempt that fails may have been applied, " +
		"also in part: let a repeat have the same result, as a unique key and a single transaction do"}
	droppedBatch   = cause{droppedWrite.name, "after an error, repeat the whole transaction or batch, or exit without committing it"}
	earlyCommitted = cause{evidence.EarlyCommit, earlyCommitFix}
)

type cause struct{ name, fix string }

// story is what has happened to a message that a fault has hit.
type story struct {
	*aimedShot

	id history.ID
	// committed is when the consumer has first committed or acknowledged the message, and delivered when it has last received it.
	// Either may be zero.
	committed, delivered time.Time
	// handled and deadLetters count its results and its copies in the dead-letter topic.
	handled, deadLetters int
}

// storyOf returns the story of a stored message, or nil unless a fault has hit it or another message that the consumer had with it.
func (ex *explainer) storyOf(topic *check.Topic, id history.ID) *story {
	shot := cmp.Or(ex.shots.at(id), ex.shots.near(id))
	if shot == nil || topic == nil {
		return nil
	}
	copies := topic.Select(func(_ *check.View, p check.Placed) bool { return p.ID == id })
	if len(copies) == 0 {
		return nil
	}
	r := ex.history.Query(func(s *history.State) *history.Record { return s.Record(id) })
	s := &story{aimedShot: shot, id: id, committed: ex.committedAt(copies[0]), handled: len(r.Deliveries), deadLetters: int(r.DeadLetters)}
	for _, step := range ex.facts(topic).stepsOf(copies[0]) {
		if strings.HasPrefix(step.what, deliveredStep) {
			s.delivered = tally.Later(s.delivered, step.at)
		}
	}
	return s
}

// committedAt returns when the links or the broker have first shown that a message is committed, or zero.
func (ex *explainer) committedAt(m check.Placed) time.Time {
	acknowledged := ex.backend.Deliveries().Of(m).Acknowledged
	for e := range ex.history.EventsOf(history.CommitSent, history.Committed) {
		at := ex.began.Add(e.At)
		if !acknowledged.IsZero() && acknowledged.Before(at) {
			break
		}
		isSent := e.Kind == history.CommitSent && e.Actor == m.Partition && e.Offsets[0] > m.Offset
		if isSent || e.Kind == history.Committed && m.Below(e.Offsets) {
			return at
		}
	}
	return acknowledged
}

// tell adds the story of a message to the error of a failed check, with the cause that it shows.
func (ex *explainer) tell(topic *check.Topic, id history.ID, err error) error {
	s := ex.storyOf(topic, id)
	if s == nil || s.handled > 0 && s.Action != stores.LoseResponse && s.deadLetters == 0 {
		return err
	}
	c := s.cause()
	isUnrelated := c == earlyCommitted || c == (cause{}) || s.Holds && s.target != 0
	if s.target != id && isUnrelated { // The request that was hit may be that of another message.
		return err
	}
	err = fmt.Errorf("%w; %s", err, s)
	if c == (cause{}) {
		return err
	}
	return &evidence.CausedError{Err: err, Cause: c.name, Fix: c.fix}
}

// cause returns the cause that the story shows, or the zero value.
func (s *story) cause() cause {
	p := s.Progress()
	hits := s.hits()
	hasRetried := p.Hits > 1 && (!s.IsBlind() || p.LastHit.Sub(p.FirstHit) > waits.Retries)
	switch {
	case s.deadLetters > 0:
		return hastyDeadLetter
	case s.handled > 1:
		return notIdempotent
	case s.committed.IsZero() && s.Action == stores.LoseResponse && s.countRepeats() > 1:
		return notIdempotent
	case s.committed.IsZero(), s.handled > 0:
		return cause{}
	case s.wasStillWriting():
		return earlyCommitted
	case s.isOfOther():
		return droppedBatch
	case s.Action == stores.LoseResponse, s.hasSkippedRepeat():
		return notIdempotent
	case hasRetried, s.Holds && hits[0].Abandoned.Sub(hits[0].At) > waits.Timeout:
		return givingUp
	case hits[len(hits)-1].IsCommit && !s.Holds:
		return ignoredCommit
	}
	return droppedWrite
}

// isOfOther reports whether the shot was aimed at another message.
func (s *story) isOfOther() bool { return s.target != 0 && s.target != s.id }

// hasSkippedRepeat reports whether the service has begun with the message again after the last hit, and has not come as far.
func (s *story) hasSkippedRepeat() bool {
	last := s.Progress().LastHit
	all := s.requests()
	isRepeat := func(seen aim.Sighting) bool {
		isSame := func(earlier aim.Sighting) bool {
			return earlier.At.Before(last) && !earlier.IsHit && earlier.Point == seen.Point && earlier.Form == seen.Form
		}
		return seen.At.After(last) && slices.ContainsFunc(all, isSame)
	}
	isRedelivered := s.delivered.After(last) && s.delivered.Before(s.committed)
	return !s.IsBlind() && s.mayHaveStored() && (isRedelivered || slices.ContainsFunc(all, isRepeat))
}

// wasStillWriting reports whether the commit has preceded a request that was hit, or the end of one that was held.
func (s *story) wasStillWriting() bool {
	return slices.ContainsFunc(s.hits(), func(hit aim.Sighting) bool {
		wasWaiting := s.Holds && (hit.Abandoned.IsZero() || hit.Abandoned.Sub(s.committed) > waits.Simultaneous)
		mayBeOfOther := s.IsBlind() && !hit.At.Equal(s.Progress().FirstHit)
		return wasWaiting || s.committed.Before(hit.At) && !mayBeOfOther
	})
}

// countRepeats returns how often the request that was hit has come again.
func (s *story) countRepeats() int {
	first := s.hits()[0]
	later := seq.Count(s.requests(), func(seen aim.Sighting) bool {
		return !seen.IsHit && seen.At.After(first.At) && seen.Point == first.Point && seen.Form == first.Form
	})
	return s.Progress().Hits - 1 + later
}

// String tells which request was hit, what the service has done next, and when it has committed.
func (s *story) String() string {
	first := s.hits()[0]
	if s.isOfOther() {
		return fmt.Sprintf("while the service had #%d, %s for #%d", s.id, s.describeFirstHit(), s.target)
	}
	text := fmt.Sprintf("for #%d, %s", s.id, s.describeFirstHit())
	// A kill also ends a request, but only after the commit.
	hasGivenUp := !first.Abandoned.IsZero() && (s.committed.IsZero() || !s.wasStillWriting())
	if hasGivenUp && first.Abandoned.Before(s.Progress().Stopped) {
		text += " until the service gave it up after " + shortly(first.Abandoned.Sub(first.At))
	}
	if s.handled > 1 {
		return text + ", and the service then stored the message again"
	}
	switch repeats := s.countRepeats(); {
	case s.hasSkippedRepeat():
		text += ", the service began again and skipped that request"
	case s.isCut() || s.IsBlind(): // The shot has not seen the retries as such.
	case repeats > 0:
		text += fmt.Sprintf(", the service repeated it %s within %s", times(repeats), shortly(s.lastRequest().Sub(first.At)))
	case !s.Holds || hasGivenUp:
		text += ", the service did not repeat it" + s.describeOthers(first)
	}
	switch {
	case s.committed.IsZero():
		return text + ", and the message is not committed"
	case s.committed.Before(first.At):
		return text + ", and the message had been committed " + shortly(first.At.Sub(s.committed)) + " before that"
	}
	return text + ", and the message was committed " + shortly(s.committed.Sub(first.At)) + " after the first attempt"
}

func (s *story) lastRequest() time.Time {
	all := s.requests()
	return all[len(all)-1].At
}

// describeOthers names the other requests for the message that have followed one.
func (s *story) describeOthers(first aim.Sighting) string {
	later := seq.Filter(s.requests(), func(seen aim.Sighting) bool { return seen.At.After(first.At) })
	names := seq.Distinct(seq.Map(later, func(seen aim.Sighting) string { return seen.Name }))
	return seq.When(len(names) > 0, " but sent "+strings.Join(names, " and "))
}

func times(n int) string {
	if n == 1 {
		return "once"
	}
	return fmt.Sprintf("%d times", n)
}

func shortly(d time.Duration) string {
	if d < time.Second {
		return max(d, time.Millisecond).Round(time.Millisecond).String()
	}
	return evidence.Seconds(d.Milliseconds())
}

// stepsOfShot returns the first and the last hit of a message, for the line "message".
func (ex *explainer) stepsOfShot(id history.ID) (steps []step) {
	s := ex.shots.at(id)
	if s == nil {
		return nil
	}
	hits := s.hits()
	steps = []step{{hits[0].At, hits[0].Name + " " + service.Outcome(s.Shot, hits[0])}}
	if p := s.Progress(); p.Hits > 1 {
		steps = append(steps, step{p.LastHit, fmt.Sprintf("attempt %d %s", p.Hits, service.Outcome(s.Shot, hits[0]))})
	}
	return steps
}

// citeAimed returns a copy of messages that begins with the first one at which a fault was aimed, if there is one.
func (ex *explainer) citeAimed(messages []check.Placed) []check.Placed {
	i := slices.IndexFunc(messages, func(m check.Placed) bool { return ex.shots.at(m.ID) != nil })
	if i < 0 {
		return messages
	}
	return slices.Concat(messages[i:i+1], messages[:i], messages[i+1:])
}

package lease

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/fault"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

const (
	// LossLimit is how long a series of [Dependency.Lose] may take, and lossPatience how long it waits for the service's work.
	LossLimit, lossPatience = 5 * time.Minute, time.Minute
	// reportLag is how long after a loss the service's results may still show earlier work.
	reportLag = 250 * time.Millisecond
	// trafficLag takes the place of reportLag if the case reports no work. It has to outlast the pause before a retry.
	trafficLag = time.Second
	// calmRounds is how many rounds without a loss complete a series. The first one ends the pause of the series, and a message of
	// the second may have begun during that pause.
	calmRounds = 4
	// maxRepetitions bounds the further passes of a series, because a client may close connections without a restart.
	maxRepetitions = 4
	// A series loses between minDepth and maxDepth repeats of a request, and usualDepth if the case reports no work.
	minDepth, usualDepth, maxDepth = 2, 16, 64
)

// Service is what a series of losses needs of the service under test. Any goroutine may call its functions.
type Service struct {
	// Work returns how many messages the service has finished.
	Work func() int64
	// Excuse is called after each loss, so that the exits which the series causes do not add up to a long back-off.
	Excuse func()
	// GiveUp is called if the series ends unfinished.
	GiveUp func(why string)
}

// Lose returns a fault that loses each request of the service's work on a message, or each response (see [link.Losses]).
func (d *Dependency) Lose(of link.Direction, service Service) fault.Steps {
	s := &series{Dependency: d, of: of, service: service}
	return fault.Steps{Apply: s.begin, Proof: s.finish, Effect: s.effect}
}

// series decides when the losses of a dependency resume, and when they are complete. It watches the service in rounds, each
// of which ends once the service has finished a further message.
type series struct {
	*Dependency

	of      link.Direction
	service Service

	mu sync.Mutex
	seriesState
}

// seriesState belongs to one injection.
type seriesState struct {
	link.Progress

	limit, patience poll.Deadline
	// hasWork says that the case reports the service's work. Otherwise any traffic stands for it.
	hasWork bool
	// rounds counts the rounds since the latest setback. Work counts for the current round once lag has passed, and
	// workBefore is the work until then.
	rounds     int
	lag        poll.Deadline
	workBefore int64
	// closed counts the connections to the brokers that clients have closed. A further one after a loss is the sign of a restart.
	closed int64
	// hasRestarted says that the service has restarted in the current pass, and repetitions counts the earlier passes.
	hasRestarted bool
	repetitions  int
}

func (s *series) begin(context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	work := s.service.Work()
	depth := usualDepth
	if work > 0 { // A longer run spans several messages, so its further requests are no new steps.
		depth = min(minDepth+int(s.losses.Repeats()/work), maxDepth)
	}
	s.seriesState = seriesState{limit: s.in(LossLimit), hasWork: work > 0, closed: s.countClosed()}
	s.beginRound()
	s.losses.Begin(s.of, depth)
	return nil
}

func (s *series) in(d time.Duration) poll.Deadline { return poll.In(s.set.o.Settings.Scaled(d)) }

func (s *series) beginRound() {
	s.patience = s.in(lossPatience)
	s.lag = s.in(reportLag)
	if !s.hasWork {
		s.lag = s.in(trafficLag)
	}
	s.workBefore = s.work()
}

func (s *series) work() int64 {
	if s.hasWork {
		return s.service.Work()
	}
	return s.Passed
}

func (s *series) countClosed() (closed int64) {
	for _, l := range s.set.leases {
		for _, proxy := range l.whole.allLinks() {
			closed += proxy.ClosedByClients()
		}
	}
	return closed
}

// finish ends the series once it is complete or out of time.
func (s *series) finish(context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.watchLosses()
	s.watchWork()
	isComplete := s.Lost > 0 && s.rounds >= calmRounds
	hasTime := !s.limit.HasPassed() && !s.patience.HasPassed()
	switch {
	case s.Lost == 0 && !hasTime:
		s.losses.End()
		return poll.Stop(s.notHit())
	case s.Lost == 0:
		return s.notHit()
	case !isComplete && hasTime:
		return fault.Found("the link has lost %s so far", s.describeLost())
	case !isComplete:
		// This is no error, because a service that stalls after a loss must reach the case's checks.
		s.service.GiveUp(s.whyUnfinished())
	}
	s.Progress = s.losses.End()
	return nil
}

// watchLosses reads what the link has done, and what has followed.
func (s *series) watchLosses() {
	if closed := s.countClosed(); closed > s.closed {
		s.closed = closed
		s.hasRestarted = s.Lost > 0
		s.losses.NoteRestart()
	}
	former := s.Progress
	s.Progress = s.losses.Progress()
	if s.Lost > former.Lost {
		s.patience = s.in(lossPatience)
		s.service.Excuse()
	}
	if s.Setbacks > former.Setbacks {
		s.rounds = 0
		s.beginRound()
	}
	if !s.hasWork {
		s.losses.Resume()
	}
}

// watchWork ends the current round if the service has finished a message in it.
func (s *series) watchWork() {
	work := s.work()
	if !s.lag.HasPassed() {
		s.workBefore = work
	}
	if work == s.workBefore || s.Lost == 0 {
		return
	}
	s.rounds++
	s.beginRound()
	switch {
	case s.rounds == 1:
		s.losses.Resume()
	case s.rounds == calmRounds && s.hasRestarted && s.repetitions < maxRepetitions:
		// The service may have ignored an error, and have exited at a later one before it committed. The message was then redelivered.
		s.hasRestarted = false
		s.repetitions++
		s.rounds = 1
		s.losses.RepeatSurvived()
	}
}

func (s *series) whyUnfinished() string {
	const format = "the link has lost %s, and may have missed the write, because %s"
	if s.limit.HasPassed() {
		return fmt.Sprintf(format, s.describeLost(), fmt.Sprintf("the series has not finished in %v: shorten the service's "+
			"batch interval and its pauses between retries, or raise BROKERFAULT_SCALE", s.limit.Budget))
	}
	return fmt.Sprintf(format, s.describeLost(), fmt.Sprintf("the service has then finished no message for %v: call Feed, "+
		"and shorten the service's pauses between retries and its delay of redeliveries", s.patience.Budget))
}

func (s *series) describeLost() string {
	if s.of == link.Up {
		return evidence.Plural(s.Lost, "request") + " to " + s.Name
	}
	return evidence.Plural(s.Lost, "response") + " of " + s.Name
}

func (s *series) effect() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return fault.EffectIf(s.Lost > 0, "lost "+s.describeLost())
}

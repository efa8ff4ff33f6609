package explore

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/schedule"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
)

const (
	// tick is the pause between two pings.
	tick = 50 * time.Millisecond
	// lagsPerPatience divides the stall limit to give the tolerated ping time: 12.5 ms for short timers. A client's
	// request passes through a proxy and queues behind its other requests, so it takes ten times as long as a ping. The
	// stall limit thus leaves time for 80 requests in a row, because a rebalance needs many.
	lagsPerPatience = 800
	// maxLag keeps the steps of an episode near their times, however patient its client is.
	maxLag = 25 * time.Millisecond
	// maxSlotTime is the age at which an episode releases its admission slot. By then it is waiting for a timer or a
	// stall.
	maxSlotTime = 2500 * time.Millisecond
	// maxParked is how many paths stay open for clients that may still be running.
	maxParked = 256
)

// Subject is what episodes need to know about the client under test.
type Subject struct {
	// Kinds are the kinds of episodes for which the client has a constructor.
	Kinds []schedule.Kind
	// Untuned are the kinds whose constructor has no settings, and keeps the timers that the client was given.
	Untuned []schedule.Kind
	// SmallRecords disables padded records, and SingleTransactions limits each transaction to one record.
	SmallRecords, SingleTransactions bool
	// Ledgers says that each offset encodes a Pulsar ledger ID and entry ID (see history.LedgerSize).
	Ledgers bool
	// Patience is how long a client with short timers may make no progress. Zero means shortPatience.
	Patience time.Duration
}

// hasTunedKind reports whether at least one kind of episode can set the client's timers.
func (s Subject) hasTunedKind() bool { return len(s.Untuned) < len(schedule.Kinds) }

// session runs episodes on one cluster.
type session struct {
	Subject
	driver   Driver
	requests []Request
	// scale multiplies all time limits.
	scale float64
	ctx   context.Context
	// abort ends the session because the harness has failed.
	abort   context.CancelCauseFunc
	topics  topicPool
	learned map[schedule.Kind]*abilities
	// responsiveTime is the clock that measures stalls: the time for which this process and the broker have been
	// responsive. It slows down or stops on an overloaded machine.
	responsiveTime atomic.Int64
	// hits counts the episodes in which a fault took effect.
	hits atomic.Int64
	// forgetful has as its keys the kinds of the episodes in which a fault with [Fault.Forgets] has hit.
	forgetful sync.Map
	// abandoned counts the episodes that ran out of real time before reaching the stall limit. Episodes with the
	// library's default timers are not counted. Neither are episodes with a changed stall limit, as while shrinking.
	abandoned atomic.Int64
	work      sync.WaitGroup

	mu     sync.Mutex
	parked []*Path
}

func newSession(ctx context.Context, subject Subject, d Driver, requests []Request, scale float64) *session {
	s := &session{Subject: subject, driver: d, requests: requests, scale: scale, learned: map[schedule.Kind]*abilities{}}
	s.topics = topicPool{driver: d, open: map[Use][]*sharedTopic{}}
	s.ctx, s.abort = context.WithCancelCause(ctx)
	for _, kind := range schedule.Kinds {
		s.learned[kind] = newAbilities()
	}
	s.work.Go(s.keepTime)
	return s
}

// keepTime pings the broker after every tick, and advances responsiveTime for each response. A prompt response advances
// it by the real time since the tick began, a late one by less than a tick, and a failed ping not at all.
func (s *session) keepTime() {
	patience := longPatience
	if s.hasTunedKind() {
		patience = max(shortPatience, s.Patience)
	}
	tolerated := patience / lagsPerPatience
	maxPromptLag := 2 * tolerated
	for {
		due := time.Now().Add(tick)
		if !poll.Sleep(s.ctx, tick) {
			return
		}
		if err := s.driver.Ping(s.ctx); err != nil {
			continue
		}
		lag := time.Since(due)
		globalAdmission.observe(lag, min(tolerated, maxLag))
		if lag <= maxPromptLag {
			s.responsiveTime.Add(int64(tick + lag))
		} else {
			// The tick counts in inverse proportion to the lag: at twice maxPromptLag, half of it counts.
			s.responsiveTime.Add(int64(tick) * int64(maxPromptLag) / int64(lag))
		}
	}
}

// responsiveNow returns the time on the responsiveTime clock, which is not wall time.
func (s *session) responsiveNow() time.Duration { return time.Duration(s.responsiveTime.Load()) }

func (s *session) err() error { return context.Cause(s.ctx) }

// close must be called after all episodes have ended.
func (s *session) close() {
	s.topics.close(s.ctx)
	s.abort(nil)
	s.work.Wait()
	for _, p := range s.parked {
		p.close()
	}
}

func (s *session) generator(kind schedule.Kind) generator {
	return s.learned[kind].generator(s.requests)
}

func (s *session) park(p *Path) {
	p.cut()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.parked = append(s.parked, p)
	if len(s.parked) > maxParked {
		s.work.Go(s.parked[0].close)
		s.parked = slices.Delete(s.parked, 0, 1)
	}
}

// start waits for a slot, and plays a schedule in the background. It starts nothing if ctx ends first. done gets the
// outcome, unless l.until ends and so abandons the episode.
func (s *session) start(
	ctx context.Context, episodes *sync.WaitGroup, plan schedule.Schedule, l limits, done func(*outcome),
) (started bool) {
	leave := globalAdmission.enter(ctx)
	if leave == nil {
		return false
	}
	episodes.Go(func() {
		r := s.newRun(plan, l, leave)
		if o := r.play(); o != nil {
			done(o)
		} else if !plan.Defaults && l.patience == 0 {
			s.abandoned.Add(1)
		}
	})
	return true
}

// playAll plays schedules concurrently, and returns their outcomes in the same order, with nil for an abandoned
// episode.
func (s *session) playAll(plans []schedule.Schedule, l limits) []*outcome {
	outcomes := make([]*outcome, len(plans))
	var episodes sync.WaitGroup
	for i, plan := range plans {
		s.start(l.until, &episodes, plan, l, func(o *outcome) { outcomes[i] = o })
	}
	episodes.Wait()
	return outcomes
}

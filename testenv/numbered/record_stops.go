package numbered

import (
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/service"
	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// stops has the stops of a service that have left committed messages unfinished. It is safe for concurrent use.
type stops struct {
	*base

	all atomic.Pointer[[]*stop]
}

// stop is the end of an instance. What the instance does afterward, a process would not have done. A report of an unfinished
// message therefore does not count until the next instance starts, which may get that message again.
type stop struct {
	service.Stop
	// unfinished has the messages that were committed and not handled at that moment.
	unfinished map[history.ID]bool
	// latest is the newest message at that moment.
	latest history.ID
	// isOver says that the next instance has started.
	isOver atomic.Bool
	// succeeded is closed by the first call of Handled after that.
	succeeded chan struct{}
	succeed   func()
	// blocked counts the calls of Handled that wait for succeeded, and isAwaited says that the function has waited for one.
	blocked   atomic.Int64
	isAwaited atomic.Bool
}

func (ss *stops) list() []*stop {
	if all := ss.all.Load(); all != nil {
		return *all
	}
	return nil
}

func (ss *stops) noteReport() {
	for _, earlier := range ss.list() {
		if earlier.isOver.Load() {
			earlier.succeed()
		}
	}
}

// dropsReport reports whether a message counts as lost at a stop, although it is reported as handled now. caller is the service
// that is known to report it, or nil.
func (ss *stops) dropsReport(id history.ID, caller *service.Runner) bool {
	s := seq.Find(ss.list(), func(s *stop) bool {
		isOwn := caller == nil || caller == s.Runner
		// All that reaches the store of a program was written while the program was running.
		mayBeLate := s.IsAtHandler || !s.IsProgram()
		return isOwn && mayBeLate && !s.isOver.Load() && s.unfinished[id]
	})
	if s == nil {
		return false
	}
	ss.history.Append(history.Event{Kind: history.Outlived, Actor: s.Number, Span: history.One(id)})
	if s.IsAtHandler && caller == nil {
		ss.testCaller(s)
	}
	return true
}

// testCaller is for a caller that the service has not started. It blocks its dropped call of Handled until
// the call is seen to be the service's own work: either the function waits
// for it, or the next instance reports a message without it. A reader of a store, which outlives the service, shows neither.
func (ss *stops) testCaller(s *stop) {
	if s.isAwaited.Load() {
		return
	}
	select {
	case <-s.Done():
	case <-ss.owners.Services.Released():
	case <-time.After(ss.scaled(waits.Return)):
		s.isAwaited.Store(true)
		return
	}
	s.blocked.Add(1)
	select {
	case <-s.succeeded:
		s.blocked.Add(-1)
	case <-ss.owners.Services.Released(): // The final checks still have to know that the call has not been decided.
	case <-ss.env.Context().Done():
	}
}

// rejectOutsideCaller ends the case if the consumer continues after a stop, and all its reports wait for a call that
// testCaller blocks.
func (ss *stops) rejectOutsideCaller() {
	ss.report.T.Helper()
	if slices.ContainsFunc(ss.list(), func(s *stop) bool { return s.isOver.Load() && s.blocked.Load() > 0 }) {
		ss.owners.Reject("the caller of Handled outlives the service, so holding it has not stopped the consumer of %q at work: "+
			"if it reads a store, replace it with ReadResults, and put env.Link in front of the store or let the handler call a "+
			"Dependency; if it is a worker of the service, start it in the service's function", ss.name)
	}
}

// considerUnfinished adds the cause to the error of a loss, if a stop has left the first missing message unfinished, and no
// later message is missing. missing is sorted by number.
func (ss *stops) considerUnfinished(missing []check.Violation, err error) error {
	all := ss.list()
	s := seq.Find(all, func(s *stop) bool { return s.unfinished[missing[0].ID] })
	if s == nil || missing[len(missing)-1].ID > all[len(all)-1].latest {
		return err
	}
	how := "had stopped"
	if s.IsKill {
		how = "was killed"
	}
	n := seq.Count(missing, func(m check.Violation) bool {
		return slices.ContainsFunc(all, func(other *stop) bool { return other.IsKill == s.IsKill && other.unfinished[m.ID] })
	})
	err = fmt.Errorf("%w; the service had committed %d of them, and had not handled them when it %s", err, n, how)
	return &evidence.CausedError{Err: err, Cause: evidence.EarlyCommit, Fix: earlyCommitFix}
}

// eviction has the time from which the broker may keep something for an instance that has ended. It is safe for concurrent use.
type eviction struct {
	// endedAt is nil until an instance has ended.
	endedAt atomic.Pointer[time.Time]
}

func (rc *recorder) noteEnd() { rc.endedAt.Store(new(time.Now())) }

// timeHidden returns how much longer the broker may hide the unhandled messages of a read, because an instance that has ended had
// received them. It is zero if any of them could be handled now.
func (rc *recorder) timeHidden(topic *check.Topic) time.Duration {
	ended := rc.endedAt.Load()
	if ended == nil || !rc.hidesAcknowledgements() {
		return 0
	}
	delivered := rc.backend.Deliveries()
	hidden := countStored(topic, func(p check.Placed) bool {
		m := delivered.Of(p)
		return p.NeedsHandling() && m.Deliveries > 0 && m.Acknowledged.IsZero() && m.Delivered.Before(*ended)
	})
	if hidden == 0 || hidden < topic.Query(check.CountUnhandled) && !rc.spec.FIFO { // In a FIFO topic, the others wait for those.
		return 0
	}
	return max(0, rc.scaled(waits.Hidden)-poll.Since(*ended))
}

// evictDead removes the members that a program's process has left in the group. Any goroutine may call it.
func (rc *recorder) evictDead() {
	rc.noteEnd()
	rc.backend.EvictDead()
}

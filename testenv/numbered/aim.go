package numbered

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/aim"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/store"
)

const (
	// Each partition of a burst gets between minBurst and maxBurst messages.
	minBurst, maxBurst = 3, 20
	// slowBacklog is a backlog, in units of the consumer's speed, that leaves no time for a burst.
	slowBacklog = 4
)

// aimer is the fourth layer of a topic. It chooses the messages at which the faults of services and stores are aimed, and follows
// them. Its methods are safe for concurrent use, and cannot end the case.
type aimer struct {
	explainer
	// handler holds the calls of Handled.
	handler aim.Point
	// isBlind says that the results cannot show when a message is handled.
	isBlind bool
	// oldest precedes or is the first message that is still waiting.
	oldest atomic.Int64
	// hasGivenUp says that a strike has found its message lost, or the consumer stalled.
	hasGivenUp atomic.Bool
	// commitsUnstored says that the consumer has committed a message while the store was rejecting it.
	commitsUnstored atomic.Bool
	// longestDelay is the longest time from the append of a message to its first request.
	longestDelay atomic.Int64
	// surveyed is nil before the first survey.
	surveyed atomic.Pointer[route]
}

// route is what one message has shown of the way in which the consumer stores it.
type route struct {
	steps []aim.Step
	// points counts the outputs at that time, and took is how long the message took to be handled.
	points int
	took   time.Duration
}

// burst is some messages that the consumer has yet to handle.
type burst struct {
	// partitions has the messages of each partition, without the poison ones.
	partitions [][]history.ID
	// send appends them, unless they are a part of the backlog.
	send func(context.Context) error
}

func (b burst) all() []history.ID { return slices.Concat(b.partitions...) }

// survey gives the consumer one message, and watches its requests at all outputs. Later calls return the same result.
func (a *aimer) survey(ctx context.Context) (*route, error) {
	points := a.owners.Services.Outputs().Points
	if s := a.surveyed.Load(); s != nil && s.points == len(points) {
		return s, nil
	}
	defer a.startFeed()()
	for attempts := 3; ; attempts-- { // A consumer may drop a message without a fault, which the checks report.
		isAlone := a.hush(ctx)
		hasBacklog := a.hasBacklog()
		b := a.next(1, 1)
		id := b.all()[0]
		watch := aim.Watch(points, a.needleOf(id))
		began := time.Now()
		err := b.send(ctx)
		if err == nil {
			err = a.awaitFate(ctx, id, began)
		}
		s := &route{steps: watch.End(), points: len(points), took: poll.Since(began)}
		a.endQuiet()
		if err != nil {
			return nil, err
		}
		if !isAlone { // The requests of other messages cannot be told from those of this one.
			s.steps = slices.DeleteFunc(s.steps, func(step aim.Step) bool { return step.IsBlind && step.Nth > 0 })
		}
		if a.history.IsHandled(id) || attempts == 1 {
			a.note("the message %s is stored with %s", a.fullName(id), describeSurvey(s.steps))
			if !hasBacklog { // Otherwise the survey may have missed the first requests.
				a.surveyed.Store(s)
			}
			return s, nil
		}
	}
}

// noteDelay records how long after its append a shot has first seen its message, if it has.
func (a *aimer) noteDelay(appended time.Time, shot *aim.Shot) {
	if seen := shot.Sightings(); len(seen) > 0 {
		a.longestDelay.Store(max(a.longestDelay.Load(), int64(seen[0].At.Sub(appended))))
	}
}

// gathersFor returns how long the consumer has been seen to keep a message before its first request. It returns zero for the
// time that any delivery takes.
func (a *aimer) gathersFor() time.Duration {
	delivery := a.scaled(waits.Delivery)
	if len(a.owners.Services.Outputs().Pipes) > 0 { // A pipe shows no single request, so any consumer may gather.
		return delivery
	}
	if d := time.Duration(a.longestDelay.Load()); d > delivery {
		return d
	}
	return 0
}

// usualLag returns how much later than its write the result of a message may show, as far as a survey has seen that.
func (a *aimer) usualLag() time.Duration {
	if r := a.surveyed.Load(); r != nil {
		return min(2*r.took, a.scaled(waits.Lag))
	}
	return 0
}

func describeSurvey(steps []aim.Step) string {
	parts := seq.Map(seq.Group(steps, func(s aim.Step) *aim.Point { return s.Point }), func(at []aim.Step) string {
		names := strings.Join(seq.Map(at, func(s aim.Step) string { return s.Name }), ", ")
		if !at[0].IsReadable() {
			names = evidence.Plural(len(at), "request")
		}
		return names + " to " + at[0].Point.Name + seq.When(at[0].IsBlind, ", without its number")
	})
	return cmp.Or(strings.Join(parts, ", and "), "no request to any output")
}

func (a *aimer) note(format string, args ...any) {
	a.owners.Record.Timeline().Add("note", format, args...)
}

// needleOf returns what the requests of a message contain.
func (a *aimer) needleOf(id history.ID) aim.Number { return aim.NumberOf(a.wireNumber(id)) }

// hush pauses the feed for the next message. It waits while the consumer works off a small backlog, and reports whether that is gone.
func (a *aimer) hush(ctx context.Context) (isDrained bool) {
	waiting := func() int { return a.countWaiting(a.latest()) }
	a.run(ctx, goal{budget: a.scaled(waits.Idle), remaining: waiting, every: waits.AtShot, holds: func() bool {
		if a.hasBacklog() {
			return true
		}
		a.beQuiet()
		isDrained = waiting() == 0 && a.feeders.Load() == 0
		return isDrained
	}})
	return isDrained
}

func (a *aimer) latest() history.ID { return history.ID(a.history.Len()) }

// hasBacklog reports whether the case has appended so many messages that a fault which waits for a new one would outlast them.
func (a *aimer) hasBacklog() bool {
	speed, backlog := a.pace.load()
	return a.appended && backlog > min(2*maxBurst*a.traits.Partitions, max(slowBacklog*speed, minBurst*slowBacklog))
}

// next returns n messages for each of some partitions. They are new, unless the consumer has a backlog.
func (a *aimer) next(n, partitions int) burst {
	if pending := a.findInBacklog(n); len(pending) == n {
		return burst{partitions: [][]history.ID{pending}, send: func(context.Context) error { return nil }}
	}
	var b burst
	var calls []history.Span
	for range min(max(1, partitions), a.traits.Partitions) {
		call := a.reference.Issue(history.Reference, n)
		calls = append(calls, call)
		b.partitions = append(b.partitions, a.history.Query(func(s *history.State) []history.ID {
			return seq.Filter(slices.Collect(call.IDs()), func(id history.ID) bool { return !s.Record(id).Poisoned })
		}))
	}
	b.send = func(ctx context.Context) error {
		return store.EachPartition(len(calls), func(p int) error { return a.reference.AppendTo(ctx, p, calls[p]) })
	}
	return b
}

// findInBacklog returns up to n messages that a consumer with a backlog will reach in about half a second.
func (a *aimer) findInBacklog(n int) (found []history.ID) {
	if !a.hasBacklog() {
		return nil
	}
	speed, _ := a.pace.load()
	newest := a.pace.latestHandled()
	at, _ := a.pace.placeOf(newest)
	margin := max(2, speed/4/a.traits.Partitions)
	for id := newest + 1; id <= a.latest() && len(found) < n; id++ {
		if place, isAppended := a.pace.placeOf(id); !isAppended || place.partition != at.partition || !a.isWaiting(id) {
			continue
		}
		margin--
		if margin < 0 {
			found = append(found, id)
		}
	}
	return found
}

// isWaiting reports whether a message is stored, and the consumer still has to handle it.
func (a *aimer) isWaiting(id history.ID) bool {
	return a.history.Query(func(s *history.State) bool { return isWaiting(s, id) })
}

func isWaiting(s *history.State, id history.ID) bool {
	outcome, _ := s.Outcome(id)
	return outcome == history.Acknowledged && s.Record(id).NeedsHandling()
}

// firstWaiting returns the oldest message that the consumer may still have to handle, or the latest one.
func (a *aimer) firstWaiting() history.ID {
	id := max(1, history.ID(a.oldest.Load()))
	mayArrive := func() bool { return !a.history.IsHandled(id) && poll.Since(a.sentAt(id)) < a.scaled(waits.BestEffort) }
	for id < a.latest() && !a.isWaiting(id) && !mayArrive() {
		id++
	}
	a.oldest.Store(int64(id))
	return id
}

// countWaiting returns how many messages up to one the consumer still has to handle.
func (a *aimer) countWaiting(upTo history.ID) int {
	from := a.firstWaiting()
	return a.history.Query(func(s *history.State) (n int) {
		for id := from; id <= upTo; id++ {
			if isWaiting(s, id) {
				n++
			}
		}
		return n
	})
}

// awaitNear waits for a condition while the consumer gets nearer to a message.
func (a *aimer) awaitNear(ctx context.Context, id history.ID, condition func() bool) error {
	limit := a.scaled(a.traits.Recovery)
	g := goal{holds: condition, budget: limit, remaining: func() int { return a.countWaiting(id) }, every: waits.AtShot}
	if _, holds := a.run(ctx, g); holds || ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return fmt.Errorf("the service has not handled the message %s for %v", a.fullName(id), limit)
}

// awaitFate waits until a message is handled, or the consumer has left it behind: it has handled a message that was sent after a
// time, and has had the time to commit that.
func (a *aimer) awaitFate(ctx context.Context, id history.ID, after time.Time) error {
	var deadline *poll.Deadline
	return a.awaitNear(ctx, id, func() bool {
		if deadline == nil && a.hasOvertaken(id, after) {
			deadline = new(poll.In(max(a.scaled(waits.UsualHold), a.readRhythm().within()+a.scaled(waits.Commit))))
		}
		a.pollDeadLetters()
		return a.history.IsHandled(id) || deadline != nil && deadline.HasPassed()
	})
}

// hasOvertaken reports whether the latest handled message follows another in its partition, and was sent after a time.
func (a *aimer) hasOvertaken(id history.ID, after time.Time) bool {
	at, _ := a.pace.placeOf(id)
	later := a.pace.newestHandled(at.partition)
	return later > id && a.sentAt(later).After(after)
}

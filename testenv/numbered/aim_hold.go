package numbered

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/service"
	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/aim"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// maxLateSteps bounds the steps that are tried, from the last one back. Those that follow the write cannot hold a message.
const maxLateSteps = 3

// attempt is one way to keep the consumer from finishing a message.
type attempt struct {
	// step is the request to hold. If it is nil, all requests are held, or only the pipes.
	step        *aim.Step
	isOnlyPipes bool
	// primes says that an earlier message is held first, so that the consumer receives the burst as a whole.
	primes bool
}

// holding is an attempt in progress.
type holding struct {
	*aimer

	hold *service.Hold
	// targets has the messages that are aimed at, and is empty if any of the burst may be held.
	targets []history.ID
	// from and upTo bound the messages of which one is held.
	from, upTo history.ID
	fired      []*aim.Shot
	holdsPipes bool
	// positionAtHit is the group's position right after the first hit.
	positionAtHit []int64
	// isCommitted says that the consumer has committed a target while it was held.
	isCommitted bool
}

// holdWork implements [service.Topic.HoldWork].
func (a *aimer) holdWork(ctx context.Context, h *service.Hold) (isHeld bool, _ error) {
	defer a.startFeed()()
	attempts, err := a.planHold(ctx, h)
	for ; len(attempts) > 0 && err == nil; attempts = attempts[1:] {
		g := &holding{aimer: a, hold: h}
		isHeld, err = g.try(ctx, attempts[0])
		if !isHeld {
			continue
		}
		if patience, isMissed := g.findMissedCommit(); isMissed {
			g.release()
			a.awaitCommitTimer(ctx, g.targets[0], min(a.scaled(waits.Commit), patience/2))
			g = &holding{aimer: a, hold: h}
			isHeld, err = g.try(ctx, attempt{step: attempts[0].step})
		}
		if isHeld {
			g.noteLoneWorker()
			break
		}
	}
	return isHeld, err
}

// planHold returns the attempts in order. A handler may read before it commits, so only the last of its requests is certain to
// follow an early commit.
func (a *aimer) planHold(ctx context.Context, h *service.Hold) (attempts []attempt, _ error) {
	switch {
	case h.IsAtHandler:
		return []attempt{{step: &aim.Step{Point: &a.handler}, primes: true}}, nil
	case a.isBlind:
		return []attempt{{}}, nil
	case len(h.Pipes) > 0:
		return []attempt{{isOnlyPipes: true}, {}}, nil
	}
	s, err := a.survey(ctx)
	if err != nil {
		return nil, err
	}
	for i, step := range slices.Backward(s.steps) {
		mayBeOfOther := step.IsBlind && h.HasOthers
		if (len(attempts) < maxLateSteps || i == 0) && !mayBeOfOther {
			attempts = append(attempts, attempt{step: &step, primes: s.took < a.scaled(waits.Idle)})
		}
	}
	if len(attempts) == 1 && attempts[0].step.IsBlind { // Its first hit may be a ping.
		attempts = slices.Repeat(attempts, maxLateSteps)
	}
	return append(attempts, attempt{}), nil
}

// try reports whether an attempt has held a message for the whole time. Otherwise it releases what it has held.
func (g *holding) try(ctx context.Context, at attempt) (isHeld bool, err error) {
	if err = g.begin(ctx, at); err == nil && g.hasHit() {
		isHeld, err = g.lasts(ctx)
	}
	if !isHeld && ctx.Err() == nil { // After another topic's hold has ended the wait, these shots may still hit.
		g.release()
	}
	return isHeld && err == nil, err
}

func (g *holding) release() {
	for _, shot := range g.fired {
		shot.End()
	}
	if g.holdsPipes {
		g.hold.EachPipe(service.Pipe.Open)
	}
}

func (g *holding) hasHit() bool {
	isBlocked := func(p service.Pipe) bool { return g.holdsPipes && p.Held() > 0 }
	return slices.ContainsFunc(g.fired, (*aim.Shot).HasHit) || slices.ContainsFunc(g.hold.Pipes, isBlocked)
}

// begin gives the consumer a burst, and returns once a request is held or the burst has passed.
func (g *holding) begin(ctx context.Context, at attempt) error {
	if at.step != nil && (at.step.IsBlind || at.step.Nth > 0) {
		g.hush(ctx)
	}
	defer g.endQuiet()
	var primer *aim.Shot
	if at.primes && !g.hasBacklog() {
		var err error
		if primer, err = g.prime(ctx, *at.step); err != nil {
			return err
		}
		defer primer.End()
	}
	each, partitions := g.pace.burstSize()
	if g.hold.HasOthers {
		partitions = g.traits.Partitions
	}
	b := g.next(each, partitions)
	g.from = slices.Min(b.all())
	g.upTo = slices.Max(b.all())
	g.fire(at, b, primer != nil)
	if g.isBlind { // Such an input may not take a message while the output is held.
		g.env.Go(func(ctx context.Context) { _ = b.send(ctx) })
	} else if err := b.send(ctx); err != nil {
		return err
	}
	if primer != nil {
		poll.Sleep(ctx, g.scaled(waits.Receive))
		primer.End()
	}
	g.endQuiet()
	if primer == nil && len(g.fired) > 0 {
		defer g.noteDelay(time.Now(), g.fired[0])
	}
	return g.awaitHit(ctx)
}

// prime holds a message, behind which the burst can gather.
func (g *holding) prime(ctx context.Context, step aim.Step) (*aim.Shot, error) {
	b := g.next(1, 1)
	id := b.all()[0]
	step.Nth = 0
	target := step.Aim(g.needleOf(id))
	target.Once = step.IsBlind
	shot := g.hold.Fire(step.Point, target)
	if err := b.send(ctx); err != nil {
		return shot, err
	}
	began := time.Now()
	defer g.noteDelay(began, shot)
	return shot, g.awaitNear(ctx, id, func() bool { return shot.HasHit() || !g.isWaiting(id) || poll.Since(began) > g.scaled(waits.Alone) })
}

// fire aims at the second message of a burst, which a consumer may commit together with the first.
func (g *holding) fire(at attempt, b burst, hasPrimer bool) {
	g.holdsPipes = at.step == nil
	from := g.firstWaiting()
	add := func(shot *aim.Shot, target history.ID) {
		g.fired = append(g.fired, shot)
		g.shots.add(&aimedShot{Shot: shot, target: target, from: from})
	}
	switch {
	case at.isOnlyPipes:
		g.hold.EachPipe(service.Pipe.Close)
	case at.step == nil:
		for _, shot := range g.hold.Close() {
			add(shot, 0)
		}
	case at.step.IsBlind:
		a := at.step.Aim()
		// The other workers of a pool continue, so that they can commit past the message.
		a.Once = g.hold.For > 0 && !g.hold.Rejects
		if hasPrimer {
			a.Spare += 2 * at.step.Of
		}
		add(g.hold.Block(at.step.Point, a), 0)
	default:
		g.targets = targetsIn(b, g.hold.HasOthers)
		for _, id := range g.targets {
			add(g.hold.Block(at.step.Point, at.step.Aim(g.needleOf(id))), id)
		}
	}
}

// targetsIn returns the second message of a burst. If other services may get that one, it returns every third of each partition.
func targetsIn(b burst, hasOthers bool) (targets []history.ID) {
	const stride = 3
	for _, messages := range b.partitions {
		for i := min(1, len(messages)-1); i < len(messages); i += stride {
			targets = append(targets, messages[i])
		}
	}
	if !hasOthers {
		return targets[:1]
	}
	return targets
}

// awaitHit returns once a request is held, or the messages have passed without one.
func (g *holding) awaitHit(ctx context.Context) error {
	var missed *poll.Deadline
	began := time.Now()
	err := g.awaitNear(ctx, g.upTo, func() bool {
		if missed == nil && !g.isBlind && (!g.isInHand() || g.hasOvertaken(g.upTo, began)) {
			missed = new(poll.In(g.scaled(waits.Idle))) // A blind shot may still hit a message of the feed.
		}
		return g.hasHit() || missed != nil && missed.HasPassed()
	})
	g.upTo = g.latest()
	return err
}

// isInHand reports whether a message that may be the held one is still not handled.
func (g *holding) isInHand() bool {
	if len(g.targets) > 0 {
		return slices.ContainsFunc(g.targets, g.isWaiting)
	}
	return g.isBlind || g.countWaiting(g.upTo) > g.countWaiting(g.from-1)
}

// lasts reports whether the message is still not handled at the end of the hold. That ends early once the message is committed.
func (g *holding) lasts(ctx context.Context) (bool, error) {
	g.owners.Record.Timeline().Add("service", "%s", g)
	deadline := poll.In(max(g.hold.For, g.scaled(waits.Receive)))
	if g.hold.For > 0 {
		g.positionAtHit = g.readPosition()
	}
	topic, _ := g.readWithoutAppending(waits.BestEffort) // Without it, the hold takes its whole time.
	g.run(ctx, goal{budget: deadline.Left(), every: max(waits.AtGroup, g.pause()), holds: func() bool {
		g.isCommitted = g.hold.For > 0 && g.isUnfinished(topic, g.targets...)
		return g.isCommitted || !g.isInHand()
	}})
	if g.isCommitted {
		g.run(ctx, goal{budget: g.timeToRetry(), holds: func() bool { return !g.isInHand() }})
	}
	if ctx.Err() != nil {
		return false, context.Cause(ctx)
	}
	err := g.results.catchUp(ctx)
	return g.isInHand(), err
}

// timeToRetry returns how long it takes to see whether a service that has committed a message is still trying to store it.
func (g *holding) timeToRetry() time.Duration {
	if slices.ContainsFunc(g.fired, func(s *aim.Shot) bool { return s.Progress().Held > 0 }) {
		return g.scaled(waits.Receive)
	}
	return g.scaled(waits.Settle)
}

// String describes the state for the timeline.
func (g *holding) String() string {
	for i, shot := range g.fired {
		hit := seq.Find(shot.Sightings(), func(s aim.Sighting) bool { return s.IsHit })
		what := "a request"
		if len(g.targets) > 0 {
			what = hit.Name + " for the message " + g.fullName(g.targets[i])
		}
		if hit.IsHit {
			return fmt.Sprintf("%s is %s at %s", what, service.Outcome(shot, hit), shot.Point.Name)
		}
	}
	return "the standard output of the instance is held"
}

// findMissedCommit reports whether the service has given up its request before its timer could commit, as it does if it exits. It
// also returns how long the service has waited for that request.
func (g *holding) findMissedCommit() (patience time.Duration, isMissed bool) {
	if g.hold.For == 0 || len(g.targets) == 0 || g.isCommitted {
		return 0, false
	}
	first := seq.Find(slices.Concat(seq.Map(g.fired, (*aim.Shot).Sightings)...), func(s aim.Sighting) bool { return !s.Abandoned.IsZero() })
	patience = first.Abandoned.Sub(first.At)
	return patience, first.IsHit && g.readRhythm().within() > patience && slices.Equal(g.positionAtHit, g.readPosition())
}

// awaitCommitTimer returns a time before a commit, once a message is handled. It measures the interval anew, because the history
// has only the longest one, and has each commit only roughly.
func (a *aimer) awaitCommitTimer(ctx context.Context, id history.ID, lead time.Duration) {
	a.note("the service has not committed during the hold, so the next one begins shortly before a commit")
	_ = a.awaitNear(ctx, id, func() bool { return !a.isWaiting(id) }) // The next attempt reports a consumer that does not work.
	awaitCommit := func() time.Time {
		former := a.readPosition()
		_ = a.awaitNear(ctx, id, func() bool { return !slices.Equal(former, a.readPosition()) })
		return time.Now()
	}
	first := awaitCommit()
	poll.Sleep(ctx, awaitCommit().Sub(first)-lead)
}

// readPosition returns the group's position as the broker has it now.
func (a *aimer) readPosition() []int64 {
	a.updatePosition()
	return a.position()
}

// noteLoneWorker records that a kill cannot have shown a pool that commits out of order, if the Spec allows for a pool.
func (g *holding) noteLoneWorker() {
	mayBePool := g.spec.AnyOrder && !g.hidesAcknowledgements() || g.spec.Keys > 0
	if g.hold.For == 0 || g.hold.Rejects || !mayBePool || g.isBlind || len(g.targets) > 0 {
		return
	}
	held := g.firstWaiting()
	if !g.hasOvertaken(held, time.Time{}) && g.countWaiting(g.upTo) > 1 {
		g.owners.Judge.LeftOut(check.ConsumerNoEarlyCommit.ID, "no other message could be finished while one was held, so the kill "+
			"cannot show a pool that commits out of order; let the store's requests pass a link without TLS")
	}
}

package numbered

import (
	"context"
	"fmt"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/aim"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// stepsAt implements [service.Topic.StepsAt] for a topic whose consumer can get a message.
func (a *aimer) stepsAt(ctx context.Context, p *aim.Point) ([]aim.Step, error) {
	if a.isBlind {
		return nil, nil
	}
	s, err := a.survey(ctx)
	if err != nil {
		return nil, err
	}
	return seq.Filter(s.steps, func(step aim.Step) bool { return step.Point == p }), nil
}

// strike implements [service.Topic.Strike].
func (a *aimer) strike(ctx context.Context, s aim.Strike) (_ *aim.Shot, follow func(context.Context) error) {
	defer a.startFeed()()
	// A message with one on each side shows a consumer that drops the rest of a batch. Where the requests of the others could
	// pass for its own, it comes alone.
	size := minBurst
	if s.Step.IsBlind || !s.Step.IsReadable() {
		size = 1
		a.hush(ctx)
	}
	b := a.next(size, 1)
	id := targetsIn(b, false)[0]
	number := a.needleOf(id)
	shot := &aimedShot{Shot: s.Step.Point.Fire(s.Aim(number)), target: id, from: a.firstWaiting()}
	for _, p := range a.owners.Services.Outputs().Stores {
		if p != shot.Point || shot.IsBlind() {
			shot.watches = append(shot.watches, p.Fire(aim.Aim{Numbers: []aim.Number{number}}))
		}
	}
	a.shots.add(shot)
	err := b.send(ctx)
	began := time.Now()
	if err == nil {
		err = a.awaitNear(ctx, id, func() bool {
			return shot.HasHit() || a.history.IsHandled(id) || a.hasOvertaken(id, began.Add(s.For+a.scaled(waits.Alone)))
		})
	}
	if shot.HasHit() {
		a.note("the message %s: %s", a.fullName(id), shot.describeFirstHit())
	}
	return shot.Shot, func(ctx context.Context) error {
		if err == nil && shot.HasHit() {
			err = a.follow(ctx, shot, size == 1)
		} else {
			shot.end()
		}
		shot.Stop()
		a.endQuiet()
		a.hasGivenUp.Store(err != nil)
		return err
	}
}

// follow lets a shot run its course, and waits until the consumer has handled its message or left it behind.
func (a *aimer) follow(ctx context.Context, shot *aimedShot, isAlone bool) error {
	defer a.startFeed()()
	id := shot.target
	topic, _ := a.readWithoutAppending(waits.BestEffort) // Without it, the checks find a loss later.
	a.run(ctx, goal{budget: unlimited, holds: func() bool {
		if isAlone && shot.For < aim.OutlastService {
			a.beQuiet()
		}
		hasGivenUp := poll.Since(shot.Progress().LastHit) > a.patienceWith(shot) && a.isUnfinished(topic, id)
		return shot.IsSpent() || a.history.IsHandled(id) || hasGivenUp
	}})
	if shot.For >= aim.OutlastService && a.isUnfinished(topic, id) {
		a.commitsUnstored.Store(true)
	}
	shot.Stop()
	a.endQuiet()
	if err := a.awaitFate(ctx, id, time.Now()); err != nil {
		return err
	}
	if a.history.IsHandled(id) {
		shot.end()
		return nil
	}
	if topic != nil && a.findLost(topic) != 0 {
		return fmt.Errorf("the service has committed the message %s without storing it", a.fullName(id))
	}
	return nil
}

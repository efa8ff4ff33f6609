package service

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/fault"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/aim"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/stores"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// Timing has the durations that a case has given a fault.
type Timing struct {
	// For is how long each strike lasts at least, and Within how long a series waits for a request if it has no message to aim at.
	For, Within time.Duration
	// Traffic is [waits.Traffic], scaled.
	Traffic time.Duration
}

type timingKey struct{}

// WithTiming returns the context in which a fault is applied.
func WithTiming(ctx context.Context, t Timing) context.Context {
	return context.WithValue(ctx, timingKey{}, t)
}

func timingOf(ctx context.Context) Timing {
	t, _ := ctx.Value(timingKey{}).(Timing)
	return t
}

// Series is a one-shot fault that strikes the steps of a message at a store, each with a new message.
type Series struct {
	Store *aim.Point
	// Topics supply the messages. If none of their consumers uses the store, any requests are hit.
	Topics func() []Topic
	// Plan returns the plan for [Timing.For].
	Plan func(time.Duration) aim.Plan
	// NeedsErrors says that a reset connection is no substitute for an error of the store.
	NeedsErrors bool

	// Excuse is called after each strike, so that the exits which the series causes do not add up to a long back-off.
	Excuse func()
	// GiveUp is called if the series ends unfinished.
	GiveUp func(why string)
	// NotHit returns why no request was hit.
	NotHit func() error

	mu    sync.Mutex
	shots []*aim.Shot
}

// Steps returns the steps of the fault.
func (s *Series) Steps() fault.Steps {
	return fault.Steps{
		Apply: s.run,
		Proof: func(context.Context) error {
			if s.effect() == "" {
				return poll.Stop(s.NotHit())
			}
			return nil
		},
		Effect: s.effect,
	}
}

// striker is [Topic.Strike].
type striker func(context.Context, aim.Strike) (*aim.Shot, func(context.Context) error)

func (s *Series) run(ctx context.Context) error {
	s.mu.Lock()
	s.shots = nil
	s.mu.Unlock()
	hasMessages := false
	for _, t := range s.Topics() {
		steps, err := t.StepsAt(ctx, s.Store)
		if err == nil {
			err = s.strikeAll(ctx, steps, t.Strike)
		}
		if err != nil {
			return s.giveUp(ctx, err)
		}
		hasMessages = hasMessages || len(steps) > 0
	}
	if hasMessages {
		return nil
	}
	survey := aim.Watch([]*aim.Point{s.Store})
	if holdsWithin(ctx, timingOf(ctx).Within, survey.HasSeen) {
		poll.Sleep(ctx, timingOf(ctx).Traffic)
	}
	return s.giveUp(ctx, s.strikeAll(ctx, survey.End(), s.strikeTraffic))
}

// giveUp ends a series after an error, which may be nil. After a hit, that is no failure of the fault, because a service that has
// stalled or lost a message must reach the case's checks.
func (s *Series) giveUp(ctx context.Context, err error) error {
	if err == nil || ctx.Err() != nil || s.effect() == "" {
		return errors.Join(err, context.Cause(ctx))
	}
	s.GiveUp(fmt.Sprintf("the fault has not hit each request to %s, because %v", s.Store.Name, err))
	return nil
}

func (s *Series) strikeAll(ctx context.Context, steps []aim.Step, strike striker) error {
	if len(steps) == 0 {
		return nil
	}
	if s.NeedsErrors && !slices.ContainsFunc(steps, aim.Step.IsReadable) {
		return fmt.Errorf("the link cannot read the requests to %s, so it cannot make it return an error: connect without TLS to "+
			"PostgreSQL, MySQL, Redis, HTTP or gRPC, and without MySQL's compression, or use LoseRequests", s.Store.Name)
	}
	for _, next := range s.Plan(timingOf(ctx).For)(steps) {
		hasHit, err := s.strikeOnce(ctx, next, strike)
		if !hasHit && err == nil && next.Step.Form != "" && !next.Step.IsBlind && !next.Step.IsRead {
			// The service has stored this message with other requests, as it may for a larger batch.
			next.Step.Form = ""
			next.Step.Nth = 0
			_, err = s.strikeOnce(ctx, next, strike)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (s *Series) strikeOnce(ctx context.Context, next aim.Strike, strike striker) (hasHit bool, _ error) {
	defer s.Excuse()
	shot, follow := strike(ctx, next)
	s.mu.Lock()
	s.shots = append(s.shots, shot)
	s.mu.Unlock()
	err := follow(ctx)
	return shot.HasHit(), err
}

// strikeTraffic is a [striker] without a message.
func (s *Series) strikeTraffic(ctx context.Context, next aim.Strike) (*aim.Shot, func(context.Context) error) {
	shot := s.Store.Fire(next.Aim())
	holdsWithin(ctx, timingOf(ctx).Within, shot.HasHit)
	return shot, func(ctx context.Context) error {
		defer shot.End()
		if !shot.HasHit() {
			return fmt.Errorf("the service has sent no such request for %v: keep it at work, and shorten its pauses",
				timingOf(ctx).Within)
		}
		poll.Sleep(ctx, next.For+timingOf(ctx).Traffic)
		return context.Cause(ctx)
	}
}

// effect describes the hits so far, or returns "".
func (s *Series) effect() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	hits := 0
	var outcomes []string
	for _, shot := range s.shots {
		hits += shot.Progress().Hits
		for _, seen := range seq.Filter(shot.Sightings(), func(seen aim.Sighting) bool { return seen.IsHit }) {
			outcomes = append(outcomes, Outcome(shot, seen))
		}
	}
	return fault.EffectIf(hits > 0, fmt.Sprintf("had %s to %s %s",
		evidence.Plural(hits, "request"), s.Store.Name, strings.Join(seq.Distinct(outcomes), " or ")))
}

// Outcome says what a shot has done to a request that it has hit, such as "rejected with 503".
func Outcome(shot *aim.Shot, hit aim.Sighting) string {
	switch {
	case shot.Holds:
		return "held"
	case shot.Action == stores.LoseResponse:
		return "applied without a response"
	case shot.For == aim.UntilStopped:
		return "lost in a cut"
	case shot.Action == stores.LoseRequest:
		return "lost"
	case hit.Protocol == stores.Unknown:
		return "ended with an error"
	}
	return "rejected with " + hit.Protocol.Error(shot.Action)
}

// holdsWithin reports whether a condition holds before a limit has passed or ctx has ended.
func holdsWithin(ctx context.Context, limit time.Duration, holds func() bool) bool {
	for deadline := poll.In(limit); !holds(); {
		if deadline.HasPassed() || !poll.Sleep(ctx, waits.AtShot) {
			return false
		}
	}
	return true
}

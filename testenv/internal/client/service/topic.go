package service

import (
	"context"
	"slices"
	"time"
)

// Topic is a workload's topic, which a service may consume or produce to. Its methods may be called on any goroutine.
type Topic interface {
	// Starting is called before an instance runs, and Stopped at the moment at which a fault ends one.
	Starting(*Instance)
	Stopped(Stop)

	// Supplies reports whether the service of an instance may consume the topic, and can do so now.
	Supplies(*Instance) bool
	// Handlers returns the output that holds the instance's calls of Handled. There is none if the results are read elsewhere.
	Handlers(*Instance) []Output
	// Prime gives the consumer a message, and Burst gives it several. everywhere asks for some in each partition.
	Prime(ctx context.Context, everywhere bool) error
	Burst(ctx context.Context, everywhere bool) error
	// Progress returns how far the consumer has got with them.
	Progress(context.Context) (Progress, error)
	// CommitsWithin returns how long the consumer has to be held so that it commits, or zero if [UsualHold] is as good.
	CommitsWithin() time.Duration
	// CheckKill returns an error if the run cannot see what the kill of a function would lose.
	CheckKill(*Instance) error

	// AwaitsResponses reports whether a producer under test learns from the broker that its messages are stored.
	AwaitsResponses() bool
	// HasResumed reports whether an instance has sent a message, after its predecessor had left none unsent.
	HasResumed(*Instance) bool
}

// Progress is how far a consumer has got with the messages of [Topic.Prime] and [Topic.Burst].
type Progress struct {
	// Handled grows with each message that is handled.
	Handled int64
	// IsInBurst says that the messages before the burst are handled, and HasBegunBurst that one of the burst is.
	IsInBurst, HasBegunBurst bool
	// IsDrained says that all of them are handled.
	IsDrained bool
	// IsCurrent says that the results were read just now, so that no report can lag behind them.
	IsCurrent bool
	// IsBlind says that the topic cannot tell when a message is handled.
	IsBlind bool
}

// Add registers a topic.
func (s *Set) Add(t Topic) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.topics = append(s.topics, t)
}

// Topics returns the topics in the order in which they were added.
func (s *Set) Topics() []Topic {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clip(s.topics)
}

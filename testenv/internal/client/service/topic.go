package service

import (
	"context"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/aim"
)

// Topic is a workload's topic, which a service may consume or produce to. Its methods may be called on any goroutine.
type Topic interface {
	// Starting is called before an instance runs, and Stopped at the moment at which a fault ends one.
	Starting(*Instance)
	Stopped(Stop)

	// Supplies reports whether the service of an instance may consume the topic, and can do so now.
	Supplies(*Instance) bool
	// Handlers returns the output that holds the instance's calls of Handled. There is none if the results are read elsewhere.
	Handlers(*Instance) []*aim.Point
	// HoldWork gives the consumer messages, and reports whether one of them has been held for [Hold.For], and still is.
	HoldWork(context.Context, *Hold) (bool, error)
	// CommitsWithin returns the longest time between two commits, after it has waited to see one such interval. It returns zero
	// if the consumer does not commit within [waits.RarestCommit].
	CommitsWithin(context.Context) time.Duration
	// StepsAt returns the requests with which the consumer stores a message at a point. There are none if it cannot get one now.
	StepsAt(context.Context, *aim.Point) ([]aim.Step, error)
	// Strike gives the consumer a new message, and returns once the strike has hit or missed it. Calling follow lets the shot run
	// its course, and waits for the consumer to continue. It returns an error if further strikes are pointless.
	Strike(context.Context, aim.Strike) (_ *aim.Shot, follow func(context.Context) error)
	// CheckKill returns an error if the run cannot see what the kill of a function would lose.
	CheckKill(*Instance) error

	// AwaitsResponses reports whether a producer under test learns from the broker that its messages are stored.
	AwaitsResponses() bool
	// HasResumed reports whether an instance has sent a message, after its predecessor had left none unsent.
	HasResumed(*Instance) bool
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

package pulsartest

import (
	"context"
	"testing"

	"github.com/brokerfault/brokerfault/testenv/episode"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/clientcall"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/conformance"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/explore"
)

// Explore runs episodes, which are random sequences of calls, settings and faults, for 10 s, or
// BROKERFAULT_EXPLORE_BUDGET. For each cause of failure, it shrinks a failing episode to a short schedule and replays
// that as a subtest. The name of the test function should end in "Explore".
//
// Episodes use [Client.API], and fall back on Produce and Consume where it has no constructor. Their topics have two
// partitions and deduplication. See docs/reference/episodes.md.
//
// If schedules are given, Explore replays only those, unless BROKERFAULT_EXPLORE_BUDGET or BROKERFAULT_TRIALS is set.
func Explore(t *testing.T, c Client, schedules ...string) {
	t.Helper()
	c.explorer().Explore(t, schedules)
}

// Replay is a regression test for a failure that [Explore] has found. It runs the printed schedule up to 240 times.
func Replay(t testing.TB, c Client, schedule string) {
	t.Helper()
	c.explorer().Replay(t, schedule)
}

func (c Client) explorer() explore.Suite {
	api, subject := explore.Complete(c.API, c.basicAPI(nil))
	c.API = api
	subject.Ledgers = true
	return explore.Suite{
		Broker:   "pulsar",
		Client:   c.subject(),
		Subject:  subject,
		KnownBad: api.KnownBad,
		Requests: episodeRequests(),
		Start:    c.startEpisodes,
	}
}

// basicAPI adapts Produce and Consume to an [episode.API]. tuning may be nil.
func (c Client) basicAPI(tuning *conformance.Tuning) (api episode.API[Cluster]) {
	if c.Produce != nil {
		api.Producer = func(at Cluster, s episode.Setup) (episode.Producer, error) {
			toClose := new(closers)
			at.CloseAtEnd = toClose.add
			at.tuning = tuning
			send, stop, err := c.Produce(at, s.Topic)
			if err == nil && send == nil {
				err = clientcall.ErrNoSend
			}
			toClose.add("the producer", stop)
			if err != nil {
				toClose.closeAll()
			}
			return episode.Producer{
				Send:       func(ctx context.Context, value string) error { return send(ctx, value) },
				Close:      toClose.closeAll,
				Concurrent: c.Strict,
				Once:       !c.Repeats,
			}, err
		}
	}
	if (c.Consume != nil || c.TryConsume != nil) && c.Subscription == "" {
		api.Consumer = func(at Cluster, s episode.Setup, app episode.Application) (episode.Consumer, error) {
			toClose := new(closers)
			at.CloseAtEnd = toClose.add
			at.Shared = c.Shared
			at.tuning = tuning
			consumer := episode.Consumer{
				Close:      toClose.closeAll,
				Redelivers: c.TryConsume != nil && !c.DeadLetters,
				Ordered:    !c.AnyOrder && !c.Shared && c.Key == nil,
				Exclusive:  !c.Shared,
			}
			consumer.Run = func(ctx context.Context) error {
				if c.TryConsume != nil {
					return c.TryConsume(ctx, at, s.Topic, s.Group, app.Handle)
				}
				// Handle returns an error only if Redelivers is set, which requires TryConsume. Here its error is always nil.
				return c.Consume(ctx, at, s.Topic, s.Group, func(value string) { _ = app.Handle(value) })
			}
			return consumer, nil
		}
	}
	return api
}

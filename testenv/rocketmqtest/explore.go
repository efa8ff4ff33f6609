package rocketmqtest

import (
	"context"
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/testenv/episode"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/clientcall"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/explore"
)

// episodePatience allows for timers that no client lets its user change: queues are assigned every 20 s, and routes
// refreshed every 30 s.
const episodePatience = 75 * time.Second

// Explore runs episodes, which are random sequences of calls, settings and faults, for 10 s, or
// BROKERFAULT_EXPLORE_BUDGET. For each cause of failure, it shrinks a failing episode to a short schedule and replays
// that as a subtest. The name of the test function should end in "Explore".
//
// Episodes use [Client.API], and fall back on Produce and Consume where it has no constructor. A Transactor gets a
// topic of the type TRANSACTION, and one value at a time. A client with Remoting needs [Client.Instances]. See
// docs/reference/episodes.md.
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
	api, subject := explore.Complete(c.API, c.basicAPI())
	c.API = api
	subject.Patience = episodePatience
	// The broker never frees the space of large records. A transaction has one message.
	subject.SmallRecords = true
	subject.SingleTransactions = true
	requests := grpcTable().Episodes(addMethodFaults)
	if c.Remoting {
		requests = remotingTable().Episodes(addFrameFaults)
	}
	return explore.Suite{
		Broker:   "rocketmq",
		Client:   c.subject(),
		Subject:  subject,
		KnownBad: api.KnownBad,
		Requests: requests,
		Start:    c.startEpisodes,
	}
}

// basicAPI adapts Produce and Consume to an [episode.API].
func (c Client) basicAPI() (api episode.API[Cluster]) {
	if c.Produce != nil {
		api.Producer = func(at Cluster, s episode.Setup) (episode.Producer, error) {
			send, stop, err := c.Produce(at, s.Topic)
			if err == nil && send == nil {
				err = clientcall.ErrNoSend
			}
			return episode.Producer{
				Send:       func(ctx context.Context, value string) error { return send(ctx, value) },
				Close:      stop,
				Concurrent: c.Strict,
			}, err
		}
	}
	// An ordered group of the remoting protocol waits for a minute whenever an unlock is lost.
	if c.Consume != nil && (!c.Ordered || !c.Remoting) {
		api.Consumer = func(at Cluster, s episode.Setup, app episode.Application) (episode.Consumer, error) {
			run := func(ctx context.Context) error { return c.Consume(ctx, at, s.Topic, s.Group, app.Handle) }
			return episode.Consumer{Run: run, Redelivers: true, Ordered: c.Ordered, Exclusive: c.oneMember()}, nil
		}
	}
	return api
}

package kafkatest

import (
	"context"
	"errors"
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
// Episodes use [Client.API], and fall back on Produce, Transact and Consume where it has no constructor. They need
// Kafka 1.0, and a client without a fixed topic or group. See docs/reference/episodes.md.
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
	return explore.Suite{
		Broker:   "kafka",
		Client:   c.subject(),
		Subject:  subject,
		KnownBad: api.KnownBad,
		Requests: episodeRequests(),
		Start:    c.startEpisodes,
	}
}

// basicAPI adapts Produce, Transact and Consume to an [episode.API]. tuning may be nil.
func (c Client) basicAPI(tuning *conformance.Tuning) (api episode.API[Cluster]) {
	promises := episode.Promises{Releases: true}
	offer := func(at Cluster, s episode.Setup) Cluster {
		at.tuning = tuning
		at.topic = &offeredTopic{name: s.Topic}
		return at
	}
	if c.Produce != nil {
		api.Producer = func(at Cluster, s episode.Setup) (episode.Producer, error) {
			send, stop, err := c.Produce(offer(at, s))
			if err == nil && send == nil {
				err = clientcall.ErrNoSend
			}
			return episode.Producer{
				Send: func(ctx context.Context, value string) error { return send(ctx, s.Topic, value) }, Close: stop,
				Concurrent: true, Once: !c.Repeats, Promises: promises,
			}, err
		}
	}
	if c.Transact != nil {
		api.Transactor = func(at Cluster, s episode.Setup) (episode.Producer, error) {
			return Transactor(s, func() (Transactions, error) { return c.Transact(offer(at, s), s.Group) })
		}
	}
	if c.Consume != nil || c.TryConsume != nil {
		api.Consumer = func(at Cluster, s episode.Setup, app episode.Application) (episode.Consumer, error) {
			at = offer(at, s)
			consumer := episode.Consumer{
				Redelivers: c.TryConsume != nil && !c.DeadLetters,
				Ordered:    !c.AnyOrder && c.Key == nil,
				Promises:   promises,
			}
			consumer.Run = func(ctx context.Context) error {
				if c.TryConsume != nil {
					return c.TryConsume(ctx, at, s.Group, s.Topic, app.Handle)
				}
				// Handle fails only with Redelivers.
				return c.Consume(ctx, at, s.Group, s.Topic, func(value string) { _ = app.Handle(value) })
			}
			return consumer, nil
		}
	}
	return api
}

// Transactor returns a producer for [episode.API.Transactor]. The producer aborts a transaction after an error. If the
// abort fails too, it replaces the client with a new one from open.
func Transactor(s episode.Setup, open func() (Transactions, error)) (episode.Producer, error) {
	t, err := open()
	usable := err == nil
	discard := func() {
		if usable && t.Close != nil {
			t.Close()
		}
		usable = false
	}
	return episode.Producer{Once: true, Ordered: true, Close: discard,
		Transact: func(ctx context.Context, values []string, commit bool) (err error) {
			if !usable {
				if t, err = open(); err != nil {
					return err
				}
				usable = true
			}
			if err = t.Begin(); err != nil {
				discard()
				return err
			}
			err = t.Send(ctx, s.Topic, values...)
			if commit && err == nil {
				if err = t.End(ctx, true); err == nil {
					return nil
				}
			}
			if abortErr := t.End(context.WithoutCancel(ctx), false); abortErr != nil {
				discard()
				return errors.Join(err, abortErr)
			}
			return err
		}}, err
}

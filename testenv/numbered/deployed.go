package numbered

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/service"
	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/aim"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/backend"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/deployed"
)

// backlogFactor is how many times its limit a wait may last while the service makes progress.
const backlogFactor = 10

func init() { deployed.Open = openDeployed }

// deployedTopic implements [deployed.Topic].
type deployedTopic struct {
	*Topic
	input deployed.Spec
	stop  atomic.Int32
	// due is the read of the latest AwaitAll, and overdue has the messages that were missing at the end of that wait.
	due     *check.Topic
	overdue check.Result
}

func openDeployed(env *testenv.Env, broker *testenv.Broker, input deployed.Spec) deployed.Topic {
	t := newTopic(env, broker, Spec{
		Name: input.Name, Encode: input.Form.Encode, Decode: input.Form.Decode,
		ExactlyOnce: input.ExactlyOnce, Repeats: !input.ExactlyOnce, Ordered: input.Ordered, AnyOrder: !input.Ordered,
	})
	t.form.Decode = t.decode
	const noMessage = "0"
	t.begin(nil, input.Store(""), input.Partitions, noMessage)
	t.report.RecordName = input.NameOf
	t.wireNumber = input.NameOf
	t.pace.minInterval = waits.DeployedFeed
	t.consumerIsDue = true // No rewind is checked, so a fault need not wait for a reading of the commits.
	t.isBlind = input.Omits || !backend.IsOnBroker(t.backend)
	d := &deployedTopic{Topic: t, input: input}
	t.owners.Services.Add(deployedStops{t.deployments, d})
	t.owners.Judge.BeforeEachFault(func(next lifecycle.Fault) func() { return func() { t.noteStateBefore(next) } })
	return d
}

func (d *deployedTopic) History() *history.History { return d.history }

func (d *deployedTopic) PartitionOf(id history.ID) int {
	at, _ := d.pace.placeOf(id)
	return at.partition
}

// Watch changes the topic's base, because only the service's requests show its group. The feed is paused meanwhile.
func (d *deployedTopic) Watch(group string) {
	d.report.T.Helper()
	if backend.IsOnBroker(d.backend) && group != "" {
		defer d.pauseFeed(waits.BestEffort)()
		d.Group = group
		d.groupName = group
		d.open(nil, d.input.Store(group), d.input.Partitions)
		d.owners.Record.NoteTopic(d.name, group)
		d.owners.Programs.AtExit(d.evictDead)
		d.used.Store(true)
	}
	d.spec.OwnOffsets = d.groupName == ""
	d.watchGroup()
}

func (d *deployedTopic) Pause(limit time.Duration) { d.pauseFeed(limit) }

func (d *deployedTopic) Resume() { d.isFeedPaused.Store(false) }

func (d *deployedTopic) Supply(n int) {
	if n == 0 {
		n, _ = d.pace.burstSize()
	}
	d.feeders.Add(1)
	d.env.Go(func(ctx context.Context) {
		defer d.feeders.Add(-1)
		_ = d.appendBurst(ctx, n) // The checks rely on what is stored.
	})
}

func (d *deployedTopic) Fit(n int, took time.Duration) {
	d.pace.limitSpeed(n*d.traits.Partitions, took)
}

func (d *deployedTopic) SetStop(s deployed.Stop) { d.stop.Store(int32(s)) }

func (d *deployedTopic) ReadResults(from deployed.Results) {
	d.report.T.Helper()
	d.Topic.ReadResults(Results{func(*Topic) (source, error) {
		return source{name: "the output", list: from.List, follow: from.Follow, limit: from.Limit, minPause: waits.AtOutput}, nil
	}})
}

func (d *deployedTopic) MarkHandled() {
	for id := range d.history.Query((*history.State).All).IDs() {
		if !d.history.IsHandled(id) {
			d.results.recordHandled(0, d.numberOf(id))
		}
	}
}

func (d *deployedTopic) CountReached(after history.ID) int {
	reached := map[int]bool{}
	for e := range d.history.EventsOf(history.Handled) {
		if e.First > after {
			reached[d.PartitionOf(e.First)] = true
		}
	}
	return len(reached)
}

func (d *deployedTopic) WatchCommits() time.Duration { return d.watchCommits(d.env.Context()) }

func (d *deployedTopic) AwaitNew(limit time.Duration) error {
	d.report.T.Helper()
	latest := history.ID(d.history.Len())
	countLacking := func() int { return d.traits.Partitions - d.CountReached(latest) }
	d.Supply(1)
	waited := d.awaitBacklog(latest, limit, func() bool { return countLacking() == 0 })
	if n := countLacking(); n > 0 {
		return fmt.Errorf("after %v, %d of %d keys have no new message in the output", waited, n, d.traits.Partitions)
	}
	return nil
}

func (d *deployedTopic) AwaitAll(limit time.Duration) {
	d.report.T.Helper()
	d.due = d.appendAndRead(d.reference.Read)
	if d.due == nil {
		return
	}
	d.release(check.ReferenceWorks, byInput, idsOf(d.due.Query(check.LostByBroker)))
	d.awaitBacklog(history.ID(d.history.Len()), limit, func() bool { return d.due.Holds(check.ConsumerComplete) })
	d.overdue = d.due.Evaluate(check.ConsumerComplete)
}

// awaitBacklog waits until a condition holds, or until no message up to latest has got a result for the limit.
func (d *deployedTopic) awaitBacklog(latest history.ID, limit time.Duration, holds func() bool) (waited time.Duration) {
	d.report.T.Helper()
	limit = d.scaled(limit)
	began := time.Now()
	d.await(goal{
		budget: limit, remaining: func() int { return -d.countResults(latest) },
		holds: func() bool { return holds() || poll.Since(began) >= backlogFactor*limit },
	})
	waited = poll.Since(began).Round(time.Second)
	if !holds() {
		d.results.requireResults()
	}
	return waited
}

func (d *deployedTopic) countResults(latest history.ID) (n int) {
	for e := range d.history.EventsOf(history.Handled) {
		if e.First <= latest {
			n++
		}
	}
	return n
}

func (d *deployedTopic) Missing() []history.ID {
	if d.due == nil {
		return nil
	}
	return slices.Compact(slices.Sorted(slices.Values(idsOf(d.due.Evaluate(check.ConsumerComplete).Violations))))
}

func (d *deployedTopic) Require(explain func(lost []history.ID, err error) error) {
	d.report.T.Helper()
	if d.due == nil {
		return
	}
	d.results.requireResults()
	d.countReleased()
	c := check.ConsumerComplete.Saying("every accepted message is in the output")
	c.Heading = "missing"
	result := d.due.Evaluate(c)
	late := d.overdue
	late.Violations = d.history.Query(func(s *history.State) []check.Violation {
		return seq.Filter(late.Violations, func(m check.Violation) bool { return len(s.Record(m.ID).Deliveries) > 0 })
	})
	switch {
	case len(result.Violations) > 0:
		c.Symptom = evidence.Loss
		err := d.describeLoss(&result)
		d.report.ConcludeWithResult(c, &result, explain(idsOf(result.Violations), err))
	case len(late.Violations) > 0:
		c.Symptom = evidence.Stall
		d.report.ConcludeWithResult(c, &late, fmt.Errorf("they arrived only after a restart: %w", d.report.Describe(late)))
	default:
		d.report.ConcludeWithResult(c, &result, nil)
	}
	if d.spec.ExactlyOnce {
		d.judgeWith(d.due, handledOnce(), d.signsOfRepeat)
	}
	if d.spec.Ordered {
		d.judgeOrder(d.due, check.ConsumerOrder, "if the service promises no order, leave out -ordered")
	}
}

// deployedStops is the [service.Topic] of a [deployedTopic].
type deployedStops struct {
	*deployments
	of *deployedTopic
}

func (s deployedStops) is(stop deployed.Stop) bool { return s.of.stop.Load() == int32(stop) }

func (s deployedStops) Supplies(*service.Instance) bool { return s.is(deployed.AtWork) }

func (deployedStops) Handlers(*service.Instance) []*aim.Point { return nil }

func (s deployedStops) Stopped(stop service.Stop) {
	stop.IsHeld = !s.is(deployed.ToFlush) // A process does nothing after its end.
	s.deployments.Stopped(stop)
}

package conformance

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/conformance/workload"
)

// maxLateCalls is how many handler calls may follow the return of Consume: each worker of a pool may have taken one
// record.
const maxLateCalls = 2 * workload.MaxCallers

// verify ends every claim: it heals the faults, shuts the clients down and runs all checks.
func verify(r *Run) {
	Heal(r)
	observed := r.furtherProfiles()
	Resume(r)
	r.Await(check.ProducerStopsFailing, r.producer.StopsFailing())
	r.Allow(check.UsualLimit, observed) // a quick recovery must not end the claim before a loop is seen
	r.Do(awaitBusyLoops, stopProducer)
	topic := r.readTopic()
	if topic == nil {
		return
	}
	r.env.RecordCount("acknowledged", topic.Query(func(v *check.View) int { return len(v.WhereSent(v.IsDue)) }))
	r.judgeStage(topic, check.Stored)
	if r.group.Exists() {
		r.verifyConsumer(topic)
	}
	r.Verify(check.ProducerNoTimeouts, func(context.Context) error { return r.producers.TimedOut.Load() })
	r.judgeSamples(check.GoroutinesNoBusyLoop)
	verifyReleased(r)
}

func (r *Run) verifyConsumer(topic *check.Topic) {
	settled := r.awaitConsumer(topic)
	r.judgeStage(topic, check.Consumed)
	if settled {
		r.awaitSingleDeliveries()
	}
	r.Verify(check.ConsumerKeepsRunning, func(context.Context) error { return r.group.GaveUp.Load() })
	LeaveAll(r)
	r.Verify(check.ConsumerStopsHandling, func(context.Context) error {
		if n := r.group.LateCalls.Load(); n > maxLateCalls && !r.client.Drains {
			return fmt.Errorf("the handler was called %d more times, so it overlaps with the next consumer", n)
		}
		return nil
	})
}

// awaitConsumer waits until the stored records are handled and committed, and reports whether they are.
func (r *Run) awaitConsumer(topic *check.Topic) bool {
	defer r.group.Commits.WatchClosely()()
	settled := r.awaitRule(topic, check.ConsumerComplete, r.noteDiscarded)
	r.noteDiscarded(r.env.Context()) // a record that was handled may have been given up too
	offsets, err := r.committed(r.env.Context())
	commitsAreHidden := offsets == nil && err == nil
	if commitsAreHidden {
		for _, c := range []check.Check{check.ConsumerCommitsAll, check.ConsumerNoEarlyCommit} {
			hooks.Of(r.env).Judge.LeftOut(c.ID, "the claim cannot observe the group's commits")
		}
	} else if settled {
		settled = r.awaitRule(topic, check.ConsumerCommitsAll, r.trickle())
	}
	return settled
}

func (r *Run) noteDiscarded(ctx context.Context) {
	d, ok := r.driver.(Discarder)
	if !ok {
		return
	}
	values, err := d.Discarded(ctx)
	if err != nil { // The witness reports a broker that does not respond.
		r.env.Note("the reference client could not read the records that the broker has given up: %v", err)
	}
	for _, value := range values {
		id := r.history.Stored(0, value).ID
		if id != 0 && !r.history.Query(func(s *history.State) bool { return s.Record(id).Discarded }) {
			r.env.Note("the broker has given up record %v, although no handler has rejected it", id)
			r.history.Append(history.Event{Kind: history.Discarded, Span: history.One(id)})
			const why = "the broker has given them up, although no handler has rejected them"
			hooks.Of(r.env).Judge.Excused(check.ConsumerComplete.ID, 1, why)
		}
	}
}

// trickle returns a function that appends a few records now and then. A commit may be lost or overwritten in a
// rebalance, and a client need not repeat it until it has handled another record.
func (r *Run) trickle() func(context.Context) {
	since := time.Now()
	return func(ctx context.Context) {
		if poll.Since(since) > 10*time.Second {
			since = time.Now()
			_ = r.Append(ctx, 1) // the witness reports a broker that rejects them
		}
	}
}

// awaitSingleDeliveries waits until one round of new records is delivered without a duplicate. A late rebalance spoils one
// round; a consumer that runs twice spoils all.
func (r *Run) awaitSingleDeliveries() {
	r.t.Helper()
	ruling := r.reporter().Ruling(nil, check.ConsumerDeliversOnce)
	w := &wait{run: r, check: check.ConsumerDeliversOnce, ruling: ruling, goal: Succeeds(func(ctx context.Context) error {
		topic, err := r.deliverRound(ctx)
		if err != nil {
			return err
		}
		_, err = ruling.Apply(topic)
		return testenv.WithSymptom(testenv.Duplicates, err)
	})}
	w.begin()
	w.finish()
}

// deliverRound begins a steady period, and reads the topic. It returns once the records that the read has appended are handled.
func (r *Run) deliverRound(ctx context.Context) (*check.Topic, error) {
	ctx, cancel := poll.WithTimeout(ctx, r.Scaled(check.ConsumerLimit))
	defer cancel()
	r.history.Append(history.Event{Kind: history.Steady, AsOf: r.history.Now()})
	earlier := r.history.Len()
	topic, err := r.topic.Read(ctx)
	if err != nil {
		return nil, err
	}
	round := slices.Collect(history.Span{First: history.ID(earlier + 1), N: r.history.Len() - earlier}.IDs())
	for slices.ContainsFunc(round, func(id history.ID) bool { return !r.history.IsHandled(id) }) {
		poll.Sleep(ctx, workload.PollInterval)
		if ctx.Err() != nil {
			return nil, check.Listing("not all handled", round)
		}
	}
	poll.Sleep(ctx, 500*time.Millisecond) // time for a second delivery
	return topic, nil
}

// ReadsOnce is the last step of a claim whose consumer is a reader: see [Promises.Reader]. It replaces the checks
// of a group.
func ReadsOnce(r *Run) {
	topic := r.readTopic()
	if topic == nil {
		return
	}
	r.Do(ResumeWithin(Consuming(check.UsualLimit)))
	complete := check.ConsumerComplete.Saying("the reader skips no record")
	complete.Symptom = evidence.Loss
	complete.Heading = ""
	r.judge(topic, complete)
	r.judge(topic, check.ConsumerNoReplay.Saying("the reader gets no record twice"))
	r.judge(topic, check.ConsumerOrder.Saying("the reader gets the records in order"))
	LeaveAll(r)
	r.group.Retire()
}

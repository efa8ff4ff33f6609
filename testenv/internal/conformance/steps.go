package conformance

import (
	"context"
	"errors"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
)

type (
	// Run is one test of a claim.
	Run = run
	// Step is a part of a claim. It runs on the test's goroutine.
	Step = func(*Run)
)

// The steps without parameters. A claim must end with a running producer and, if the client has a
// consumer, with a member. It need not heal its last faults.
var (
	// Rush has all callers send without a pause over a slow network, until Heal.
	Rush = (*run).rush
	// HangHandler makes the handler hang on one record.
	HangHandler = (*run).hangHandler
	// Backlog has the reference client append records to every partition.
	Backlog = (*run).backlog
	// AddPartitions adds two partitions.
	AddPartitions = (*run).addPartitions
	// Discover checks that the group reads new partitions.
	Discover = (*run).discover
	// Rebalance adds a member, and returns when the coordinator knows it.
	Rebalance = (*run).rebalance
	// Heal ends all active faults.
	Heal = (*run).heal
	// Resume checks that all callers and partitions make progress.
	Resume = (*run).resume
)

// Start returns the step that creates the topic, waits until a producer and a group of this size
// work, and sizes the bursts.
func Start(members int) Step { return start(members) }

// Last returns the step that lets the latest fault last, and checks that the client backs off meanwhile.
func Last(d time.Duration) Step { return last(d) }

// Repeat returns a step that runs steps n times.
func Repeat(n int, steps ...Step) Step { return repeat(n, steps...) }

// With returns a step that needs the suite's driver.
func With[D Driver](step func(D, *Run)) Step {
	return func(r *Run) { step(r.driver.(D), r) }
}

// Inject returns the step that injects a fault of the suite.
func Inject[D Driver](fault func(D) testenv.Fault) Step {
	return func(r *Run) { r.inject(fault(r.driver.(D))) }
}

// RestartUnder returns the step that closes the clients, and starts their successors under a fault.
func RestartUnder[D Driver](fault func(D) testenv.Fault) Step {
	return func(r *Run) {
		r.Do((*run).stopProducer, (*run).leaveAll)
		if c, ok := r.driver.(Coordinator); ok {
			r.prepare("the reference client empties the group", c.Evict)
		}
		r.inject(fault(r.driver.(D)).Then(func(context.Context) error {
			r.Do((*run).startProducer, (*run).join)
			return nil
		}))
	}
}

// CloseUnder returns the step that closes the busy clients under a fault, heals it and starts their successors.
func CloseUnder(fault Step) Step {
	return repeat(1, (*run).rush, fault, last(time.Second), (*run).cancelMembers, (*run).interruptProducer, (*run).leaveAll, Heal, (*run).replaceProducer, (*run).rejoin)
}

// SendAloneAfter returns the step that waits until the idle callers have no call pending, injects a fault, and
// checks that one call of several records returns. It does nothing once the producer has hung.
func SendAloneAfter(fault Step) Step {
	return func(r *Run) {
		if r.producer.callers[0].burst.Load() == 0 &&
			r.await(r.require("producer/resumes"), "every caller's records are acknowledged", producerPatience, r.producer.acknowledges(1)) {
			fault(r)
			r.await(r.require("producer/returns"), "every call of Send returns", producerPatience, r.producer.sendBurst(callers))
		}
	}
}

// WithoutProducer returns the step that closes the producer, runs a step and starts a new producer.
func WithoutProducer(step Step) Step {
	return repeat(1, (*run).stopProducer, step, (*run).startProducer)
}

// AddPartitionsUnder returns the step that adds partitions while a fault is active.
func AddPartitionsUnder[D Driver](fault func(D) testenv.Fault) Step {
	return func(r *Run) { r.inject(fault(r.driver.(D)).Then(r.grow)) }
}

// Idle stops the callers, except for the calls that checks wait for.
func Idle(r *Run) { r.idling.Store(true) }

// HangAllHandlers is the fault that every call of the handler blocks.
func HangAllHandlers(r *Run) { r.setTrap("the handler hangs", &trap{hangs: true, all: true}) }

// FailHandlerAfter returns the step in which the handler hangs on one record during other steps, and then fails.
func FailHandlerAfter(steps ...Step) Step {
	return func(r *Run) {
		r.setTrap("the handler hangs on one record, and then fails", &trap{hangs: true, fails: 1})
		r.Do(steps...)
		r.releaseHandler()
	}
}

// CancelDuringOutage checks with a new producer that Send and stop return while no broker can be reached.
func CancelDuringOutage(r *Run) { r.Do((*run).cancelDuringOutage, Heal, (*run).replaceProducer) }

// GiveUpAfter returns the step that cancels each call after this time, until [Heal].
func GiveUpAfter(d time.Duration) Step {
	return func(r *Run) {
		r.callLimit.Store(int64(d + min(r.pulse.usualCall(), d)))
		r.allow(patience, r.producer.acknowledges(1)) // until no call without a limit is pending
	}
}

// ProducerResumes returns the step that waits for new acknowledgements of every caller
// ("producer/resumes"). It fails after this long without progress.
func ProducerResumes(patience time.Duration) Step {
	return func(r *Run) { r.producerResumes(patience) }
}

// ConsumerResumes returns the step that waits until a new record of every partition is handled
// ("consumer/resumes"). Unlike [Resume], it also fails if Consume has returned.
func ConsumerResumes(patience time.Duration) Step {
	return func(r *Run) {
		if len(r.members) == 0 {
			return
		}
		consumes := r.consumes()
		r.recovers(r.require("consumer/resumes"), "the same consumer reads every partition", patience, func(ctx context.Context) (int, error) {
			if err := r.take(&r.gaveUp); err != nil {
				return 0, testenv.Permanent(testenv.WithSymptom(testenv.Stall, err))
			}
			return consumes(ctx)
		})
	}
}

// CommitsResume returns the step that waits until the committed offset of every partition has
// advanced ("consumer/commits"). The driver must be a [Committer].
func CommitsResume(patience time.Duration) Step {
	return func(r *Run) {
		if len(r.members) == 0 {
			return
		}
		r.recovers(r.require("consumer/commits"), "the group commits every partition", patience, r.commitsAdvance())
	}
}

// Inject injects a fault, which the next [Heal] ends.
func (r *run) Inject(f testenv.Fault) { r.inject(f) }

// InjectPermanently injects a fault that stays through the final checks.
func (r *run) InjectPermanently(f testenv.Fault) {
	r.recovered = nil
	r.env.Inject(f.Lasting())
}

// Do runs steps.
func (r *run) Do(steps ...Step) { repeat(1, steps...)(r) }

// Within is a check of the suite that waits for a probe. id and needs are those of [testenv.Env.Named].
func (r *run) Within(id, claim string, limit time.Duration, probe testenv.Probe, needs ...string) bool {
	r.t.Helper()
	return r.await(r.require(id, needs...), claim, limit, goalOf(probe))
}

// Expect is Within for a check that is a warning unless the client is strict.
func (r *run) Expect(id, claim string, limit time.Duration, probe testenv.Probe, needs ...string) bool {
	r.t.Helper()
	return r.await(r.expect(id, needs...), claim, limit, goalOf(probe))
}

// Allow gives the client some time for something that it is not held to.
func (r *run) Allow(limit time.Duration, done func() bool) {
	r.allow(limit, func(context.Context) (int, error) {
		if !done() {
			return 1, errors.New("not yet")
		}
		return 0, nil
	})
}

// Holds is a check of the suite that must succeed for a duration.
func (r *run) Holds(id, claim string, d time.Duration, probe testenv.Probe, needs ...string) bool {
	r.t.Helper()
	return r.require(id, needs...).Holds(claim, d, probe)
}

// Check is a check of the suite that probes once.
func (r *run) Check(id, claim string, probe testenv.Probe, needs ...string) bool {
	r.t.Helper()
	return r.require(id, needs...).Check(claim, probe)
}

func goalOf(probe testenv.Probe) goal {
	return func(ctx context.Context) (int, error) { return 1, probe(ctx) }
}

// Append has the reference client append n records to each partition. The consumer must get them.
func (r *run) Append(ctx context.Context, n int) error {
	_, err := r.appendToAll(ctx, n)
	return err
}

// HandleElsewhere plays a second consumer that has just been assigned a partition. It appends records,
// handles the whole partition and calls commit. The client must never get the new records.
func (r *run) HandleElsewhere(ctx context.Context, partition int, commit func(offset int64) error) error {
	values := r.history.issue(reference, 3)
	if err := r.driver.Append(ctx, partition, values); err != nil {
		return err
	}
	records, err := r.driver.Read(ctx, partition, values[len(values)-1])
	if err != nil {
		return err
	}
	for _, record := range records {
		r.history.finish(record.Value)
	}
	if err := commit(records[len(records)-1].Offset + 1); err != nil {
		return err
	}
	r.history.mu.Lock()
	defer r.history.mu.Unlock()
	for _, value := range values {
		e := r.history.find(value)
		e.elsewhere = len(e.deliveries) == 0
	}
	return nil
}

// ResetWitness registers the engine's witness, after a step that had its own.
func (r *run) ResetWitness() {
	r.env.WitnessUnderFault("the reference client writes and reads every partition", r.witness)
}

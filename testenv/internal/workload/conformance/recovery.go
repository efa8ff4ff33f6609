package conformance

import (
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/judge"
)

// Resume checks that all callers and all partitions make progress.
func Resume(r *Run) {
	producerResumes(r)
	if r.hasMembers() {
		r.recover(&wait{run: r, check: check.ConsumerResumes, goal: r.group.Consumes()})
	}
}

func producerResumes(r *Run) {
	r.recover(&wait{run: r, check: check.ProducerResumes, goal: r.producer.Acknowledges(2)})
}

// Recovery builds the wait for a producer or consumer to resume within a claim's time limit. It returns nil if the run
// has no such producer or consumer.
type Recovery func(*Run) *wait

// Sending returns a Recovery that waits until every caller gets new acknowledgements ("producer/resumes").
func Sending(limit time.Duration) Recovery {
	return func(r *Run) *wait {
		return &wait{run: r, check: check.ProducerResumes.Within(limit), goal: r.producer.Acknowledges(2), stated: true}
	}
}

// Consuming returns a Recovery that waits until a new record of every partition is handled ("consumer/resumes").
// Unlike [Resume], it also fails if Consume has returned.
func Consuming(limit time.Duration) Recovery {
	return func(r *Run) *wait {
		if !r.hasMembers() {
			return nil
		}
		return &wait{
			run:    r,
			check:  check.ConsumerResumes.Saying("the same consumer reads every partition").Within(limit),
			goal:   r.group.Consumes(),
			stated: true,
			broken: func() error { return testenv.WithSymptom(testenv.Stall, r.group.GaveUp.Take()) },
		}
	}
}

// Committing returns a Recovery that waits until the committed offset of every partition advances ("consumer/commits-advance").
func Committing(limit time.Duration) Recovery {
	return func(r *Run) *wait {
		if !r.hasMembers() {
			return nil
		}
		return &wait{run: r, check: check.ConsumerCommitsAdvance.Within(limit), goal: r.CommitsAdvance(), stated: true}
	}
}

// ResumeWithin returns the step that checks recoveries. All their limits count from the beginning of the step.
func ResumeWithin(recoveries ...Recovery) Step {
	return func(r *Run) {
		var waits []*wait
		for _, recovery := range recoveries {
			if w := recovery(r); w != nil {
				waits = append(waits, w)
			}
		}
		r.recover(waits...)
	}
}

// recover runs waits concurrently, and reports them in order. After a failure, each later wait gets its whole limit
// again, since it may depend on the failed part. The first time that a check passes after a fault began or ended,
// recover records its recovery time.
func (r *Run) recover(waits ...*wait) {
	r.t.Helper()
	for i, w := range waits {
		w.begin()
		if i > 0 {
			w.runAhead()
		}
	}
	failed := false
	for _, w := range waits {
		w.followsFailure = failed
		switch {
		case !w.finish():
			failed = true
		case !slices.Contains(r.faults.recovered, w.check.ID):
			r.faults.recovered = append(r.faults.recovered, w.check.ID)
			hooks.Of(r.env).Judge.RecordRecovery(judge.Reading{Claim: w.check.Text, At: w.reachedAt, Counted: w.reading, Limit: w.limit})
		}
	}
}

// replaced notes that the harness has replaced a part of the client, so that the successor's first success is
// not reported as a recovery. A successor that starts under a fault recovers when that is healed.
func (r *Run) replaced(part check.Check) { r.faults.recovered = append(r.faults.recovered, part.ID) }

// restartStalled replaces a consumer that has missed records, so that the remaining checks can run. It first requires
// the same consumer to read new records of some partitions, to detect a permanent stall.
func (r *Run) restartStalled(partitions int) {
	if partitions > 0 {
		r.Await(check.ConsumerResumes.Within(check.UsualLimit), r.group.ConsumesFirst(partitions))
	}
	r.env.Note("the harness restarts the consumer for the remaining checks, which is no recovery")
	r.Do(LeaveAll, Rejoin)
}

// Share checks that every member gets records.
func Share(r *Run) { r.Await(check.ConsumerShares, r.group.Shares()) }

// Discover checks that the group finds new partitions.
func Discover(r *Run) {
	if r.Await(check.MetadataDiscovers, r.group.Consumes()) {
		return
	}
	known := 0
	if initial, _ := r.driver.Size(); r.topic.Partitions() > initial {
		known = initial
	}
	r.restartStalled(known)
}

// Recovers checks that a suite-specific probe succeeds within the check's limit, and records the recovery time.
func (r *Run) Recovers(c check.Check, probe testenv.Probe) {
	r.t.Helper()
	r.recover(&wait{run: r, check: c, goal: Succeeds(probe), stated: true})
}

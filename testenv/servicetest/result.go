package servicetest

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/deployed"
)

// redeliveryTime is how long a message may lag behind later ones on a healthy broker.
const redeliveryTime = 5 * time.Second

// resumes checks that the service works after the latest fault. If it does not, the test ends, because further checks
// would report the backlog as lost.
func (r *run) resumes() {
	r.t.Helper()
	if r.resumed {
		return
	}
	c := check.ServiceResumes
	if r.onlyState() {
		c = check.ServiceState
		r.checkState()
	} else {
		r.stopUnless(r.report.Conclude(c, r.awaitNew()))
	}
	r.resumed = true
	r.noteExits()
	r.owners.Judge.RecordTime(c.Text, r.scaled(r.limit))
}

// awaitNew returns an error unless a new message of each key reaches the output.
func (r *run) awaitNew() error {
	r.t.Helper()
	for _, in := range r.inputs {
		if err := in.AwaitNew(r.limit); err != nil {
			if rejection := r.rejection(); rejection != nil {
				return fmt.Errorf("%w; the input is not accepted: %w", err, rejection)
			}
			return err
		}
	}
	return nil
}

// awaitAll gives the messages so far some time to reach the output, and returns the inputs of which some are missing.
func (r *run) awaitAll(limit time.Duration) (incomplete []*input) {
	r.t.Helper()
	if r.onlyState() {
		return nil
	}
	r.eachInput(func(t deployed.Topic) { t.AwaitAll(limit) })
	return r.incompleteInputs()
}

func (r *run) incompleteInputs() []*input {
	return seq.Filter(r.inputs, func(in *input) bool { return len(in.Missing()) > 0 })
}

func (r *run) checkResult() {
	r.t.Helper()
	r.resumes()
	isComplete := len(r.awaitAll(r.limit)) == 0
	if !r.onlyState() {
		r.checkOutput(isComplete)
	}
	if r.Verify != "" {
		r.checkState()
	}
	if isComplete && r.output.latest().deadLetters == 0 { // Otherwise the service has given up on messages.
		r.noteUntestedRetries()
	}
}

// checkOutput checks the messages of the latest wait. If some are missing, it first restarts the service, which flushes its
// buffers and makes the broker redeliver.
func (r *run) checkOutput(isComplete bool) {
	r.t.Helper()
	r.noteExits()
	r.signs.logEnd = r.log.Size()
	if !isComplete {
		r.setStop(deployed.ToFlush)
		r.redeploy("the service is restarted, because messages are missing")
		_ = r.awaitNew() // The messages that are missing are the failure.
		_ = r.awaitOptional(redeliveryTime, func(context.Context) error { return r.describeMissing(r.incompleteInputs()) })
	}
	for _, in := range r.inputs {
		if r.Filters {
			r.excuseFiltered(in)
		}
		in.Require(func(lost []history.ID, err error) error { return r.explainLoss(in, lost, err) })
	}
	if n := r.output.latest().deadLetters; r.DeadLetter != "" || n > 0 {
		r.env.RecordCount("dead letters", n)
	}
}

// describeMissing returns an error about the first of some incomplete inputs, or nil.
func (r *run) describeMissing(incomplete []*input) error {
	for _, in := range incomplete {
		if missing := in.Missing(); len(missing) > 0 {
			return fmt.Errorf("the output lacks %s, such as %s", evidence.Plural(len(missing), "message"), r.idOf(in, missing[0]))
		}
	}
	return nil
}

// excuseFiltered resends the missing messages without a fault. A message that is dropped again counts as filtered, and
// the others were lost.
func (r *run) excuseFiltered(in *input) {
	r.t.Helper()
	missing := in.Missing()
	if len(missing) == 0 {
		return
	}
	r.resend(in, missing)
	r.stopUnless(r.report.Conclude(check.ServiceResumes, r.awaitNew()))
	r.pause(r.scaled(redeliveryTime)) // Later messages may have overtaken them.
	arrived := in.arrivals()
	filtered := slices.DeleteFunc(missing, func(id history.ID) bool { return slices.Contains(arrived, id) })
	for _, id := range filtered {
		in.excuse(check.ConsumerComplete, history.One(id))
	}
	r.filtered += len(filtered)
	r.env.RecordCount("filtered", r.filtered)
	r.owners.Judge.Excused(check.ConsumerComplete.ID, len(filtered), "the service filters them")
}

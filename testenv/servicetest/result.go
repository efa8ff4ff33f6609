package servicetest

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/program"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// crashLoop returns an error after [program.MaxExits] exits. It counts only processes that were started after the fault, because
// exiting in order to be restarted is correct.
func (r *run) crashLoop() error {
	first := r.instances[0]
	if exits := first.ExitsSince(r.healed); len(exits) >= program.MaxExits {
		return fmt.Errorf("it has exited %d times on a healthy broker (%s)", len(exits), exits[len(exits)-1].Status)
	}
	return nil
}

// resumes checks that the service works after the latest fault. If it does not, the test ends, because further checks
// would report the backlog as lost.
func (r *run) resumes() {
	r.t.Helper()
	if r.resumed {
		return
	}
	if r.onlyState {
		r.checkState()
		r.resumed = true
		r.recordRecovery(check.ServiceState.Text)
		return
	}
	backlog, c := r.newCatchUp(), check.ServiceResumes
	r.feed.sendNow(1)
	r.resumed = r.await(c.Within(r.limit), func(ctx context.Context) error {
		err := backlog.done(ctx)
		if r.crashLoop() == nil && !backlog.working() {
			return err
		}
		return nil
	})
	if r.resumed {
		r.recordRecovery(c.Text)
	}
	// The time to work off a backlog depends on the machine, so it gets ten times the limit. The check fails earlier
	// only if the service makes no progress for the whole limit.
	if r.resumed && backlog.err != nil && r.crashLoop() == nil {
		r.resumed = r.await(c.Saying("the service works off its backlog").Within(10*r.limit), func(ctx context.Context) error {
			err := backlog.done(ctx)
			if err != nil && poll.Since(backlog.progressed) > r.scaled(r.limit) {
				return testenv.Permanent(testenv.WithSymptom(testenv.Stall, fmt.Errorf("no progress for %v: %w", r.scaled(r.limit), err)))
			}
			return err
		})
	}
	if !r.resumed {
		r.giveUp(c)
	}
	r.concludeOrGiveUp(check.ServiceStaysUp, r.crashLoop())
}

func (r *run) checkResult() {
	r.t.Helper()
	r.resumes()
	r.staysUp()
	if r.onlyState {
		r.connectionsStayFew()
	} else {
		r.checkOutput()
	}
	if r.Verify != "" {
		r.checkState()
	}
	r.noteUntestedRetries()
}

// checkOutput looks for the IDs in the output. The feed continues, so that a service fills its batches.
func (r *run) checkOutput() {
	r.t.Helper()
	asOf := r.history.Now()
	r.excuseInput(asOf)
	beforeRestart := r.awaitOutput(asOf)
	r.connectionsStayFew()
	r.signs.exited = len(r.instances[0].ExitsSince(time.Time{})) > 0
	final := beforeRestart
	logEnd := r.instances[0].Log.Size()
	if len(r.missing(beforeRestart, asOf)) > 0 {
		r.redeliver(asOf)
		final = r.mustRead()
	}
	input := r.excuseInput(asOf) // Later messages may be duplicates too.
	r.reading.Lock()
	signs := r.signs
	signs.written = maps.Clone(signs.written)
	r.reading.Unlock()
	if r.Filters {
		r.excuseFiltered(final, asOf)
	}
	if r.DeadLetter != "" || len(final.deadLetters) > 0 {
		r.env.RecordCount("dead letters", len(final.deadLetters))
	}
	if len(final.deadLetters) > 0 || len(r.missing(final, asOf)) > 0 { // The service has given up on messages.
		r.signs.retrying = false
	}
	output := check.Record(r.history, asOf, final.all())
	for _, c := range []check.Check{check.OutputNoLoss, check.OutputNoDuplicates, check.OutputOrder} {
		if c.When != nil && !output.Query(c.When) {
			continue
		}
		result := output.Evaluate(c)
		err := r.report.Describe(result)
		switch {
		case err == nil || c.ID != check.OutputNoLoss.ID:
		case r.isStateRight():
			err = fmt.Errorf("%w; the verify command passes all the same", err)
			c.Hint = "if the service merges messages on purpose, add -filters, so that only the verify command decides"
		default:
			lost := r.missing(final, asOf)
			signs.elsewhere = r.findElsewhere(lost)
			err = signs.explain(err, lost, input)
			r.excerpt = r.instances[0].marks.around(r.instances[0].Log, signs.firstLost(lost), r.prefix, logEnd)
		}
		if !r.report.ConcludeWithResult(c, &result, err) || c.ID != check.OutputNoLoss.ID {
			continue
		}
		if late := r.report.Describe(r.gaps(beforeRestart, asOf)); late != nil {
			r.excerpt = r.instances[0].marks.around(r.instances[0].Log, r.missing(beforeRestart, asOf)[0], r.prefix, logEnd)
			r.report.Conclude(check.OutputTimely, fmt.Errorf("they arrived only after a restart: %w", late))
		}
	}
}

// staysUp watches a service that has exited after the fault until it has settled.
func (r *run) staysUp() {
	r.t.Helper()
	first := r.instances[0]
	_ = r.awaitOptional(program.MaxExits*(program.SettledAfter+program.MaxBackoff), func(context.Context) error {
		p := first.Process()
		isYoung := p.HasEnded() || poll.Since(p.Began) < program.SettledAfter
		if r.crashLoop() == nil && len(first.ExitsSince(r.healed)) > 0 && isYoung {
			return errors.New("it has just been restarted")
		}
		return nil
	})
	r.concludeOrGiveUp(check.ServiceStaysUp, r.crashLoop())
}

func (r *run) connectionsStayFew() {
	r.t.Helper()
	r.connectionsBelow(2*r.connections+30, r.connections)
}

func (r *run) connectionsBelow(limit, usual int) {
	r.t.Helper()
	r.await(check.ServiceConnections.Within(min(r.Recovery, check.ServiceConnections.Limit)), func(context.Context) error {
		if n := r.openConnections(); n > limit {
			return fmt.Errorf("%d connections are open; %d were at first", n, usual)
		}
		return nil
	})
}

// excuseInput exempts from the checks the messages that the input topics have lost or duplicated. It returns the
// topics' content.
func (r *run) excuseInput(asOf int) []sighting {
	r.t.Helper()
	if r.in.shape != viaTopic {
		return nil
	}
	var stored *sightings
	r.require("the input is read", func(ctx context.Context) (err error) {
		stored, err = r.stored(ctx)
		return err
	})
	excused := 0
	for id := range r.history.Query((*history.State).All).IDs() {
		due := r.history.Query(func(s *history.State) bool {
			outcome, at := s.Outcome(id)
			return outcome == history.Acknowledged && at <= asOf
		})
		copies := stored.copies[int(id)]
		isDuplicatedOrLost := copies > 1 || copies == 0 && due
		if isDuplicatedOrLost && !r.history.IsHandled(id) {
			r.history.Append(history.Event{Kind: history.Excused, Name: check.ReferenceWorks.ID, Span: history.One(id)})
			excused++
		}
	}
	hooks.Of(r.env).Judge.Excused(check.OutputNoLoss.ID, excused, "the input topic has lost or duplicated them")
	return stored.list
}

// redeliveryTime is how long a message may lag behind later ones on a healthy broker.
const redeliveryTime = 5 * time.Second

// redeliver restarts the service, which flushes its buffers and makes the broker redeliver. Messages that are still
// missing then are lost.
func (r *run) redeliver(asOf int) {
	r.t.Helper()
	r.env.Note("messages are missing, so the service is restarted")
	first := r.instances[0]
	r.must(first.Terminate())
	r.awaitExit(first)
	r.restart()
	_ = r.awaitOptional(r.scaled(r.limit), r.newCatchUp().done)
	_ = r.awaitOptional(redeliveryTime, r.hasAll(asOf))
}

// excuseFiltered resends the missing messages without a fault. A message that is dropped again counts as filtered, and
// the others were lost.
func (r *run) excuseFiltered(output snapshot, asOf int) {
	r.t.Helper()
	missing := r.missing(output, asOf)
	if len(missing) == 0 {
		return
	}
	r.feed.repeat(missing)
	var backlog *catchUp
	if !r.await(check.ServiceResumes.Within(r.limit), func(ctx context.Context) error {
		if r.feed.isRepeating() {
			return errors.New("the input is not accepted")
		}
		if backlog == nil {
			backlog = r.newCatchUp()
		}
		return backlog.done(ctx)
	}) {
		r.giveUp(check.ServiceResumes)
	}
	r.pause(r.scaled(redeliveryTime)) // Later messages may have overtaken them.
	filtered := r.missing(r.mustRead(), asOf)
	for _, id := range missing {
		if slices.Contains(filtered, id) {
			r.history.Append(history.Event{Kind: history.Excused, Name: check.OutputNoLoss.ID, Span: history.One(id)})
		}
	}
	r.env.RecordCount("filtered", len(filtered))
	excused := seq.Count(missing, func(id history.ID) bool { return slices.Contains(filtered, id) })
	hooks.Of(r.env).Judge.Excused(check.OutputNoLoss.ID, excused, "the service filters them")
}

// giveUp ends the test after a failed check that makes the others meaningless.
func (r *run) giveUp(failed check.Check) {
	r.t.Helper()
	if slices.ContainsFunc(r.listed, func(c testenv.Combination) bool { return c.Check == failed.ID }) {
		r.t.SkipNow() // The Env still fails the test for an earlier failure that is not accepted.
	}
	r.t.FailNow()
}

func (r *run) concludeOrGiveUp(c check.Check, err error) {
	r.t.Helper()
	if !r.report.Conclude(c, err) {
		r.giveUp(c)
	}
}

// recordRecovery reports the time since the latest heal as the recovery time of a check.
func (r *run) recordRecovery(claim string) {
	owners := hooks.Of(r.env)
	owners.Test.Helper()
	owners.Judge.RecordTime(claim, owners.Settings.Scaled(r.limit))
}

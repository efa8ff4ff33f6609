package servicetest

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/check"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/history"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

// A service is in a crash loop after maxExits, and has settled once a process has run for settledAfter.
const maxExits, settledAfter = 5, 15 * time.Second

// crashLoop counts only the processes that were started after the fault: one that exits to be restarted is correct.
func (r *run) crashLoop() error {
	first := r.instances[0]
	if exits := first.exitsSince(r.healed); len(exits) >= maxExits {
		return fmt.Errorf("it has exited %d times on a healthy broker (%s)", len(exits), exits[len(exits)-1].status)
	}
	return nil
}

// resumes checks that the service works after the latest fault. If it does not, the test ends: further checks
// would take its backlog for lost.
func (r *run) resumes() {
	r.t.Helper()
	if r.resumed {
		return
	}
	backlog, c := r.newCatchUp(), check.ServiceResumes
	r.feed.sendNow(1)
	r.resumed = r.named(c).Recovers(c.Text, r.limit, paced(c, func(ctx context.Context) error {
		if err := backlog.done(ctx); r.crashLoop() == nil && !backlog.working() {
			return err
		}
		return nil
	}))
	// How long a backlog takes depends on the machine, so only a pause fails.
	if r.resumed && backlog.err != nil && r.crashLoop() == nil {
		r.resumed = r.await(c.Saying("the service works off its backlog").Within(10*r.limit), func(ctx context.Context) error {
			err := backlog.done(ctx)
			if err != nil && time.Since(backlog.progressed) > r.scaled(r.limit) {
				return testenv.Permanent(testenv.WithSymptom(testenv.Stall, fmt.Errorf("no progress for %v: %w", r.scaled(r.limit), err)))
			}
			return err
		})
	}
	if !r.resumed || !r.conclude(check.ServiceStaysUp, r.crashLoop()) {
		r.t.FailNow()
	}
}

// verify applies the checks that end each claim. The feed continues, so that a service fills its batches.
func (r *run) verify() {
	r.t.Helper()
	r.resumes()
	r.staysUp()
	asOf := r.history.Now()
	r.excuseInput(asOf)
	late, hasAll := errors.New("the output was not read"), r.hasAll(asOf)
	for limit := time.Now().Add(r.scaled(r.limit)); late != nil && time.Now().Before(limit) && r.env.Context().Err() == nil; {
		if late = hasAll(r.env.Context()); late != nil {
			r.pause(pollInterval)
		}
	}
	r.connectionsBelow(2*r.connections+30, r.connections)
	if late != nil {
		r.redeliver(asOf)
	}
	var streams [][]history.Stored
	r.require("the output is read", func(ctx context.Context) (err error) {
		streams, _, err = r.read(ctx)
		return err
	})
	r.excuseInput(asOf) // Later messages may be duplicates too.
	output := check.Record(r.history, asOf, streams)
	for _, c := range []check.Check{check.OutputNoLoss, check.OutputNoDuplicates, check.OutputOrder} {
		if c.When != nil && !check.Query(output, c.When) {
			continue
		}
		result := output.Evaluate(c)
		r.history.Append(result.Event(r.history.Promises()))
		if r.conclude(c, r.traced(result)) && c.ID == check.OutputNoLoss.ID && late != nil && !evidence.IsOfHarness(late) {
			r.conclude(check.OutputTimely, fmt.Errorf("they arrived only after a restart: %w", late))
		}
	}
}

// staysUp watches a service that has exited after the fault until it has settled.
func (r *run) staysUp() {
	r.t.Helper()
	first := r.instances[0]
	_ = r.allow(maxExits*(settledAfter+maxBackoff), func(context.Context) error {
		p := first.process()
		if r.crashLoop() == nil && len(first.exitsSince(r.healed)) > 0 && (p.hasEnded() || time.Since(p.began) < settledAfter) {
			return errors.New("it has just been restarted")
		}
		return nil
	})
	if !r.conclude(check.ServiceStaysUp, r.crashLoop()) {
		r.t.FailNow()
	}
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

// excuseInput spares the service the messages that the input topic has lost or has twice.
func (r *run) excuseInput(asOf int) {
	r.t.Helper()
	if r.in.shape != viaTopic {
		return
	}
	var stored *sightings
	read := r.broker.follow(r.names.in, keys, r.prefix)
	r.require("the input is read", func(ctx context.Context) (err error) {
		stored, err = read(ctx)
		return err
	})
	for id := range history.Query(r.history, (*history.State).All).IDs() {
		due := history.Query(r.history, func(s *history.State) bool {
			outcome, at := s.Outcome(id)
			return outcome == history.Acknowledged && at <= asOf
		})
		if n := stored.copies[int(id)]; (n > 1 || n == 0 && due) && !r.history.IsHandled(id) {
			r.history.Append(history.Event{Kind: history.Excused, Name: check.ReferenceWorks.ID, Span: history.One(id)})
		}
	}
}

// redeliver restarts the service, which flushes its buffers and makes the broker deliver again. Messages that are
// still missing then are lost.
func (r *run) redeliver(asOf int) {
	r.t.Helper()
	const redeliveryTime = 5 * time.Second
	r.env.Note("messages are missing, so the service is restarted")
	first := r.instances[0]
	r.must(first.terminate())
	select {
	case <-first.process().ended:
	case <-time.After(r.scaled(r.Grace)):
	}
	r.require("the service is restarted", r.restart)
	_ = r.allow(r.scaled(r.limit), r.newCatchUp().done)
	_ = r.allow(redeliveryTime, r.hasAll(asOf))
}

// describe returns the error of a result with whole IDs, which can be searched for in logs and in the output.
func (r *run) describe(result check.Result) error {
	for i, v := range result.Violations {
		result.Violations[i].Text = r.prefix.id(int(v.ID)) + strings.TrimPrefix(v.Text, v.ID.String())
	}
	return result.Err()
}

// traced is describe with the events of the first violating message, for the HTML report.
func (r *run) traced(result check.Result) error {
	if len(result.Violations) == 0 {
		return nil
	}
	id := result.Violations[0].ID
	return &evidence.TracedError{Err: r.describe(result), Trace: func() *evidence.Trace {
		trace := &evidence.Trace{Record: r.prefix.id(int(id))}
		for _, s := range r.history.Trace(id, result.Read) {
			trace.Events = append(trace.Events, evidence.TraceEvent{MS: s.At.Milliseconds(), Kind: s.Kind, Text: s.Text})
		}
		return trace
	}}
}

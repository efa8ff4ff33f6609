package testenv

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/panicking"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
)

const (
	// cleanupLimit bounds each part of the clean-up.
	cleanupLimit = 20 * time.Second
	closeLimit   = 10 * time.Second
)

// runFinalChecks runs the checks that hold however a case ends, while its faults and clients are as it has left them.
func (e *Env) runFinalChecks() {
	e.t.Helper()
	if _, panics := panicking.Where(); panics {
		return
	}
	for _, step := range append([]func(){e.judgeRecoveries}, e.atEnd...) {
		if e.isPassing() {
			step()
		}
	}
}

// cleanup ends everything in order: heal, stop goroutines, close clients,
// report the verdict, write the evidence, stop brokers. It never uses the test's context,
// which has ended by now.
func (e *Env) cleanup() {
	e.t.Helper()
	defer e.reportTimings()
	defer e.timePhase(cleaning)()
	defer e.stopBrokers() // whatever the reporting comes to
	if e.alarm != nil {
		e.alarm.Stop()
	}
	if where, is := panicking.Where(); is {
		e.t.Fail()
		e.recordEnding(verdict.Unblamed(evidence.Panicked, "the test panicked at "+where))
		if e.failures.continued() {
			// The code may rely on the wait that failed. FailNow ends the panic, which would
			// take the package's other cases with it.
			e.failScenario(Panic, "the test panicked at "+where)
			e.t.Logf("%s", debug.Stack())
			defer e.t.FailNow()
		}
	}
	if e.t.Failed() {
		e.preserve()
	}
	e.judgeMeetings()
	e.warnOfSilence()
	e.endControl()
	e.healAll()
	e.cancel(errors.New("the test has ended"))
	// What is left behind continues talking to the brokers.
	ended := e.bounded("stop the scenario's goroutines", closeLimit, func(context.Context) error {
		e.work.Wait()
		return nil
	})
	e.harmed = e.harmed || !ended
	e.closeClients()
	e.conclude()
	e.gather()
	if e.failures.continued() && !e.t.Failed() {
		e.stop()
	}
}

// closeClients closes what was registered, the last first, once.
func (e *Env) closeClients() {
	e.t.Helper()
	for _, c := range e.closers.take(e.ctx.Err() != nil) {
		closed := e.bounded("close "+c.name, closeLimit, func(context.Context) error {
			c.close()
			return nil
		})
		e.harmed = e.harmed || !closed
	}
}

func (e *Env) healAll() {
	othersHeal := e.leaveCohort()
	for _, f := range slices.Backward(e.faults.All()) {
		if !f.IsActive() {
			continue
		}
		e.faults.NoteHealed(f)
		if f.OfBroker && othersHeal {
			continue
		}
		limit := cleanupLimit
		if f.EndsUnhealed {
			if !e.isWaitedFor() {
				e.harmed = true
				continue
			}
			limit = healLimit // the test that waits would otherwise start all nodes anew, which takes longer
		}
		if !e.bounded("heal "+f.Name, limit, f.Heal) {
			e.harmed = true
		}
	}
}

// bounded runs one step of the clean-up within a limit and reports whether it succeeded. A failure
// is logged, and the clean-up continues. A panic would have ended the program, so it fails the test.
func (e *Env) bounded(what string, limit time.Duration, act func(ctx context.Context) error) (done bool) {
	e.t.Helper()
	began := time.Now()
	_, err := poll.Until(context.Background(), poll.Options{Budget: e.capToDeadline(limit)}, NoRetry(act))
	if err != nil {
		e.say("cleanup", "%s: %v", what, err)
		if isPanic(err) {
			e.recordPanic(what, err)
		}
		return false
	}
	e.timeline.Add("cleanup", "%s: done in %v", what, time.Since(began).Round(time.Millisecond))
	return true
}

// recordPanic fails the test after a panic in a step of the clean-up.
func (e *Env) recordPanic(step string, err error) {
	e.t.Helper()
	e.logStack(err)
	e.t.Fail()
	r := verdict.Unblamed(evidence.Panicked, fmt.Sprintf("%s: %v", step, err))
	if own, is := errors.AsType[*panicking.Client](err); is {
		r.AtFault, r.Reason = evidence.Client, fmt.Sprintf("%s: %v: the client is at fault", step, own)
	}
	e.recordEnding(r)
	if len(e.failures.all) > 0 { // no known bug may hide it
		var f failure
		f.Check, f.Symptom, f.Kind, f.AtFault, f.Reason = evidence.CheckID(step), Panic, r.Kind, r.AtFault, r.Reason
		e.failures.all = append(e.failures.all, f)
	}
}

func isPanic(err error) bool { return errors.As(err, new(*poll.Panicked)) }

// logStack logs the stack of a panic that ended a wait, if one did.
func (e *Env) logStack(err error) {
	e.t.Helper()
	if panicked, is := errors.AsType[*poll.Panicked](err); is {
		e.t.Logf("panic: %v\n%s", panicked.Value, panicked.Stack)
	}
}

package testenv

import (
	"cmp"
	"context"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/client/program"
	"github.com/brokerfault/brokerfault/testenv/internal/client/service"
	"github.com/brokerfault/brokerfault/testenv/internal/fault"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// These downtimes are long enough for the Feed of a numbered topic to append messages while no instance is running.
const redeployDowntime, killDowntime = time.Second, 200 * time.Millisecond

// Service is the service under test. [Env.RunService] returns one for a function, and [Env.RunProgram] for a process.
type Service struct {
	runner *service.Runner
	// program and env are nil for a function.
	program *program.Runner
	env     *Env
}

// RunService calls run on a goroutine, and calls it again after each [Service.Redeploy] and [Service.Kill]. Like a main
// function, run opens the clients, works until its context is canceled, closes the clients and returns. The context is also
// canceled when the test ends, and before the witness of [Env.WitnessAfterClose].
//
// If run panics, or returns before its context is canceled, the check service/keeps-running fails. That failure is
// reported in place of the next wait that does not succeed. If a supervisor restarts your service after an error, put
// that loop into run. An error that run returns after the cancellation is only noted in the timeline.
//
// A panic on a goroutine that run has started crashes the test binary. For several instances, call RunService for each.
func (e *Env) RunService(run func(ctx context.Context) error) *Service {
	e.t.Helper()
	if run == nil {
		e.environmentf(evidence.BadScenario, "RunService needs the function that runs the service")
	}
	e.noteFunction()
	e.judge.NoteService(e.services.IsOfReplaced)
	e.stopBeforeEarlierCleanups()
	return &Service{runner: e.services.Start(e.scope, e.leases, e.record, e.judge, service.Body{Run: run})}
}

// Redeploy returns the fault of a graceful restart. It cancels the context of a function, or sends SIGTERM to a program, and
// takes effect once that instance has ended. A second later, a new instance starts, and [Env.Inject] returns. [Fault.For]
// changes that downtime. With For(0), the service stays down until [Injected.Heal].
//
// If the service consumes a numbered topic, it is stopped at work: it gets a burst of messages, and the last request that stores
// one of them is held until half a second after the request to stop. That request goes to a [Link], a [Dependency], or the topic
// or the standard output that has the results. If none of these holds the consumer up, it is the call of the topic's Handled. The
// case ends as inconclusive if there is no such output. Once a function has returned, its goroutines can no longer
// save a message that it has committed, because a real process would have ended.
//
// An instance that has not ended within [Fault.BitesWithin], by default 30 s, fails the check service/closes.
//
// The client has met the fault once it opens a connection, joins its group or subscribes after the restart. The fault
// leaves the broker alone, so it excuses no loss, replay or reordering, and a [Case.Concurrent] case can inject it.
//
// A restart would repair a service that an earlier fault has broken, so a numbered topic first requires the recovery
// from that fault, unless the case has checked it. That wait lasts while the consumer makes progress.
func (s *Service) Redeploy() Fault {
	return restartFault("the service is redeployed", s.runner.Redeploy()).For(redeployDowntime)
}

// Kill returns the fault of a crash, which finds a consumer that commits a message before it has handled it. It is like
// [Service.Redeploy], except that the request and its retries are held for six seconds, or for the interval of the consumer's
// commits if that is longer, up to a minute. Kill first waits to see that interval. The requests of other messages pass, so the
// other workers of a pool continue. A program then gets SIGKILL, and what was held is dropped.
// The next instance starts 200 ms later.
//
// A function cannot be killed. A message that it has committed and not handled at that moment counts as lost, as does one that
// it has reported as sent and that is not stored. The function then stops gracefully, so it does not get a message again that
// a process would. If it keeps its position outside the group, or only queues what it sends, the case ends as
// inconclusive.
func (s *Service) Kill() Fault {
	return restartFault("the service is killed", s.runner.Kill()).For(killDowntime)
}

func restartFault(name string, steps fault.Steps) Fault {
	return Fault{Name: name, ofClient: true, restartsClient: true, isAimed: true}.with(steps)
}

// Dependency stands for something that a handler needs, such as a database. [Env.Dependency] returns one.
type Dependency struct{ state *service.Dependency }

// Dependency returns a dependency that is up. name is for messages, such as "the database". A service that retries
// it without a pause fails the check retries/back-off.
func (e *Env) Dependency(name string) *Dependency {
	state := &service.Dependency{Name: cmp.Or(name, "the dependency"), Judge: e.judge}
	state.Point.Name = state.Name
	e.services.AddStore(&state.Point)
	e.judge.AtEnd(func() {
		e.t.Helper()
		e.endIf(state.RequireBackOff())
	})
	return &Dependency{state}
}

// Call returns an error while the dependency is down, and nil otherwise. Call it where the handler would use the real
// dependency, and treat the error as the service would. Any goroutine may call it. It blocks while
// [Service.Redeploy] or [Service.Kill] keeps the service at work. The RequireNoLoss of a numbered topic makes single calls fail.
func (d *Dependency) Call() error { return d.state.Call() }

// Down returns the fault of an outage of the dependency, which lasts until it is healed. It takes effect, and the client
// has met it, once [Dependency.Call] has returned the error. The fault leaves the broker alone, so it excuses no loss,
// replay or reordering, and a [Case.Concurrent] case can inject it.
func (d *Dependency) Down() Fault {
	return Fault{Name: d.state.Name + " is down", ofClient: true}.with(d.state.Down())
}

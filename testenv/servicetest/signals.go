package servicetest

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/client/service"
	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/deployed"
)

// stopped is the fault that has ended the first instance, or has asked it to exit. [run.restart] heals it.
type stopped struct {
	fault
	// hasReturned succeeds once the next process can start.
	hasReturned testenv.Probe
}

func (r *run) setStop(s deployed.Stop) {
	for _, in := range r.inputs {
		in.SetStop(s)
	}
}

func (r *run) killFault() testenv.Fault {
	f := r.first().service.Kill().For(0)
	f.Name = "the service gets SIGKILL"
	return f
}

func (r *run) sigkill(f testenv.Fault) stopped {
	r.t.Helper()
	return stopped{r.inject(f), f.Bites}
}

// termFault takes effect with the signal, because the claim decides how long the exit may take.
func (r *run) termFault(i *instance) (f testenv.Fault, hasReturned testenv.Probe) {
	f = i.service.Redeploy().For(0)
	f.Name = "the service gets SIGTERM"
	if i.stdin != nil {
		f.Name = "stdin ends"
	}
	hasReturned = f.Bites
	f.Bites = poll.That("it was not signaled", func() bool { return i.IgnoresStop() || i.Process().HasEnded() })
	return f, hasReturned
}

func (r *run) sigterm() stopped {
	r.t.Helper()
	f, hasReturned := r.termFault(r.first())
	return stopped{r.inject(f), hasReturned}
}

// redeploy restarts the service with the current credentials. It kills a service that does not exit in time, which is no failure.
func (r *run) redeploy(name string) {
	r.t.Helper()
	f, hasReturned := r.termFault(r.first())
	f.Name = name
	s := stopped{r.inject(f), hasReturned}
	r.awaitSoon(r.Grace, hasReturned)
	r.first().Kill()
	r.first().SetCommand(r.render(r.first()))
	r.restart(s)
}

// exits checks that an instance exits within the grace period, which begins after an event.
func (r *run) exits(i *instance, level check.Level, after string) {
	r.t.Helper()
	r.report.Within(check.ServiceExits.At(level), r.Grace, nil, func(context.Context) error {
		if !i.Process().HasEnded() {
			return fmt.Errorf("the service hung for %v after %s", r.scaled(r.Grace), after)
		}
		return nil
	})
}

// restart replaces the process of the first instance. The time to recover begins when the new one has started.
func (r *run) restart(s stopped) {
	r.t.Helper()
	r.first().Kill()
	r.awaitSoon(check.ReferenceWorks.Limit, s.hasReturned)
	r.require("the service is evicted", func(ctx context.Context) error { return r.broker.evict(ctx, r.names) })
	for _, in := range r.inputs {
		in.ended = in.latest()
	}
	hasStarted := r.takeTurn(r.first(), func() { r.heal(s.fault) })
	began := time.Now()
	r.awaitSoon(2*r.Startup, hasStarted)
	r.owners.Faults.Clock.Postpone(poll.Since(began))
}

// killService kills the service while its writes are held, as it commits, and under load.
func killService(r *run) {
	commitsWithin := commitInterval
	if k, isKafka := r.broker.(*kafkaBroker); isKafka && r.in.shape == viaTopic { // Only Kafka's clients may commit rarely.
		r.eachInput(func(t deployed.Topic) { commitsWithin = max(commitsWithin, t.WatchCommits()+2*time.Second) })
		if _, groups := k.requested(); len(groups) == 0 {
			r.env.Note("the service uses no group, so no kill can follow a commit")
		} else if k.commits() == 0 {
			r.env.Note("the service has not committed for %v, so no kill can follow a commit", waits.RarestCommit)
		}
	}
	r.killAtWork()
	if r.in.shape == viaTopic {
		r.restart(r.sigkill(r.killAtCommit(commitsWithin)))
		r.resumes()
	}
	r.loadAndWait()
	r.restart(r.sigkill(r.killFault()))
}

// killAtWork kills the service while it has messages in hand, or records that none of its outputs can hold it up.
func (r *run) killAtWork() {
	r.t.Helper()
	isHeld := !r.owners.Services.Outputs().IsEmpty()
	if isHeld {
		f := r.killFault()
		kill := f.Apply
		f.Name = "the service gets SIGKILL while its writes hang"
		f.Apply = func(ctx context.Context) error {
			r.setStop(deployed.AtWork)
			err := kill(ctx)
			r.setStop(deployed.AsItIs)
			isHeld = !errors.Is(err, service.ErrNoOutput)
			if !isHeld {
				return kill(ctx)
			}
			return err
		}
		r.restart(r.sigkill(f))
		r.resumes()
	}
	if !isHeld {
		r.env.RecordCount(evidence.NothingHeld, 1)
		r.leaveUntested(untestedEarlyCommit, "no write of the service could be held at the kill; "+
			"if it writes to a server, name that with -database, and give the service {database}")
	}
}

// killAtCommit returns a fault that kills the service when a commit is in flight, or else after interval.
func (r *run) killAtCommit(interval time.Duration) testenv.Fault {
	f, commit := r.killFault(), r.broker.frames(catchCommit)
	kill := f.Apply
	f.BitesWithin = interval + r.Recovery
	f.Name = "the service gets SIGKILL at its next commit, if any"
	f.Apply = func(ctx context.Context) error {
		if err := r.underLoad(commit).Apply(ctx); err != nil {
			return err
		}
		for began := time.Now(); commit.Bites(ctx) != nil && poll.Since(began) < interval; {
			poll.Sleep(ctx, time.Millisecond)
		}
		return errors.Join(kill(ctx), commit.Heal(ctx))
	}
	return f
}

func terminateService(r *run) {
	slow := r.inject(r.broker.links().Latency(latency).Lasting())
	for range 3 {
		r.loadAndWait()
		s := r.sigterm()
		r.exits(r.first(), check.Required, "it was asked to exit")
		r.restart(s)
		r.resumes()
	}
	slow.Heal()
}

func (r *run) cutUnderLoad() fault {
	r.loadAndWait()
	cut := r.inject(r.underLoad(r.broker.links().Cut()))
	cut.Last(3 * time.Second)
	return cut
}

func killDuringOutage(r *run) {
	cut := r.cutUnderLoad()
	s := r.sigkill(r.killFault())
	r.heal(cut)
	r.restart(s)
}

// terminateDuringOutage asks the service to exit during an outage. Waiting for the broker only causes a warning, since
// the service may be saving its messages.
func terminateDuringOutage(r *run) {
	cut := r.cutUnderLoad()
	s := r.sigterm()
	r.exits(r.first(), check.Advisory, "it was asked to exit")
	r.heal(cut)
	r.exits(r.first(), check.Required, "the healing")
	r.restart(s)
}

func startDuringOutage(r *run) {
	s := r.sigterm()
	r.exits(r.first(), check.Required, "it was asked to exit")
	cut := r.inject(r.broker.links().Cut())
	r.restart(s) // That waits for a first attempt to connect, so a slow start does not outlast the outage.
	r.backsOff(briefOutage/2, cut, r.dials)
}

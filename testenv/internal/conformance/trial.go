package conformance

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/sweep"
)

const (
	// lastingFor is how long a lasting fault stays after its first hit.
	lastingFor = 3 * time.Second
	// longFor outlasts the usual timeouts and retries.
	longFor = 35 * time.Second
	// period is longer than the usual intervals of heartbeats, commits and metadata retries.
	period = 6 * time.Second
	// trialCallers is enough to have several requests in flight.
	trialCallers = 12
)

// phase makes the client do something while a fault waits for its request.
type phase struct {
	// prepare comes before the fault, and finish after it. begin does not wait for the client.
	prepare, begin, finish []step
	// over returns the goal that the client has done it. Nil is that records flow.
	over func(*run) goal
	// periodic says that the client's timers decide when its requests come.
	periodic bool
	// closes says that the client need not recover, since a successor takes over.
	closes bool
}

// startPhase has records waiting, which a consumer skips if it starts at a wrong offset.
var startPhase = phase{prepare: []step{(*run).createTopic, (*run).backlog}, begin: []step{(*run).startProducer, (*run).join}}

var phases = map[sweep.Phase]phase{
	sweep.Start:     startPhase,
	sweep.Transact:  startPhase,
	sweep.Run:       {begin: []step{(*run).burst}, periodic: true},
	sweep.Rebalance: {begin: []step{(*run).burst, (*run).join}, over: (*run).shares, finish: []step{(*run).share}},
	sweep.Restart:   {prepare: []step{(*run).awaitCommit, (*run).leaveAll, (*run).backlog}, begin: []step{(*run).rejoin}},
	sweep.Reconnect: {prepare: []step{(*run).cut}, begin: []step{(*run).burst, (*run).noticeCut, (*run).heal}, periodic: true},
	sweep.Redeliver: {begin: []step{(*run).failHandler}, finish: []step{(*run).heal}},
	sweep.Close:     {begin: []step{(*run).beginClose}, over: (*run).hasClosed, finish: []step{(*run).reopen}, closes: true},
}

func (p phase) goal(r *run) goal {
	switch {
	case p.over != nil:
		return p.over(r)
	case len(r.members) > 0:
		return r.consumes()
	}
	return r.producer.acknowledges(2)
}

// pipeline puts further requests in flight behind the one that fails. Callers that wait for one
// response share the next request, so most of them are held back until the fault hits.
func (r *run) pipeline() {
	if !r.client.OneCaller {
		r.burstSize.Store(6 * callers) // only calls with several records have an order to keep
	}
	r.reserved.Store(int64(max(0, r.callers-2)))
	time.AfterFunc(period, r.releaseCallers)
	r.rushing.Store(true)
	r.inject(r.driver.Links().Latency(2 * latency))
}

// endPipeline waits until all callers have a request behind the failed one, and then removes the latency,
// which would pace a retry loop.
func (r *run) endPipeline() {
	sleep(r.env.Context(), trialCallers*latency)
	r.rushing.Store(false)
	r.healOnly(r.faults[0])
}

// releaseCallers has new calls arrive at each stage of the client's retry.
func (r *run) releaseCallers() {
	for r.reserved.Add(-1) > 0 {
		sleep(r.env.Context(), latency)
	}
}

// noticeCut lets the client's first attempt to reconnect fail, which makes it look the brokers up again.
func (r *run) noticeCut() { sleep(r.env.Context(), time.Second) }

func (r *run) beginClose() {
	if r.cancelMembers(); !r.hasConsumer() {
		p := r.producer
		p.drain()
		r.env.Go(func(context.Context) { <-p.idle; p.close() })
	}
}

func (r *run) hasClosed() goal {
	if !r.hasConsumer() {
		return closed(r.producer.closed, "the producer is still closing")
	}
	return closed(r.members[0].done, "the consumer is still closing")
}

func (r *run) reopen() {
	if !r.hasConsumer() {
		r.replaceProducer()
		return
	}
	r.Do((*run).leaveAll, (*run).backlog, (*run).rejoin)
}

// trialClaim returns a claim with a light workload for one part of the client.
func trialClaim(part Part, first sweep.Phase, steps ...step) Claim {
	c := Claim{Needs: part, Steps: append([]step{Callers(trialCallers)}, steps...)}
	if first == sweep.Transact {
		c.Needs = TransactionalProducer
	}
	return c
}

// try runs the faults of a trial, and then all checks. The verdict is "not run" if one of them hit nothing.
func try[D Driver](t testing.TB, env *testenv.Env, points []point[D], part Part, d D, client Client) {
	t.Helper()
	first, missed := points[0].Phase, -1
	if part == Producer {
		client.Consume = nil // also in transactions
	}
	const notReached = "not reached: the client made no request that %s applies to"
	trialClaim(part, first, func(r *run) {
		in := phases[first]
		if first != sweep.Start && first != sweep.Transact {
			StartLight(1)(r)
		}
		if r.Do(in.prepare...); part == Producer && (first == sweep.Start || first == sweep.Run) {
			r.pipeline()
		}
		before := r.latestSendError()
		missed = slices.IndexFunc(points, func(p point[D]) bool { return slices.Contains(p.way.Except, first) || !p.hit(r, d, in) })
		if missed == 0 && r.load(&r.fatal) == nil {
			env.Unsupported(notReached, points[0].Step)
		}
		r.Do(Idle) // a trial that waits for a timeout must not use the CPU
		if p := points[0]; p.final && p.request.Retried && first == sweep.Run && !p.Extent.Lasts() {
			r.hidesFailure(before)
		}
		r.Do(in.finish...)
	}).Test(t, env, d, client)
	if missed >= 0 {
		env.Unsupported(notReached, points[missed].Step)
	}
}

func (r *run) latestSendError() *error {
	if r.producer == nil {
		return nil
	}
	return r.producer.latest.Load()
}

// hidesFailure is a warning also for a strict client, which may be configured not to retry.
func (r *run) hidesFailure(before *error) {
	r.resume()
	r.env.Named("producer/retries").Advisory().Check("no call fails because of one transient error", func(context.Context) error {
		if latest := r.latestSendError(); latest != before {
			return fmt.Errorf("a call of Send returned: %.300s", (*latest).Error())
		}
		return nil
	})
}

// hit injects the point's fault and heals it. It reports whether the fault took effect.
func (p point[D]) hit(r *run, d D, in phase) bool {
	f := p.way.Fault(d, p.Extent)
	if p.Phase == sweep.Recovery {
		in.begin = nil
	}
	if p.Request == Cluster {
		r.Do(in.begin...)
	} else if r.reaches(f, in, p.request.Every) {
		f.Apply = func(context.Context) error { return nil }
	} else {
		return false
	}
	awaitLookup := p.watchLookups(r, d, in)
	if r.inject(f); r.rushing.Load() && (p.final || p.Extent.Lasts()) {
		r.endPipeline()
	}
	if p.Extent.Lasts() {
		p.last(r, d)
	}
	if awaitLookup(); p.way.Unanswered && !in.closes {
		r.outlastRequest()
	}
	if p.Extent == sweep.Long {
		r.latestFault().Last(longFor - lastingFor)
	}
	r.heal()
	return true
}

// reaches applies a fault, begins the phase, and reports whether the fault hits before the phase is well over.
func (r *run) reaches(f testenv.Fault, in phase, interval time.Duration) bool {
	ctx, cancel := context.WithCancel(r.env.Context())
	defer cancel()
	r.alter("inject", f, f.Apply)
	r.Do(in.begin...)
	over := in.goal(r)
	r.env.Go(func(context.Context) {
		defer cancel()
		r.allow(r.scaled(consumerPatience), func(limit context.Context) (int, error) {
			if isDone(ctx) {
				return 0, nil
			}
			return over(limit)
		})
		sleep(ctx, interval+r.scaled(period))
	})
	// The next fault of a sequence must be active before the client retries.
	for ; ctx.Err() == nil; sleep(ctx, 10*time.Millisecond) {
		if f.Bites(ctx) == nil {
			go r.releaseCallers()
			return true
		}
	}
	if f.Heal != nil {
		r.alter("heal", f, f.Heal)
	}
	return false
}

// alter applies or heals a fault that the client may never meet.
func (r *run) alter(verb string, f testenv.Fault, action func(context.Context) error) {
	if err := action(r.env.Context()); err != nil {
		r.t.Fatalf("%s %q: %v", verb, f.Name, err)
	}
}

func isDone(ctx context.Context) bool { return ctx.Err() != nil }

// last lets the fault last, and checks that the client does not repeat the request without a pause.
func (p point[D]) last(r *run, d D) {
	if p.request.Unmetered {
		r.latestFault().Last(lastingFor)
		return
	}
	if p.request.Count == nil || p.request.Polls {
		last(lastingFor)(r)
		return
	}
	r.backsOff(lastingFor, func() int { return p.request.Count(d) })
}

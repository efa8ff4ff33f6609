package servicetest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/program"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/observed"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/retries"
)

const (
	// briefOutage is shorter than most consumers' session timeout, and shortOutage only ends the connections.
	briefOutage, shortOutage = 10 * time.Second, 200 * time.Millisecond
	// commitInterval is the usual wait for a commit. Clients commit every 5 s by default.
	commitInterval = 7 * time.Second
	// latency keeps requests in flight when the next fault hits.
	latency = 20 * time.Millisecond
)

type fault = *testenv.Injected

func (r *run) inject(f testenv.Fault) fault {
	r.t.Helper()
	// Some faults take effect only when the service sends a request, which may take as long as its recovery.
	f.BitesWithin = max(f.BitesWithin, r.Recovery)
	injected := r.env.Inject(f)
	r.resumed = false
	return injected
}

func (r *run) heal(f fault) {
	r.t.Helper()
	f.Heal()
	r.resumed = false
}

// underLoad gives the service a backlog as soon as a fault is applied.
func (r *run) underLoad(f testenv.Fault) testenv.Fault {
	return f.Then(func(context.Context) error { r.burst(); return nil })
}

// loadAndWait returns at a random point at which the service is probably working off a backlog.
func (r *run) loadAndWait() {
	r.burst()
	r.pause(3*latency + rand.N(10*latency))
}

// injectFor keeps a fault active for d.
func (r *run) injectFor(d time.Duration, f testenv.Fault) {
	r.t.Helper()
	r.healAfter(d, r.inject(f))
}

func (r *run) healAfter(d time.Duration, f fault) {
	r.t.Helper()
	r.rest(d, f)
	r.heal(f)
}

// rest lets a fault last for d, during which the output is not read.
func (r *run) rest(d time.Duration, f fault) {
	r.t.Helper()
	r.output.isResting.Store(true)
	defer r.output.isResting.Store(false)
	f.Last(d)
}

// backsOff is like healAfter, and samples the attempts meanwhile. As in any case, their rate is judged at the end.
func (r *run) backsOff(d time.Duration, f fault, attempts func() int) {
	r.t.Helper()
	// A service has a consumer and a producer. It receives and sends each message, including those of the backlog at the fault.
	const clients, backlogOfKey = 2, 50
	before := attempts()
	sent := r.countSent()
	began := time.Now()
	watch := retries.StartWatch(r.env.Context(), attempts)
	r.rest(d, f)
	watch.Stop()
	messages := r.countSent() - sent + len(r.inputs)*keys*backlogOfKey
	r.owners.Judge.NoteRetries(history.Retries{
		Fault: r.owners.Faults.Latest().Name, Took: poll.Since(began), Clients: clients, Calls: messages, Messages: messages,
		Requests: attempts() - before, Stalled: watch.Stalled(),
	})
	r.heal(f)
}

func (r *run) dials() int {
	made, _ := r.broker.links().ConnectionCounts()
	return made
}

// lasting puts a duration into a fault's name, which reports show.
func lasting(d time.Duration, f testenv.Fault) testenv.Fault {
	f.Name += " for " + d.String()
	return f
}

// outageLengths returns the durations for the claim "outage". In a long outage the session expires, and the broker
// redelivers the messages that the service dropped. A brief outage lets the service commit them.
func (s *spec) outageLengths() []time.Duration {
	if s.Outage <= briefOutage {
		return []time.Duration{s.Outage}
	}
	return []time.Duration{s.Outage, briefOutage}
}

func outage(r *run) {
	for i, length := range r.outageLengths() {
		if i > 0 {
			r.resumes()
			// Give the service time to commit a message that it has dropped. Otherwise the next outage could make the
			// broker redeliver the message, which would hide the loss.
			r.awaitAll(commitInterval)
		}
		r.cutFor(length)
	}
	r.cutDatabase(min(r.Outage, briefOutage))
}

func (r *run) cutFor(length time.Duration) {
	r.t.Helper()
	slow := r.inject(r.broker.links().Latency(latency))
	r.loadAndWait()
	cut := r.inject(lasting(length, r.broker.links().Cut()))
	r.heal(slow)
	r.backsOff(length, cut, r.dials)
	if r.out.shape == viaTopic {
		r.noteFailedWrites()
	}
}

// shortOutages shows a connection leak per outage.
func shortOutages(r *run) {
	const rounds, maxTime = 10, 2 * time.Minute
	began := time.Now()
	for round := range rounds {
		r.reconnect()
		r.cutDatabase(shortOutage)
		r.resumes()
		if poll.Since(began) > maxTime {
			r.env.Note("the service needs long to reconnect, so it gets %d of %d outages", round+1, rounds)
			break
		}
	}
}

// silenceConnections silences the open connections, and doubles the time to resume: clients notice after up to 90 s, or
// after 30 s for each of several connections.
func silenceConnections(r *run) {
	if _, open := r.broker.links().ConnectionCounts(); open == 0 {
		r.env.Unsupported("the service keeps no connection open")
	}
	r.limit *= 2
	r.inject(r.broker.links().SilenceConnections())
}

// killBroker keeps the broker down for Outage. Unlike in a network outage, no session expires, so a consumer can still
// commit the messages that it has given up.
func killBroker(r *run) {
	slow := r.inject(r.broker.links().Latency(latency))
	r.loadAndWait()
	killed := r.inject(lasting(r.Outage, r.broker.kill()))
	r.heal(slow)
	r.healAfter(r.Outage, killed)
	// Kafka's acknowledged records are in the page cache and survive the kill, so a missing one is a failed write.
	if r.out.shape == viaTopic && r.Broker == "kafka" {
		r.noteFailedWrites()
	}
}

func failWrites(r *run) {
	if writesCanFail(r.spec) {
		r.rejectOutput()
	}
	r.rejectAtDatabase()
	r.cutDatabase(r.Outage)
}

func (r *run) rejectOutput() {
	defer r.noteFailedWrites()
	if k, isKafka := r.broker.(*kafkaBroker); isKafka && r.names.group != "" {
		defer k.keepSessions(r.env.Context(), r.names.group)()
	}
	reject, writes := r.broker.frames(rejectWrites), r.broker.writes
	if r.callback != nil {
		reject = r.callback.reject()
		writes = func() int { return int(r.callback.rejected.Load()) }
	}
	rejected := r.inject(r.underLoad(lasting(r.Outage, reject)))
	isRetrying := r.watchRetries(writes)
	r.backsOff(r.Outage, rejected, writes)
	r.signs.retrying = isRetrying()
}

func loseResponses(r *run) {
	if r.out.shape == viaTopic {
		r.injectFor(2*time.Second, r.underLoad(r.broker.frames(loseWriteResponses)))
	}
	r.loseAtDatabase()
}

// freeze stops the service until its group has expelled it.
func freeze(r *run) {
	const withoutSession, longestSession = 15 * time.Second, time.Minute
	f := r.first().service.Pause()
	f.Name = "the service is frozen"
	// The system does not show the state of a container's processes, so the traffic is the proof.
	f.Bites = func(ctx context.Context) error {
		before := bytesFromClients(r.broker)
		poll.Sleep(ctx, time.Second)
		if bytesFromClients(r.broker) != before {
			return errors.New("the service still sends")
		}
		return nil
	}
	r.loadAndWait()
	frozen := r.inject(f)
	members, _ := membersOf(r.env.Context(), r.broker, r.names)
	if r.Broker == "kafka" && len(members) > 0 {
		r.env.Note("the session timeout is %v", observedValues(r.env, observed.SessionTimeout))
		if r.awaitOptional(longestSession, r.hasMembers(func(n int) bool { return n == 0 })) != nil {
			r.require("the service is evicted", func(ctx context.Context) error { return r.broker.evict(ctx, r.names) })
		}
	} else {
		frozen.Last(withoutSession)
		// Other brokers close a connection that has been silent for a minute or two.
		r.heal(r.inject(r.broker.links().Cut()))
	}
	r.heal(frozen)
}

func (r *run) hasMembers(wanted func(int) bool) testenv.Probe {
	return func(ctx context.Context) error {
		members, err := membersOf(ctx, r.broker, r.names)
		if err == nil && !wanted(len(members)) {
			err = fmt.Errorf("the group has %d members", len(members))
		}
		return err
	}
}

func (r *run) hasNewMember(before []string) testenv.Probe {
	return func(ctx context.Context) error {
		now, err := membersOf(ctx, r.broker, r.names)
		if err == nil && !hasJoined(before, now) {
			err = errors.New("the group has no new member")
		}
		return err
	}
}

// hasJoined reports whether a group has got a new member. The group need not have grown, because the rebalance may have ended
// the consumer of the first instance.
func hasJoined(before, now []string) bool {
	isNew := func(id string) bool { return !slices.Contains(before, id) }
	return len(now) > len(before) || slices.ContainsFunc(now, isNew)
}

func addInstance(r *run) {
	members, err := membersOf(r.env.Context(), r.broker, r.names)
	joined := r.hasNewMember(members)
	dials := r.dials()
	if err != nil {
		joined = poll.That("it has not connected", func() bool { return r.dials() != dials })
	}
	if _, groups := r.broker.requested(); len(groups) == 0 || r.names.group == "" {
		r.env.Unsupported("the service has no known group, so two instances would not share its input")
	}
	second := r.newInstance()
	r.launch(second, &program.Log{Secrets: r.secrets})
	if err := r.awaitOptional(r.scaled(max(r.Startup, r.Recovery)), func(ctx context.Context) error {
		if exits := second.Exits(); len(exits) > 0 {
			return testenv.Permanent(errors.New(exits[0].Status))
		}
		return joined(ctx)
	}); err != nil {
		r.env.Unsupported("a second instance does not join: %v; its log ends with:\n%s", err, second.Log.LastLines())
	}
	// The instance has already joined. The wait above is not part of the fault, because a service that cannot scale out
	// is only unsupported, and must not fail the test.
	joining := r.inject(testenv.Fault{
		Name:  "a second instance joins",
		Apply: func(context.Context) error { r.burst(); return nil },
		Bites: joined,
	})
	joining.Last(5 * time.Second)
	r.resumes()
	r.loadAndWait()
	leave, _ := r.termFault(second)
	leave.Name = "the second instance gets SIGTERM"
	leave.Heal = nil
	r.inject(leave)
	r.exits(second, check.Required, "it was asked to exit")
	second.Kill()
}

package servicetest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/supervisor"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/observed"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
)

const (
	// fullLoadFor is how long the feed keeps its full rate during a fault. A larger backlog would only prolong the
	// recovery.
	fullLoadFor = 10 * time.Second
	// commitInterval is the usual wait for a commit. Clients commit every 5 s by default.
	commitInterval = 7 * time.Second
	// longestCommitWatch covers two commits at an interval of 30 s, or one at an interval of a minute.
	longestCommitWatch = 65 * time.Second
	// latency keeps requests in flight when the next fault hits.
	latency = 20 * time.Millisecond
)

type fault = *testenv.Injected

func (r *run) inject(f testenv.Fault) fault {
	r.t.Helper()
	// Some faults take effect only when the service sends a request, which may take as long as its recovery.
	f.BitesWithin = max(f.BitesWithin, r.Recovery)
	injected := r.env.Inject(f)
	r.healed = time.Now()
	r.resumed = false
	return injected
}

func (r *run) heal(f fault) {
	r.t.Helper()
	f.Heal()
	r.healed = time.Now()
	r.resumed = false
	for _, i := range r.instances {
		i.ResetBackoff()
	}
}

// underLoad gives the service a backlog as soon as a fault is applied.
func (r *run) underLoad(f testenv.Fault) testenv.Fault {
	return f.Then(func(context.Context) error { r.feed.burst(); return nil })
}

// loadAndWait returns at a random point at which the service is probably working off a backlog.
func (r *run) loadAndWait() {
	r.feed.burst()
	r.pause(3*latency + rand.N(10*latency))
}

// holdFault waits for d under a fault, and slows the feed after fullLoadFor.
func (r *run) holdFault(f fault, d time.Duration) {
	r.t.Helper()
	f.Last(min(d, fullLoadFor))
	if d > fullLoadFor {
		rate := r.feed.setRate(minRate)
		f.Last(d - fullLoadFor)
		r.feed.setRate(rate)
	}
}

// backsOff keeps a fault active for d, heals it, and checks the rate of attempts. A busy machine can only lower
// that rate, so it causes no false failure.
func (r *run) backsOff(f fault, d time.Duration, what string, attempts func() int) {
	r.t.Helper()
	const perSecond, perMessage = 200, 10
	before := attempts()
	messages := r.history.Len()
	began := time.Now()
	r.holdFault(f, d)
	n, took := attempts()-before, poll.Since(began)
	var storm error
	pendingMessages := r.history.Len() - messages + r.callers()*maxBurst
	limit := int((took.Seconds()+1)*perSecond) + pendingMessages*perMessage
	if n > limit {
		storm = fmt.Errorf("%d %s in %v; the limit is %d", n, what, took.Round(time.Second), limit)
	}
	r.heal(f)
	r.report.Conclude(check.ServiceBacksOff, storm)
}

func (r *run) dials() int {
	made, _ := r.broker.links().ConnectionCounts()
	return made
}

func (r *run) openConnections() int {
	_, open := r.broker.links().ConnectionCounts()
	return open
}

// lasting puts a duration into a fault's name, which reports show.
func lasting(d time.Duration, f testenv.Fault) testenv.Fault {
	f.Name += " for " + d.String()
	return f
}

// briefOutage is shorter than most consumers' session timeout.
const briefOutage = 10 * time.Second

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
			healedAt := r.history.Now()
			r.resumes()
			// Give the service time to commit a message that it has dropped. Otherwise the next outage could make the
			// broker redeliver the message, which would hide the loss.
			_ = r.awaitOptional(commitInterval, r.hasAll(healedAt))
		}
		r.cutFor(length)
	}
}

func (r *run) cutFor(length time.Duration) {
	r.t.Helper()
	slow := r.inject(r.broker.links().Latency(latency))
	r.loadAndWait()
	cut := r.inject(lasting(length, r.broker.links().Cut()))
	r.heal(slow)
	r.backsOff(cut, length, "connections", r.dials)
	if r.out.shape == viaTopic {
		r.noteFailedWrites()
	}
}

// shortOutages detects a connection leak per outage. The first rounds show how many connections the client needs.
func shortOutages(r *run) {
	const rounds, firstRounds, slack, maxTime = 10, 2, 6, 2 * time.Minute
	usual, began := r.connections, time.Now()
	for round := range rounds {
		r.reconnect()
		r.resumes()
		if round < firstRounds {
			usual = max(usual, r.openConnections())
		}
		if poll.Since(began) > maxTime {
			r.env.Note("the service needs long to reconnect, so it gets %d of %d outages", round+1, rounds)
			break
		}
	}
	r.connectionsBelow(usual+slack, usual)
}

// silenceConnections silences the open connections, and doubles the time to resume: clients notice after up to 90 s, or
// after 30 s for each of several connections.
func silenceConnections(r *run) {
	if r.openConnections() == 0 {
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
	r.holdFault(killed, r.Outage)
	r.heal(killed)
	// Kafka's acknowledged records are in the page cache and survive the kill, so a missing one is a failed write.
	if r.out.shape == viaTopic && r.Broker == "kafka" {
		r.noteFailedWrites()
	}
}

func rejectOutput(r *run) {
	defer r.noteFailedWrites()
	if k, isKafka := r.broker.(*kafkaBroker); isKafka && r.names.group != "" {
		defer k.keepSessions(r.env.Context(), r.names.group)()
	}
	var reject testenv.Fault
	writes := r.broker.writes
	attempts := r.dials
	what := "connections"
	switch {
	case r.callback != nil:
		reject = r.callback.reject("the output responds with 503", true)
		writes = func() int { return int(r.callback.requests.Load()) }
		attempts, what = writes, "requests"
	case r.Broker == "kafka":
		attempts = writes
		what = "produce requests"
		fallthrough
	default:
		reject = r.broker.frames(rejectWrites)
	}
	rejected := r.inject(r.underLoad(lasting(r.Outage, reject)))
	isRetrying := r.watchRetries(writes)
	r.backsOff(rejected, r.Outage, what, attempts)
	r.signs.retrying = isRetrying()
}

func loseResponses(r *run) {
	lost := r.inject(r.underLoad(r.broker.frames(loseWriteResponses)))
	lost.Last(2 * time.Second)
	r.heal(lost)
}

// endService returns the fault that ends the first instance. [run.revive] undoes it.
func (r *run) endService(name string, end func() error) testenv.Fault {
	first := r.instances[0]
	return testenv.Fault{
		Name:  name,
		Apply: func(context.Context) error { return end() },
		Bites: poll.That("the service is still running", func() bool { return first.Process().HasEnded() || first.IsStopping() }),
	}
}

func (r *run) sigkill() testenv.Fault {
	return r.endService("the service gets SIGKILL", func() error { r.instances[0].Kill(); return nil })
}

func (r *run) sigterm() testenv.Fault {
	if r.in.shape == viaStdio {
		return r.endService("stdin ends", r.instances[0].Terminate)
	}
	return r.endService("the service gets SIGTERM", r.instances[0].Terminate)
}

// exits checks that an instance exits within the grace period, which begins after an event.
func (r *run) exits(i *instance, level check.Level, after string) {
	r.t.Helper()
	r.await(check.ServiceExits.Within(r.Grace).At(level), func(context.Context) error {
		if !i.Process().HasEnded() {
			return fmt.Errorf("the service hung for %v after %s", r.scaled(r.Grace), after)
		}
		return nil
	})
}

// killService tries to kill the service while a message is acknowledged but not yet written.
func killService(r *run) {
	interval := r.watchCommits()
	if writesCanFail(r.spec) {
		var hang testenv.Fault
		if r.callback != nil {
			hang = r.callback.reject("the output does not respond", false)
		} else {
			hang = r.broker.frames(dropWrites)
		}
		hanging := r.inject(r.underLoad(hang))
		hanging.Last(interval)
		r.inject(r.sigkill())
		r.heal(hanging)
		r.revive()
		r.resumes()
	}
	if r.in.shape == viaTopic {
		r.inject(r.killAtCommit(interval))
		r.revive()
		r.resumes()
	}
	r.loadAndWait()
	r.inject(r.sigkill())
	r.revive()
}

// watchCommits returns a time within which the service commits at least once. Only Kafka's clients let the user
// choose a long interval.
func (r *run) watchCommits() time.Duration {
	k, isKafka := r.broker.(*kafkaBroker)
	if !isKafka || r.in.shape != viaTopic {
		return commitInterval
	}
	if _, groups := k.requested(); len(groups) == 0 {
		r.env.Note("the service uses no group, so no kill can follow a commit")
		return commitInterval
	}
	var longest time.Duration
	began := time.Now()
	for seen := range 2 {
		before, since := k.commits(), time.Now()
		commits := poll.That("no commit", func() bool { return k.commits() != before })
		err := r.awaitOptional(max(pollInterval, longestCommitWatch-poll.Since(began)), commits)
		switch {
		case err == nil:
			longest = max(longest, poll.Since(since))
		case seen == 0:
			r.env.Note("the service has not committed for %v, so no kill can follow a commit", longestCommitWatch)
			return commitInterval
		default:
			longest = longestCommitWatch
		}
	}
	return max(commitInterval, longest+2*time.Second)
}

// killAtCommit returns a fault that kills the service when a commit is in flight, or else after interval.
func (r *run) killAtCommit(interval time.Duration) testenv.Fault {
	f, commit := r.sigkill(), r.broker.frames(catchCommit)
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
		r.inject(r.sigterm())
		r.exits(r.instances[0], check.Required, "it was asked to exit")
		r.revive()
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
	r.inject(r.sigkill())
	r.heal(cut)
	r.revive()
}

// terminateDuringOutage asks the service to exit during an outage. Waiting for the broker only causes a warning, since
// the service may be saving its messages.
func terminateDuringOutage(r *run) {
	cut := r.cutUnderLoad()
	r.inject(r.sigterm())
	r.exits(r.instances[0], check.Advisory, "it was asked to exit")
	r.heal(cut)
	r.exits(r.instances[0], check.Required, "the healing")
	r.revive()
}

func startDuringOutage(r *run) {
	r.inject(r.sigterm())
	r.exits(r.instances[0], check.Required, "it was asked to exit")
	cut := r.inject(r.broker.links().Cut())
	r.revive() // That waits for a first attempt to connect, so a slow start does not outlast the outage.
	r.backsOff(cut, fullLoadFor/2, "connections", r.dials)
}

// freeze stops the service until its group has expelled it.
func freeze(r *run) {
	const withoutSession, longestSession = 15 * time.Second, time.Minute
	first := r.instances[0]
	r.loadAndWait()
	p := first.Process()
	frozen := r.inject(testenv.Fault{
		Name:  "the service is frozen",
		Apply: func(context.Context) error { return p.Signal(supervisor.Freeze) },
		Bites: func(ctx context.Context) error {
			before := bytesFromClients(r.broker)
			poll.Sleep(ctx, time.Second)
			if bytesFromClients(r.broker) != before {
				return errors.New("the service still sends")
			}
			return nil
		},
		Heal: func(context.Context) error { return p.Signal(supervisor.Resume) },
	})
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
	r.launch(second)
	if err := r.awaitOptional(r.scaled(max(r.Startup, r.Recovery)), func(ctx context.Context) error {
		if exits := second.ExitsSince(time.Time{}); len(exits) > 0 {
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
		Apply: func(context.Context) error { r.feed.burst(); return nil },
		Bites: joined,
	})
	joining.Last(5 * time.Second)
	r.resumes()
	r.loadAndWait()
	r.inject(testenv.Fault{
		Name:  "the second instance gets SIGTERM",
		Apply: func(context.Context) error { return second.Terminate() },
		Bites: poll.That("it was not signaled", second.IsStopping),
	})
	r.exits(second, check.Required, "it was asked to exit")
	second.Kill()
}

package conformance

import (
	"context"
	"errors"
	"fmt"
	"math"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/panicking"
	"github.com/brokerfault/brokerfault/testenv/internal/settings"
)

// A wait fails when the client has made no progress for this long, so a slow client passes.
const (
	producerPatience = 45 * time.Second
	// A rebalance may have to wait for a lost member: 45 to 60 s with default settings.
	consumerPatience = 75 * time.Second
	patience         = 30 * time.Second
	// lingerLimit lets a request that was pending at Close time out (30 s by default), and its back-off end.
	lingerLimit = 75 * time.Second
	// waitLimit ends a wait whatever the progress.
	waitLimit = hooks.SuiteWaitLimit
)

// run is one test of a claim. Its steps run on the test's goroutine.
type run struct {
	t       testing.TB
	env     *testenv.Env
	driver  Driver
	client  Client
	scale   float64
	history history
	owner   owner
	aliases Aliases
	callers int
	// transactional says that the producer is Client.Transact.
	transactional bool
	// commitsOnly spares all transactions the deliberate abort, and commitFailed says that one commit returned an error.
	commitsOnly  bool
	commitFailed atomic.Bool
	pulse        pulse
	busy         busyLoops

	partitions atomic.Int64 // zero until the topic exists
	// burstSize is how many records the client sends and handles in a few seconds.
	burstSize atomic.Int64
	// rushing takes away the callers' pauses, and impatient gives their calls short deadlines.
	rushing, impatient atomic.Bool
	// eitherPart says that the claim needs only one of producer and consumer.
	eitherPart      bool
	withoutConsumer atomic.Bool
	// reserved is how many callers are held back.
	reserved atomic.Int64
	// idling stops the callers, except for the calls that a check waits for.
	idling atomic.Bool
	// callLimit is the duration after which callers give up, or zero.
	callLimit atomic.Int64
	// awaitsCommits says that a check waits for the committed offsets.
	awaitsCommits atomic.Bool
	// records counts those of all calls, as if there were no bursts.
	records atomic.Int64
	trap    atomic.Pointer[trap]
	round   atomic.Pointer[round]
	// hasSent and hasReceived say that the client's producer and consumer have worked.
	hasSent, hasReceived atomic.Bool
	// lateCalls counts the calls of a handler that began after its Consume had returned.
	lateCalls atomic.Int64
	// observations has the requests of awaitObservation.
	observations chan chan struct{}

	producer    *producer
	members     []*member // the oldest first
	joined      int
	faults      []*testenv.Injected // the active ones
	faultsSince time.Time
	// recovered has the checks that have passed since a fault began or ended.
	recovered []string
	// healable says that an active fault needs healing.
	healable bool
	// withheldAcks says that the producer was seen to wait for the broker.
	withheldAcks bool
	// unclosed says that a producer or consumer did not close, which explains any leak.
	unclosed bool
	// firstUse is the latest label before warmUp, or zero.
	firstUse int64
	// leakingAt is how many connections prove a leak at the end. Zero is unknown.
	leakingAt int

	mu sync.Mutex
	// healthySince is zero while a fault is active.
	healthySince time.Time
	fatal        error // a panic of the client, or errors.ErrUnsupported
	timedOut     error // a call that hung on a healthy broker and then failed
	gaveUp       error // what Consume returned unprompted
}

// Test runs the claim's steps and then all checks.
func (c Claim) Test(t testing.TB, env *testenv.Env, d Driver, client Client) {
	t.Helper()
	switch c.Needs {
	case Producer:
		client.Consume = nil
	case Consumer:
		client.Produce = nil
	}
	if client.Produce == nil && client.Consume == nil && c.Needs != TransactionalProducer {
		env.Unsupported("the client has no %s", [...]string{Either: "producer and no consumer", Producer: "producer", Consumer: "consumer"}[c.Needs])
	}
	if c.Retries && client.DeadLetters {
		env.Unsupported("the consumer may give a record up (Client.DeadLetters)")
	}
	r := newRun(t, env, d, client)
	r.aliases = c.Aliases
	r.eitherPart = c.Needs == Either && !c.AboutConsumer
	if c.Needs == TransactionalProducer {
		r.useTransactions()
	}
	r.Do(c.Steps...)
	r.verify()
}

func newRun(t testing.TB, env *testenv.Env, d Driver, client Client) *run {
	t.Helper()
	s, err := settings.FromEnvironment()
	if err != nil {
		t.Fatal(err)
	}
	r := &run{t: t, env: env, driver: d, client: client, scale: s.Scale, owner: newOwner(), callers: callers, observations: make(chan chan struct{})}
	r.burstSize.Store(callers)
	r.ResetWitness()
	go r.watchBusyLoops(env.Context()) // the clean-up need not wait for its last profile
	return r
}

// limit scales the time limit of a check. The test of a deliberately faulty client may shorten it.
func (r *run) limit(id string, d time.Duration) time.Duration {
	d = max(d, r.client.Patience[id])
	if t, ok := r.t.(interface{ Shortens(check string) bool }); ok && t.Shortens(id) {
		return d / 8
	}
	return r.scaled(d)
}

func (r *run) scaled(d time.Duration) time.Duration { return time.Duration(float64(d) * r.scale) }

// goal returns nil once it is reached. Until then, left measures the remaining work.
type goal = func(ctx context.Context) (left int, err error)

const pollInterval = 50 * time.Millisecond

// await waits for a goal as long as the client gets closer to it.
func (r *run) await(c check, claim string, patience time.Duration, g goal) bool {
	r.t.Helper()
	least, stalled := math.MaxInt, stopwatch{latest: time.Now()}
	if counter, ok := r.driver.(Counter); ok && !c.listed { // more time could let a known bug pass
		stalled.ping = counter.Ping
	}
	patience = r.limit(c.id, patience)
	reached := c.Within(claim, waitLimit, func(ctx context.Context) error {
		if fatal := r.load(&r.fatal); errors.Is(fatal, errors.ErrUnsupported) {
			return nil
		} else if fatal != nil {
			return testenv.Permanent(fatal)
		}
		left, err := g(ctx)
		switch {
		case err == nil:
			return nil
		case left < least:
			least = left
			stalled.reset()
		case stalled.elapsed(ctx) > patience:
			// The deadline error makes it a stall, unless the goal has set another symptom.
			return testenv.Permanent(fmt.Errorf("%w (%w)", err, noProgress(patience)))
		}
		sleep(ctx, pollInterval)
		return err
	})
	if fatal := r.load(&r.fatal); errors.Is(fatal, errors.ErrUnsupported) {
		r.env.Unsupported("%v", fatal)
	}
	return reached
}

type noProgress time.Duration

func (d noProgress) Error() string { return "no progress for " + time.Duration(d).String() }
func (noProgress) Unwrap() error   { return context.DeadlineExceeded }

// allow gives the client some time to reach a goal that it is not held to.
func (r *run) allow(limit time.Duration, g goal) bool {
	ctx, cancel := context.WithTimeout(r.env.Context(), limit)
	defer cancel()
	for ; ctx.Err() == nil && r.load(&r.fatal) == nil; sleep(ctx, pollInterval) {
		if _, err := g(ctx); err == nil {
			return true
		}
	}
	return false
}

// closed returns the goal that a channel is closed.
func closed(done <-chan struct{}, otherwise string) goal {
	return func(context.Context) (int, error) {
		select {
		case <-done:
			return 0, nil
		default:
			return 1, errors.New(otherwise)
		}
	}
}

// prepare retries an action of the reference client.
func (r *run) prepare(claim string, action testenv.Probe) bool {
	r.t.Helper()
	return r.env.Named("reference/works").Within(claim, time.Minute, action)
}

// keep stores the first error in a field that mu guards.
func (r *run) keep(field *error, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if *field == nil {
		*field = err
	}
}

func (r *run) load(field *error) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return *field
}

// take is load for an error that is to be reported only once.
func (r *run) take(field *error) (err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	err, *field = *field, nil
	return err
}

// noteFatal records an error of the client that ends the claim, and reports whether err is one. A part of
// the client that has worked is evidently supported, so its errors.ErrUnsupported is an ordinary error.
func (r *run) noteFatal(err error, hasWorked bool) bool {
	fatal := errors.As(err, new(*panicking.Client)) || errors.Is(err, errors.ErrUnsupported) && !hasWorked
	if fatal {
		r.keep(&r.fatal, err)
	}
	return fatal
}

func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}

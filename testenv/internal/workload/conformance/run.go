package conformance

import (
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/monitor"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/settings"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/conformance/workload"
)

// The durations that steps have in common.
const (
	// Period is longer than the usual intervals of heartbeats, commits and metadata retries.
	Period = 6 * time.Second
	// LastingFor is how long a lasting fault stays after its first hit.
	LastingFor = 3 * time.Second
	// LongFor outlasts the usual timeouts and retries.
	LongFor = 35 * time.Second

	latency = workload.Latency
	// hungFor is how long a call must hang on a healthy broker for its failure to count as a timeout.
	hungFor = 20 * time.Second
	// transactionLimit is how long a service waits for a transaction.
	transactionLimit = 20 * time.Second
)

// Run is one test of a claim. Its steps run on the test's goroutine.
type Run struct {
	t           testing.TB
	env         *testenv.Env
	driver      Driver
	instruments Instruments
	client      Client
	scale       float64
	knownBad    []testenv.Combination
	// eitherPart says that the claim needs only one of producer and consumer.
	eitherPart bool
	noFault    bool

	history   *history.History
	shared    *workload.Shared
	topic     *workload.Topic
	producers *workload.Producers
	// producer is the latest producer. transactor is nil unless its calls are transactions.
	producer   *workload.Producer
	transactor *workload.Transactor
	group      *workload.Group

	faults  faults
	leaks   leaks
	sampler *monitor.Sampler
	// profiles counts all goroutine profiles, sampled or not.
	profiles atomic.Int64
}

// Step is a part of a claim. A claim must end with a running producer and, if the client has a consumer, with a
// member. It need not heal its last faults.
type Step = func(*Run)

func newRun(t testing.TB, env *testenv.Env, d Driver, client Client, transactional bool) *Run {
	t.Helper()
	s, err := settings.FromEnvironment()
	if err != nil {
		t.Fatal(err)
	}
	r := &Run{
		t:           t,
		env:         env,
		driver:      d,
		instruments: instrumentsOf(d),
		client:      client,
		scale:       s.Scale,
		history:     history.New(client.ofRecords(transactional)),
	}
	hooks.Of(env).Record.KeepHistory(r.history)
	r.sampler = &monitor.Sampler{History: r.history}
	r.topic = &workload.Topic{Store: d, History: r.history, Key: client.Key}
	r.shared = &workload.Shared{Env: env, Topic: r.topic, Owner: monitor.NewOwner()}
	r.group = &workload.Group{
		Shared:    r.shared,
		Commits:   workload.NewCommits(r.history, r.committed),
		Consume:   client.Consume,
		OneMember: client.OneMember,
	}
	r.producers = &workload.Producers{
		Shared:            r.shared,
		Produce:           client.Produce,
		Callers:           workload.MaxCallers,
		OneCaller:         client.OneCaller,
		ClosesDuringSends: client.closesDuringSends(),
		HungFor:           r.Limit(check.ProducerNoTimeouts.Within(hungFor)),
		HasConsumer:       r.group.Exists,
	}
	r.producers.BurstSize.Store(workload.MaxCallers)
	if transactional {
		r.transactor = &workload.Transactor{Topic: r.topic, Transact: client.Transact, Limit: r.Scaled(transactionLimit)}
		r.producers.Produce = r.transactor.Produce
	}
	r.ResetWitness()
	go r.sampleGoroutines(env.Context()) // the clean-up need not wait for its last profile
	return r
}

// Do runs steps.
func (r *Run) Do(steps ...Step) {
	for _, step := range steps {
		step(r)
	}
}

// Repeat returns a step that runs steps n times.
func Repeat(n int, steps ...Step) Step { return func(r *Run) { r.Do(slices.Repeat(steps, n)...) } }

// With returns a step that needs the suite's driver.
func With[D Driver](step func(D, *Run)) Step {
	return func(r *Run) { step(r.driver.(D), r) }
}

// Scaled returns d multiplied by BROKERFAULT_SCALE.
func (r *Run) Scaled(d time.Duration) time.Duration { return time.Duration(float64(d) * r.scale) }

// Sleep returns after a duration, or when the test ends.
func (r *Run) Sleep(d time.Duration) { poll.Sleep(r.env.Context(), d) }

// Env returns the Env of the claim's case.
func (r *Run) Env() *testenv.Env { return r.env }

// Network returns the links between client and broker.
func (r *Run) Network() Network { return r.instruments.Network }

// Producers returns the factory that creates and paces the run's producers.
func (r *Run) Producers() *workload.Producers { return r.producers }

// Producer returns the latest producer, or nil.
func (r *Run) Producer() *workload.Producer { return r.producer }

// Group returns the client's consumers.
func (r *Run) Group() *workload.Group { return r.group }

// hasProducer reports whether the producer is the client's, and not the reference client.
func (r *Run) hasProducer() bool { return r.producers.Produce != nil }

func (r *Run) hasMembers() bool { return len(r.group.Members) > 0 }

package conformance

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
)

// latency keeps several requests in flight when the next fault hits.
const latency = 40 * time.Millisecond

func (r *run) inject(f testenv.Fault) {
	r.setHealthy(time.Time{})
	r.pulse.begin()
	r.recovered, r.healable = nil, r.healable || f.Heal != nil
	if len(r.faults) == 0 {
		r.faultsSince = time.Now()
	}
	r.faults = append(r.faults, r.env.Inject(f))
}

func (r *run) latestFault() *testenv.Injected { return r.faults[len(r.faults)-1] }

// heal ends all faults and returns the callers to their usual pace.
func (r *run) heal() {
	if len(r.faults) == 0 {
		return
	}
	for _, f := range slices.Backward(r.faults) {
		f.Heal()
	}
	if r.healable {
		r.recovered = nil
	}
	r.faults, r.healable = nil, false
	r.rushing.Store(false)
	r.impatient.Store(false)
	r.callLimit.Store(0)
	// An exponential back-off may last as long again as the fault.
	r.setHealthy(time.Now().Add(time.Since(r.faultsSince)))
}

// healOnly ends one fault and leaves the others active.
func (r *run) healOnly(f *testenv.Injected) {
	f.Heal()
	r.faults = slices.DeleteFunc(r.faults, func(other *testenv.Injected) bool { return other == f })
}

func (r *run) healLatest() { r.healOnly(r.latestFault()) }

func (r *run) setHealthy(since time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.healthySince = since
}

func (r *run) healthyFor() time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.healthySince.IsZero() {
		return 0
	}
	return time.Since(r.healthySince)
}

// rush has all callers send without a pause over a slow network.
func (r *run) rush() {
	r.rushing.Store(true)
	r.inject(r.driver.Links().Latency(latency))
	r.latestFault().Last(10 * latency)
}

func (r *run) shortenDeadlines() { r.impatient.Store(true) }

func (r *run) cut() { r.inject(r.driver.Links().Cut()) }

func (r *run) resetConnections() { r.inject(r.driver.Links().ResetConnections()) }

// last returns the step that lets the latest fault last, and checks that the client backs off meanwhile.
func last(d time.Duration) step {
	return func(r *run) { r.backsOff(d, nil) }
}

// lose returns the step that drops a kind of frame for a second.
func lose(kind Frames) step {
	return func(r *run) {
		f := r.driver.(Interceptor).Lose(kind)
		f.BitesWithin = consumerPatience
		r.inject(f.Then(func(context.Context) error { r.burst(); r.releaseHandler(); return nil }))
		r.latestFault().Last(time.Second)
	}
}

// churn keeps the group rebalancing. The handler finishes a record meanwhile, so the client has something to commit.
func (r *run) churn() {
	r.hangHandler()
	// The latency lets the next rebalance begin before the client has finished the previous one.
	r.inject(r.driver.Links().Latency(5 * latency))
	r.inject(r.driver.(Churner).Churn())
	last(4 * time.Second)(r) // until the next heartbeat
	r.releaseHandler()
}

// joinDuringChurn starts a member whose rebalance cannot finish on any machine, since the churning member leads the group.
func (r *run) joinDuringChurn() {
	r.prepare("the reference client empties the group", r.driver.(Churner).Evict)
	r.inject(r.driver.(Churner).Churn().Then(func(context.Context) error { r.join(); return nil }))
}

func (r *run) moveLeaders() { r.inject(r.driver.(Mover).MoveLeaders(int(r.partitions.Load()))) }

// writable is the proof that all partitions exist.
func (r *run) writable(ctx context.Context) error {
	_, err := r.appendToAll(ctx, 5)
	return err
}

func (r *run) addPartitions() {
	r.inject(testenv.Fault{Name: "partitions are added", Apply: r.grow, Bites: r.writable})
}

func (r *run) grow(ctx context.Context) error {
	partitions := r.partitions.Load() + 2
	err := r.driver.(Grower).Grow(ctx, int(partitions))
	if err == nil {
		r.partitions.Store(partitions)
	}
	return err
}

// failRefresh fails the client's next metadata refresh and its retries, if it makes one.
func (r *run) failRefresh() {
	if f := r.driver.(Refresher).FailRefreshes(); r.reaches(f, phase{}, refreshInterval) {
		f.Apply = func(context.Context) error { return nil }
		r.inject(f)
		r.Do(last(lastingFor), Heal, Resume)
		sleep(r.env.Context(), refreshInterval+time.Second) // a pending retry would find the new partitions by chance
	}
}

// joinWithoutTopic starts a member before its topic exists.
func (r *run) joinWithoutTopic() {
	before := r.driver.Links().BytesFromClients()
	r.join()
	contacted := func(context.Context) error {
		if r.driver.Links().BytesFromClients() == before && r.load(&r.fatal) == nil {
			return fmt.Errorf("the consumer has sent no request (%v)", r.driver)
		}
		return nil
	}
	r.inject(testenv.Fault{Name: "the topic does not exist", Apply: func(context.Context) error { return nil }, Bites: contacted})
}

// abortTransactions alternates aborted and committed transactions on all partitions.
func (r *run) abortTransactions() {
	r.inject(testenv.Fault{Name: "transactions are aborted", Bites: r.writable, BitesWithin: time.Minute, Apply: func(ctx context.Context) error {
		for _, o := range []outcome{aborted, acknowledged, aborted, aborted, acknowledged} {
			values := make([][]string, r.partitions.Load())
			for p := range values {
				values[p] = r.history.issue(reference, 3)
			}
			if err := r.driver.(Transactor).Transact(ctx, values, o == acknowledged); err != nil {
				return err
			}
			r.history.resolve(slices.Concat(values...), o)
		}
		return nil
	}})
}

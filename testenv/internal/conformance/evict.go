package conformance

import (
	"context"
	"fmt"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
)

// successor is the member ID under which the reference client handles records.
const successor = -1

// rejoinTime covers a heartbeat and a long poll. Many clients do not rejoin at all until their handler returns.
const rejoinTime = 18 * time.Second

// EvictWhileBusy returns the step in which a member loses its partitions while its handler hangs, and a successor
// handles and commits all their records. It checks that the member does not take that commit back when its handler
// returns ("consumer/no-stale-commit"). evict keeps the group empty until it is healed.
func EvictWhileBusy[D Driver](evict func(D) testenv.Fault, commit func(d D, ctx context.Context, offsets []int64) error) Step {
	return func(r *Run) {
		r.Do(Idle, (*run).hangHandler, Inject(evict))
		var taken []int64
		if !r.prepare("the reference client handles and commits all records", func(ctx context.Context) error {
			v, err := r.readBack(ctx)
			if err != nil {
				return err
			}
			taken = v.takeOver()
			return commit(r.driver.(D), ctx, taken)
		}) {
			return
		}
		r.awaitObservation()
		since := r.history.now()
		r.healLatest()
		// The coordinator rejects a commit of the old generation, so only a member that has rejoined can do harm.
		r.allow(rejoinTime, r.groupHas(1))
		r.awaitsCommits.Store(true)
		defer r.awaitsCommits.Store(false)
		r.Do(last(2*time.Second), (*run).releaseHandler)
		r.Allow(period, func() bool { return r.history.commitsBelow(taken, since) != nil })
		// Some libraries leave it to the caller to drop the records of a lost partition, so this is always a warning.
		r.env.Named("consumer/no-stale-commit").Advisory().Check("an evicted member does not take back its successor's commit", func(context.Context) error {
			return testenv.WithSymptom(testenv.Duplicates, offence("the committed offset went back", r.history.commitsBelow(taken, since)))
		})
	}
}

// takeOver records that the successor has handled all stored records, and returns the offsets that follow them.
func (v *validator) takeOver() []int64 {
	v.mu.Lock()
	defer v.mu.Unlock()
	next := make([]int64, len(v.log))
	for p := range v.stored() {
		if len(p.deliveries) == 0 {
			p.deliveries = append(p.deliveries, delivery{v.tick(), successor})
		}
		v.markHandled(p.entry)
		next[p.partition] = p.Offset + 1
	}
	return next
}

// commitsBelow describes the first commit after a time that is below these offsets.
func (h *history) commitsBelow(offsets []int64, since int) (found []string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, c := range h.commits {
		for p, offset := range c.offsets {
			if c.at > since && offset < offsets[p] {
				found = append(found, fmt.Sprintf("partition %d from %d to %d", p, offsets[p], offset))
			}
		}
		if found != nil {
			break
		}
	}
	return found
}

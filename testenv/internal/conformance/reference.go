package conformance

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
)

// appendToAll has the reference client append n records to each partition. It returns the last value of each.
func (r *run) appendToAll(ctx context.Context, n int) ([]string, error) {
	last := make([]string, r.partitions.Load())
	var group errgroup.Group
	for p := range last {
		group.Go(func() error {
			values := r.history.issue(reference, n)
			last[p] = values[n-1]
			return r.appendTo(ctx, p, values)
		})
	}
	return last, group.Wait()
}

func (r *run) appendTo(ctx context.Context, partition int, values []string) error {
	if err := r.driver.Append(ctx, partition, r.history.texts(values)); err != nil {
		return fmt.Errorf("append to partition %d: %w", partition, err)
	}
	r.history.resolve(values, acknowledged)
	return nil
}

// issueWithOneKey returns up to five new values with the same key. Those that it passes over are never sent.
func (r *run) issueWithOneKey() (values []string) {
	for i := 0; i < 500 && len(values) < 5; i++ {
		if value := r.history.issue(reference, 1)[0]; i == 0 || r.client.Key(value) == r.client.Key(values[0]) {
			values = append(values, value)
		}
	}
	return values
}

// readBack reads the whole topic.
func (r *run) readBack(ctx context.Context) (*validator, error) {
	due := r.history.acknowledged()
	last, err := r.appendToAll(ctx, 1)
	if err != nil {
		return nil, err
	}
	log := make([][]Record, len(last))
	for p := range log {
		if log[p], err = r.driver.Read(ctx, p, r.history.text(last[p])); err != nil {
			return nil, fmt.Errorf("read partition %d: %w", p, err)
		}
		for i, record := range log[p] {
			log[p][i].Value = r.history.value(record.Value)
		}
	}
	return newValidator(&r.history, r.client.Promises, due, log), nil
}

func (r *run) witness(ctx context.Context) error {
	v, err := r.readBack(ctx)
	if err != nil {
		return err
	}
	if _, err := r.committed(ctx); err != nil {
		return err
	}
	if w, ok := r.driver.(Witness); ok {
		if err := w.Witness(ctx); err != nil {
			return err
		}
	}
	return offence("the broker lost records of the reference client", v.list((*validator).lostByBroker))
}

// committed returns the group's offsets, or nil if there are none to ask for.
func (r *run) committed(ctx context.Context) ([]int64, error) {
	c, ok := r.driver.(Committer)
	if !ok || !r.hasConsumer() || r.partitions.Load() == 0 {
		return nil, nil
	}
	return c.Committed(ctx, int(r.partitions.Load()))
}

// watchCommits polls often only while a commit would decide a check.
func (r *run) watchCommits(ctx context.Context) {
	for tick := 1; ; tick++ {
		select {
		case <-ctx.Done():
			return
		case done := <-r.observations:
			r.allow(patience, goalOf(r.observeCommits))
			close(done)
		case <-time.After(300 * time.Millisecond):
			if tick%7 == 0 || r.trap.Load() != nil || r.awaitsCommits.Load() {
				_ = r.observeCommits(ctx) // the next tick repeats it
			}
		}
	}
}

func (r *run) observeCommits(ctx context.Context) error {
	offsets, err := r.committed(ctx)
	if err == nil && offsets != nil {
		r.history.observe(offsets)
	}
	return err
}

// awaitObservation has watchCommits read the committed offsets. If a goroutine of the client read them,
// the reference client's goroutines would count as the client's.
func (r *run) awaitObservation() {
	done := make(chan struct{})
	select {
	case r.observations <- done:
		<-done
	case <-r.env.Context().Done():
	}
}

// markFloor gives a single member time to commit every partition, and notes these offsets as the floor. With
// several members, a rebalance may still make one of them start from older offsets.
func (r *run) markFloor() {
	if !r.client.DurableCommits || len(r.members) != 1 {
		return
	}
	// All observations come from watchCommits, so none that is older can follow the floor.
	r.Allow(period, func() bool {
		r.awaitObservation()
		offsets := r.history.setFloor()
		complete := len(offsets) > 0 && slices.Min(offsets) > 0
		if !complete {
			sleep(r.env.Context(), 200*time.Millisecond)
		}
		return complete
	})
}

// awaitCommit gives the group time to commit something that a successor could replay.
func (r *run) awaitCommit() {
	r.allow(patience, func(ctx context.Context) (int, error) {
		offsets, err := r.committed(ctx)
		if len(offsets) > 0 && slices.Max(offsets) <= 0 {
			sleep(ctx, 200*time.Millisecond)
			err = errors.New("nothing is committed")
		}
		return 0, err
	})
}

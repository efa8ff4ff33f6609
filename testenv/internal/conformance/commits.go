package conformance

import (
	"context"
	"fmt"
	"slices"
	"time"
)

// commitsAdvance returns the goal that the committed offset of every partition grows.
func (r *run) commitsAdvance() goal {
	var before []int64
	return func(ctx context.Context) (int, error) {
		// The limit is for a coordinator that hangs. It must not cut the appends short: the group needs them to commit.
		limited, cancel := context.WithTimeout(ctx, r.scaled(3*time.Second))
		defer cancel()
		offsets, err := r.committed(limited)
		if err != nil {
			return int(r.partitions.Load()), err
		}
		if before == nil {
			before = offsets
		}
		var stalled []string
		for p, offset := range offsets {
			if offset <= before[p] {
				stalled = append(stalled, fmt.Sprintf("partition %d (offset %d)", p, offset))
			}
		}
		if len(stalled) > 0 {
			_, _ = r.appendToAll(ctx, 1) // the witness reports a broker that rejects them
			sleep(ctx, 500*time.Millisecond)
		}
		return len(stalled), offence("no new commit", stalled)
	}
}

// leaveAfterRecords stops the members as soon as they have handled new records, before a periodic commit is
// likely. It reports whether they have committed these. The producer must be stopped.
func (r *run) leaveAfterRecords() bool {
	var latest []string
	if len(r.members) > 0 {
		r.prepare("the reference client appends records", func(ctx context.Context) (err error) {
			latest, err = r.appendToAll(ctx, 1)
			return err
		})
	}
	ctx, cancel := context.WithTimeout(r.env.Context(), period)
	defer cancel()
	for latest != nil && r.history.backlog() > 0 {
		if sleep(ctx, 5*time.Millisecond); ctx.Err() != nil {
			latest = nil // other checks report a stall
		}
	}
	if r.leaveAll(); latest == nil {
		return true
	}
	v := r.readTopic()
	return v == nil || r.allow(r.scaled(2*time.Second), goalOf(func(ctx context.Context) error {
		offsets, err := r.committed(ctx)
		if err != nil || offsets == nil {
			return err
		}
		return offence("not committed", v.list(func(v *validator) []string {
			return v.where(func(p placed) bool { return slices.Contains(latest, p.Value) && !p.below(offsets) })
		}))
	}))
}

package conformance

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"
)

// member is one consumer of the group.
type member struct {
	id        int
	cancel    context.CancelFunc
	done      chan struct{}
	delivered atomic.Int64
	latest    atomic.Pointer[error]
}

// join starts a member, which calls Consume again whenever it returns, as a service does.
func (r *run) join() {
	if !r.hasConsumer() || r.client.OneMember && len(r.members) > 0 {
		return
	}
	ctx, cancel := context.WithCancel(r.env.Context())
	r.joined++
	m := &member{id: r.joined, cancel: cancel, done: make(chan struct{})}
	r.members = append(r.members, m)
	r.env.Go(func(context.Context) {
		defer close(m.done)
		for ; ctx.Err() == nil; sleep(ctx, restartPause) {
			r.attempt()
			var failed, returned atomic.Bool
			before := m.delivered.Load()
			err := r.client.Consume(ctx, func(text string) error {
				if returned.Load() {
					r.lateCalls.Add(1)
				}
				err := r.handle(m, r.history.value(text))
				failed.CompareAndSwap(false, err != nil)
				return err
			})
			if returned.Store(true); r.noteFatal(err, r.hasReceived.Load()) || ctx.Err() != nil {
				return
			}
			err = fmt.Errorf("the call of Consume returned: %s", fmt.Sprint(err))
			m.latest.Store(&err)
			if m.delivered.Load() > before && !failed.Load() {
				r.keep(&r.gaveUp, err)
			}
		}
	})
}

func (r *run) handle(m *member, value string) error {
	r.hasReceived.Store(true)
	first := r.history.deliver(m.id, value)
	if m.delivered.Add(1); first {
		r.env.CountConsumed(1)
	}
	if err := r.spring(value, first); err != nil {
		return err
	}
	r.history.finish(value)
	return nil
}

// consumes returns the goal that the group handles a new record of every partition. The reference
// client appends them, because the client's partitioner may leave partitions out.
func (r *run) consumes() goal {
	var appended time.Time
	markers, before := make([][]string, r.partitions.Load()), r.history.size()
	members, previous := slices.Clone(r.members), -1
	return func(ctx context.Context) (int, error) {
		left := r.history.unhandled(before)
		// A consumer that skips a marker has not stalled, so an idle one gets more.
		if time.Since(appended) > time.Second {
			if previous < 0 || left == previous {
				last, err := r.appendToAll(ctx, 1)
				if err != nil {
					return left, err
				}
				for p, value := range last {
					markers[p] = append(markers[p], value)
				}
			}
			appended, previous = time.Now(), left
		}
		var stalled []int
		for p := range markers {
			if !slices.ContainsFunc(markers[p], r.history.isHandled) {
				stalled = append(stalled, p)
			}
		}
		if len(stalled) == 0 {
			return 0, nil
		}
		err := fmt.Errorf("no new record of partitions %v was handled (%v)", stalled, r.driver)
		for _, m := range members {
			if latest := m.latest.Load(); latest != nil {
				err = fmt.Errorf("%w; %w", err, *latest)
			}
		}
		return left, err
	}
}

// shares returns the goal that every member has been delivered a record.
func (r *run) shares() goal {
	members, feed := slices.Clone(r.members), r.consumes()
	return func(ctx context.Context) (int, error) {
		i := slices.IndexFunc(members, func(m *member) bool { return m.delivered.Load() == 0 })
		if i < 0 {
			return 0, nil
		}
		if _, err := feed(ctx); err == nil {
			feed = r.consumes()
			sleep(ctx, 300*time.Millisecond)
		}
		return len(members) - i, fmt.Errorf("member %d has received nothing", members[i].id)
	}
}

package workload

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// Consume runs one consumer until ctx ends.
type Consume = func(ctx context.Context, handle func(value string) error) error

// Group is the client's consumers. Only the test's goroutine may change its members.
type Group struct {
	*Shared
	Commits *Commits
	// Consume is nil if the client has no consumer.
	Consume Consume
	// OneMember forbids a second consumer.
	OneMember bool

	// Members lists the members, the oldest first.
	Members []*Member
	// GaveUp is the error with which Consume returned unexpectedly.
	GaveUp FirstError
	// LateCalls counts the calls of a handler that began after its Consume had returned.
	LateCalls atomic.Int64

	joined               int
	retired, hasReceived atomic.Bool
	fault                atomic.Pointer[HandlerFault]
}

// Member is one consumer of the group.
type Member struct {
	// Stop cancels its context, and Done is closed when Consume has returned for the last time.
	Stop context.CancelFunc
	Done chan struct{}

	id        int
	delivered atomic.Int64
	latest    atomic.Pointer[error]
}

// Exists reports whether the run has a consumer.
func (g *Group) Exists() bool { return g.Consume != nil && !g.retired.Load() }

// Retire continues the run without a consumer. The members must have stopped.
func (g *Group) Retire() {
	g.Members = nil
	g.retired.Store(true)
}

// NextMember returns the ID that the next member gets.
func (g *Group) NextMember() int { return g.joined + 1 }

// Join starts a member, which calls Consume again whenever it returns, as a service does.
func (g *Group) Join() {
	if !g.Exists() || g.OneMember && len(g.Members) > 0 {
		return
	}
	ctx, stop := context.WithCancel(g.Env.Context())
	g.joined++
	m := &Member{id: g.joined, Stop: stop, Done: make(chan struct{})}
	g.Members = append(g.Members, m)
	g.Env.Go(func(context.Context) {
		defer close(m.Done)
		for ctx.Err() == nil && g.consume(ctx, m) {
			poll.Sleep(ctx, restartPause)
		}
	})
}

// consume calls Consume once, and reports whether to call it again.
func (g *Group) consume(ctx context.Context, m *Member) bool {
	g.newInstance()
	var failed, returned atomic.Bool
	before := m.delivered.Load()
	err := g.Consume(ctx, func(text string) error {
		if returned.Load() {
			g.LateCalls.Add(1)
		}
		err := g.handle(m, g.Topic.value(text))
		failed.CompareAndSwap(false, err != nil)
		return err
	})
	returned.Store(true)
	if g.NoteFatal(err, g.hasReceived.Load()) || ctx.Err() != nil {
		return false
	}
	err = fmt.Errorf("the call of Consume returned: %s", fmt.Sprint(err))
	g.Topic.History.Append(history.Event{Kind: history.Noted, Actor: m.id, Text: err.Error()})
	m.latest.Store(&err)
	if m.delivered.Load() > before && !failed.Load() {
		g.GaveUp.Keep(err)
	}
	return true
}

func (g *Group) handle(m *Member, value string) error {
	h := g.Topic.History
	g.hasReceived.Store(true)
	id, first := h.Deliver(m.id, value)
	m.delivered.Add(1)
	if first {
		g.Env.CountConsumed(1)
	}
	if f := g.fault.Load(); f != nil {
		if err := f.hit(id, first); err != nil {
			h.Append(history.Event{Kind: history.Rejected, Actor: m.id, Span: history.One(id)})
			return err
		}
	}
	if id == 0 {
		return nil
	}
	if h.Query(func(s *history.State) bool { return s.Record(id).Rejected }) {
		g.Commits.Observe(g.Env.Context()) // a quick redelivery must not hide that the record was committed
	}
	h.Append(history.Event{Kind: history.Handled, Actor: m.id, Span: history.One(id)})
	return nil
}

// StopAll tells the members to stop, and does not wait.
func (g *Group) StopAll() {
	for _, m := range g.Members {
		m.Stop()
	}
}

// Unhandled returns a function that counts how many of the records sent before the call to Unhandled are still not
// handled.
func (g *Group) Unhandled() func() int {
	earlier := g.Topic.History.Query((*history.State).All)
	return func() int {
		return g.Topic.History.Query(func(s *history.State) (left int) {
			for id := range earlier.IDs() {
				if s.Record(id).Handled == 0 {
					left++
				}
			}
			return left
		})
	}
}

// handledOfNextFetch returns a function that counts the handled records among those that are sent from now on, until the
// group has handled one of them. One fetch can return them all, and a consumer may handle them in any order.
func (g *Group) handledOfNextFetch() func() int {
	earlier := g.Topic.History.Query((*history.State).All)
	last := earlier.Last()
	hasBegun := false
	return func() int {
		return g.Topic.History.Query(func(s *history.State) (handled int) {
			if !hasBegun {
				last = s.All().Last()
			}
			for id := earlier.Last() + 1; id <= last; id++ {
				if s.Record(id).Handled != 0 {
					handled++
				}
			}
			hasBegun = handled > 0
			return handled
		})
	}
}

// An append longer than slowAppend has kept the consumer waiting.
const slowAppend = 5 * time.Second

// Consumes returns the goal that the group handles a new record of every partition.
func (g *Group) Consumes() Goal { return g.ConsumesFirst(g.Topic.Partitions()) }

// ConsumesFirst is Consumes for the first few partitions. The reference client appends the records, because the
// client's partitioner may leave partitions out. Handling an earlier record or one of the next fetch is progress.
// Later records do not count, because they would hide a stalled partition.
func (g *Group) ConsumesFirst(partitions int) Goal {
	handled := g.handledOfNextFetch()
	markers := g.handlesMarkers(partitions)
	return func(ctx context.Context) (int, error) {
		left, err := markers(ctx)
		if err == nil {
			return 0, nil
		}
		return left - handled(), err
	}
}

// handlesMarkers returns the goal of ConsumesFirst, with only the earlier records as its remaining work.
func (g *Group) handlesMarkers(partitions int) Goal {
	var appended time.Time
	markers := make([][]history.ID, partitions)
	unhandled := g.Unhandled()
	members := slices.Clone(g.Members)
	previous := -1
	return func(ctx context.Context) (int, error) {
		left, began := unhandled(), time.Now()
		// A consumer that has skipped a marker has not necessarily stalled, so it gets new markers whenever it has
		// handled no earlier record for a second.
		if poll.Since(appended) > time.Second {
			if previous < 0 || left == previous {
				last, err := g.Topic.AppendToAll(ctx, 1)
				if err != nil {
					return left, err
				}
				for p := range markers {
					markers[p] = append(markers[p], last[p])
				}
			}
			appended = time.Now()
			previous = left
		}
		var stalled []int
		for p := range markers {
			if !slices.ContainsFunc(markers[p], g.Topic.History.IsHandled) {
				stalled = append(stalled, p)
			}
		}
		if len(stalled) == 0 {
			return 0, nil
		}
		if took := poll.Since(began); took > slowAppend && len(markers[0]) == 1 {
			slow := fmt.Errorf("the reference client needed %v to append the first new records", took.Round(time.Second))
			return left, evidence.OfHarness(slow)
		}
		err := fmt.Errorf("no new record of partitions %v was handled (%v)", stalled, g.Topic.Store)
		for _, m := range members {
			if latest := m.latest.Load(); latest != nil {
				err = fmt.Errorf("%w; %w", err, *latest)
			}
		}
		return left, err
	}
}

// Shares returns the goal that every member has been delivered a record.
func (g *Group) Shares() Goal {
	members := slices.Clone(g.Members)
	feed := g.Consumes()
	return func(ctx context.Context) (int, error) {
		i := slices.IndexFunc(members, func(m *Member) bool { return m.delivered.Load() == 0 })
		if i < 0 {
			return 0, nil
		}
		switch _, err := feed(ctx); {
		case err == nil:
			feed = g.Consumes()
			poll.Sleep(ctx, 300*time.Millisecond)
		case evidence.IsOfHarness(err):
			return len(members) - i, err
		}
		return len(members) - i, fmt.Errorf("member %d has received nothing", members[i].id)
	}
}

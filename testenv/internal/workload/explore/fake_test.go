package explore

import (
	"cmp"
	"context"
	"errors"
	"io"
	"math"
	"os"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/episode"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/schedule"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/store"
)

func TestMain(m *testing.M) {
	testenv.SetParallel(12) // The tests mostly wait.
	// The fake clients have few goroutines, so their profiles are cheap.
	profiler.Pause = profilePause / 5
	os.Exit(m.Run())
}

// fakeBroker keeps single-partition topics in memory, and its client has the listed bugs. It is for testing episodes,
// not clients.
type fakeBroker struct {
	bugs []string
	// newProducer replaces the producer, unless it is nil.
	newProducer func(*Path, episode.Setup) (episode.Producer, error)
	// down makes pings fail.
	down atomic.Bool
	// losses has, for each path, how many responses to sends are still to be lost.
	losses, topics sync.Map
	names          atomic.Int64
}

type loss struct {
	left atomic.Int64
	hit  func()
}

var fakeRequests = []Request{{Name: "send", Weights: Weights(1, 1, 1), Faults: []Fault{{Name: "response-lost", Counted: true, Inject: func(ctx context.Context, in Injection) error {
	l := &loss{hit: in.Hit}
	l.left.Store(int64(cmp.Or(in.Times, math.MaxInt32)))
	context.AfterFunc(ctx, func() { l.left.Store(0) })
	in.Topic.(*fakeTopic).broker.losses.Store(in.Path, l)
	return nil
}}}}}

// newFakeSession returns a session whose client has these bugs. If a bug is certain to stall, the timeout is shortened.
func newFakeSession(t testing.TB, bugs ...string) (*session, *fakeBroker) {
	var patience time.Duration
	if slices.ContainsFunc(bugs, func(bug string) bool { return slices.Contains(stalling, bug) }) {
		patience = time.Second
	}
	return newFakeSessionWith(t, patience, bugs...)
}

// newFakeSessionWith also takes the timeout, which cannot change once the session's clock runs.
func newFakeSessionWith(t testing.TB, patience time.Duration, bugs ...string) (*session, *fakeBroker) {
	b := &fakeBroker{bugs: bugs}
	s := newSession(t.Context(), Subject{Kinds: schedule.Kinds, Patience: patience}, b, fakeRequests, 1)
	t.Cleanup(s.close)
	return s, b
}

var stalling = []string{
	"orphans", "close-hangs", "rest-hangs", "stays-broken", "leaks", "loses", "stops-reading", "never-commits", "commits-failed",
	"two-owners", "stuck-standby", "producer-reconnects", "member-reconnects", "close-retries", "close-waits",
}

func parse(t testing.TB, text string) schedule.Schedule {
	s, err := schedule.Parse(text)
	require.NoError(t, err)
	require.NoError(t, generator{requests: fakeRequests}.validate(s))
	return s
}

func (b *fakeBroker) has(bug string) bool { return slices.Contains(b.bugs, bug) }

func (b *fakeBroker) Ping(context.Context) error {
	if b.down.Load() {
		return errors.New("the broker is down")
	}
	return nil
}

func (b *fakeBroker) NewTopic(_ context.Context, use Use) (Topic, error) {
	t := &fakeTopic{broker: b, use: use, name: "topic-" + strconv.FormatInt(b.names.Add(1), 10), committed: map[string]int64{}, owners: map[string]*int{}}
	b.topics.Store(t.name, t)
	return t, nil
}

func (b *fakeBroker) topic(name string) *fakeTopic {
	t, _ := b.topics.Load(name)
	return t.(*fakeTopic)
}

func (b *fakeBroker) Connect(io.Writer) (*Path, error) {
	l, err := link.Listen("fake")
	if err != nil {
		return nil, err
	}
	p := &Path{links: map[string]*link.Link{"": l}}
	if b.has("rest-hangs") {
		p.CloseRest = func() { <-make(chan struct{}) }
	}
	producer := func(s episode.Setup) (episode.Producer, error) {
		if b.newProducer != nil {
			return b.newProducer(p, s)
		}
		return b.producer(p, s), nil
	}
	p.Client = Client{Producer: producer, Transactor: producer, Consumer: func(s episode.Setup, app episode.Application) (episode.Consumer, error) {
		if episode.Pick(s, "reader", false, true) {
			return b.reader(s, app), nil
		}
		return b.consumer(p, s, app), nil
	}}
	return p, nil
}

func (b *fakeBroker) loses(p *Path) bool {
	stored, _ := b.losses.Load(p)
	l, _ := stored.(*loss)
	if l == nil || l.left.Add(-1) < 0 {
		return false
	}
	l.hit()
	return true
}

// reconnect simulates a buggy Close that waits for its broker.
func (b *fakeBroker) reconnect(p *Path) {
	if b.has("producer-reconnects") || b.has("member-reconnects") {
		for p.Link("").Blocked() {
			time.Sleep(100 * time.Millisecond)
		}
	}
	for b.has("close-retries") && b.loses(p) {
		time.Sleep(10 * time.Millisecond)
	}
}

type fakeTopic struct {
	// Topic is nil, because episodes call only the methods below.
	store.Topic
	broker *fakeBroker
	use    Use
	name   string

	mu        sync.Mutex
	log       []store.Record
	committed map[string]int64
	owners    map[string]*int
}

func (t *fakeTopic) Name() string                           { return t.name }
func (t *fakeTopic) Partitions() int                        { return 1 }
func (t *fakeTopic) AddGroup(context.Context, string) error { return nil }

func (t *fakeTopic) Delete(context.Context) error {
	t.broker.topics.Delete(t.name)
	return nil
}

func (t *fakeTopic) Append(_ context.Context, _ int, values []string) error {
	t.store(values...)
	return nil
}

func (t *fakeTopic) store(values ...string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, v := range values {
		t.log = append(t.log, store.Record{Offset: int64(len(t.log)), Value: v})
	}
}

func (t *fakeTopic) Follow(_ context.Context, _ int, at *store.Cursor, read func(store.Record)) error {
	t.mu.Lock()
	fresh := slices.Clone(t.log[at.Next:])
	t.mu.Unlock()
	at.Next += int64(len(fresh))
	for _, r := range fresh {
		read(r)
	}
	return nil
}

func (t *fakeTopic) CommittedBy(_ context.Context, group string) ([]int64, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return []int64{t.committed[group]}, nil
}

func withRecover(f func()) { f() }

var errLost = errors.New("the connection to 127.0.0.1:4711 was reset")

// producer sends synchronously, and so completes each send before it returns.
func (b *fakeBroker) producer(path *Path, s episode.Setup) episode.Producer {
	var (
		mu             sync.Mutex
		closed, broken bool
		held           []string
	)
	t, tiny := b.topic(s.Topic), episode.Pick(s, "buffer", 100, 1) == 1
	episode.Pick(s, "linger", time.Duration(0), time.Millisecond)
	send := func(_ context.Context, value string, done func(error)) {
		mu.Lock()
		defer mu.Unlock()
		lost := !closed && b.loses(path)
		broken = broken || lost && b.has("stays-broken")
		switch {
		case closed && b.has("orphans"):
		case closed && b.has("panics"):
			panic("send on closed producer")
		case closed && b.has("calls-twice"):
			done(errClosed)
			done(errClosed)
		case closed:
			done(errClosed)
		case broken, lost && b.has("surfaces"):
			done(errLost)
		case lost && b.has("loses"):
			done(nil)
		case lost && b.has("duplicates") && tiny:
			t.store(value, value)
			done(nil)
		case lost && b.has("corrupts"):
			t.store(value, value+"x")
			done(nil)
		case lost && b.has("reorders"):
			held = []string{value}
			done(nil)
		case lost && b.has("flushes-early"):
			t.store(value)
			time.AfterFunc(2*time.Second, func() { done(nil) })
		default:
			t.store(append([]string{value}, held...)...)
			held = nil
			done(nil)
		}
	}
	if b.has("leaks") {
		go withRecover(func() { <-make(chan struct{}) })
	}
	return episode.Producer{
		Others: episode.Calls{"Get Stats": func(context.Context) {
			if b.has("stats-panic") {
				panic("no statistics")
			}
		}},
		SendAsync: send, Flush: func(context.Context) error { return nil },
		Transact: func(_ context.Context, values []string, commit bool) error {
			if commit || b.has("commits-aborted") {
				t.store(values...)
			}
			return nil
		},
		Close: func() {
			if b.has("close-hangs") {
				<-make(chan struct{})
			}
			b.reconnect(path)
			mu.Lock()
			defer mu.Unlock()
			closed = true
		},
		Concurrent: true, Once: true, Ordered: true, Retries: !b.has("stays-broken"),
		CloseAnytime: true, ClosesInOutage: true, Releases: b.has("leaks"),
	}
}

// consumer owns the partition while no other member does.
func (b *fakeBroker) consumer(path *Path, s episode.Setup, app episode.Application) episode.Consumer {
	t, me, at, stuck := b.topic(s.Topic), new(int), int64(-1), false
	var running sync.Mutex
	var paused atomic.Bool
	next := func() (r store.Record, ok bool) {
		t.mu.Lock()
		defer t.mu.Unlock()
		if t.owners[s.Group] == nil || b.has("two-owners") {
			t.owners[s.Group] = me
		}
		if stuck = stuck || t.owners[s.Group] != me && b.has("stuck-standby"); stuck || t.owners[s.Group] != me {
			return r, false
		}
		if at < 0 && b.has("replays") {
			at = 0
		} else if at < 0 {
			at = t.committed[s.Group]
		}
		if ok = at < int64(len(t.log)) && !paused.Load() && !path.Link("").Blocked() && (at < 3 || !b.has("stops-reading")); ok {
			r = t.log[at]
		}
		return r, ok
	}
	forwards := episode.Pick(s, "forwards", false, true)
	return episode.Consumer{Redelivers: true, Ordered: true, Drains: true, Forwards: forwards,
		CloseAnytime: true, ClosesInOutage: true, Run: func(ctx context.Context) error {
			running.Lock()
			defer running.Unlock()
			for ctx.Err() == nil {
				if r, ok := next(); !ok {
					poll.Sleep(ctx, 5*time.Millisecond)
				} else if app.Handle(r.Value) == nil || b.has("commits-failed") {
					t.mu.Lock()
					at++
					if !b.has("never-commits") {
						t.committed[s.Group] = at
					}
					t.mu.Unlock()
				}
			}
			return nil
		}, StaysPaused: true, Pause: func() { paused.Store(!b.has("ignores-pause")) },
		Resume: func() { paused.Store(false) }, Close: func() {
			b.reconnect(path)
			if b.has("close-waits") {
				running.Lock()
				defer running.Unlock()
			}
			if b.has("handles-late") {
				t.mu.Lock()
				last := t.log[len(t.log)-1].Value
				t.mu.Unlock()
				go app.Handle(last) //nolint:errcheck // The bug is that nothing waits for it.
			}
			t.mu.Lock()
			defer t.mu.Unlock()
			if t.owners[s.Group] == me {
				delete(t.owners, s.Group)
			}
		}}
}

// reader begins at the start of the topic, and commits nothing.
func (b *fakeBroker) reader(s episode.Setup, app episode.Application) episode.Consumer {
	t := b.topic(s.Topic)
	return episode.Consumer{Reader: true, Run: func(ctx context.Context) error {
		for at := 0; poll.Sleep(ctx, time.Millisecond); {
			t.mu.Lock()
			fresh := t.log[at:]
			t.mu.Unlock()
			for _, r := range fresh {
				_ = app.Handle(r.Value) // Handle returns an error only if Consumer.Redelivers is set
			}
			if at += len(fresh); b.has("rereads") {
				at--
			}
		}
		return nil
	}}
}

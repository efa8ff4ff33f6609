package service

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/aim"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/stores"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// ErrNoOutput is the error of a fault that has found nothing to hold. The service is then still running.
var ErrNoOutput = errors.New("the consumer has no output that can be held, so it cannot be stopped with messages in hand: " +
	"put env.Link in front of its store and give it the link's Address, or let its handler call a Dependency")

// Hold keeps an instance from finishing a message. It has the shots of all topics, and is safe for concurrent use.
type Hold struct {
	Instance *Instance
	// Outputs is empty if the instance consumes nothing, or if other instances have handled the messages.
	Outputs
	// For is how long a message has to be held, so that a timer of the client commits meanwhile. Zero means a moment.
	For time.Duration
	// Rejects says that a store returns errors for the message in place of holding it.
	Rejects bool
	// IsAtHandler says that the outputs are the topics' calls of Handled.
	IsAtHandler bool
	// HasOthers says that other services run, which may share the topics and the outputs.
	HasOthers bool

	topics []Topic

	mu    sync.Mutex
	shots []*aim.Shot
}

// Moment is the state in which a fault stops a service.
type Moment int

const (
	// WhileHeld is the usual moment, at which a write of the service is held.
	WhileHeld Moment = iota
	// WhileRejected is the moment of [Hold.Rejects].
	WhileRejected
	// AsItIs stops the service immediately.
	AsItIs
)

type momentKey struct{}

// WithMoment returns the context in which to apply a stop of the service.
func WithMoment(ctx context.Context, m Moment) context.Context {
	return context.WithValue(ctx, momentKey{}, m)
}

// Block is like [Hold.Fire], but follows [Hold.Rejects].
func (h *Hold) Block(p *aim.Point, a aim.Aim) *aim.Shot {
	if h.Rejects && slices.Contains(h.Stores, p) {
		a.Action = stores.Reject
	}
	return h.Fire(p, a)
}

// Fire holds the requests that an aim without an action selects, at most until the hold ends.
func (h *Hold) Fire(p *aim.Point, a aim.Aim) *aim.Shot {
	h.mu.Lock()
	defer h.mu.Unlock()
	a.Holds = a.Action == stores.Pass
	h.shots = append(h.shots, p.Fire(a))
	return h.shots[len(h.shots)-1]
}

// Close holds all requests at all outputs.
func (h *Hold) Close() []*aim.Shot {
	h.EachPipe(Pipe.Close)
	return seq.Map(h.Points, func(p *aim.Point) *aim.Shot { return h.Fire(p, aim.Aim{}) })
}

// EachPipe calls act with each pipe.
func (h *Hold) EachPipe(act func(Pipe)) {
	for _, p := range h.Pipes {
		act(p)
	}
}

// Open lets all requests pass.
func (h *Hold) Open() { h.end((*aim.Shot).End) }

// drop discards the requests of a program that has been killed. A link sees the end of its connections, so the requests that
// remain there are those of other instances, and may pass.
func (h *Hold) drop() {
	if h.HasOthers {
		time.Sleep(h.Instance.Runner.scaled(waits.Disconnect))
	}
	h.end(func(s *aim.Shot) {
		if h.HasOthers && slices.Contains(h.Stores, s.Point) {
			s.End()
		} else {
			s.Drop()
		}
	})
}

func (h *Hold) end(end func(*aim.Shot)) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, s := range slices.Backward(h.shots) { // A released request would meet the later shots.
		end(s)
	}
	h.shots = nil
	h.EachPipe(Pipe.Open)
}

// holdWork returns once the instance has had an unfinished message in hand for a time, and still cannot finish it.
//
// The outputs in front of a store come first. Behind a store, a call of Handled may only report what is stored already.
func (r *Runner) holdWork(ctx context.Context, i *Instance, d time.Duration) (*Hold, error) {
	s := r.set
	hasOthers := slices.ContainsFunc(s.Running(), func(other *Instance) bool { return other.Runner != i.Runner })
	topics := seq.Filter(s.Topics(), func(t Topic) bool { return t.Supplies(i) })
	moment, _ := ctx.Value(momentKey{}).(Moment)
	if len(topics) == 0 || moment == AsItIs {
		return &Hold{Instance: i}, nil
	}
	var handlers Outputs
	for _, t := range topics {
		handlers.Points = append(handlers.Points, t.Handlers(i)...)
	}
	for n, outputs := range []Outputs{s.Outputs(), handlers} {
		if outputs.IsEmpty() {
			continue
		}
		h := &Hold{Instance: i, Outputs: outputs, For: d, IsAtHandler: n > 0, HasOthers: hasOthers, topics: topics}
		h.Rejects = moment == WhileRejected
		isHeld, err := h.fill(ctx)
		if isHeld {
			return h, nil
		}
		h.Open()
		if err != nil {
			return nil, err
		}
	}
	if hasOthers && !handlers.IsEmpty() { // Its call of Handled would have been held, so the instance is a standby.
		r.record.Timeline().Add("service", "the instance holds no message, because other members of its group have handled them all")
		return &Hold{Instance: i, topics: topics}, nil
	}
	return nil, ErrNoOutput
}

// fill lets the topics hold a message each, and reports whether any of them does.
func (h *Hold) fill(ctx context.Context) (isHeld bool, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var mu sync.Mutex
	var running sync.WaitGroup
	var giveUp *time.Timer
	for _, t := range h.topics {
		running.Go(func() {
			holds, failure := t.HoldWork(ctx, h)
			mu.Lock()
			defer mu.Unlock()
			err = cmp.Or(err, failure)
			if holds && giveUp == nil {
				giveUp = time.AfterFunc(h.Instance.Runner.scaled(waits.OtherTopics), cancel)
			}
		})
	}
	running.Wait()
	if giveUp == nil {
		return false, err
	}
	giveUp.Stop()
	return true, nil
}

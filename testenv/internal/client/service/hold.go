package service

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

const (
	// receiveFor lets a client receive the rest of a burst, and pass it to the service's own queues.
	receiveFor = 300 * time.Millisecond
	// reportLag is how long a step waits for a report of its work, which the case's own reader of a store makes late.
	reportLag    = 150 * time.Millisecond
	holdInterval = 10 * time.Millisecond
	// maxSteps bounds the requests that are counted for one message.
	maxSteps = 32
	// soakInterval spaces the readings of a long hold, each of which may query a store.
	soakInterval = 200 * time.Millisecond
)

var (
	// ErrNoOutput is the error of a fault that has found nothing to hold. The service is then still running.
	ErrNoOutput = errors.New("the consumer has no output that can be held, so it cannot be stopped with messages in hand: " +
		"put env.Link in front of its store and give it the link's Address, or let its handler call a Dependency")
	errNoWork = errors.New("the service handles no new message, so it cannot be stopped at work; if it waits for a full batch, call Feed")
)

// hold keeps an instance at work. It blocks the instance's outputs twice. The first time, a burst of messages gathers in
// the topics, so that the consumer receives it as a whole. The second time, the consumer has that burst in hand.
type hold struct {
	instance *Instance
	topics   []Topic
	// outputs is empty if the instance consumes nothing, or if other instances have handled the burst.
	outputs []Output
	// isAtHandler says that the outputs are the topics' calls of Handled.
	isAtHandler bool
	// hasOthers says that other services run, which may share the topics and the outputs.
	hasOthers bool
}

// holdWork returns once the instance has had unfinished messages in hand for a time, and its outputs stay closed.
//
// The outputs in front of a store come first. Behind a store, a call of Handled may only report what is stored already.
func (s *Set) holdWork(ctx context.Context, i *Instance, d time.Duration) (*hold, error) {
	isOfOther := func(other *Instance) bool { return other.Runner != i.Runner }
	h := &hold{instance: i, hasOthers: slices.ContainsFunc(s.Running(), isOfOther)}
	h.topics = seq.Filter(s.Topics(), func(t Topic) bool { return t.Supplies(i) })
	if len(h.topics) == 0 {
		return h, nil
	}
	var handlers []Output
	for _, t := range h.topics {
		handlers = append(handlers, t.Handlers(i)...)
	}
	for n, outputs := range [][]Output{s.Outputs(), handlers} {
		if len(outputs) == 0 {
			continue
		}
		h.outputs = outputs
		h.isAtHandler = n > 0
		isHeld, err := h.fill(ctx, d)
		if isHeld && err == nil {
			return h, nil
		}
		h.each(Valve.Open)
		if err != nil {
			return nil, err
		}
	}
	// Each call of Handled would have been held, so the instance is a standby.
	if h.isAtHandler && h.hasOthers {
		return &hold{instance: i, topics: h.topics}, nil
	}
	return nil, ErrNoOutput
}

func (h *hold) each(act func(Valve)) {
	for _, o := range h.outputs {
		act(o.Valve)
	}
}

func (h *hold) held() []Output {
	return seq.Filter(h.outputs, func(o Output) bool { return o.Held() > 0 })
}

// String describes the state for the timeline.
func (h *hold) String() string {
	if len(h.outputs) == 0 {
		return "holds no message, because other members of its group have handled them all"
	}
	names := seq.Map(h.held(), func(o Output) string { return o.Name })
	return "holds messages that it has received and not finished" + seq.When(len(names) > 0, ", at "+strings.Join(names, " and "))
}

// fill reports whether the outputs keep the consumer from finishing a burst for a time.
func (h *hold) fill(ctx context.Context, d time.Duration) (isHeld bool, err error) {
	if err := h.supply(ctx, Topic.Prime); err != nil {
		return false, err
	}
	if err := h.supply(ctx, Topic.Burst); err != nil {
		return false, err
	}
	if err := h.stepIntoBurst(ctx); err != nil {
		return false, err
	}
	if err := h.settle(ctx, d); err != nil {
		return false, err
	}
	if d > 0 && (h.isAtHandler || !h.hasOthers) {
		// The other workers of a pool continue, so that they can commit past the message that one of them holds. At an output
		// that several services share, that message might be another service's.
		h.each(Valve.KeepOne)
	}
	if isHeld, err := h.lasts(ctx, d); isHeld || err != nil {
		return isHeld, err
	}
	// One step has stored the whole burst, or the request that was kept was not the handler's.
	if err := h.supply(ctx, Topic.Burst); err != nil {
		return false, err
	}
	if err := h.settle(ctx, d); err != nil {
		return false, err
	}
	return h.lasts(ctx, d)
}

// settle lets the consumer receive the burst. Before a long hold, it also advances to the request that stores a message.
func (h *hold) settle(ctx context.Context, d time.Duration) error {
	defer poll.Sleep(ctx, receiveFor)
	if d == 0 || h.isAtHandler {
		return nil
	}
	// A handler may read before it commits, so only the last of its requests is certain to follow an early commit. The first
	// message shows how many there are.
	steps, p, err := h.stepToResult(ctx, maxSteps)
	if err == nil && p.IsDrained && steps > 0 {
		err = h.supply(ctx, Topic.Burst)
	}
	if err == nil {
		_, _, err = h.stepToResult(ctx, steps-1)
	}
	return err
}

// supply closes the outputs, gives the consumer messages, and waits until they hold it up or it has handled them.
func (h *hold) supply(ctx context.Context, give func(Topic, context.Context, bool) error) error {
	h.each(Valve.Close)
	for _, t := range h.topics {
		if err := give(t, ctx, h.hasOthers); err != nil {
			return err
		}
	}
	_, err := h.awaitRequest(ctx)
	return err
}

// awaitRequest waits until an output holds a request, or the consumer has handled all that it was given.
func (h *hold) awaitRequest(ctx context.Context) (Progress, error) {
	for {
		isHeld := len(h.held()) > 0
		p, err := h.progress(ctx)
		if isHeld || p.IsDrained || err != nil {
			return p, err
		}
		if h.instance.hasReturned() || !poll.Sleep(ctx, holdInterval) {
			return p, errNoWork
		}
	}
}

// stepIntoBurst lets one request after another pass, until the next one is for a message of the burst.
func (h *hold) stepIntoBurst(ctx context.Context) error {
	for {
		before, err := h.awaitRequest(ctx)
		if before.IsInBurst || before.IsDrained || err != nil {
			return err
		}
		if _, err := h.step(ctx, before); err != nil {
			return err
		}
	}
}

// stepToResult lets up to limit requests pass one after another, until a further message is handled. It returns their number.
func (h *hold) stepToResult(ctx context.Context, limit int) (steps int, p Progress, err error) {
	first, err := h.awaitRequest(ctx)
	if first.IsBlind {
		return 0, first, err
	}
	for p = first; steps < limit && p.Handled == first.Handled && !p.IsDrained && err == nil; steps++ {
		if p, err = h.step(ctx, p); p.Handled == first.Handled && err == nil {
			p, err = h.awaitRequest(ctx)
		}
	}
	return steps, p, err
}

// step lets the held requests pass, and returns the progress that they have made.
func (h *hold) step(ctx context.Context, before Progress) (p Progress, err error) {
	released := h.count()
	h.each(Valve.Step)
	for deadline := poll.In(reportLag); ; {
		if !poll.Sleep(ctx, holdInterval) {
			return before, errNoWork
		}
		hasNext := h.count() >= released
		p, err = h.progress(ctx)
		if p.Handled > before.Handled || hasNext && p.IsCurrent || deadline.HasPassed() || err != nil {
			return p, err
		}
	}
}

func (h *hold) count() (held int) {
	for _, o := range h.outputs {
		held += o.Held()
	}
	return held
}

// lasts reports whether a part of the burst is still not handled after a time.
func (h *hold) lasts(ctx context.Context, d time.Duration) (bool, error) {
	for deadline := poll.In(d); ; {
		isOver := deadline.HasPassed()
		p, err := h.progress(ctx)
		if p.IsDrained || isOver || err != nil {
			return !p.IsDrained, err
		}
		if !poll.Sleep(ctx, min(soakInterval, max(deadline.Left(), holdInterval))) {
			return false, context.Cause(ctx)
		}
	}
}

// progress merges the progress of the topics.
func (h *hold) progress(ctx context.Context) (Progress, error) {
	var all []Progress
	var sum Progress
	for _, t := range h.topics {
		p, err := t.Progress(ctx)
		if err != nil {
			return Progress{}, err
		}
		all = append(all, p)
		sum.Handled += p.Handled
	}
	sum.HasBegunBurst = slices.ContainsFunc(all, func(p Progress) bool { return p.HasBegunBurst })
	sum.IsInBurst = sum.HasBegunBurst || seq.All(all, func(p Progress) bool { return p.IsInBurst })
	sum.IsBlind = slices.ContainsFunc(all, func(p Progress) bool { return p.IsBlind })
	sum.IsCurrent = seq.All(all, func(p Progress) bool { return p.IsCurrent })
	sum.IsDrained = seq.All(all, func(p Progress) bool { return p.IsDrained })
	return sum, nil
}

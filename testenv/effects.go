package testenv

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
)

// effects watches what one injection of a fault does to the clients on the links.
type effects struct {
	env   *Env
	fault Fault
	// start and end are readings from before the fault and from its end. end is nil while the fault is active.
	start reading
	end   *reading
}

// reading has the counters that a fault can change.
type reading struct {
	// hit counts the links of the nodes that the fault is about, and all those of every broker of the test.
	hit, all link.Clients
	// open is the number of connections on the former.
	open int
	// failedCalls and slowCalls are those of the busy clients.
	failedCalls, slowCalls int
	// activity is the number of probes and goroutines that the case has started.
	activity int64
}

// watchEffects must be called before the fault is applied.
func (e *Env) watchEffects(f Fault) *effects {
	for _, b := range e.brokers {
		if b.plan.countErrors != nil {
			b.plan.countErrors()
		}
	}
	w := &effects{env: e, fault: f}
	w.start = w.read()
	return w
}

// noteEnd is called when the fault is healed, or when a one-shot fault is over.
func (w *effects) noteEnd() { w.end = new(w.read()) }

func (w *effects) read() reading {
	r := reading{all: w.env.clientCounts(), activity: w.env.activity.Load()}
	r.hit = r.all
	if b := w.fault.hits; b != nil {
		r.hit = b.clientCounts()
		_, r.open = b.ConnectionCounts()
	}
	for _, c := range w.env.busy {
		failed, slow := c.calls.troubles()
		r.failedCalls, r.slowCalls = r.failedCalls+failed, r.slowCalls+slow
	}
	return r
}

func (e *Env) clientCounts() (sum link.Clients) {
	for _, b := range e.brokers {
		sum = sum.Plus(b.clientCounts())
	}
	return sum
}

func (b *Broker) clientCounts() (sum link.Clients) {
	for _, l := range b.links {
		sum = sum.Plus(l.Clients())
	}
	return sum
}

// seen returns what has happened to clients since the fault began. Each text continues "the client ...". The
// result is empty if no client has met the fault.
func (w *effects) seen() (texts []string) {
	f, now := w.fault, w.read()
	add := func(happened bool, text string) {
		if happened {
			texts = append(texts, text)
		}
	}
	if f.effect != nil {
		text := f.effect()
		add(text != "", text)
	}
	hit, all := now.hit.Since(w.start.hit), now.all.Since(w.start.all)
	add(hit.Lost > 0, "lost "+plural(hit.Lost, "connection"))
	add(hit.Withheld > 0, "waited for bytes that the fault withheld")
	// A network fault causes no error response by itself, so such errors have other causes.
	add(all.Errors > 0 && !f.ofLinks, "got "+plural(all.Errors, "error response"))

	during := now
	if w.end != nil {
		during = *w.end
	}
	add(f.freezes && during.hit.Sent > w.start.hit.Sent, "waited for a response")
	add(f.ofBroker && f.hits != nil && f.hits.isBehindOthers() && during.all.Sent > w.start.all.Sent, "sent requests that depend on these nodes")

	failed, slow := int64(now.failedCalls-w.start.failedCalls), int64(now.slowCalls-w.start.slowCalls)
	add(failed > 0, "had "+plural(failed, "failed call"))
	add(slow > 0, "had "+plural(slow, "slow call"))
	if len(texts) == 0 && f.Met != nil {
		_, err := poll.Until(context.WithoutCancel(w.env.ctx), poll.Options{Budget: w.env.scaled(5 * time.Second)}, NoRetry(f.Met))
		add(err == nil, "met it, as Fault.Met reports")
	}
	return texts
}

// mayHaveDialed reports whether a client may have met the fault in dials, which the kernel has refused or dropped
// without the link: the case was active meanwhile, and the client's first connection came afterwards.
func (w *effects) mayHaveDialed() bool {
	if w.fault.hits == nil || w.start.open > 0 || w.end == nil {
		return false
	}
	wasActive := w.end.activity > w.start.activity || len(w.fault.then) > 0
	return wasActive && w.read().hit.Connected > w.start.hit.Connected
}

// isIdle reports whether no client has sent anything since the fault began.
func (w *effects) isIdle() bool { return w.read().all.Sent == w.start.all.Sent }

// isBehindOthers reports whether clients reach these nodes only through other nodes, as they reach a bookie, or
// a RocketMQ broker through its proxy.
func (b *Broker) isBehindOthers() bool {
	if len(b.links) == 0 {
		return true
	}
	isGateway := func(name string) bool { return slices.Contains(b.plan.gateways, name) }
	for name := range b.links {
		if isGateway(name) {
			return false
		}
	}
	for name, l := range b.whole.links {
		if isGateway(name) && l.Clients().Sent > b.clientsAtStart[name].Sent {
			return true
		}
	}
	return false
}

// effectIf returns the text of an effect if it has happened, and otherwise "".
func effectIf(happened bool, text string) string {
	if !happened {
		return ""
	}
	return text
}

func plural(n int64, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

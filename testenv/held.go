package testenv

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
)

func init() {
	hooks.Hold = func(env any, runtime string, ports map[string]int) hooks.Held {
		e := env.(*Env)
		e.settings.Runtime, e.fixedPorts = cmp.Or(runtime, e.settings.Runtime), ports
		return heldEnv{e}
	}
}

// heldEnv implements hooks.Held.
type heldEnv struct{ e *Env }

func (h heldEnv) Interrupt(cause error)    { h.e.cancel(cause) }
func (h heldEnv) Ending() string           { return h.e.ending.Reason }
func (h heldEnv) StartTook() time.Duration { return h.e.timings[starting] }
func (h heldEnv) LogDir() string           { return h.e.brokers[0].logDir }

func (h heldEnv) Connected() int64 { return h.e.clientCounts().Connected }

func (h heldEnv) Watch(fault any) *hooks.Effects {
	w := h.e.watchEffects(fault.(Fault))
	return &hooks.Effects{End: w.noteEnd, Seen: w.seen}
}

func (h heldEnv) ListenOnIPv6() error {
	for name, l := range h.e.brokers[0].links {
		if err := listenOnIPv6(l, h.e.fixedPorts[name]); err != nil {
			return err
		}
	}
	return nil
}

// listenOnIPv6 tolerates a busy port that the user has not chosen, since no client knows it by the name localhost.
func listenOnIPv6(l *link.Link, chosen int) error {
	if err := l.ListenOnIPv6(); chosen != 0 || !errors.Is(err, syscall.EADDRINUSE) {
		return err
	}
	return nil
}

func (h heldEnv) Expose(node, port string, number int) (string, error) {
	l, err := link.ListenAt(node+"/"+port, number)
	if err != nil {
		return "", err
	}
	h.e.CloseAtEnd("the address of "+port, func() { _ = l.Close() })
	h.e.brokers[0].forward(l, node+"/"+port)
	return l.Address(), listenOnIPv6(l, number)
}

func (h heldEnv) Inject(ctx context.Context, fault any, within time.Duration) (heal func() error, err error) {
	e, f := h.e, fault.(Fault)
	if f.Heal != nil {
		heal = func() error {
			_, err := poll.Until(e.ctx, poll.Options{Budget: e.scaled(healLimit), Every: 200 * time.Millisecond}, f.Heal)
			return err
		}
	}
	// The caller cannot cut Apply short: half of a restart would leave the broker down.
	if _, err = poll.Until(e.ctx, poll.Options{Budget: e.scaled(f.budget())}, NoRetry(f.Apply)); err == nil {
		proof, cancel := context.WithCancel(ctx)
		defer cancel()
		defer context.AfterFunc(e.ctx, cancel)()
		_, err = poll.Until(proof, poll.Options{Budget: cmp.Or(within, e.scaled(f.budget()))}, poll.Probe(f.Bites))
	}
	if err == nil {
		return heal, nil
	}
	if heal != nil {
		if unhealed := heal(); unhealed != nil {
			err = fmt.Errorf("%w; undo it: %w", err, unhealed)
		}
	}
	return nil, err
}

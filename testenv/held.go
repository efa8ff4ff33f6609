package testenv

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"syscall"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/broker"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/network/link"
)

var _ hooks.Holder[Fault] = privateEnv{}

func (p privateEnv) Hold(runtime string, ports map[string]int) hooks.Held[Fault] {
	p.e.settings.Runtime = cmp.Or(runtime, p.e.settings.Runtime)
	p.e.fixedPorts = ports
	return heldEnv(p)
}

// heldEnv implements hooks.Held.
type heldEnv struct{ e *Env }

func (h heldEnv) Interrupt(cause error)    { h.e.cancel(cause) }
func (h heldEnv) Ending() string           { return h.e.ending.Reason }
func (h heldEnv) StartTook() time.Duration { return h.e.timings[starting] }
func (h heldEnv) LogDir() string           { return h.e.brokers[0].logDir }

func (h heldEnv) AttachedIDs() []int { return h.e.brokers[0].attached.IDs() }

func (h heldEnv) Ready(ctx context.Context) error { return h.e.brokers[0].ready(ctx) }

func (h heldEnv) Connected() int64 { return h.e.clientCounts().Connected }

func (h heldEnv) Begin(f Fault) *lifecycle.Injection { return lifecycle.Begin(h.e.stepsOf(f, true)) }

func (h heldEnv) AddJVMFlags(flags []string) {
	h.e.relaunch = func(_ string, l *broker.Launch) { l.JVM = slices.Concat(l.JVM, flags) }
}

func (h heldEnv) KeepEvidence(dir string) error {
	// The logs of a broker that was up for hours take longer to copy than those of a case.
	bundle := &evidence.Bundle{Dir: dir, Limit: time.Minute}
	h.e.addTimeline(bundle)
	h.e.addNodes(bundle)
	return bundle.Summarize("faultgate up: " + h.e.c.Broker + " " + h.e.version + "\n")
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

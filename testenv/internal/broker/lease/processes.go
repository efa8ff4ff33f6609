package lease

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"slices"
	"strings"
	"sync"
	"syscall"

	"golang.org/x/sync/errgroup"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/fault"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/support/system/logfile"
)

// Kill sends SIGKILL to the nodes.
func (s *Selection) Kill(ctx context.Context) error {
	// The ports close first, because clients redial as soon as their connections end.
	errs := s.setLinksDown(true)
	for _, n := range slices.Backward(s.Present().nodes) {
		s.state.markDown(n.Name())
		errs = errors.Join(errs, n.Kill(ctx))
		s.set.trace("%s is killed", n.Name()+s.suffix)
	}
	return errs
}

// Restart returns a fault that stops the nodes and starts them again.
func (s *Selection) Restart() fault.Steps {
	wasGone := false
	return fault.Steps{
		Apply: func(ctx context.Context) error {
			if err := poll.InOrder(s.ShutDown, s.RefusesConnections)(ctx); err != nil {
				return err
			}
			wasGone = true
			return s.StartUp(ctx)
		},
		Proof: func(ctx context.Context) error {
			if !wasGone {
				return fmt.Errorf("%s was not seen to stop", s.name)
			}
			return s.plan.Ready(ctx)
		},
	}
}

// Pause returns a fault that freezes the nodes.
func (s *Selection) Pause() fault.Steps {
	return fault.Steps{
		Apply: func(ctx context.Context) error {
			var errs error
			for _, n := range s.Present().nodes {
				if !s.state.pause(n.Name()) { // Healing one pause would also end the other.
					return fmt.Errorf("%s is paused already: heal that fault first", n.Name())
				}
				s.state.markDown(n.Name())
				errs = errors.Join(errs, n.Pause(ctx))
			}
			return errs
		},
		Proof: func(ctx context.Context) error { return s.checkHandshakes(ctx, wasUnanswered) },
		Heal: func(ctx context.Context) error {
			var errs error
			for _, n := range s.Present().nodes {
				err := n.Resume(ctx)
				if errors.Is(err, runtime.ErrNotRunning) {
					continue // A later fault stopped the node. Healing that fault restarts it.
				}
				errs = errors.Join(errs, err)
				s.state.markUp(n.Name())
			}
			return errs
		},
	}
}

// ShutDown stops the nodes. Each link starts to refuse connections when its node does.
func (s *Selection) ShutDown(ctx context.Context) error {
	return errors.Join(s.eachNodeLink((*link.Link).Follow), s.Present().stop(ctx), s.setLinksDown(true))
}

// StartUp starts the nodes and waits until they are ready. Each link accepts connections once its node does.
func (s *Selection) StartUp(ctx context.Context) error {
	if err := errors.Join(s.eachNodeLink((*link.Link).Follow), s.Present().start(ctx, s.plan.Ready)); err != nil {
		return s.classifyStart(ctx, s.explain(err))
	}
	return s.setLinksDown(false)
}

// StartAgain starts the nodes that are still down. Healing another fault may have started the others.
func (s *Selection) StartAgain(ctx context.Context) error {
	s = s.current()
	down := *s
	down.nodes = slices.DeleteFunc(slices.Clone(s.nodes), func(n runtime.Node) bool { return !s.state.isDown(n.Name()) })
	return down.StartUp(ctx)
}

func (s *Selection) setLinksDown(down bool) error {
	return s.eachNodeLink(func(l *link.Link) error { return l.SetDown(down) })
}

func (s *Selection) eachNodeLink(apply func(*link.Link) error) error {
	s = s.current()
	var errs error
	for name, l := range s.Present().allLinks() {
		if slices.ContainsFunc(s.nodes, func(n runtime.Node) bool { return n.Name() == path.Dir(name) }) {
			errs = errors.Join(errs, apply(l), s.eachCohortLink(name, apply))
		}
	}
	return errs
}

// start starts the nodes, concurrently where none needs another, and waits until the probe ready succeeds.
func (s *Selection) start(ctx context.Context, ready poll.Probe) error {
	var assisting sync.WaitGroup
	defer assisting.Wait()
	untilReady, cancel := context.WithCancel(ctx)
	defer cancel()
	var starting errgroup.Group
	for _, n := range s.nodes {
		if needed := s.startPrecondition(n.Name()); needed != nil {
			if err := starting.Wait(); err != nil {
				return err
			}
			if _, err := poll.Until(ctx, poll.Options{Budget: s.Scaled(ReadyLimit)}, needed); err != nil {
				return fmt.Errorf("wait until %s can start: %w", n.Name(), err)
			}
		}
		starting.Go(func() error {
			s.state.markStarting(n.Name(), logfile.Size(n.LogFile()))
			s.state.markUp(n.Name())
			assist := s.assistance(n)
			if err := s.launch(ctx, n); err != nil {
				return err
			}
			s.set.trace("%s is started", n.Name()+s.suffix)
			if assist != nil {
				assisting.Go(func() { _, _ = poll.Until(untilReady, poll.Options{Budget: s.Scaled(ReadyLimit)}, assist) })
			}
			return nil
		})
	}
	if err := starting.Wait(); err != nil {
		return err
	}
	if err := s.awaitReady(ctx, ready); err != nil {
		return fmt.Errorf("%w: %w", errReadiness, err)
	}
	s.state.markReady()
	return nil
}

// awaitReady waits until the broker is ready. If a node aborted its startup because others were slow, it restarts that
// node and the wait.
func (s *Selection) awaitReady(ctx context.Context, ready poll.Probe) error {
	var gaveUp runtime.Node
	_, err := poll.Until(ctx, poll.Options{Budget: s.Scaled(ReadyLimit)}, func(probe context.Context) error {
		for _, n := range s.nodes {
			if s.state.takeAbortedStart(n.Name()) {
				gaveUp = n
				return nil
			}
		}
		return ready(probe)
	})
	if err != nil || gaveUp == nil {
		return err
	}
	s.set.Say("broker", "%s gave up its start because other nodes responded slowly, and is started again", gaveUp.Name())
	if err := s.launch(ctx, gaveUp); err != nil {
		return err
	}
	return s.awaitReady(ctx, ready)
}

func (s *Selection) launch(ctx context.Context, n runtime.Node) error {
	s.state.launching.Add(1)
	defer s.state.launching.Add(-1)
	return n.Start(ctx)
}

func (s *Selection) startPrecondition(node string) poll.Probe {
	if s.plan.Before == nil {
		return nil
	}
	return s.plan.Before(node)
}

func (s *Selection) assistance(n runtime.Node) poll.Probe {
	if s.plan.Assist == nil {
		return nil
	}
	return s.plan.Assist(n)
}

// RefusesConnections returns nil if the nodes have stopped, and their links refuse dials.
func (s *Selection) RefusesConnections(ctx context.Context) error {
	if err := s.checkHandshakes(ctx, wasRefused); err != nil {
		return err
	}
	return s.eachNodeLink(func(l *link.Link) error {
		if l.Unreachable() || l.Redirected() {
			return nil
		}
		return fault.DialIsRefused(ctx, l.Address())
	})
}

// checkHandshakes attempts a handshake at every port, and passes each result to symptom, which returns nil if the
// result shows the fault.
func (s *Selection) checkHandshakes(ctx context.Context, symptom func(name string, err error) error) error {
	ctx, cancel := context.WithTimeout(ctx, s.Scaled(silentFor))
	defer cancel()
	all := s.Present().Handshakes(ctx)
	if len(all) == 0 {
		return fmt.Errorf("%s has no port at which the fault could be proven", s.name)
	}
	for _, err := range all {
		if err := symptom(s.name, err); err != nil {
			return err
		}
	}
	return nil
}

func wasRefused(name string, err error) error {
	switch {
	case err == nil:
		return fmt.Errorf("%s still answers", name)
	case timedOut(err):
		return fault.Found("%s is silent, not gone: %w", name, err)
	case !slices.ContainsFunc(refusals, func(r error) bool { return errors.Is(err, r) }):
		return fmt.Errorf("%s was not seen to be gone: %w", name, err)
	}
	return nil
}

// refusals are the errors of a connection to a port without a listener.
var refusals = []error{
	syscall.ECONNREFUSED, syscall.ECONNRESET, syscall.EPIPE, io.EOF, io.ErrUnexpectedEOF, runtime.ErrNotRunning,
}

func wasUnanswered(name string, err error) error {
	switch {
	case err == nil:
		return fmt.Errorf("%s still answers", name)
	case !timedOut(err):
		return fault.Found("%s is gone, not silent: %w", name, err)
	}
	return nil
}

func timedOut(err error) bool {
	return errors.Is(err, os.ErrDeadlineExceeded) || errors.Is(err, context.DeadlineExceeded)
}

// MayForget reports whether a fault on these nodes can make a broker lose in-memory state. Proxies and name servers hold
// no messages or offsets, and a paused broker keeps them unless another broker takes over. A nil selection means any
// node.
func (s *Selection) MayForget(onlyFreezes bool) bool {
	if s == nil {
		return true
	}
	hasState := func(n runtime.Node) bool { return !strings.HasPrefix(n.Name(), "proxy") && n.Name() != "nameserver" }
	canFailOver := seq.Count(s.Whole().Processes(), hasState) > 1
	return slices.ContainsFunc(s.Processes(), hasState) && (!onlyFreezes || canFailOver)
}

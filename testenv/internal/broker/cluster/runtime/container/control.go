package container

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/client"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
)

const freezeLimit = 20 * time.Second

func (n *node) Stop(ctx context.Context) error {
	if !n.running() {
		return nil
	}
	n.run.stopRequested.Store(true)
	err := n.signal(ctx, "TERM")
	if err == nil && n.awaitEnd(ctx) == nil {
		return nil
	}
	if ctx.Err() == nil {
		return fmt.Errorf("stop %s: %w", n.Name(), err)
	}
	return tidy(ctx, n.Kill)
}

func (n *node) Kill(ctx context.Context) error {
	if !n.running() {
		return nil
	}
	n.run.stopRequested.Store(true)
	err := n.signal(ctx, "KILL")
	if err == nil {
		err = n.awaitEnd(ctx)
	}
	if err != nil {
		return fmt.Errorf("kill %s: %w", n.Name(), err)
	}
	return nil
}

// signal sends a signal that ends a container. A paused container gets the signal before it is
// resumed, so that KILL takes effect before the broker does anything else.
func (n *node) signal(ctx context.Context, name string) error {
	_, err := n.engine.ContainerKill(ctx, n.container, client.ContainerKillOptions{Signal: name})
	if err != nil && !gone(err) {
		return err
	}
	if n.paused.Load() {
		// The error is ignored, because some engines have already resumed the container on the signal.
		_, _ = n.engine.ContainerUnpause(ctx, n.container, client.ContainerUnpauseOptions{})
		n.paused.Store(false)
	}
	return nil
}

func (n *node) Pause(ctx context.Context) error {
	if !n.running() {
		return fmt.Errorf("pause %s: %w", n.Name(), runtime.ErrNotRunning)
	}
	if err := Freeze(ctx, n.engine, n.container); err != nil {
		return fmt.Errorf("pause %s: %w", n.Name(), err)
	}
	n.paused.Store(true)
	return nil
}

// Freeze pauses a container. It retries because, with cgroup v1 on a busy machine, runc 1.1 can give up ("unable to
// freeze") and thaw the container before all threads have stopped.
func Freeze(ctx context.Context, engine client.APIClient, container string) error {
	for began := time.Now(); ; {
		_, err := engine.ContainerPause(ctx, container, client.ContainerPauseOptions{})
		isTransient := err != nil && strings.Contains(err.Error(), "unable to freeze")
		if !isTransient || time.Since(began) > freezeLimit || !poll.Sleep(ctx, 50*time.Millisecond) {
			return err
		}
	}
}

func (n *node) Resume(ctx context.Context) error {
	if !n.running() {
		return fmt.Errorf("resume %s: %w", n.Name(), runtime.ErrNotRunning)
	}
	if _, err := n.engine.ContainerUnpause(ctx, n.container, client.ContainerUnpauseOptions{}); err != nil {
		return fmt.Errorf("resume %s: %w", n.Name(), err)
	}
	n.paused.Store(false)
	return nil
}

func (n *node) DumpThreads(ctx context.Context) error {
	err := runtime.ErrNotRunning
	if n.running() {
		// A paused container gets no signal, because the engine would resume it.
		err = errors.New("it is paused")
		if !n.paused.Load() {
			_, err = n.engine.ContainerKill(ctx, n.container, client.ContainerKillOptions{Signal: "QUIT"})
		}
	}
	if err != nil {
		return fmt.Errorf("dump the threads of %s: %w", n.Name(), err)
	}
	return nil
}

// Close implements runtime.Node. It may be called again after an error.
func (n *node) Close(ctx context.Context) error {
	if n.closed {
		return nil
	}
	if n.run != nil {
		n.run.stopRequested.Store(true)
	}
	if err := errors.Join(n.remove(ctx), n.removeDisk(ctx)); err != nil {
		return fmt.Errorf("close %s: %w", n.Name(), err)
	}
	if n.run != nil {
		if err := n.awaitWatches(ctx); err != nil {
			return fmt.Errorf("close %s: %w", n.Name(), err)
		}
	}
	if err := n.release(ctx); err != nil {
		return fmt.Errorf("close %s: %w", n.Name(), err)
	}
	n.closed = true
	return nil
}

// remove removes the container by its name, which works even if the engine never confirmed its
// creation.
func (n *node) remove(ctx context.Context) error {
	if err := n.removeContainer(ctx, n.container); err != nil {
		return err
	}
	n.made = false
	return nil
}

// discard removes a container, even if the caller's context has ended. The supervisor removes it if this fails.
func (r *Runtime) discard(name string) error {
	return tidy(context.Background(), func(ctx context.Context) error { return r.removeContainer(ctx, name) })
}

func (r *Runtime) removeContainer(ctx context.Context, name string) error {
	_, err := r.engine.ContainerRemove(ctx, name, client.ContainerRemoveOptions{Force: true, RemoveVolumes: true})
	if err != nil && !errdefs.IsNotFound(err) {
		return fmt.Errorf("remove the container %q: %w", name, err)
	}
	return nil
}

// awaitWatches waits until the last run has ended and calls of Died have returned.
func (n *node) awaitWatches(ctx context.Context) error {
	done := make(chan struct{})
	go func() {
		n.watches.Wait()
		close(done)
	}()
	select {
	case <-done:
		return nil
	case <-ctx.Done():
		n.run.cancel()
		return fmt.Errorf("wait until its exit is reported: %w", context.Cause(ctx))
	}
}

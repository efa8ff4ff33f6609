package attached

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/containerd/errdefs"
	api "github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/supervisor"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
)

// engineLimit bounds a request to the container engine.
const engineLimit = 20 * time.Second

// container is the user's container. It may run several nodes, so each change does nothing if it is repeated.
//
// It is controlled through the engine, as the command docker does it. The methods of testcontainers-go can neither pause nor
// kill, and its Start would run the user's hooks again, which may change the broker.
type container struct {
	id, host string
	engine   client.APIClient
	// latest has the ports and addresses of the latest start.
	latest atomic.Pointer[api.InspectResponse]

	// mu is held during a change.
	mu              sync.Mutex
	stopped, paused atomic.Bool
	// forgetPause tells the supervisor that the container has been resumed.
	forgetPause func()
}

func openContainer(ctx context.Context, given testcontainers.Container) (_ *container, err error) {
	ctx, cancel := context.WithTimeout(ctx, engineLimit)
	defer cancel()
	c := &container{id: given.GetContainerID()}
	if c.host, err = given.Host(ctx); err != nil {
		return nil, fmt.Errorf("find the host of the container: %w", err)
	}
	if c.engine, err = testcontainers.NewDockerClientWithOpts(ctx); err != nil {
		return nil, fmt.Errorf("reach the engine of the container: %w", err)
	}
	if err := c.inspect(ctx); err != nil {
		c.engine.Close()
		return nil, err
	}
	return c, nil
}

func (c *container) inspect(ctx context.Context) error {
	result, err := c.engine.ContainerInspect(ctx, c.id, client.ContainerInspectOptions{})
	if err != nil {
		return fmt.Errorf("inspect the container: %w", err)
	}
	if status := result.Container.State.Status; status != api.StateRunning {
		return fmt.Errorf("the container %.12s is %s", c.id, status)
	}
	c.latest.Store(&result.Container)
	return nil
}

// locate returns a function that follows an address of the container over restarts. It returns nil for any other
// address, and if c is nil.
func (c *container) locate(address string) func() string {
	if c == nil {
		return nil
	}
	now := c.latest.Load()
	host, port := split(address)
	for name, network := range now.NetworkSettings.Networks {
		if network.IPAddress.String() == host {
			return func() string {
				if network := c.latest.Load().NetworkSettings.Networks[name]; network != nil {
					return join(network.IPAddress.String(), port)
				}
				return nowhere
			}
		}
	}
	if !isLoopback(host) && host != c.host {
		return nil
	}
	if now.HostConfig.NetworkMode.IsHost() {
		return func() string { return address }
	}
	for inside, bindings := range now.NetworkSettings.Ports {
		for i, binding := range bindings {
			if binding.HostPort == strconv.Itoa(port) {
				return func() string {
					if bindings := c.latest.Load().NetworkSettings.Ports[inside]; i < len(bindings) {
						return net.JoinHostPort(host, bindings[i].HostPort)
					}
					return nowhere
				}
			}
		}
	}
	return nil
}

func (c *container) isDown() bool { return c.stopped.Load() || c.paused.Load() }

// CheckControl returns an error unless exactly these nodes can be paused or, with stops, also stopped.
func (c *Cluster) CheckControl(nodes []string, stops bool) error {
	if c.container == nil {
		return errors.New("the broker is attached without its container: set Attached.Container, or use a network fault")
	}
	var inside []string
	for _, n := range c.Nodes() {
		if n.inContainer() {
			inside = append(inside, n.Name())
		}
	}
	if !slices.Equal(nodes, inside) {
		return fmt.Errorf("the fault is for %s, but the attached container runs %s", strings.Join(nodes, ", "), strings.Join(inside, ", "))
	}
	if stops && c.container.latest.Load().HostConfig.AutoRemove {
		return errors.New("the attached container has AutoRemove, so it would be removed when it stops")
	}
	return nil
}

// Restore undoes what faults have left of a pause or a stop, and returns once the broker is ready again.
func (c *Cluster) Restore(ctx context.Context, limit time.Duration) error {
	if c.container == nil || !c.container.isDown() {
		return nil
	}
	if err := c.container.start(ctx); err != nil {
		return err
	}
	if err := c.container.resume(ctx); err != nil {
		return err
	}
	_, err := poll.Until(ctx, poll.Options{Budget: limit}, c.Ready)
	return err
}

func (c *container) pause(ctx context.Context) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.stopped.Load() {
		return runtime.ErrNotRunning
	}
	if c.paused.Load() {
		return nil
	}
	session, err := supervisor.Current()
	if err != nil {
		return err
	}
	if c.forgetPause, err = session.ResumeAtEnd(supervisor.EngineAt(c.engine.DaemonHost()), c.id); err != nil {
		return err
	}
	c.paused.Store(true) // A request that times out may still take effect.
	// On a busy machine, runc may give up before all threads have stopped.
	_, err = poll.Until(ctx, poll.Options{Budget: engineLimit}, func(ctx context.Context) error {
		_, err := c.engine.ContainerPause(ctx, c.id, client.ContainerPauseOptions{})
		return err
	})
	return err
}

func (c *container) resume(ctx context.Context) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.stopped.Load() {
		return runtime.ErrNotRunning
	}
	return c.unpause(ctx)
}

func (c *container) unpause(ctx context.Context) error {
	if !c.paused.Load() {
		return nil
	}
	if err := supervisor.Unpause(ctx, c.engine, c.id); err != nil {
		return err
	}
	c.paused.Store(false)
	c.forgetPause()
	return nil
}

// end stops or kills the container, and waits until it has exited. At the deadline of the context, it is killed in any case.
func (c *container) end(ctx context.Context, kills bool) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	grace := engineLimit
	if deadline, has := ctx.Deadline(); has {
		grace = max(0, time.Until(deadline))
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), grace+engineLimit)
	defer cancel()
	c.stopped.Store(true)
	options := client.ContainerStopOptions{Timeout: new(int(grace.Seconds()) + 1)}
	if kills {
		_, err := c.engine.ContainerKill(ctx, c.id, client.ContainerKillOptions{Signal: "KILL"})
		if err != nil && !errdefs.IsConflict(err) {
			return fmt.Errorf("kill the container: %w", err)
		}
	}
	if err := c.unpause(ctx); err != nil {
		return err
	}
	if _, err := c.engine.ContainerStop(ctx, c.id, options); err != nil {
		return fmt.Errorf("stop the container: %w", err)
	}
	return nil
}

func (c *container) start(ctx context.Context) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.stopped.Load() {
		return nil
	}
	if _, err := c.engine.ContainerStart(ctx, c.id, client.ContainerStartOptions{}); err != nil {
		return fmt.Errorf("start the container: %w", err)
	}
	c.stopped.Store(false)
	return c.inspect(ctx)
}

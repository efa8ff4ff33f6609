package container

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"

	"github.com/brokerfault/brokerfault/testenv/internal/broker"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/headstart"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
)

type node struct {
	*placement
	name      string
	node      broker.Node // Become replaces node and image
	image     image
	disk      *disk  // the data disk, from the first start on; nil without a DataLimit
	container string // its name, which is known before the engine returns an ID
	log       string
	site      broker.Site
	died      func(string, error)

	heads  headstart.Store
	copied bool // the files of an earlier node's setup were copied
	// anyAddress means that its ports are published on all addresses of the engine's machine.
	anyAddress bool
	begun      bool // The node has been started since its creation or its last Wipe.
	made       bool // The node's container exists.
	closed     bool
	paused     atomic.Bool
	run        *run
	watches    sync.WaitGroup
	pid        atomic.Int64

	mu        sync.Mutex
	addresses map[string]string
}

func (n *node) Name() string          { return n.name }
func (n *node) LogFile() string       { return n.log }
func (n *node) Launch() broker.Launch { return n.node.Launch(n.site) }

func (n *node) Where() string {
	if n.image.thirdParty != nil {
		return "image " + n.image.ref + ", " + n.image.thirdParty.String()
	}
	return "image " + n.image.ref + " on " + n.image.base
}

func (n *node) Address(port string) (string, error) {
	if _, ok := n.ports[n.Name()][port]; !ok {
		return "", fmt.Errorf("%s has no port %q", n.Name(), port)
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	// The engine may assign the port of a stopped node to another container.
	if n.addresses[port] == "" {
		return "", fmt.Errorf("find port %q of %s: %w", port, n.Name(), runtime.ErrNotRunning)
	}
	return n.addresses[port], nil
}

func (n *node) setAddresses(a map[string]string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.addresses = a
}

func (n *node) Start(ctx context.Context) error {
	err := n.start(ctx)
	if !n.begun && n.route.isTranslated(err) {
		n.anyAddress = true // The engine cannot bind the route's address, so retry with all of its addresses.
		if err = n.remove(ctx); err == nil {
			err = n.start(ctx)
		}
	}
	if err != nil {
		return fmt.Errorf("start %s: %w", n.Name(), err)
	}
	return nil
}

func (n *node) start(ctx context.Context) error {
	switch {
	case n.closed:
		return errors.New("it is closed")
	case n.running():
		return errors.New("it is already running")
	}
	if err := n.make(ctx); err != nil {
		return err
	}
	l := n.Launch()
	if !n.begun {
		l.BeforeRestart = nil
	}
	if err := n.copy(ctx, n.withHeadStart(l)); err != nil {
		return err
	}
	n.paused.Store(false)
	if err := n.begin(ctx); err != nil {
		return err
	}
	n.begun = true
	if err := n.awaitPorts(ctx); err != nil {
		n.abandon()
		return err
	}
	return nil
}

// Rewrite implements runtime.Node. It also rewrites the start script, which has already finished.
func (n *node) Rewrite(ctx context.Context) error {
	if err := n.copy(ctx, n.Launch()); err != nil {
		return fmt.Errorf("change files of %s: %w", n.Name(), err)
	}
	return nil
}

func (n *node) copy(ctx context.Context, l broker.Launch) error {
	if n.image.thirdParty != nil {
		l.JVM = n.image.thirdParty.flags(l.JVM)
	}
	files, err := archive(l, n.classFlags(l.Main.Class), n.image.libs)
	if err != nil {
		return err
	}
	_, err = n.engine.CopyToContainer(ctx, n.container, client.CopyToContainerOptions{DestinationPath: "/", Content: files})
	if err != nil {
		return fmt.Errorf("copy its files: %w", err)
	}
	return nil
}

func (n *node) make(ctx context.Context) error {
	if n.made {
		return nil
	}
	if err := n.makeDisk(ctx); err != nil {
		return fmt.Errorf("create the disk of its data: %w", err)
	}
	err := n.create(ctx, n.request())
	if err == nil && n.network != "" && n.route.network != "" {
		// Before API 1.44, a container is created with only one network.
		_, err = n.engine.NetworkConnect(ctx, n.route.network, client.NetworkConnectOptions{Container: n.container})
	}
	if err != nil {
		// The container may have been partly created.
		return errors.Join(fmt.Errorf("create its container: %w", err), tidy(ctx, n.remove))
	}
	n.made = true
	return nil
}

func (n *node) request() client.ContainerCreateOptions {
	config := &container.Config{
		Image:      n.image.ref,
		Entrypoint: []string{"/bin/sh"},
		Cmd:        []string{scriptFile},
		WorkingDir: home,
		User:       "0", // the user of a base image may have no write access
	}
	host := &container.HostConfig{ExtraHosts: n.hosts, NetworkMode: container.NetworkMode(cmp.Or(n.network, n.route.network))}
	if n.disk != nil {
		host.VolumesFrom = []string{n.keeper()}
	}
	// In the job's network, a host name would hide a service of the same name from the job.
	if n.route.network == "" {
		config.Hostname = n.Name()
		config.ExposedPorts, host.PortBindings = n.published()
	} else if n.network == "" {
		host.ExtraHosts = []string{n.Name() + ":" + loopback.String()}
	}
	networks := &network.NetworkingConfig{}
	if n.network != "" {
		networks.EndpointsConfig = map[string]*network.EndpointSettings{n.network: {
			Aliases:    []string{n.Name()},
			IPAMConfig: &network.EndpointIPAMConfig{IPv4Address: n.fixed[n.Name()]},
		}}
	}
	return client.ContainerCreateOptions{Name: n.container, Config: config, HostConfig: host, NetworkingConfig: networks}
}

func (n *node) published() (network.PortSet, network.PortMap) {
	var binding network.PortBinding
	if !n.anyAddress {
		binding.HostIP = n.route.host
	}
	ports, bindings := network.PortSet{}, network.PortMap{}
	for _, p := range n.node.Ports {
		port := network.MustParsePort(portKey(p))
		ports[port] = struct{}{}
		bindings[port] = []network.PortBinding{binding}
	}
	return ports, bindings
}

// awaitPorts gives an engine in a virtual machine time to report the ports of a container that it has started.
func (n *node) awaitPorts(ctx context.Context) error {
	_, err := poll.Until(ctx, poll.Options{Budget: controlLimit}, n.locate)
	return err
}

// locate reads which addresses the engine chose, and the PID of the container. A container that has exited by now has
// neither; watch reports its exit.
func (n *node) locate(ctx context.Context) error {
	found, err := n.engine.ContainerInspect(ctx, n.container, client.ContainerInspectOptions{})
	if err != nil {
		return poll.Stop(fmt.Errorf("find its ports: %w", err))
	}
	if found.Container.NetworkSettings == nil || found.Container.State == nil || !found.Container.State.Running {
		return nil
	}
	n.pid.Store(int64(visible(found.Container.State.Pid, found.Container.ID)))
	addresses := map[string]string{}
	for _, p := range n.node.Ports {
		if addresses[p.Name], err = n.route.address(found.Container.NetworkSettings, p); err != nil {
			return fmt.Errorf("find its ports: %w", err)
		}
	}
	n.setAddresses(addresses)
	if !n.running() {
		n.setAddresses(nil)
	}
	return nil
}

func (n *node) PID() int { return int(n.pid.Load()) }

// visible returns the PID that the engine reports for a container, or 0 if another process has
// that PID here: the engine may run in a virtual machine, or the test in a container itself. The
// control groups of a container's process are named after the container.
func visible(pid int, container string) int {
	groups, err := os.ReadFile(filepath.Join("/proc", strconv.Itoa(pid), "cgroup"))
	if err != nil || container == "" || !strings.Contains(string(groups), container) {
		return 0
	}
	return pid
}

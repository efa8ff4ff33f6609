package container

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"
	"github.com/testcontainers/testcontainers-go/log"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/dist"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/supervisor"
)

const (
	defaultBase = "eclipse-temurin:17-jre"

	connectLimit = 3 * time.Second
	answerLimit  = 2 * time.Second
)

// ErrNoEngine is returned if no container engine of this machine answers.
var ErrNoEngine = errors.New("no container engine responds")

const remedy = "start Docker, set DOCKER_HOST to the socket of an engine on this machine, or run brokers as processes (BROKERFAULT_BACKEND=process)"

// Options configure a Runtime.
type Options struct {
	// Cache holds the jars, and the locks of images that are being built.
	Cache *dist.Cache
	// Base is the base image, with Java; empty means eclipse-temurin:17-jre.
	Base string
	// Maven is the image that resolves jars where this machine has no Maven;
	// empty means maven:3-eclipse-temurin-17.
	Maven string
}

// Runtime runs nodes as containers.
type Runtime struct {
	cache   *dist.Cache
	base    string
	maven   string
	session *supervisor.Session
	engine  client.APIClient
	// looked has a *given for each image that was looked into, by its ID.
	looked *sync.Map
}

// New connects to the engine. It returns ErrNoEngine if this machine has none.
func New(ctx context.Context, o Options) (*Runtime, error) {
	ctx, cancel := context.WithTimeout(ctx, connectLimit)
	defer cancel()
	engine, err := connect(ctx)
	if err != nil {
		return nil, err
	}
	r := &Runtime{
		cache: o.Cache, base: o.Base, maven: o.Maven,
		engine: engine, looked: &sync.Map{},
	}
	if r.base == "" {
		r.base = defaultBase
	}
	if r.maven == "" {
		r.maven = dist.DefaultMavenImage
	}
	prefix := testcontainers.ReadConfig().Config.HubImageNamePrefix
	r.base, r.maven = mirrored(prefix, r.base), mirrored(prefix, r.maven)
	if r.session, err = supervisor.Current(); err != nil {
		return nil, err
	}
	if err := r.session.OwnsContainers(supervisor.EngineAt(r.engine.DaemonHost())); err != nil {
		return nil, err
	}
	return r, nil
}

// Answers returns an error unless an engine of this machine answers within 2 seconds.
func Answers(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, answerLimit)
	defer cancel()
	engine, err := connect(ctx)
	if err != nil {
		return err
	}
	return engine.Close()
}

// Name is "container".
func (*Runtime) Name() string { return "container" }

// Relays returns true: Docker's port proxy accepts a connection first, and closes it when nothing
// listens in the container.
func (*Runtime) Relays() bool { return true }

// connect returns an engine whose published ports this process can reach.
func connect(ctx context.Context) (client.APIClient, error) {
	var err error
	engine := contextEngine(ctx)
	if engine == nil {
		engine, err = discover(ctx)
	}
	if err == nil && inContainer() {
		err = sharesLoopback(ctx, engine)
	}
	return engine, err
}

// contextEngine returns the engine of the current Docker context, which testcontainers-go does not
// read. It returns nil if a setting names an engine, or unless the engine is local and responds.
func contextEngine(ctx context.Context) client.APIClient {
	_, host := currentContext()
	config := testcontainers.ReadConfig().Config
	if host == "" || cmp.Or(os.Getenv("DOCKER_HOST"), config.TestcontainersHost, config.Host) != "" || onThisMachine(host) != nil {
		return nil
	}
	engine, err := client.New(client.WithHost(host))
	if err != nil {
		return nil
	}
	if _, err := engine.Ping(ctx, client.PingOptions{}); err != nil {
		_ = engine.Close()
		return nil
	}
	return engine
}

// discover finds the engine as testcontainers-go does. That takes no context, so another goroutine
// waits for an engine that hangs.
func discover(ctx context.Context) (client.APIClient, error) {
	type found struct {
		provider *testcontainers.DockerProvider
		err      error
	}
	answer := make(chan found, 1)
	connecting.Add(1)
	go func() {
		defer connecting.Add(-1)
		provider, err := testcontainers.NewDockerProvider(testcontainers.DockerProviderOptionFunc(silent))
		answer <- found{provider, err}
	}()
	select {
	case f := <-answer:
		if f.err != nil {
			if want := os.Getenv("DOCKER_HOST"); want != "" {
				return nil, fmt.Errorf("%w at DOCKER_HOST=%s: %w: %s", ErrNoEngine, want, f.err, remedy)
			}
			return nil, fmt.Errorf("%w: %w: %s", ErrNoEngine, f.err, remedy)
		}
		host := f.provider.Client().DaemonHost()
		// testcontainers-go falls back to the default socket if DOCKER_HOST does not respond, but
		// a user who names an engine wants no other.
		want := os.Getenv("DOCKER_HOST")
		if want != "" && want != host && f.provider.Config().Config.TestcontainersHost == "" {
			return nil, fmt.Errorf("%w at DOCKER_HOST=%s: %s", ErrNoEngine, want, remedy)
		}
		if _, err := f.provider.Client().Ping(ctx, client.PingOptions{}); err != nil {
			return nil, fmt.Errorf("%w at %s: %w: %s", ErrNoEngine, host, err, remedy)
		}
		if err := onThisMachine(host); err != nil {
			return nil, err
		}
		return f.provider.Client(), nil
	case <-ctx.Done():
		return nil, fmt.Errorf("%w: timed out: %w: %s", ErrNoEngine, context.Cause(ctx), remedy)
	}
}

// onThisMachine refuses an engine on another machine: its ports on loopback could not be reached
// from here, and publishing on other addresses would expose test brokers to a network.
func onThisMachine(host string) error {
	u, err := url.Parse(host)
	if err != nil {
		return fmt.Errorf("read the engine's address %q: %w", host, err)
	}
	switch u.Scheme {
	case "unix", "npipe":
		return nil
	}
	name := u.Hostname()
	if ip := net.ParseIP(name); name == "localhost" || ip != nil && ip.IsLoopback() {
		return nil
	}
	return fmt.Errorf("%w on this machine: %s is elsewhere, and ports are published on loopback: %s", ErrNoEngine, host, remedy)
}

// inContainer reports whether this process runs in a container of Docker or podman.
func inContainer() bool {
	for _, mark := range []string{"/.dockerenv", "/run/.containerenv"} {
		if _, err := os.Stat(mark); err == nil {
			return true
		}
	}
	return false
}

// sharesLoopback refuses the engine whose container this process runs in, unless that is in the
// network of the machine: CI systems mount the engine's socket into a job's container, where the
// ports that the engine publishes on its loopback cannot be reached.
func sharesLoopback(ctx context.Context, engine client.APIClient) error {
	name, err := os.Hostname() // Docker's default for a container is its ID
	mounts, _ := os.ReadFile("/proc/self/mountinfo")
	name = cmp.Or(containerID(string(mounts)), name)
	var own client.ContainerInspectResult
	if err == nil {
		own, err = engine.ContainerInspect(ctx, name, client.ContainerInspectOptions{})
	}
	// An error says that the container is not one of this engine.
	if known := err == nil && own.Container.HostConfig != nil; !known || own.Container.HostConfig.NetworkMode.IsHost() {
		return nil
	}
	return fmt.Errorf("%w whose ports can be reached: this process runs in container %q of the engine, which publishes ports on its own loopback: "+
		"run that container with --network host, or brokers as processes (BROKERFAULT_BACKEND=process)", ErrNoEngine, name)
}

var hostnameMount = regexp.MustCompile(`containers/([0-9a-f]{64})/(?:userdata/)?hostname /etc/hostname `)

// containerID returns the ID of the Docker or podman container that has these mounts, or "".
func containerID(mountinfo string) string {
	if m := hostnameMount.FindStringSubmatch(mountinfo); m != nil {
		return m[1]
	}
	return ""
}

func silent(o *testcontainers.DockerProviderOptions) { o.Logger = log.NewNoopLogger() }

// testcontainers-go prints ten lines to standard error when it first connects to an engine. They
// are dropped if connect caused them, and nothing else is: a user's own containers may need the
// logger. It is set in init because setting it later would be a race.
func init() { log.SetDefault(quietWhileConnecting{log.Default()}) }

// connecting counts the calls of connect in progress.
var connecting atomic.Int32

type quietWhileConnecting struct{ log.Logger }

func (q quietWhileConnecting) Printf(format string, args ...any) {
	if connecting.Load() == 0 || !strings.Contains(format, "Connected to docker") {
		q.Logger.Printf(format, args...)
	}
}

package container

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/dist"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/supervisor"
)

func baseWithJava(major int) string { return fmt.Sprintf("eclipse-temurin:%d-jre", major) }

// Options configure a Runtime.
type Options struct {
	// Cache holds the jars, and the locks of images that are being built.
	Cache *dist.Cache
	// Base is the base image, with Java. Empty or the default means eclipse-temurin with the Java that a broker needs.
	Base string
}

// Runtime runs nodes as containers.
type Runtime struct {
	cache   *dist.Cache
	base    string
	maven   string
	session *supervisor.Session
	engine  client.APIClient
	route   Route
	// inspected caches the *thirdPartyImage of each inspected image, by image ID.
	inspected *sync.Map
}

// New connects to the engine. It returns ErrNoEngine if there is none.
func New(ctx context.Context, o Options) (*Runtime, error) {
	engine, route, err := connect(ctx)
	if err != nil {
		return nil, err
	}
	r := &Runtime{
		cache:     o.Cache,
		base:      fromHub(cmp.Or(o.Base, baseWithJava(dist.OldestJava))),
		maven:     fromHub(MavenImage),
		engine:    engine,
		route:     route,
		inspected: &sync.Map{},
	}
	if r.session, err = supervisor.Current(); err != nil {
		return nil, err
	}
	if err := r.session.OwnsContainers(supervisor.EngineAt(engine.DaemonHost())); err != nil {
		return nil, err
	}
	return r, nil
}

// FindRoute returns how this process would reach containers, or ErrNoEngine.
func FindRoute(ctx context.Context) (Route, error) {
	engine, route, err := connect(ctx)
	if err != nil {
		return Route{}, err
	}
	return route, engine.Close()
}

// Answers returns ErrNoEngine unless an engine can be used.
func Answers(ctx context.Context) error {
	_, err := FindRoute(ctx)
	return err
}

// CloseIdleConnections closes the idle connections to the engine. The runtime stays usable.
func (r *Runtime) CloseIdleConnections() { _ = r.engine.Close() }

// Name returns "container".
func (*Runtime) Name() string { return "container" }

// Relays returns true: Docker's port proxy accepts a connection first, and closes it when nothing
// listens in the container. Routes without that proxy are treated alike, so that verdicts do not depend on the route.
func (*Runtime) Relays() bool { return true }

// baseOf returns the base image for a distribution. An image that the user has chosen is never replaced.
func (r *Runtime) baseOf(distribution dist.Distribution) string {
	if r.base != fromHub(baseWithJava(dist.OldestJava)) {
		return r.base
	}
	return fromHub(baseWithJava(distribution.JavaNeeded()))
}

// containers numbers the containers of this process that are not nodes.
var containers atomic.Int64

func (r *Runtime) containerName(job string) string {
	return fmt.Sprintf("brokerfault-%s-%s-%d", strings.TrimPrefix(r.session.ID, "session-"), job, containers.Add(1))
}

// create creates a container of the session. It cannot use testcontainers-go, which would start Ryuk unless that is
// disabled for the user's containers too.
func (r *Runtime) create(ctx context.Context, o client.ContainerCreateOptions) error {
	r.ensureGuard(ctx)
	o.Config.Labels = map[string]string{supervisor.Label: r.session.ID}
	o.Config.Healthcheck = &container.HealthConfig{Test: []string{"NONE"}} // An image's health check expects other ports.
	_, err := r.engine.ContainerCreate(ctx, o)
	return err
}

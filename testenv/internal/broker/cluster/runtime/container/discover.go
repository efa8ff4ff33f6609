package container

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"
	"github.com/testcontainers/testcontainers-go/log"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/supervisor"
	"github.com/brokerfault/brokerfault/testenv/internal/support/settings"
)

const (
	defaultSocket = "/var/run/docker.sock"
	// queryLimit bounds the queries to a responsive engine. Each takes seconds if the engine is busy.
	queryLimit = 2 * time.Minute
)

// PingLimit distinguishes a slow engine from one that hangs. The first connection may have to wake the engine.
var PingLimit = 10 * time.Second

// ErrNoEngine is returned if no container engine can be used.
var ErrNoEngine = errors.New("no container engine responds")

func connect(ctx context.Context) (client.APIClient, Route, error) {
	ctx, cancel := context.WithTimeout(ctx, queryLimit)
	defer cancel()
	library, err := findEngine(ctx)
	if err != nil {
		return nil, Route{}, err
	}
	route, err := findRoute(ctx, library, findJob(ctx, library.Client()))
	if err != nil {
		_ = library.Close()
		return nil, Route{}, fmt.Errorf("%w whose ports can be reached: %w", ErrNoEngine, err)
	}
	return library.Client(), route, nil
}

// findEngine finds the container engine. It pings the engine before testcontainers-go looks for it, because that
// library would wait forever for an engine that hangs, and take the default socket if DOCKER_HOST does not respond.
func findEngine(ctx context.Context) (*testcontainers.DockerProvider, error) {
	if engine := contextEngine(ctx); engine != nil {
		return libraryOn(engine, log.NewNoopLogger()), nil
	}
	property := testcontainers.ReadConfig().Config.TestcontainersHost
	variable := os.Getenv("DOCKER_HOST")
	host := cmp.Or(property, variable, "unix://"+defaultSocket)
	named := property == "" && variable != ""
	where := host
	if named {
		where = "DOCKER_HOST=" + host
	}
	_, pingErr := ping(ctx, supervisor.EngineAt(host))
	hangs := errors.Is(pingErr, context.DeadlineExceeded)
	if hangs || named && pingErr != nil {
		return nil, noEngine(where, pingErr)
	}
	library, err := discover(ctx)
	if err != nil {
		return nil, noEngine(where, cmp.Or(pingErr, err))
	}
	if named && library.Client().DaemonHost() != host {
		return nil, noEngine(where, errors.New("it responds to a ping, but docker info fails"))
	}
	return library, nil
}

func noEngine(where string, cause error) error {
	remedy := "start Docker, set DOCKER_HOST to the address of an engine"
	// The first two causes are recognized by their text, because the Docker client does not wrap them.
	switch text := cause.Error(); {
	case strings.Contains(text, "permission denied while trying to connect"):
		remedy = "add this user to the group that owns the socket (usermod -aG docker, or --group-add for a container) and log in again"
	case strings.Contains(text, "certificate"), strings.Contains(text, "HTTPS"):
		remedy = "check DOCKER_CERT_PATH and DOCKER_TLS_VERIFY"
	case errors.Is(cause, context.DeadlineExceeded):
		cause = fmt.Errorf("timed out: %w", cause)
		remedy = "restart the engine, give it more time with BROKERFAULT_SCALE"
	}
	return fmt.Errorf("%w at %s: %w: %s, or run brokers as processes (BROKERFAULT_BACKEND=process)", ErrNoEngine, where, cause, remedy)
}

// ping returns a client of an engine that responds. It leaves no connection open.
func ping(ctx context.Context, at supervisor.Engine) (client.APIClient, error) {
	set, _ := settings.FromEnvironment() // The caller reports invalid settings.
	return at.Ping(ctx, time.Duration(float64(PingLimit)*max(set.Scale, 1)))
}

// contextEngine returns the engine of the current Docker context, which testcontainers-go does not read. It returns nil
// if a setting names an engine, or if the context's engine is remote or does not respond.
func contextEngine(ctx context.Context) client.APIClient {
	_, host := currentContext()
	config := testcontainers.ReadConfig().Config
	if cmp.Or(os.Getenv("DOCKER_HOST"), config.TestcontainersHost, config.Host) != "" || !namesThisMachine(host) {
		return nil
	}
	engine, _ := ping(ctx, supervisor.EngineAt(host))
	return engine
}

// discover lets testcontainers-go find the engine. That call takes no context, so it runs on another goroutine.
func discover(ctx context.Context) (*testcontainers.DockerProvider, error) {
	var library *testcontainers.DockerProvider
	done := make(chan error, 1)
	go func() {
		var err error
		library, err = testcontainers.NewDockerProvider(testcontainers.WithLogger(log.NewNoopLogger()))
		done <- err
	}()
	select {
	case err := <-done:
		return library, err
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// libraryOn returns a testcontainers-go provider for an engine that it may not find itself. The user's own providers are
// not affected.
func libraryOn(engine client.APIClient, logger log.Logger) *testcontainers.DockerProvider {
	options := &testcontainers.GenericProviderOptions{Logger: logger}
	library := &testcontainers.DockerProvider{DockerProviderOptions: &testcontainers.DockerProviderOptions{GenericProviderOptions: options}}
	library.SetClient(engine)
	return library
}

package container

import (
	"context"
	"flag"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moby/moby/client"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/hermetic"
	"github.com/brokerfault/brokerfault/testenv/internal/broker"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/dist"
)

// envPingLimit turns this test binary into a program that looks for an engine with that PingLimit.
const envPingLimit = "CONTAINER_TEST_PING_LIMIT"

func TestMain(m *testing.M) {
	if limit, err := time.ParseDuration(os.Getenv(envPingLimit)); err == nil {
		PingLimit = limit
		fmt.Println(Answers(context.Background()))
		os.Exit(0)
	}
	_ = flag.Set("test.parallel", "8") // The parallel tests mostly wait. The command line overrides this.
	hermetic.MainWithoutLeaks(m)
}

// stuck returns an engine that accepts connections and never responds.
func stuck(t *testing.T) string {
	t.Helper()
	socket := hermetic.Socket(t)
	l, err := net.Listen("unix", socket)
	require.NoError(t, err)
	t.Cleanup(func() { l.Close() })
	return "unix://" + socket
}

// askForEngine returns the error of Answers as text. It starts a process, because testcontainers-go looks only once.
// That process is killed before queryLimit could end its wait.
func askForEngine(t *testing.T, host string, pingLimit time.Duration) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), queryLimit/2)
	defer cancel()
	cmd := exec.CommandContext(ctx, os.Args[0])
	cmd.Env = []string{envPingLimit + "=" + pingLimit.String(), "DOCKER_HOST=" + host, "HOME=" + t.TempDir()}
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", out)
	return string(out)
}

func TestAnswersWaitsOnlyForAStuckEngine(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		host, want string
		pingLimit  time.Duration
	}{
		"stuck":   {stuck(t), "timed out", 100 * time.Millisecond},
		"absent":  {"unix:///nowhere", "no container engine responds", time.Hour},
		"refused": {"tcp://127.0.0.1:0", "no container engine responds", time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			out := askForEngine(t, c.host, c.pingLimit)
			require.Contains(t, out, c.want)
			require.Contains(t, out, "BROKERFAULT_BACKEND=process")
		})
	}
}

func TestSlowEngineIsFound(t *testing.T) {
	t.Parallel()
	engine := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/info") {
			time.Sleep(700 * time.Millisecond)
		}
		w.Header().Set("Api-Version", "1.44")
		_, _ = fmt.Fprint(w, "{}")
	}))
	defer engine.Close()
	require.Contains(t, askForEngine(t, "tcp://"+engine.Listener.Addr().String(), time.Hour), "<nil>")
}

func TestSocketWithoutPermissionIsNoStoppedEngine(t *testing.T) {
	denied := func(context.Context, string, string) (net.Conn, error) { return nil, os.ErrPermission }
	engine, err := client.New(client.WithHost("unix:///nowhere"), client.WithDialContext(denied))
	require.NoError(t, err)
	_, err = engine.Ping(t.Context(), client.PingOptions{})
	require.ErrorContains(t, noEngine("the socket", err), "add this user to the group")
}

func TestNothingHangsOnAStuckEngine(t *testing.T) {
	synctest.Test(t, testNothingHangsOnAStuckEngine)
}

func testNothingHangsOnAStuckEngine(t *testing.T) {
	const limit = 200 * time.Millisecond
	neverResponds := func(context.Context, string, string) (net.Conn, error) {
		ours, engines := net.Pipe()
		t.Cleanup(func() { engines.Close() })
		go func() { _, _ = io.Copy(io.Discard, engines) }()
		return ours, nil
	}
	engine, err := client.New(client.WithHost("unix:///nowhere"), client.WithDialContext(neverResponds))
	require.NoError(t, err)
	n := &node{
		placement: &placement{Runtime: &Runtime{engine: engine, base: "base", cache: &dist.Cache{Dir: t.TempDir()}}, open: 1, network: "none"},
		node:      broker.Node{Name: "a", Launch: func(broker.Site) broker.Launch { return broker.Launch{} }},
		container: "none", log: filepath.Join(t.TempDir(), "log"), made: true,
		run: &run{over: make(chan struct{}), cancel: func() {}},
	}
	limited := func(call func(ctx context.Context) error) error {
		ctx, cancel := context.WithTimeout(t.Context(), limit)
		defer cancel()
		return call(ctx)
	}
	for name, call := range map[string]func(context.Context) error{
		"kill": n.Kill, "pause": n.Pause, "resume": n.Resume, "dump": n.DumpThreads, "close": n.Close, "begin": n.begin,
		"image": func(ctx context.Context) error {
			_, err := n.Runtime.image(ctx, zookeeperDistribution, t.Logf)
			return err
		},
	} {
		begun := time.Now()
		require.ErrorIs(t, limited(call), context.DeadlineExceeded, name)
		require.Equal(t, limit, time.Since(begun), name)
	}
	require.NoError(t, engine.Close())
}

func TestMissingImagesAreNamedWithTheirSetting(t *testing.T) {
	r := newRuntime(t)
	host, _ := registry(t, "", "")
	missing := host + "/none:1"
	noMaven := *r
	noMaven.cache = &dist.Cache{Dir: t.TempDir(), Maven: filepath.Join(t.TempDir(), "mvn"), Run: r.cache.Run}
	noMaven.maven = missing
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	_, err := noMaven.buildContext(ctx, zookeeperDistribution, t.Logf)
	t.Log(err)
	require.ErrorContains(t, err, `get the image "`+missing+`"`)

	r.base = missing
	_, err = r.image(ctx, zookeeperDistribution, t.Logf)
	t.Log(err)
	require.ErrorContains(t, err, `get the base image "`+missing+`"`)
	require.ErrorContains(t, err, "BROKERFAULT_BASE_IMAGE")
	require.NoError(t, r.engine.Close())
}

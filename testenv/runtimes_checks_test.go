package testenv

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/api/types/volume"
	"github.com/moby/moby/client"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/hermetic"
	"github.com/brokerfault/brokerfault/internal/tier"
	brokerruntime "github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/supervisor"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/support/settings"
)

// requireNoBareEnd requires that no connection opened during happens gets EOF before its first byte. In every runtime,
// a broker that is not listening yet must refuse connections, because a client may mistake such an EOF for a
// misconfiguration, as franz-go does.
func requireNoBareEnd(t *testing.T, b *Broker, happens func()) {
	t.Helper()
	ctx, over := context.WithCancel(t.Context())
	var watch sync.WaitGroup
	var ended, refused atomic.Int64
	for _, address := range addresses(b) {
		watch.Go(func() {
			for ctx.Err() == nil {
				err := firstByte(ctx, address)
				switch {
				case errors.Is(err, io.EOF):
					ended.Add(1)
				case errors.Is(err, syscall.ECONNREFUSED):
					refused.Add(1)
				}
				// Without this sleep, each goroutine takes a CPU from the starting brokers.
				time.Sleep(50 * time.Millisecond)
			}
		})
	}
	happens()
	over()
	watch.Wait()
	require.Zero(t, ended.Load(), "connections ended without a byte")
	require.NotZero(t, refused.Load(), "connections were refused while nobody listened")
}

// firstByte waits briefly for a byte that a server sends before it has received anything.
func firstByte(ctx context.Context, address string) error {
	const moment = 20 * time.Millisecond
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return err
	}
	defer conn.Close()
	if err := conn.SetReadDeadline(time.Now().Add(moment)); err != nil {
		return err
	}
	_, err = conn.Read(make([]byte, 1))
	return err
}

// addresses returns the addresses of the broker's links, in a fixed order.
func addresses(b *Broker) []string {
	var all []string
	for _, name := range slices.Sorted(maps.Keys(b.nodes.Links())) {
		all = append(all, b.nodes.Links()[name].Address())
	}
	return all
}

func readLogs(t *testing.T, b *Broker) map[string]string {
	t.Helper()
	all := map[string]string{}
	for _, n := range b.nodes.Processes() {
		text, err := os.ReadFile(n.LogFile())
		require.NoError(t, err)
		all[n.Name()] = string(text)
	}
	return all
}

// requireLinesOnce requires that the later log extends the earlier log and repeats none of its lines. Timestamps make
// the lines unique.
func requireLinesOnce(t *testing.T, earlier, later map[string]string) {
	t.Helper()
	for node, before := range earlier {
		require.True(t, strings.HasPrefix(later[node], before), "the log of %s was written again", node)
		seen := map[string]bool{}
		for line := range strings.Lines(before) {
			// Continuation lines, as in a stack trace, have no timestamp.
			if len(line) > 10 && strings.HasPrefix(line, time.Now().Format("2006-")) {
				seen[line] = true
			}
		}
		require.Greater(t, len(seen), 20, "the log of %s has the broker's lines", node)
		for line := range strings.Lines(strings.TrimPrefix(later[node], before)) {
			require.False(t, seen[line], "the log of %s has a line again: %s", node, line)
		}
	}
}

// requireStarts requires that each node has started want times, not counting aborted starts.
func requireStarts(t *testing.T, b *Broker, text func(node string) string, want int) {
	t.Helper()
	var timeline strings.Builder
	_, err := hooks.Of(b.nodes).Record.Timeline().WriteTo(&timeline)
	require.NoError(t, err)
	for node, log := range readLogs(t, b) {
		all := want + strings.Count(timeline.String(), node+" gave up its start")
		require.Equal(t, all, strings.Count(log, text(node)), "%q in the log of %s", text(node), node)
	}
}

// requireNothingLeft requires that cleanup has removed the session's resources.
func requireNothingLeft(t *testing.T, place string) {
	t.Helper()
	session, err := supervisor.Current()
	require.NoError(t, err)
	require.Empty(t, sessionProcesses(t))
	entries, err := os.ReadDir(session.Dir)
	require.NoError(t, err)
	for _, entry := range entries {
		require.False(t, entry.IsDir(), "the session directory still has %s", entry.Name())
	}
	if place == "container" {
		containers, networks, volumes := sessionContainers(t)
		require.Empty(t, containers)
		require.Empty(t, networks)
		require.Empty(t, volumes)
	}
}

// places returns the runtimes to test: the configured runtime, or else the detected one. If none is configured and
// BROKERFAULT_PROFILE=full, it returns both runtimes. CI configures each in turn.
func places(t *testing.T) []string {
	t.Helper()
	s, err := settings.FromEnvironment()
	require.NoError(t, err)
	if s.Runtime != "auto" {
		return []string{s.Runtime}
	}
	if s.Profile == "full" {
		return []string{"process", "container"}
	}
	requireRuntime(t)
	r, err := lease.RuntimeOf(t.Context(), s)
	require.NoError(t, err)
	return []string{r.Name()}
}

// requireLoopbackOnly requires that the broker listens only on loopback.
func requireLoopbackOnly(t *testing.T, place string, s runningBroker) {
	t.Helper()
	if place == "container" {
		containers := containersOf(t, s.broker)
		require.Len(t, containers, len(s.broker.nodes.Processes()))
		for _, c := range containers {
			for _, p := range c.Ports {
				if p.PublicPort != 0 {
					require.True(t, p.IP.IsLoopback(), "port %d is published at %s", p.PrivatePort, p.IP)
				}
			}
		}
		return
	}
	if runtime.GOOS != "linux" {
		t.Skip("there is no /proc/net here")
	}
	pids := processesOf(t, s.broker)
	require.Len(t, pids, len(s.broker.nodes.Processes()))
	for _, pid := range pids {
		listening := listeners(t, pid)
		require.NotEmpty(t, listening)
		for _, address := range listening {
			require.True(t, isLoopback(address), "process %d listens on %s", pid, address)
		}
	}
}

// asInProc returns a path as /proc shows it, which is without symbolic links.
func asInProc(path string) string {
	if resolved, err := filepath.EvalSymlinks(path); err == nil {
		return resolved
	}
	return path
}

// processesOf returns the processes that write the logs of the broker's nodes.
func processesOf(t *testing.T, b *Broker) []int {
	t.Helper()
	var found []int
	for _, pid := range sessionProcesses(t) {
		output, _ := os.Readlink(filepath.Join("/proc", strconv.Itoa(pid), "fd", "1")) // the process may have exited
		if slices.ContainsFunc(b.nodes.Processes(), func(n brokerruntime.Node) bool { return asInProc(n.LogFile()) == output }) {
			found = append(found, pid)
		}
	}
	return found
}

// containersOf returns the containers that publish an address of the broker's nodes.
func containersOf(t *testing.T, b *Broker) []container.Summary {
	t.Helper()
	published := map[string]bool{}
	for _, n := range b.nodes.Processes() {
		for _, port := range b.nodes.Plan().Node(n.Name()).Ports {
			if address, err := n.Address(port.Name); err == nil {
				_, number, err := net.SplitHostPort(address)
				require.NoError(t, err)
				published[number] = true
			}
		}
	}
	containers, _, _ := sessionContainers(t)
	return slices.DeleteFunc(containers, func(c container.Summary) bool {
		return !slices.ContainsFunc(c.Ports, func(p container.PortSummary) bool {
			return published[strconv.Itoa(int(p.PublicPort))]
		})
	})
}

// sessionProcesses returns the processes whose working directory is under the session's directory.
func sessionProcesses(t *testing.T) []int {
	t.Helper()
	session, err := supervisor.Current()
	require.NoError(t, err)
	var found []int
	links, err := filepath.Glob("/proc/[0-9]*/cwd")
	require.NoError(t, err)
	for _, link := range links {
		dir, err := os.Readlink(link)
		if err != nil || !strings.HasPrefix(dir, asInProc(session.Dir)+"/") {
			continue // the process has exited, or is not ours
		}
		pid, err := strconv.Atoi(filepath.Base(filepath.Dir(link)))
		require.NoError(t, err)
		found = append(found, pid)
	}
	return found
}

// listeners returns the addresses that a process listens on, in the format of /proc/net/tcp and tcp6.
func listeners(t *testing.T, pid int) []string {
	t.Helper()
	dir := filepath.Join("/proc", strconv.Itoa(pid))
	own := map[string]bool{}
	fds, err := os.ReadDir(filepath.Join(dir, "fd"))
	require.NoError(t, err)
	for _, fd := range fds {
		target, _ := os.Readlink(filepath.Join(dir, "fd", fd.Name())) // it may be closed by now
		if inode, is := strings.CutPrefix(target, "socket:["); is {
			own[strings.TrimSuffix(inode, "]")] = true
		}
	}
	var found []string
	for _, table := range []string{"tcp", "tcp6"} {
		text, err := os.ReadFile(filepath.Join(dir, "net", table))
		if os.IsNotExist(err) {
			continue // a machine without IPv6
		}
		require.NoError(t, err)
		for line := range strings.Lines(string(text)) {
			const local, state, inode, listen = 1, 3, 9, "0A"
			if f := strings.Fields(line); len(f) > inode && f[state] == listen && own[f[inode]] {
				found = append(found, f[local])
			}
		}
	}
	return found
}

// isLoopback reports whether an address in /proc/net format is loopback. Each 32-bit word is in host byte order, so
// 127.0.0.1 is 0100007F on little-endian machines.
func isLoopback(address string) bool {
	host, _, _ := strings.Cut(address, ":")
	return host == "0100007F" || // 127.0.0.1
		host == "00000000000000000000000001000000" || // ::1
		host == "0000000000000000FFFF00000100007F" // ::ffff:127.0.0.1
}

// sessionContainers returns the containers, networks and volumes that carry the session's label.
func sessionContainers(t *testing.T) ([]container.Summary, []network.Summary, []volume.Volume) {
	t.Helper()
	session, err := supervisor.Current()
	require.NoError(t, err)
	stored, err := os.ReadFile(filepath.Join(session.Dir, "engine"))
	require.NoError(t, err)
	var engine supervisor.Engine
	require.NoError(t, json.Unmarshal(stored, &engine))
	cli, err := engine.Client()
	require.NoError(t, err)
	defer cli.Close()
	filters := make(client.Filters).Add("label", supervisor.Label+"="+session.ID)
	containers, err := cli.ContainerList(t.Context(), client.ContainerListOptions{All: true, Filters: filters})
	require.NoError(t, err)
	networks, err := cli.NetworkList(t.Context(), client.NetworkListOptions{Filters: filters})
	require.NoError(t, err)
	volumes, err := cli.VolumeList(t.Context(), client.VolumeListOptions{Filters: filters})
	require.NoError(t, err)
	return containers.Items, networks.Items, volumes.Items
}

// requireOwnFiles requires that the broker's processes map no files, especially native libraries, from the host's
// temporary directory, where a kill would leave them behind. A container has its own temporary directory.
func requireOwnFiles(t *testing.T, place string, b *Broker) {
	t.Helper()
	if place == "container" {
		return
	}
	if runtime.GOOS != "linux" {
		t.Skip("there is no /proc here")
	}
	session, err := supervisor.Current()
	require.NoError(t, err)
	s, err := settings.FromEnvironment()
	require.NoError(t, err)
	pids := processesOf(t, b)
	require.Len(t, pids, len(b.nodes.Processes()))
	for _, pid := range pids {
		text, err := os.ReadFile(filepath.Join("/proc", strconv.Itoa(pid), "maps"))
		require.NoError(t, err)
		for line := range strings.Lines(string(text)) {
			const path = 5 // the path follows address, permissions, offset, device and inode; a deleted file has an extra field
			f := strings.Fields(line)
			if len(f) != path+1 || !strings.HasPrefix(f[path], "/tmp/") {
				continue
			}
			own := strings.HasPrefix(f[path], asInProc(session.Dir)+"/") || strings.HasPrefix(f[path], asInProc(s.Cache)+"/")
			require.True(t, own, "process %d has %s mapped", pid, f[path])
		}
	}
}

// inDirectory makes this test binary run one of the scenarios below, in a temporary directory that a test has chosen.
const inDirectory = "DIRECTORY_SCENARIO"

// TestScenarioInDirectory is run in a subprocess by the tests below.
func TestScenarioInDirectory(t *testing.T) {
	scenario, is := os.LookupEnv(inDirectory)
	if !is {
		t.Skip("it is run by the tests of directories")
	}
	c := Case{Name: "testenv/directory"}
	if scenario == "pulsar" {
		e := withoutClient(t, c)
		s := startPulsarSubject(e)
		e.Inject(s.broker.Restart())
		e.Recovers("a handshake succeeds", 30*time.Second, s.handshake)
		return
	}
	e := New(t, c)
	e.Inject(Fault{Name: "a fault", Apply: nothing, Bites: nothing, Heal: nothing}).Heal()
	// Fill the disk, as a broker or another program might.
	require.Error(t, os.WriteFile(filepath.Join(os.TempDir(), "data"), make([]byte, 8<<20), 0o600))
	e.Witness("a fresh client sends", nothing)
	e.Recovers("the client sends", 100*time.Millisecond, func(context.Context) error { return errors.New("timed out") })
}

func nothing(context.Context) error { return nil }

func TestFullDiskIsNobodysFault(t *testing.T) {
	dir := t.TempDir()
	cmd := hermetic.CommandWithTmpfs(t, "size=4m", dir, os.Args[0], "-test.run", "^TestScenarioInDirectory$", "-test.v")
	cmd.Env = append(os.Environ(), inDirectory+"=full", "TMPDIR="+dir)
	out, err := cmd.CombinedOutput()
	require.Error(t, err, string(out))
	require.Contains(t, string(out), "verdict environment\n")
	require.Contains(t, string(out), "reason_kind disk-full\n")
	require.Contains(t, strings.Join(strings.Fields(string(out)), " "),
		"inconclusive: the disk of the directory for temporary files is full: "+dir)
	require.NotContains(t, string(out), "at fault")
}

// Pulsar puts its directory's path into a URL, a list and a properties file, and Java cannot read a non-ASCII name in
// the C locale.
func TestBrokerRunsInADirectoryOfAnyName(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	dir := filepath.Join(t.TempDir(), `é日 a,"%c${x}[]*:;#'\`)
	require.NoError(t, os.Mkdir(dir, 0o700))
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run", "^TestScenarioInDirectory$", "-test.v")
	cmd.Env = append(os.Environ(), inDirectory+"=pulsar", "TMPDIR="+dir, "LC_ALL=C")
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, string(out))
	require.Contains(t, string(out), "verdict recovered\n")
}

package testenv

import (
	"context"
	"errors"
	"io"
	"maps"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/supervisor"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/settings"
)

// requireNoBareEnd wants no connection that is made while something happens to be ended
// without a byte: a broker that does not listen yet refuses, in every runtime, and a client
// may take such an end for a wrong configuration, as franz-go does.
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
				// Without it each address takes a processor from the brokers that start.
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

// firstByte waits for a moment for a byte that a server sends before it has received anything.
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

// addresses are those of the links, in a fixed order.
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

// requireLinesOnce wants the later log to go on where the earlier one ended,
// and no line of the earlier one, which its time makes unique, to come again.
func requireLinesOnce(t *testing.T, earlier, later map[string]string) {
	t.Helper()
	for node, before := range earlier {
		require.True(t, strings.HasPrefix(later[node], before), "the log of %s was written again", node)
		seen := map[string]bool{}
		for line := range strings.Lines(before) {
			// Continuation lines, such as a stack's, have no time.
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

// requireStarts wants that many starts of each node, beside those that it gave up.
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

// requireNothingLeft looks for what a clean-up has to have removed.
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

// places are the runtimes to test: the one that brokers run in here, by the setting or by
// what there is, and with BROKERFAULT_PROFILE=full both. CI names each in turn.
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

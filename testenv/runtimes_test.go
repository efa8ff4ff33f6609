package testenv

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/support/settings"
)

// runningBroker holds a broker and the details that the suite needs about its kind.
type runningBroker struct {
	broker *Broker
	// change is applied at the restart; zero means a plain restart.
	change Change
	// put stores something, and kept succeeds if it is still there.
	put, kept Probe
	// write writes more data to disk on each call.
	write Probe
	// started returns the text that a node logs exactly once per start.
	started func(node string) string
	// asClients means that the broker connects to itself at the address that clients use, so it cannot start while
	// clients are cut off.
	asClients bool
	// further lists the steps specific to this kind of broker.
	further []step
}

// step is a part of the suite.
type step struct {
	claim string
	run   func(t *testing.T)
}

// handshake performs a client's first round trip on every link.
func (s runningBroker) handshake(ctx context.Context) error {
	return errors.Join(s.broker.nodes.Handshakes(ctx)...)
}

// kinds maps each kind of broker to its start function.
var kinds = map[string]func(e *Env) runningBroker{
	"pulsar":               startPulsarSubject,
	"kafka":                startKafkaSubject,
	"kafka with zookeeper": startOldKafkaSubject,
	"rocketmq":             startRocketMQSubject,
}

// TestEveryRuntimeRunsEveryBrokerAlike checks that a verdict does not depend on where the broker ran.
func TestEveryRuntimeRunsEveryBrokerAlike(t *testing.T) {
	wanted := maps.Clone(kinds)
	if !isFull() {
		delete(wanted, "kafka with zookeeper")
	}
	aloneInEveryRuntime(t, wanted, conforms)
}

// inEveryRuntime tests each kind in parallel with other tests. In the full profile, it calls aloneInEveryRuntime.
func inEveryRuntime[K any](t *testing.T, kinds map[string]K, run func(t *testing.T, place string, kind K)) {
	t.Helper()
	if isFull() {
		aloneInEveryRuntime(t, kinds, run)
		return
	}
	tier.Harness(t)
	requireRuntime(t)
	t.Parallel()
	eachKind(t, places(t)[0], kinds, run)
}

func eachKind[K any](t *testing.T, place string, kinds map[string]K, run func(t *testing.T, place string, kind K)) {
	for name, kind := range kinds {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			run(t, place, kind)
		})
	}
}

// aloneInEveryRuntime runs a test of each kind in each runtime, and then checks that nothing is left.
func aloneInEveryRuntime[K any](t *testing.T, kinds map[string]K, run func(t *testing.T, place string, kind K)) {
	t.Helper()
	tier.Harness(t)
	stopIdleBrokers(t)
	for _, place := range places(t) {
		t.Run("in a "+place, func(t *testing.T) {
			t.Setenv("BROKERFAULT_BACKEND", place)
			requireRuntime(t)
			t.Run("runs", func(t *testing.T) { eachKind(t, place, kinds, run) })
			requireNothingLeft(t, place)
		})
	}
}

// requireRuntime skips the test if the runtime is unavailable, or fails it with BROKERFAULT_REQUIRE=1.
func requireRuntime(t *testing.T) {
	t.Helper()
	requirePlace(t, "")
}

// requirePlace is requireRuntime for a named runtime; empty is the configured one.
func requirePlace(t *testing.T, place string) {
	t.Helper()
	s, err := settings.FromEnvironment()
	require.NoError(t, err)
	s.Runtime = cmp.Or(place, s.Runtime)
	if _, err := lease.RuntimeOf(t.Context(), s); err != nil {
		if s.Require {
			t.Fatalf("BROKERFAULT_REQUIRE=1, but: %v", err)
		}
		t.Skip(err)
	}
}

// conforms runs the suite. The steps share one broker and run in order, so the first failure ends the suite.
func conforms(t *testing.T, place string, start func(*Env) runningBroker) {
	e := withoutClient(t, Case{Name: "testenv/conformance", Claim: "a runtime does what scenarios rely on"})
	s := start(e)
	b := s.broker
	steps := []step{
		{"answers at the address it advertises", func(*testing.T) {
			e.Within("a handshake succeeds", 5*time.Second, s.handshake)
			e.Within("something is stored", 30*time.Second, s.put)
			e.Within("it is there", 30*time.Second, s.kept)
		}},
		{"listens on loopback only", func(t *testing.T) { requireLoopbackOnly(t, place, s) }},
		{"keeps its files to itself", func(t *testing.T) { requireOwnFiles(t, place, b) }},
		{"keeps address and data over a kill", func(t *testing.T) {
			before := addresses(b)
			killed := e.Inject(b.Kill())
			require.Error(t, s.handshake(t.Context()))
			requireNoBareEnd(t, b, killed.Heal)
			e.Recovers("a handshake succeeds", 5*time.Second, s.handshake)
			e.Within("what was stored is there", 30*time.Second, s.kept)
			require.Equal(t, before, addresses(b))
			requireStarts(t, b, s.started, 2)
		}},
		{"keeps address, data and log over a restart as something else, while clients are cut off", func(t *testing.T) {
			before, log := addresses(b), readLogs(t, b)
			cut := e.Inject(b.Cut())
			if s.asClients {
				cut.Heal()
			}
			if len(s.change.Config) > 0 {
				e.Inject(b.RestartWith(s.change))
			} else {
				e.Inject(b.Restart())
			}
			if !s.asClients {
				require.ErrorContains(t, firstByte(t.Context(), addresses(b)[0]), "reset", "clients are still cut off")
			}
			cut.Heal()
			e.Recovers("a handshake succeeds", 5*time.Second, s.handshake)
			e.Within("what was stored is there", 30*time.Second, s.kept)
			require.Equal(t, before, addresses(b))
			requireLinesOnce(t, log, readLogs(t, b))
			requireStarts(t, b, s.started, 3)
		}},
		{"is deaf while paused, with the same process after", func(t *testing.T) {
			paused := e.Inject(b.Pause())
			ctx, cancel := context.WithTimeout(t.Context(), 500*time.Millisecond)
			defer cancel()
			require.ErrorIs(t, s.handshake(ctx), os.ErrDeadlineExceeded, "its port stays open, but nobody answers")
			paused.Heal()
			e.Recovers("a handshake succeeds", 10*time.Second, s.handshake)
			e.Within("what was stored is there", 30*time.Second, s.kept)
			requireStarts(t, b, s.started, 3)
		}},
		{"resets connections while cut", func(t *testing.T) {
			conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", addresses(b)[0])
			require.NoError(t, err)
			defer conn.Close()
			cut := e.Inject(b.Cut())
			require.NoError(t, conn.SetReadDeadline(time.Now().Add(time.Minute)))
			_, err = conn.Read(make([]byte, 1))
			require.ErrorContains(t, err, "reset")
			cut.Heal()
			e.Recovers("a handshake succeeds", 5*time.Second, s.handshake)
		}},
		{"is hurt and healed at its links", func(t *testing.T) {
			for _, name := range slices.Sorted(maps.Keys(linkFaults)) {
				e.Inject(linkFaults[name](b)).Heal()
				e.Recovers("a handshake succeeds", 5*time.Second, s.handshake)
			}
			at, err := b.nodes.LinkPorts()
			require.NoError(t, err)
			for _, tt := range []struct {
				fault func(*Broker) Fault
				seen  func(net.Conn) error
			}{
				{(*Broker).ResetConnections, lease.WasReset},
				{(*Broker).CloseConnections, lease.WasClosed},
				{(*Broker).SilenceConnections, func(conn net.Conn) error { return at[0].DropsAll(conn, 100*time.Millisecond) }},
			} {
				conn, err := at[0].Connect(t.Context())
				require.NoError(t, err)
				defer conn.Close()
				hit := e.Inject(tt.fault(b))
				require.NoError(t, tt.seen(conn))
				e.Recovers("a handshake succeeds", 5*time.Second, s.handshake)
				hit.Heal()
			}
		}},
		{"tells its threads", func(t *testing.T) {
			for _, n := range b.nodes.Processes() {
				text, err := lease.DumpThreads(t.Context(), n)
				require.NoError(t, err)
				require.True(t, strings.HasPrefix(text, "Full thread dump"), text)
			}
		}},
	}
	for _, step := range append(steps, s.further...) {
		ok := t.Run(step.claim, func(inner *testing.T) {
			// The Env must fail the subtest on whose goroutine it is called.
			e.t = inner
			defer func() { e.t = t }()
			step.run(inner)
		})
		if !ok {
			return
		}
	}
}

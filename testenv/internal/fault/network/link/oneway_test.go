package link

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/link/linktest"
)

// silence is how long a test waits to confirm that nothing arrives.
const silence = 100 * time.Millisecond

func requireSilence(t *testing.T, conn net.Conn) {
	t.Helper()
	require.NoError(t, conn.SetReadDeadline(time.Now().Add(silence)))
	_, err := conn.Read(make([]byte, 1))
	require.ErrorIs(t, err, os.ErrDeadlineExceeded)
}

func TestSwallowTakesOneDirectionOfOpenAndNewConnectionsAndLeavesTheOther(t *testing.T) {
	// wait is how long to wait for something that must come, or must not.
	wait := map[bool]time.Duration{true: patience, false: silence}
	hears := func(conn net.Conn, word string, expected bool) bool {
		require.NoError(t, conn.SetReadDeadline(time.Now().Add(wait[expected])))
		got := make([]byte, len(word))
		_, err := io.ReadFull(conn, got)
		return err == nil && string(got) == word
	}
	for name, test := range map[string]struct {
		direction Direction
		up, down  bool // what passes
	}{"up": {Up, false, true}, "down": {Down, true, false}} {
		t.Run(name, func(t *testing.T) {
			heard, speak := make(chan string, 10), make(chan string)
			l := open(t, linktest.Serve(t, func(conn *net.TCPConn) {
				go func() {
					for word := range speak {
						_, _ = conn.Write([]byte(word))
					}
				}()
				for b := make([]byte, 4); ; {
					if _, err := io.ReadFull(conn, b); err != nil {
						return
					}
					heard <- string(b)
				}
			}))
			defer close(speak)
			conn := dial(t, l.Address())
			_, err := conn.Write([]byte("open"))
			require.NoError(t, err)
			require.Equal(t, "open", <-heard)

			l.Drop(test.direction)
			l.Drop(test.direction)
			_, err = conn.Write([]byte("ping"))
			require.NoError(t, err)
			select {
			case <-heard:
				require.True(t, test.up)
			case <-time.After(wait[test.up]):
				require.False(t, test.up)
			}
			speak <- "pong"
			require.Equal(t, test.down, hears(conn, "pong", test.down))
			require.Eventually(t, func() bool { return l.Clients().Withheld > 0 }, patience, time.Millisecond)
			counts := l.Counts()
			require.Equal(t, map[bool]int64{true: 0, false: 4}[test.up], counts.DroppedUp)
			require.Equal(t, map[bool]int64{true: 0, false: 4}[test.down], counts.DroppedDown)
			require.EqualValues(t, 4, l.Clients().Withheld)

			l.Deliver(test.direction)
			l.Deliver(test.direction)
			requireReset(t, conn)
			_, err = dial(t, l.Address()).Write([]byte("next"))
			require.NoError(t, err)
			require.Equal(t, "next", <-heard)
		})
	}
}

func TestDeliverLeavesConnectionsAloneThatLostNothing(t *testing.T) {
	l := open(t, linktest.Serve(t, linktest.Echo))
	quiet := dial(t, l.Address())
	roundTrip(t, quiet)
	l.Drop(Up)
	l.Deliver(Up)
	roundTrip(t, quiet)
	require.Zero(t, l.Traffic().Harmed)
}

func TestEndIsSwallowedToo(t *testing.T) {
	for name, end := range map[string]func(*net.TCPConn){
		"close": func(conn *net.TCPConn) { _ = conn.Close() },
		"reset": func(conn *net.TCPConn) { reset(conn) },
	} {
		t.Run(name, func(t *testing.T) {
			ended := make(chan error, 1)
			l := open(t, linktest.Serve(t, func(conn *net.TCPConn) {
				_, _ = conn.Write([]byte("hello"))
				_, err := conn.Read(make([]byte, 1))
				ended <- err
			}))
			conn := dial(t, l.Address())
			_, err := io.ReadFull(conn, make([]byte, 5))
			require.NoError(t, err)
			l.Drop(Up)
			end(conn)
			select {
			case err := <-ended:
				require.Fail(t, "the server heard of it", err)
			case <-time.After(silence):
			}
			l.Deliver(Up)
			require.Error(t, <-ended)
		})
	}
}

// A connection whose bytes are delayed must not hang after a drop.
func TestSwallowGoesWithADelay(t *testing.T) {
	l := open(t, linktest.Serve(t, linktest.Echo))
	conn := dial(t, l.Address())
	l.Delay(time.Millisecond)
	roundTrip(t, conn)
	l.Drop(Down)
	_, err := conn.Write([]byte("ping"))
	require.NoError(t, err)
	requireSwallowed(t, l, 4)
	requireSilence(t, conn)
	require.NoError(t, conn.CloseWrite())
	l.Deliver(Down)
	requireReset(t, conn)
}

// Deliver resets connections one at a time, and their servers keep running meanwhile.
func TestNothingPassesAfterAGap(t *testing.T) {
	for name, next := range map[string]func(*net.TCPConn) error{
		"bytes": func(conn *net.TCPConn) error { _, err := conn.Write([]byte("more")); return err },
		"end":   (*net.TCPConn).CloseWrite,
	} {
		t.Run(name, func(t *testing.T) {
			l := open(t, linktest.Serve(t, linktest.Echo))
			conn := dial(t, l.Address())
			roundTrip(t, conn)
			l.Drop(Down)
			_, err := conn.Write([]byte("ping"))
			require.NoError(t, err)
			requireSwallowed(t, l, 4)
			l.dropping[Down].Store(false) // the first step of Deliver
			require.NoError(t, next(conn))
			requireReset(t, conn)
			require.False(t, l.Carries(conn.LocalAddr().String()))
		})
	}
}

// requireSwallowed waits until n downstream bytes have been dropped.
func requireSwallowed(t *testing.T, l *Link, n int64) {
	t.Helper()
	require.Eventually(t, func() bool { return l.Counts().DroppedDown == n }, patience, time.Millisecond)
}

func TestRefuseResetsNewConnectionsOnly(t *testing.T) {
	l := open(t, linktest.Serve(t, linktest.Echo))
	before := dial(t, l.Address())
	roundTrip(t, before)
	l.Refuse()
	l.Refuse()
	requireRefused(t, l.Address())
	roundTrip(t, before)
	require.EqualValues(t, 1, l.Clients().Lost)
	l.Admit()
	l.Admit()
	roundTrip(t, dial(t, l.Address()))
	roundTrip(t, before)
}

func TestRefusalAndCutEndApart(t *testing.T) {
	l := open(t, linktest.Serve(t, linktest.Echo))
	l.Refuse()
	l.Cut()
	l.Restore()
	requireRefused(t, l.Address())
	l.Admit()
	roundTrip(t, dial(t, l.Address()))
}

func TestResetIsOnceAndCountsWhatWasOpen(t *testing.T) {
	l := open(t, linktest.Serve(t, linktest.Echo))
	require.Zero(t, l.Reset())
	first, second := dial(t, l.Address()), dial(t, l.Address())
	roundTrip(t, first)
	roundTrip(t, second)
	require.True(t, l.Carries(first.LocalAddr().String()))
	require.Equal(t, 2, l.Reset())
	require.False(t, l.Carries(first.LocalAddr().String()))
	requireReset(t, first)
	requireReset(t, second)
	require.Zero(t, l.Reset())
	roundTrip(t, dial(t, l.Address()))
	require.Equal(t, Counts{Accepted: 3, BytesUp: 12, BytesDown: 12}, l.Counts())
	require.EqualValues(t, 2, l.Clients().Lost)
}

func TestEchoMeasuresTheShape(t *testing.T) {
	t.Parallel()
	l := open(t, "") // it needs no target
	const n = 100_000
	require.Eventually(t, func() bool { // a busy machine can make one echo slow
		took, err := l.Echo(t.Context(), n)
		return err == nil && took < 200*time.Millisecond
	}, patience, time.Millisecond)

	l.Throttle(4 * n)
	took, err := l.Echo(t.Context(), n)
	require.NoError(t, err)
	require.GreaterOrEqual(t, took, 240*time.Millisecond)

	l.Delay(0)
	l.Delay(50 * time.Millisecond)
	took, err = l.Echo(t.Context(), 1)
	require.NoError(t, err)
	require.GreaterOrEqual(t, took, 100*time.Millisecond)
}

func TestEchoEndsWhateverTheLinkDoes(t *testing.T) {
	t.Parallel()
	for name, fault := range map[string]func(*Link){
		"throttle": func(l *Link) { l.Throttle(1) },
		"delay":    func(l *Link) { l.Delay(time.Hour) },
		"up":       func(l *Link) { l.Drop(Up) },
		"down":     func(l *Link) { l.Drop(Down) },
		"cut":      func(l *Link) { l.Cut() },
		"refuse":   func(l *Link) { l.Refuse() },
		"ending":   func(l *Link) { l.SetEnding(true) },
		"closed":   func(l *Link) { _ = l.Close() },
	} {
		t.Run(name, func(t *testing.T) {
			l := open(t, "")
			fault(l)
			ctx, cancel := context.WithTimeoutCause(t.Context(), silence, errors.New("long enough"))
			defer cancel()
			_, err := l.Echo(ctx, 1<<20)
			require.Error(t, err)
		})
	}
}

package link

import (
	"io"
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/link/linktest"
)

func TestCutResetsOpenAndNewConnectionsUntilRestore(t *testing.T) {
	l := open(t, linktest.Serve(t, linktest.Echo))
	address := l.Address()
	before := dial(t, address)
	roundTrip(t, before)

	l.Cut()
	l.Cut()
	requireReset(t, before)
	requireRefused(t, address)
	require.Equal(t, Counts{Accepted: 2, Refused: 1, BytesUp: 4, BytesDown: 4}, l.Counts())
	require.EqualValues(t, 2, l.Clients().Lost)

	l.Restore()
	l.Restore()
	roundTrip(t, dial(t, address))
	require.EqualValues(t, 2, l.Clients().Lost)
}

func TestCutDoesNotCountAConnectionThatItsClientHasJustClosed(t *testing.T) {
	l := open(t, linktest.Serve(t, linktest.Echo))
	for range 100 {
		conn := dial(t, l.Address())
		roundTrip(t, conn)
		require.NoError(t, conn.Close())
		l.Cut()
		l.Restore()
	}
	require.Zero(t, l.Clients().Lost)
}

func TestCutReachesTheServerSide(t *testing.T) {
	ended := make(chan error, 1)
	l := open(t, linktest.Serve(t, func(conn *net.TCPConn) {
		_, _ = conn.Write([]byte("hello"))
		_, err := conn.Read(make([]byte, 1))
		ended <- err
	}))
	conn := dial(t, l.Address())
	_, err := io.ReadFull(conn, make([]byte, 5))
	require.NoError(t, err)
	l.Cut()
	select {
	case err := <-ended:
		require.Error(t, err)
		require.NotErrorIs(t, err, io.EOF)
	case <-time.After(patience):
		require.Fail(t, "server side stays open")
	}
}

func TestFirstChunkAfterAChangeIsDelayed(t *testing.T) {
	t.Parallel()
	const delay = 5 * time.Millisecond
	l := open(t, linktest.Serve(t, linktest.Echo))
	conn := dial(t, l.Address())
	for range 100 {
		l.Delay(delay)
		require.GreaterOrEqual(t, roundTrip(t, conn), 2*delay)
		l.Delay(0)
		roundTrip(t, conn)
	}
}

func TestLiftingReleasesWhatIsHeldBack(t *testing.T) {
	for name, fault := range map[string]func(*Link){
		"delay":    func(l *Link) { l.Delay(time.Hour) },
		"throttle": func(l *Link) { l.Throttle(1) },
	} {
		t.Run(name, func(t *testing.T) {
			const size = 1 << 20
			l := open(t, linktest.Serve(t, func(conn *net.TCPConn) { _, _ = conn.Write(make([]byte, size)) }))
			fault(l)
			conn := dial(t, l.Address())
			require.Eventually(t, func() bool { return l.Clients().Withheld == size }, patience, time.Millisecond)
			l.Delay(0)
			l.Throttle(0)
			require.NoError(t, conn.SetDeadline(time.Now().Add(patience)))
			got, err := io.ReadAll(conn)
			require.NoError(t, err)
			require.Len(t, got, size)
		})
	}
}

func TestCutAndCloseDoNotWaitForWhatIsHeldBack(t *testing.T) {
	for name, fault := range map[string]func(*Link){
		"delay":    func(l *Link) { l.Delay(time.Hour) },
		"throttle": func(l *Link) { l.Throttle(1) },
	} {
		t.Run(name, func(t *testing.T) {
			l := open(t, linktest.Serve(t, func(conn *net.TCPConn) { _, _ = conn.Write(make([]byte, 1<<20)) }))
			fault(l)
			cut := dial(t, l.Address())
			require.Eventually(t, func() bool { return l.Clients().Withheld == 1<<20 }, patience, time.Millisecond)
			l.Cut()
			requireResetAfterBytes(t, cut)
			l.Restore()
			dial(t, l.Address())
			require.Eventually(t, func() bool { return l.Clients().Withheld == 2<<20 }, patience, time.Millisecond)
			require.NoError(t, l.Close())
		})
	}
}

// A throttled piece may have arrived before the cut.
func requireResetAfterBytes(t *testing.T, conn net.Conn) {
	t.Helper()
	require.NoError(t, conn.SetDeadline(time.Now().Add(patience)))
	_, err := io.Copy(io.Discard, conn)
	require.ErrorContains(t, err, "reset")
}

// A stopped broker does not read, but setting and removing faults on its link must not block.
func TestFaultsDoNotWaitForAPeerThatDoesNotRead(t *testing.T) {
	for name, first := range map[string]func(*Link){
		"straight": func(*Link) {},
		"shaped":   func(l *Link) { l.Delay(time.Millisecond) },
	} {
		t.Run(name, func(t *testing.T) {
			release := make(chan struct{})
			l := open(t, linktest.Serve(t, func(*net.TCPConn) { <-release }))
			defer close(release)
			first(l)
			conn := dial(t, l.Address())
			flood := make(chan struct{})
			go func() {
				defer close(flood)
				_, _ = io.Copy(conn, zeros{})
			}()
			last := int64(-1)
			require.Eventually(t, func() bool {
				stalled := last == l.Counts().BytesUp && last > 0
				last = l.Counts().BytesUp
				return stalled
			}, patience, 50*time.Millisecond)

			l.Delay(time.Second)
			l.Throttle(1000)
			l.Delay(0)
			l.Throttle(0)
			l.Cut()
			l.Restore()
			require.NoError(t, l.Close())
			<-flood
		})
	}
}

type zeros struct{}

func (zeros) Read(b []byte) (int, error) { return len(b), nil }

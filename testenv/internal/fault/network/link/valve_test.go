package link

import (
	"io"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/support/valve"
)

// heldRequest is a link whose valve holds the request of one connection.
type heldRequest struct {
	link  *Link
	valve valve.Valve
	conn  net.Conn
	// received counts the bytes that have reached the server, and ended its connections that have ended.
	received, ended atomic.Int64
}

func holdRequest(t *testing.T) *heldRequest {
	h := new(heldRequest)
	h.link, _ = openInMemory(t, func(conn net.Conn) {
		n, _ := io.Copy(conn, conn)
		h.received.Add(n)
		h.ended.Add(1)
	})
	h.link.SetValve(&h.valve)
	h.valve.Close()
	h.conn = dialInMemory(t, h.link)
	_, err := h.conn.Write([]byte("COMMIT"))
	require.NoError(t, err)
	time.Sleep(time.Minute)
	require.Equal(t, 1, h.valve.Held())
	require.Zero(t, h.link.Counts().BytesUp)
	return h
}

func TestHeldRequestBlocksOnlyItsOwnConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := holdRequest(t)
		h.valve.KeepOne()
		roundTrip(t, dialInMemory(t, h.link))
		require.Equal(t, 1, h.valve.Held())
		h.valve.Open()
		response := make([]byte, len("COMMIT"))
		_, err := io.ReadFull(h.conn, response)
		require.NoError(t, err)
		require.Equal(t, "COMMIT", string(response))
		require.Zero(t, h.link.Traffic().Harmed)
	})
}

func TestHeldRequestNeverArrivesAfterItsConnectionIsReset(t *testing.T) {
	for name, c := range map[string]struct {
		end    func(*heldRequest)
		isHarm bool
	}{
		"drop":  {end: func(h *heldRequest) { h.valve.Drop() }},
		"cut":   {end: func(h *heldRequest) { h.link.Cut() }, isHarm: true},
		"close": {end: func(h *heldRequest) { _ = h.link.Close() }, isHarm: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				h := holdRequest(t)
				c.end(h)
				requireReset(t, h.conn)
				time.Sleep(time.Second)
				require.Zero(t, h.valve.Held())
				require.EqualValues(t, 1, h.ended.Load(), "the server sees the end of the connection")
				require.Zero(t, h.received.Load())
				require.Equal(t, c.isHarm, h.link.Clients().Lost > 0)
				require.Equal(t, c.isHarm, h.link.Traffic().Harmed > 0)
			})
		})
	}
}

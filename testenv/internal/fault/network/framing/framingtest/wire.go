// Package framingtest provides an in-memory connection for testing a protocol's frames.
package framingtest

import (
	"bytes"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/link"
)

// Patience bounds waits for something that should happen immediately.
const Patience = 10 * time.Second

// Wire is an in-memory connection. Bytes passed to Up or Down arrive at the other end unless a rule stops them.
type Wire struct {
	Up, Down link.Filter

	over    chan struct{}
	once    sync.Once
	touched atomic.Int64

	lock     sync.Mutex
	toServer bytes.Buffer
	toClient bytes.Buffer
}

// NewWire returns a connection with these rules, which ends with the test.
func NewWire(t *testing.T, r *framing.Rules) *Wire {
	t.Helper()
	return Through(t, r.Inspect)
}

// Through is like [NewWire], but for any inspector.
func Through(t *testing.T, inspect link.Inspector) *Wire {
	t.Helper()
	w := newWire(inspect)
	t.Cleanup(func() {
		w.Reset()
		w.Up.End()
		w.Down.End()
	})
	return w
}

func newWire(inspect link.Inspector) *Wire {
	w := &Wire{over: make(chan struct{})}
	into := func(b *bytes.Buffer) func([]byte) {
		return func(data []byte) {
			w.lock.Lock()
			defer w.lock.Unlock()
			b.Write(data)
		}
	}
	w.Up, w.Down = inspect(w, into(&w.toServer), into(&w.toClient))
	return w
}

// Done implements link.Conn.
func (w *Wire) Done() <-chan struct{} { return w.over }

// Reset implements link.Conn.
func (w *Wire) Reset() { w.once.Do(func() { close(w.over) }) }

// HangUp implements link.Conn. It is the same as Reset.
func (w *Wire) HangUp() { w.Reset() }

// Touched implements link.Conn.
func (w *Wire) Touched() { w.touched.Add(1) }

// IsOfClient implements link.Conn.
func (*Wire) IsOfClient() bool { return true }

// CountError implements link.Conn.
func (*Wire) CountError(bool) {}

// CountLoss implements link.Conn.
func (*Wire) CountLoss() {}

// CountTransfer implements link.Conn.
func (*Wire) CountTransfer() {}

// ExpectNoResponse implements link.Conn.
func (*Wire) ExpectNoResponse() {}

// Condition implements link.Conn.
func (w *Wire) Condition() link.Condition { return link.Condition{Hits: w.touched.Load()} }

// Touches returns how often a rule has acted on the connection.
func (w *Wire) Touches() int { return int(w.touched.Load()) }

// IsReset reports whether a rule has reset the connection.
func (w *Wire) IsReset() bool {
	select {
	case <-w.over:
		return true
	default:
		return false
	}
}

// Server returns what has arrived at the server.
func (w *Wire) Server() []byte { return w.received(&w.toServer) }

// Client returns what has arrived at the client.
func (w *Wire) Client() []byte { return w.received(&w.toClient) }

func (w *Wire) received(b *bytes.Buffer) []byte {
	w.lock.Lock()
	defer w.lock.Unlock()
	return bytes.Clone(b.Bytes())
}

// Becomes waits until got returns want, because queued bytes arrive asynchronously.
func Becomes(t *testing.T, want []byte, got func() []byte) {
	t.Helper()
	require.Eventually(t, func() bool { return bytes.Equal(want, got()) }, Patience, time.Millisecond)
}

// InPieces splits data into chunks of random size, up to most bytes.
func InPieces(data []byte, most int, pass func([]byte)) {
	for len(data) > 0 {
		n := min(1+rand.IntN(most), len(data))
		piece := bytes.Clone(data[:n])
		pass(piece)
		clear(piece) // callers may reuse the buffer
		data = data[n:]
	}
}

package pulsar

import (
	"context"
	"io"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/network/dial"
	"github.com/brokerfault/brokerfault/testenv/internal/pulsar/wire"
)

// settleLimit is how long a broker that does not answer is waited for.
const settleLimit = time.Second

// Settled returns once the broker has dealt with the connections that were reset before.
//
// Each I/O thread of the broker handles its own connections. If a consumer subscribes again at one while
// the other has not yet closed its old connection, releases before 3.0.7 never respond, and refuse all
// further attempts on the new connection (apache/pulsar#23123): whatever a client does, it stands still.
// A thread responds to a connection's second command only after it has closed those that ended before
// the first. Connections go to the threads by turns, so a few of them reach all.
func (s *Security) Settled(ctx context.Context, address string) {
	var all sync.WaitGroup
	for range 2 * ioThreads {
		all.Go(func() {
			conn, err := dial.Within(ctx, address, settleLimit)
			if err != nil {
				return
			}
			defer conn.Close()
			defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
			if s.Handshake(conn) != nil || s.TLS { // which begins with a round trip of its own
				return
			}
			if _, err := conn.Write(wire.Command{Type: wire.Ping}.Frame()); err == nil {
				_, _ = io.ReadFull(conn, make([]byte, 4))
			}
		})
	}
	all.Wait()
}

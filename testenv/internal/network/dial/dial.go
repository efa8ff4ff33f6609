// Package dial opens the connections of the harness itself, each with a deadline.
package dial

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"
)

// Limit bounds a handshake or a round trip.
const Limit = 5 * time.Second

// Within connects. The deadline of the connection is that of the context, but no later than the
// limit.
func Within(ctx context.Context, address string, limit time.Duration) (net.Conn, error) {
	conn, err := TCP(ctx, address)
	if err != nil {
		return nil, fmt.Errorf("connect to %s: %w", address, err)
	}
	deadline := time.Now().Add(limit)
	if end, bounded := ctx.Deadline(); bounded && end.Before(deadline) {
		deadline = end
	}
	if err := conn.SetDeadline(deadline); err != nil {
		return nil, errors.Join(fmt.Errorf("bound the connection to %s: %w", address, err), conn.Close())
	}
	return conn, nil
}

// Package dial opens the connections of the harness itself, each with a deadline.
package dial

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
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

// Authenticator makes the handshakes of TLS and SASL on a new connection, and returns the connection to use from then on.
type Authenticator func(ctx context.Context, conn net.Conn) (net.Conn, error)

// authenticators has the Authenticator of each link that needs one, by its address.
var authenticators sync.Map

// RequireAuthentication registers how the harness authenticates at the address of a link, until forget is called.
// The link does not authenticate by itself, because it would lend the credentials to every process of this machine.
func RequireAuthentication(address string, a Authenticator) (forget func()) {
	authenticators.Store(address, a)
	return func() { authenticators.Delete(address) }
}

// Authenticate prepares a new connection for requests, if its address requires that. After an error, the connection is closed.
func Authenticate(ctx context.Context, conn net.Conn) (net.Conn, error) {
	a, isRequired := authenticators.Load(conn.RemoteAddr().String())
	if !isRequired {
		return conn, nil
	}
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	ready, err := a.(Authenticator)(ctx, conn)
	if err != nil {
		conn.Close()
	}
	return ready, err
}

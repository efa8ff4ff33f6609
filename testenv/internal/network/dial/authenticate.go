package dial

import (
	"context"
	"net"
	"sync"
)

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

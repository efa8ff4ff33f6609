package rawgrpc

import (
	"bytes"
	"crypto/tls"
	"io"
	"net"
	"sync"

	"github.com/brokerfault/brokerfault/testenv/internal/network/link"
)

// tlsOrPlain accepts connections with and without TLS at one port. The first byte that a client
// sends says which: both protocols have the client begin.
type tlsOrPlain struct {
	net.Listener
	config *tls.Config
}

func (l tlsOrPlain) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &undecided{conn, sync.OnceValues(func() (net.Conn, error) {
		first := make([]byte, 1)
		if _, err := conn.Read(first); err != nil {
			return nil, err
		}
		whole := rereading{conn, io.MultiReader(bytes.NewReader(first), conn)}
		if first[0] == link.TLSHandshake {
			return tls.Server(whole, l.config), nil
		}
		return whole, nil
	})}, nil
}

// undecided is a connection that decides with its first Read or Write, so that accepting others
// waits for no client.
type undecided struct {
	net.Conn
	decide func() (net.Conn, error)
}

func (c *undecided) RemoteAddr() net.Addr {
	return peerAddress{c.Conn.RemoteAddr(), c.Conn.(*net.TCPConn)}
}

func (c *undecided) Read(b []byte) (int, error) {
	conn, err := c.decide()
	if err != nil {
		return 0, err
	}
	return conn.Read(b)
}

func (c *undecided) Write(b []byte) (int, error) {
	conn, err := c.decide()
	if err != nil {
		return 0, err
	}
	return conn.Write(b)
}

// rereading returns a byte that was already read before those that follow.
type rereading struct {
	net.Conn
	stream io.Reader
}

func (c rereading) Read(b []byte) (int, error) { return c.stream.Read(b) }

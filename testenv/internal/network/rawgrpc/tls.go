package rawgrpc

import (
	"crypto/tls"
	"net"
	"sync"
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
	return &undecided{Conn: conn, config: l.config}, nil
}

// undecided is a connection that decides with its first Read or Write, so that accepting others
// waits for no client.
type undecided struct {
	net.Conn
	config *tls.Config

	once    sync.Once
	decided net.Conn
	err     error
}

// handshakeRecord is the first byte of a client that speaks TLS.
const handshakeRecord = 22

func (c *undecided) decide() (net.Conn, error) {
	c.once.Do(func() {
		first := make([]byte, 1)
		if _, c.err = c.Conn.Read(first); c.err != nil {
			return
		}
		c.decided = &withFirst{Conn: c.Conn, first: first}
		if first[0] == handshakeRecord {
			c.decided = tls.Server(c.decided, c.config)
		}
	})
	return c.decided, c.err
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

// withFirst returns a byte that was already read before those that follow.
type withFirst struct {
	net.Conn
	first []byte
}

func (c *withFirst) Read(b []byte) (int, error) {
	if len(c.first) == 0 || len(b) == 0 {
		return c.Conn.Read(b)
	}
	n := copy(b, c.first)
	c.first = c.first[n:]
	return n, nil
}

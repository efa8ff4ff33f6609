package rewrite

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/link"
)

// TLS returns an inspector that lets inner see the plaintext of TLS connections. It accepts the client with
// asBroker and connects to the broker with asClient. The client's handshake proceeds only after the broker's
// has succeeded, so network faults affect it as they would without the inspector.
func TLS(inner link.Inspector, asBroker, asClient *tls.Config) link.Inspector {
	return func(c link.Conn, nextUp, nextDown func([]byte)) (link.Filter, link.Filter) {
		clientSide := newStream(nextDown)
		brokerSide := newStream(nextUp)
		clientSide.peer = brokerSide
		brokerSide.peer = clientSide
		broker := tls.Client(brokerSide, asClient)
		client := tls.Server(clientSide, &tls.Config{GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
			return asBroker, broker.HandshakeContext(hello.Context())
		}})
		// A write fails only when the connection is ending, which the link detects by itself.
		up, down := inner(c, func(data []byte) { _, _ = broker.Write(data) }, func(data []byte) { _, _ = client.Write(data) })
		go func() {
			// Both streams end with the connection, which bounds the handshakes.
			if err := client.HandshakeContext(context.Background()); err != nil {
				if isAlert(err) { // A client that rejects the certificate closes its connection at the same moment.
					c.CountLoss()
				}
				c.Reset()
				clientSide.finish(up)
				brokerSide.finish(down)
				return
			}
			go brokerSide.decrypt(broker, down, client)
			clientSide.decrypt(client, up, broker)
		}()
		return clientSide, brokerSide
	}
}

// isAlert reports whether either side has ended a handshake with an alert. Package tls shows that only in the error's operation.
func isAlert(err error) bool {
	op, is := errors.AsType[*net.OpError](err)
	return is && (op.Op == "remote error" || op.Op == "local error")
}

// TLSOfClients applies [TLS] to clients that begin with a TLS handshake. Other connections are not decrypted, and none
// are if configure returns nil. configure is called for each connection, because a fault may change the certificates.
func TLSOfClients(inner link.Inspector, configure func() (asBroker, asClient *tls.Config)) link.Inspector {
	return func(c link.Conn, nextUp, nextDown func([]byte)) (link.Filter, link.Filter) {
		var once sync.Once
		var filters [2]link.Filter
		choose := func(d link.Direction, first []byte) link.Filter {
			once.Do(func() {
				layers := inner
				if d == link.Up && len(first) > 0 && first[0] == link.TLSHandshake && c.IsOfClient() {
					if asBroker, asClient := configure(); asBroker != nil {
						layers = TLS(inner, asBroker, asClient)
					}
				}
				filters[link.Up], filters[link.Down] = layers(c, nextUp, nextDown)
			})
			return filters[d]
		}
		return undecided{link.Up, choose}, undecided{link.Down, choose}
	}
}

// undecided is one direction of a connection whose first bytes choose its filters.
type undecided struct {
	direction link.Direction
	choose    func(d link.Direction, first []byte) link.Filter
}

func (u undecided) Pass(data []byte) { u.choose(u.direction, data).Pass(data) }
func (u undecided) End()             { u.choose(u.direction, nil).End() }

// stream is one side of a connection: a link.Filter for the bytes that the side sends, and a net.Conn for crypto/tls.
type stream struct {
	*io.PipeReader

	received *io.PipeWriter
	peer     *stream
	// drained is closed once everything that the side sent has been forwarded.
	drained chan struct{}
	started bool

	mu   sync.Mutex
	send func([]byte) // nil once the direction towards this side has ended
}

func newStream(send func([]byte)) *stream {
	r, w := io.Pipe()
	return &stream{PipeReader: r, received: w, drained: make(chan struct{}), send: send}
}

// decrypt passes the plaintext of the stream to a filter, and then its EOF to the other side.
func (s *stream) decrypt(from *tls.Conn, through link.Filter, to *tls.Conn) {
	buffer := make([]byte, 16<<10)
	for err := error(nil); err == nil; {
		var n int
		n, err = from.Read(buffer)
		if n > 0 {
			through.Pass(buffer[:n])
		}
	}
	_ = s.Close()
	through.End()
	_ = to.CloseWrite()
	close(s.drained)
}

// finish ends a stream whose handshake has failed.
func (s *stream) finish(through link.Filter) {
	_ = s.Close()
	through.End()
	close(s.drained)
}

func (s *stream) Pass(data []byte) {
	s.started = true
	_, _ = s.received.Write(data)
}

func (s *stream) End() {
	_ = s.received.Close()
	if s.started { // otherwise the handshake may still be waiting for the other side
		<-s.drained
	}
	s.peer.mu.Lock()
	defer s.peer.mu.Unlock()
	s.peer.send = nil
}

func (s *stream) Write(data []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.send == nil {
		return 0, net.ErrClosed
	}
	s.send(data)
	return len(data), nil
}

func (*stream) LocalAddr() net.Addr              { return &net.TCPAddr{} }
func (*stream) RemoteAddr() net.Addr             { return &net.TCPAddr{} }
func (*stream) SetDeadline(time.Time) error      { return nil }
func (*stream) SetReadDeadline(time.Time) error  { return nil }
func (*stream) SetWriteDeadline(time.Time) error { return nil }

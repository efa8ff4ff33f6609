package rewrite

import (
	"bytes"
	"context"
	"crypto/tls"
	"io"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/certificates"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/link/linktest"
)

type forward func([]byte)

func (f forward) Pass(data []byte) { f(data) }
func (forward) End()               {}

// tlsEcho returns a rewriting link to an echo server with TLS, and a dialer for it.
func tlsEcho(t *testing.T) (*link.Link, *tls.Dialer) {
	ca := certificates.NewAuthority()
	server, client := &tls.Config{Certificates: []tls.Certificate{ca.Server().TLS()}}, ca.ClientConfig()
	client.ServerName = "localhost"
	address := linktest.Serve(t, func(conn *net.TCPConn) {
		secure := tls.Server(conn, server)
		_, _ = io.Copy(secure, secure)
		_ = secure.Close()
	})
	l, err := link.Listen("echo")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, l.Close()) })
	l.Forward(func() (string, error) { return address, nil })
	plain := func(_ link.Conn, up, down func([]byte)) (link.Filter, link.Filter) { return forward(up), forward(down) }
	l.Inspect(TLS(Responses(plain, Kafka(routes)), server, client))
	return l, &tls.Dialer{Config: client}
}

func TestAddressesAreRewrittenInsideTLS(t *testing.T) {
	l, dialer := tlsEcho(t)
	l.Delay(time.Millisecond)
	conn, err := dialer.DialContext(t.Context(), "tcp", l.Address())
	require.NoError(t, err)
	defer conn.Close()
	go func() {
		_, _ = conn.Write(bytes.Repeat(slices.Concat(kafkaFrames(9092)...), 100))
		_ = conn.(*tls.Conn).CloseWrite()
	}()
	got, err := io.ReadAll(conn)
	require.NoError(t, err)
	require.True(t, bytes.Equal(bytes.Repeat(slices.Concat(kafkaFrames(40001)...), 100), got))
}

func TestTLSHandshakeNeedsTheBroker(t *testing.T) {
	l, dialer := tlsEcho(t)
	l.Drop(link.Up)
	ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()
	_, err := dialer.DialContext(ctx, "tcp", l.Address())
	require.ErrorIs(t, err, context.DeadlineExceeded)
}

func TestRejectedCertificateCostsAConnectionWhoeverClosesItFirst(t *testing.T) {
	const dials = 200
	l, _ := tlsEcho(t)
	distrusting := &tls.Dialer{Config: certificates.NewAuthority().ClientConfig()}
	for range dials {
		_, err := distrusting.DialContext(t.Context(), "tcp", l.Address())
		require.ErrorAs(t, err, new(*tls.CertificateVerificationError))
	}
	require.Eventually(t, func() bool { return l.Clients().Lost == dials }, 10*time.Second, 10*time.Millisecond)
}

func TestClientThatLeavesAHandshakeHasLostNoConnection(t *testing.T) {
	l, _ := tlsEcho(t)
	conn, err := net.Dial("tcp", l.Address())
	require.NoError(t, err)
	defer conn.Close()
	require.NoError(t, conn.(*net.TCPConn).CloseWrite())
	_, _ = io.ReadAll(conn) // The link may end the connection with a reset.
	require.Zero(t, l.Clients().Lost)
}

func TestPlaintextClientOfATLSLinkIsReset(t *testing.T) {
	l, _ := tlsEcho(t)
	conn, err := net.Dial("tcp", l.Address())
	require.NoError(t, err)
	defer conn.Close()
	_, err = conn.Write(kafkaFrames(9092)[0])
	require.NoError(t, err)
	_, err = io.ReadAll(conn)
	require.ErrorContains(t, err, "reset")
}

package kafka

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Protocol is the security protocol of a listener, as Kafka names it.
type Protocol string

// Plaintext is the protocol of a listener without any security.
const Plaintext Protocol = "PLAINTEXT"

// TLS reports whether the protocol is encrypted.
func (p Protocol) TLS() bool { return strings.HasSuffix(string(p), "SSL") }

// HandshakeOver returns a client's first round trip over a protocol, for which nobody has to log
// in.
func HandshakeOver(p Protocol) func(conn net.Conn) error {
	if p.TLS() {
		return handshakeTLS
	}
	key := kmsg.Metadata // Every version of every broker responds to it.
	if strings.HasPrefix(string(p), "SASL_") {
		key = kmsg.ApiVersions
	}
	return func(conn net.Conn) error {
		_, err := Exchange(conn, kmsg.RequestForKey(key.Int16()))
		return err
	}
}

// handshakeTLS succeeds once the broker has sent a certificate.
func handshakeTLS(conn net.Conn) error {
	_, err := certificateOf(conn)
	return err
}

// ShowsCertificate returns an error unless a broker shows its present certificate.
func (s *Security) ShowsCertificate(conn net.Conn) error {
	shown, err := certificateOf(conn)
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if !bytes.Equal(shown, s.server.TLS().Certificate[0]) {
		return errors.New("the broker presents another certificate")
	}
	return nil
}

// certificateOf returns the certificate that a broker sends, whoever signed it, and whether or not
// the broker wants one of the client as well.
func certificateOf(conn net.Conn) ([]byte, error) {
	var shown []byte
	err := tls.Client(conn, &tls.Config{
		InsecureSkipVerify: true,
		VerifyPeerCertificate: func(sent [][]byte, _ [][]*x509.Certificate) error {
			shown = sent[0]
			return nil
		},
	}).HandshakeContext(context.Background()) // the connection has a deadline
	if shown != nil {
		return shown, nil
	}
	return nil, err
}

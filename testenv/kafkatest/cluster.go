package kafkatest

import (
	"crypto/tls"
	"io"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/engine/conformance"
)

// Cluster is where a client connects.
type Cluster struct {
	// Addresses are the bootstrap addresses, as host:port.
	Addresses []string
	// Version is the brokers' version: "3.9.2". In the claims "feature-protocol-*", it is the release that they
	// imitate.
	Version string
	// Before reports whether Version is older than a release: Before(0, 11).
	Before func(release ...int) bool
	// Log is for the client's log, which is kept with the evidence.
	Log io.Writer
	// TLS holds the CA and, for mutual TLS, the client certificate. It is nil for plaintext.
	TLS *tls.Config
	// CA is the certificate of that CA in PEM, for a library that takes no tls.Config.
	CA string
	// SASL is the mechanism, or empty. User and Password are for PLAIN and SCRAM.
	SASL, User, Password string
	// Token returns a token for OAUTHBEARER.
	Token func(valid time.Duration) string

	tuning *conformance.Tuning
	topic  *offeredTopic
}

// MetadataRefresh returns the interval at which a consumer should refresh its metadata: usual, or 5 s
// in the claims that add topics and partitions. The claim "partitions-added" is run only if Consume
// calls it, because the usual intervals are minutes.
func (c Cluster) MetadataRefresh(usual time.Duration) time.Duration {
	return c.tuning.MetadataRefresh(usual)
}

// BufferLimit returns how many records a queue of a producer or consumer should hold: usual, or 16 in
// "feature-situations" and the claims about full queues. The latter are run only if the client calls it.
func (c Cluster) BufferLimit(usual int) int { return c.tuning.BufferLimit(usual) }

// ByteLimit returns how many bytes a buffer, a batch or a fetch should hold: usual, or 64 KiB in the claim
// "large-records". That claim is run only if the client calls it. Its values are not numbers, and some
// exceed the limit: Send may fail for those, but a consumer must still deliver them.
func (c Cluster) ByteLimit(usual int) int { return c.tuning.ByteLimit(usual) }

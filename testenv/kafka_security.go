package testenv

import (
	"crypto/tls"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/kafka"
)

// KafkaSecurity is what brokers ask of clients. All certificates, users and passwords are made for
// the run; [Kafka.TLSConfig], [Kafka.Credentials] and [Kafka.Token] have a client's part of them.
// Brokers talk to each other without any of it.
type KafkaSecurity struct {
	// TLS has clients connect with TLS, to brokers from 0.11 on.
	TLS bool
	// ClientCertificate refuses clients that show no certificate of the run (mutual TLS). It
	// includes TLS.
	ClientCertificate bool
	// SASL is the mechanism with which clients log in: PLAIN (brokers from 1.1 on), SCRAM-SHA-256
	// or SCRAM-SHA-512 (2.7 on, but not 3.3 and 3.4), or OAUTHBEARER (2.0 on), whose tokens have
	// no signature. Empty means that nobody has to log in.
	SASL string
}

// TLSConfig returns a new configuration with which a client connects: it trusts the authority that
// has signed the brokers' present certificates, and has a certificate of its own if the brokers ask
// for one. It is nil without TLS.
func (k *Kafka) TLSConfig() *tls.Config {
	config := k.control.Security.TLSConfig()
	if config != nil && k.control.Topology.HostNames {
		config.ServerName = "localhost" // The certificates are made before the names are known.
	}
	return config
}

// Credentials returns the user and the present password to log in with, for PLAIN and SCRAM.
func (k *Kafka) Credentials() (user, password string) {
	if k.isAttached() {
		return k.attached.User, k.attached.Password
	}
	return k.control.Security.Credentials()
}

// Token returns a new token to log in with, for OAUTHBEARER. It is valid for so long, in whole
// seconds.
func (k *Kafka) Token(valid time.Duration) string {
	if k.isAttached() {
		return k.attached.Token
	}
	return kafka.Token(valid)
}

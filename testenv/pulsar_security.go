package testenv

import (
	"crypto/tls"
	"time"
)

// PulsarSecurity is what a broker requires of clients. All certificates and keys are generated for the run;
// [Pulsar.TLSConfig], [Pulsar.Authority] and [Pulsar.Token] return the client's part. The
// harness authenticates by itself.
type PulsarSecurity struct {
	// TLS has clients connect with TLS: [Pulsar.ServiceURL] begins with pulsar+ssl then.
	TLS bool
	// Tokens has clients authenticate with a JSON Web Token. There is no authorization.
	Tokens bool
}

// TLSConfig returns a new configuration that trusts the CA that has signed the broker's
// present certificate. It is nil without TLS.
func (p *Pulsar) TLSConfig() *tls.Config { return p.security.TLSConfig() }

// Authority returns the certificate of that CA, in PEM, for clients that read it from a file.
// It is empty without TLS.
func (p *Pulsar) Authority() string { return p.security.Authority() }

// Token returns a new token with which a client authenticates. It is valid for the given duration, in whole seconds,
// unless a fault changes the key. It is empty if tokens are disabled.
func (p *Pulsar) Token(valid time.Duration) string { return p.security.Token(valid) }

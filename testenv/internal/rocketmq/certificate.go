package rocketmq

import (
	"crypto/tls"
	"sync"

	"github.com/brokerfault/brokerfault/testenv/internal/network/certificates"
)

// proxyCertificate returns the certificate of all proxies of this process: a proxy without one
// spends seconds of its start on creating it.
var proxyCertificate = sync.OnceValue(func() certificates.Pair { return proxyCA().Server() })

var proxyCA = sync.OnceValue(certificates.NewAuthority)

// ClientTLS returns a configuration that trusts the proxies' certificate.
func ClientTLS() *tls.Config { return proxyCA().ClientConfig() }

// Certificate returns the proxies' certificate, for a relay in front of one.
func Certificate() tls.Certificate { return proxyCertificate().TLS() }

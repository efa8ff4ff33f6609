package servicetest

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/testenv"
)

// mutualTLS is the value of [Service.Auth] for client certificates.
const mutualTLS = "certificate"

// mechanisms has the placeholders of each way to authenticate, by broker. The last is the secret.
var mechanisms = map[string]map[string][]string{
	"kafka": {
		"plain": {"user", "password"}, "scram-sha-256": {"user", "password"}, "scram-sha-512": {"user", "password"},
		mutualTLS: {"client_cert", "client_key"},
	},
	"pulsar":   {"token": {"token"}},
	"rocketmq": {"keys": {"user", "password"}},
}

// inFiles are the placeholders whose value is the path of a file with their content.
var inFiles = []string{"ca", "client_cert", "client_key"}

// tokenLife outlasts any claim.
const tokenLife = 24 * time.Hour

func (s *spec) parseSecurity() error {
	s.Auth = strings.ToLower(s.Auth)
	s.TLS = s.TLS || s.Auth == mutualTLS
	if known := mechanisms[s.Broker]; s.Auth != "" && known[s.Auth] == nil {
		return fmt.Errorf("unknown authentication %q: %s has %s", s.Auth, s.Broker, strings.Join(slices.Sorted(maps.Keys(known)), ", "))
	}
	if s.TLS && s.Broker == "rocketmq" {
		return errors.New("the test has no CA for RocketMQ: leave TLS out")
	}
	return nil
}

func (s *spec) securityPlaceholders() []string {
	if s.TLS {
		return append([]string{"ca"}, mechanisms[s.Broker][s.Auth]...)
	}
	return mechanisms[s.Broker][s.Auth]
}

func (s *spec) checkCredentials() error {
	if names := mechanisms[s.Broker][s.Auth]; names != nil && !s.uses[names[len(names)-1]] {
		return fmt.Errorf("the service is not told its credentials: put {%s} into an argument, a variable or the config template",
			strings.Join(names, "} and {"))
	}
	return nil
}

func (s *spec) kafkaSecurity() testenv.KafkaSecurity {
	if s.Auth == mutualTLS {
		return testenv.KafkaSecurity{ClientCertificate: true}
	}
	return testenv.KafkaSecurity{TLS: s.TLS, SASL: strings.ToUpper(s.Auth)}
}

// clientFiles returns the client's certificate in PEM. The key's file has the certificate too, as Java's key stores need.
func clientFiles(config *tls.Config) (certificate, key string) {
	if config == nil || len(config.Certificates) == 0 {
		return "", ""
	}
	own := config.Certificates[0]
	private, _ := x509.MarshalPKCS8PrivateKey(own.PrivateKey) // It was parsed from that form.
	certificate = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: own.Certificate[0]}))
	return certificate, string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})) + certificate
}

// unexpectedSASL returns an error if the service authenticates at a broker that does not ask for it.
func (r *run) unexpectedSASL() error {
	if k, isKafka := r.broker.(*kafkaBroker); isKafka && r.Auth == "" && k.Requests(kmsg.SASLHandshake.Int16()) > 0 {
		return errors.New("the service authenticates with SASL: name its mechanism with -auth, and pass it {user} and {password}")
	}
	return nil
}

func hasTLS(s *spec) bool { return s.TLS }

// hasSecret is false for stdin, since the service is restarted while it cannot write.
func hasSecret(s *spec) bool { return s.Auth != "" && s.Auth != mutualTLS && acknowledgesInput(s) }

// reconnect ends the open connections, which a new certificate or secret does not affect.
func (r *run) reconnect() {
	r.t.Helper()
	r.loadAndWait()
	cut := r.inject(r.broker.links().Cut())
	cut.Last(200 * time.Millisecond)
	r.heal(cut)
}

func renewCertificate(r *run) {
	if k, isKafka := r.broker.(*kafkaBroker); isKafka {
		r.inject(k.RenewCertificates())
	} else {
		r.inject(r.broker.(*pulsarBroker).RenewCertificate())
	}
	r.reconnect()
}

// rotateSecret leaves the service with the former secret for a while, as a deployment does that comes late.
func rotateSecret(r *run) {
	first := r.instances[0]
	rotated := r.inject(r.broker.changeSecret())
	r.reconnect()
	rotated.Last(fullLoadFor)
	r.inject(r.sigterm())
	r.awaitExit(first)
	first.kill()
	r.render(first)
	r.revive()
}

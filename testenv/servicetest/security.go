package servicetest

import (
	"errors"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/testenv/internal/workload/placeholders"
)

func (s *spec) parseSecurity() (err error) {
	s.TLS, s.Auth, err = placeholders.ParseSecurity(s.Broker, s.TLS, s.Auth)
	return err
}

func (s *spec) securityPlaceholders() []string {
	return placeholders.OfSecurity(s.Broker, s.TLS, s.Auth)
}

func (s *spec) checkCredentials() error {
	if names := placeholders.Mechanisms[s.Broker][s.Auth]; names != nil && !s.uses[names[len(names)-1]] {
		return fmt.Errorf("the service is not told its credentials: put {%s} into an argument, a variable or the config template",
			strings.Join(names, "} and {"))
	}
	return nil
}

func (k *kafkaBroker) credentials() values { return placeholders.KafkaCredentials(k.Kafka) }

// unexpectedSASL returns an error if the service authenticates at a broker that does not ask for it.
func (r *run) unexpectedSASL() error {
	if k, isKafka := r.broker.(*kafkaBroker); isKafka && r.Auth == "" && k.Requests(kmsg.SASLHandshake.Int16()) > 0 {
		return errors.New("the service authenticates with SASL: name its mechanism with -auth, and pass it {user} and {password}")
	}
	return nil
}

func hasTLS(s *spec) bool { return s.TLS }

// hasSecret reports whether the service has a secret to rotate. It is false if the input is stdin, since the service is
// restarted while it cannot write.
func hasSecret(s *spec) bool {
	return s.Auth != "" && s.Auth != placeholders.MutualTLS && acknowledgesInput(s)
}

// reconnect briefly cuts the links under load, so that the service has to connect again. A new certificate or secret
// affects only new connections.
func (r *run) reconnect() {
	r.t.Helper()
	r.loadAndWait()
	r.injectFor(shortOutage, r.broker.links().Cut())
}

func renewCertificate(r *run) {
	if k, isKafka := r.broker.(*kafkaBroker); isKafka {
		r.inject(k.RenewCertificates())
	} else {
		r.inject(r.broker.(*pulsarBroker).RenewCertificate())
	}
	r.reconnect()
}

// rotateSecret changes the broker's secret, and gives it to the service only after a while, as a late deployment does.
func rotateSecret(r *run) {
	rotated := r.inject(r.broker.changeSecret())
	r.reconnect()
	rotated.Last(briefOutage)
	r.redeploy("the service is restarted with the new credentials")
}

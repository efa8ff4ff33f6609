package kafka

import "crypto/tls"

// LinkTLS returns the configurations with which a link terminates TLS. It presents the brokers' certificate
// and requires of clients what the brokers require. The cluster must use TLS.
func (s *Security) LinkTLS() (asBroker, asClient *tls.Config) {
	asClient = s.TLSConfig()
	asClient.ServerName = "localhost"
	s.mu.Lock()
	defer s.mu.Unlock()
	asBroker = &tls.Config{Certificates: []tls.Certificate{s.server.TLS()}}
	if s.clientCertificate {
		asBroker.ClientAuth, asBroker.ClientCAs = tls.RequireAndVerifyClientCert, s.trusted.ClientConfig().RootCAs
	}
	return asBroker, asClient
}

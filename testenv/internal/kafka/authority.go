package kafka

// Authority returns the certificate of the CA that has signed the brokers' present one, in PEM, or "" without TLS.
func (s *Security) Authority() string {
	if !s.tls {
		return ""
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.servers.PEM()
}

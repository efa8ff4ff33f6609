package testenv

// Authority returns the certificate of the CA that has signed the brokers' present certificates, in PEM, for
// clients that read it from a file. It is empty without TLS.
func (k *Kafka) Authority() string { return k.control.Security.Authority() }

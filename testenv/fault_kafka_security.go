package testenv

import "time"

// RenewCertificates is a one-shot fault: every broker gets a new certificate of the same authority
// while it runs (KIP-226); brokers before 2.7 are restarted for it. It takes effect once each shows
// it. Open connections go on with the old one: [Broker.ResetConnections] has clients see the new one.
func (k *Kafka) RenewCertificates() Fault {
	k.requireOwn("RenewCertificates")
	return Fault{Name: "the certificates of " + k.name + " are renewed", BitesWithin: changeLimit}.with(k.control.RenewCertificates())
}

// ReplaceAuthority is the fault of brokers whose certificates come from another authority. Meanwhile
// [Kafka.TLSConfig] trusts that one. It heals by new certificates of the former authority; with
// [Fault.Lasting] it is for clients that are given the new one. Open connections go on, as with
// RenewCertificates.
func (k *Kafka) ReplaceAuthority() Fault {
	k.requireOwn("ReplaceAuthority")
	f := Fault{Name: "the certificates of " + k.name + " come from another authority", BitesWithin: changeLimit}
	return f.with(k.control.ReplaceAuthority())
}

// RevokeClientCertificate is a one-shot fault: the brokers no longer accept the clients' certificate, as after its
// expiry, and [Kafka.TLSConfig] has a new one. They replace the CA that they trust; those before 2.7 are restarted
// for it. Open connections are not affected, as with RenewCertificates.
func (k *Kafka) RevokeClientCertificate() Fault {
	k.requireOwn("RevokeClientCertificate")
	f := Fault{Name: "the certificate of clients of " + k.name + " is revoked", BitesWithin: changeLimit}
	return f.with(k.control.RevokeClientCertificate())
}

// ChangePassword is a one-shot fault: the brokers take another password, which [Kafka.Credentials]
// returns from then on. It takes effect once every broker refuses the old one and takes the new one.
// Open connections go on, unless the setting connections.max.reauth.ms has clients log in again
// (KIP-368). With PLAIN the brokers are restarted, for they read passwords at their start.
func (k *Kafka) ChangePassword() Fault {
	k.requireOwn("ChangePassword")
	return Fault{Name: "the password of clients of " + k.name + " is changed", BitesWithin: changeLimit}.with(k.control.ChangePassword())
}

// RefuseLogins is the fault of brokers that have lost the user that clients log in as, which takes
// SCRAM. It takes effect once every broker refuses a login, and heals by adding the user again, with
// the same password. Open connections go on, as with ChangePassword.
func (k *Kafka) RefuseLogins() Fault {
	k.requireOwn("RefuseLogins")
	return Fault{Name: k.name + " refuses logins"}.with(k.control.RefuseLogins())
}

// RejectReauthentication is the fault of a broker that rejects one reauthentication (KIP-368), as Amazon MSK does with
// credentials that are about to expire. Until it is healed, it also rejects a client that presents the same token or
// PLAIN password again. The link spoils the request, so the broker itself responds with SASL_AUTHENTICATION_FAILED and
// closes the connection. The brokers need connections.max.reauth.ms in [KafkaSpec.Config]. The fault takes effect when
// a client that is in use reauthenticates, within two minutes.
func (k *Kafka) RejectReauthentication() Fault {
	f := Fault{Name: "a reauthentication is rejected" + k.suffix, ofLinks: true, BitesWithin: 2 * time.Minute}
	return f.with(k.control.RejectReauthentication())
}

package testenv

import "time"

// RenewCertificate is a one-shot fault: the broker gets a new certificate of the same CA while
// it runs. It takes effect once a new connection is shown it. Open connections keep the old
// one: [Broker.ResetConnections] has clients see the new one.
func (p *Pulsar) RenewCertificate() Fault {
	p.requireOwn("RenewCertificate")
	return Fault{Name: "the certificate of the broker is renewed"}.with(p.control().RenewCertificate())
}

// ReplaceAuthority is the fault of a broker whose certificate comes from another CA. Meanwhile
// [Pulsar.TLSConfig] and [Pulsar.Authority] are about that one. It heals by a new certificate of the
// former CA; with [Fault.Lasting] it is for clients that are given the new one. Open
// connections stay, as with RenewCertificate.
func (p *Pulsar) ReplaceAuthority() Fault {
	p.requireOwn("ReplaceAuthority")
	return Fault{Name: "the certificate of the broker comes from another authority"}.with(p.control().ReplaceAuthority())
}

// ChangeTokenKey is a one-shot fault: the broker is restarted with another key for tokens, so that it
// rejects all that there are. [Pulsar.Token] signs with the new one.
func (p *Pulsar) ChangeTokenKey() Fault {
	p.requireOwn("ChangeTokenKey")
	return Fault{Name: "the key for tokens is changed", BitesWithin: changeLimit}.with(p.control().ChangeTokenKey())
}

// RefuseLogins is the fault of a broker that was restarted with a wrong key for tokens: it rejects all
// clients, while the harness still authenticates. It heals by a restart with the right one.
func (p *Pulsar) RefuseLogins() Fault {
	p.requireOwn("RefuseLogins")
	return Fault{Name: "the broker refuses logins", BitesWithin: changeLimit}.with(p.control().RefuseLogins())
}

// ExpireToken is the fault of a token that has expired. It waits until the broker rejects the token,
// which is due when its time is over: take one of a few seconds.
func (p *Pulsar) ExpireToken(token string) Fault {
	p.requireOwn("ExpireToken")
	return Fault{Name: "a token has expired", BitesWithin: time.Minute}.with(p.control().ExpireToken(token))
}

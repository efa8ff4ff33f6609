package testenv

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/pulsar"
)

// RenewCertificate is a one-shot fault: the broker gets a new certificate of the same CA while
// it runs. It takes effect once a new connection is shown it. Open connections keep the old
// one: [Broker.ResetConnections] has clients see the new one.
func (p *Pulsar) RenewCertificate() Fault {
	p.requireOwn("RenewCertificate")
	return Fault{
		Name:  "the certificate of the broker is renewed",
		Apply: func(ctx context.Context) error { return p.installCertificate(ctx, p.security.Renew) },
		Bites: p.showsCertificate,
	}
}

// ReplaceAuthority is the fault of a broker whose certificate comes from another CA. Meanwhile
// [Pulsar.TLSConfig] and [Pulsar.Authority] are about that one. It heals by a new certificate of the
// former CA; with [Fault.Lasting] it is for clients that are given the new one. Open
// connections stay, as with RenewCertificate.
func (p *Pulsar) ReplaceAuthority() Fault {
	p.requireOwn("ReplaceAuthority")
	return certified{p.Broker, p.security.ReplaceAuthority, p.installCertificate, p.showsCertificate}.
		replaceAuthority("the certificate of the broker comes from another authority")
}

// installCertificate makes a new certificate and writes it to where the broker looks for one.
func (p *Pulsar) installCertificate(ctx context.Context, renew func()) error {
	if p.TLSConfig() == nil {
		return errors.New("clients connect without TLS: PulsarSpec.Security has to ask for it")
	}
	renew()
	var errs error
	for _, n := range p.nodes {
		errs = errors.Join(errs, n.Rewrite(ctx))
	}
	return errs
}

// showsCertificate returns an error unless the broker shows its present certificate.
func (p *Pulsar) showsCertificate(ctx context.Context) error {
	return p.probes().AtEachBroker(ctx, p.security.ShowsCertificate)
}

// ChangeTokenKey is a one-shot fault: the broker is restarted with another key for tokens, so that it
// rejects all that there are. [Pulsar.Token] signs with the new one.
func (p *Pulsar) ChangeTokenKey() Fault {
	p.requireOwn("ChangeTokenKey")
	var former string
	return Fault{
		Name: "the key for tokens is changed",
		Apply: func(ctx context.Context) error {
			former = p.Token(time.Hour)
			return p.restartWithKey(ctx, func() { p.security.ChangeKey(false) })
		},
		Bites: func(ctx context.Context) error {
			if err := p.refusesToken(ctx, former); err != nil {
				return err
			}
			return p.probes().AtEachBroker(ctx, p.security.Login(p.Token(time.Hour)))
		},
		BitesWithin: readyLimit + 2*stopGrace,
	}
}

// RefuseLogins is the fault of a broker that was restarted with a wrong key for tokens: it rejects all
// clients, while the harness still authenticates. It heals by a restart with the right one.
func (p *Pulsar) RefuseLogins() Fault {
	p.requireOwn("RefuseLogins")
	applied := false
	return Fault{
		Name: "the broker refuses logins",
		Apply: func(ctx context.Context) error {
			applied = p.security.Tokens
			return p.restartWithKey(ctx, func() { p.security.ChangeKey(true) })
		},
		Bites:       func(ctx context.Context) error { return p.refusesToken(ctx, p.Token(time.Hour)) },
		BitesWithin: readyLimit + 2*stopGrace,
		Heal: func(ctx context.Context) error {
			if !applied {
				return nil
			}
			return p.restartWithKey(ctx, p.security.RestoreKey)
		},
	}
}

// restartWithKey restarts the broker, which reads its key at its start.
func (p *Pulsar) restartWithKey(ctx context.Context, change func()) error {
	if !p.security.Tokens {
		return errors.New("clients log in without a token: PulsarSpec.Security has to ask for one")
	}
	if err := p.shutDown(ctx); err != nil {
		return err
	}
	change()
	return p.startUp(ctx)
}

// ExpireToken is the fault of a token that has expired. It waits until the broker rejects the token,
// which is due when its time is over: take one of a few seconds.
func (p *Pulsar) ExpireToken(token string) Fault {
	p.requireOwn("ExpireToken")
	return Fault{
		Name:        "a token has expired",
		Apply:       func(context.Context) error { return nil }, // time does it
		Bites:       func(ctx context.Context) error { return p.refusesToken(ctx, token) },
		BitesWithin: time.Minute,
	}
}

// refusesToken returns an error unless the broker rejects authentication with the token.
func (p *Pulsar) refusesToken(ctx context.Context, token string) error {
	err := p.probes().AtEachBroker(ctx, p.security.Login(token))
	if err == nil {
		return errors.New("the token is still accepted")
	}
	if !errors.Is(err, pulsar.ErrLogin) {
		return fmt.Errorf("log in with the token: %w", err)
	}
	return nil
}

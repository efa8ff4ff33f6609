package testenv

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/testenv/internal/kafka"
	"github.com/brokerfault/brokerfault/testenv/internal/kafka/frames"
	"github.com/brokerfault/brokerfault/testenv/internal/network/framing"
)

// RenewCertificates is a one-shot fault: every broker gets a new certificate of the same authority
// while it runs (KIP-226); brokers before 2.7 are restarted for it. It takes effect once each shows
// it. Open connections go on with the old one: [Broker.ResetConnections] has clients see the new one.
func (k *Kafka) RenewCertificates() Fault {
	k.requireOwn("RenewCertificates")
	return Fault{
		Name:        "the certificates of " + k.name + " are renewed",
		Apply:       func(ctx context.Context) error { return k.installCertificates(ctx, k.security.Renew) },
		Bites:       k.showsCertificates,
		BitesWithin: readyLimit + 2*stopGrace,
	}
}

// ReplaceAuthority is the fault of brokers whose certificates come from another authority. Meanwhile
// [Kafka.TLSConfig] trusts that one. It heals by new certificates of the former authority; with
// [Fault.Lasting] it is for clients that are given the new one. Open connections go on, as with
// RenewCertificates.
func (k *Kafka) ReplaceAuthority() Fault {
	k.requireOwn("ReplaceAuthority")
	f := certified{k.Broker, k.security.ReplaceAuthority, k.installCertificates, k.showsCertificates}.
		replaceAuthority("the certificates of " + k.name + " come from another authority")
	f.BitesWithin = readyLimit + 2*stopGrace
	return f
}

// RevokeClientCertificate is a one-shot fault: the brokers no longer accept the clients' certificate, as after its
// expiry, and [Kafka.TLSConfig] has a new one. They replace the CA that they trust; those before 2.7 are restarted
// for it. Open connections are not affected, as with RenewCertificates.
func (k *Kafka) RevokeClientCertificate() Fault {
	k.requireOwn("RevokeClientCertificate")
	var former handshake
	return Fault{
		Name: "the certificate of clients of " + k.name + " is revoked",
		Apply: func(ctx context.Context) error {
			if !k.security.AsksForCertificate() {
				return errors.New("clients present no certificate: set KafkaSecurity.ClientCertificate")
			}
			former = k.security.Login()
			return k.installCertificates(ctx, k.security.ReplaceClientCertificate)
		},
		Bites: func(ctx context.Context) error {
			if err := k.onEachThread(ctx, k.security.Login()); err != nil {
				return err
			}
			return k.eachLogin(ctx, former, func(err error) error {
				if err == nil {
					return errors.New("the former certificate was accepted")
				}
				return nil
			})
		},
		BitesWithin: readyLimit + 2*stopGrace,
	}
}

// installCertificates makes a new certificate and gives it to every broker, down or not: one that
// missed it would come back with an old one.
func (k *Kafka) installCertificates(ctx context.Context, renew func()) error {
	if k.TLSConfig() == nil {
		return errors.New("clients connect without TLS: KafkaSpec.Security has to ask for it")
	}
	renew()
	if !kafka.ReadsPEM(k.version) {
		return k.restartAll(ctx)
	}
	for _, id := range k.IDs() {
		if err := kafka.AlterConfigs(ctx, k.admin(id), id, k.security.KeyStore()); err != nil {
			return fmt.Errorf("give kafka-%d a certificate: %w", id, err)
		}
	}
	return nil
}

// restartAll is for secrets that brokers read only when they start.
func (k *Kafka) restartAll(ctx context.Context) error {
	if err := k.shutDown(ctx); err != nil {
		return err
	}
	return k.startUp(ctx)
}

// networkThreads is more than a broker has for clients. Each of them takes over a new certificate by
// itself, and they take turns with new connections.
const networkThreads = 8

// showsCertificates returns an error unless every broker shows clients its present certificate.
func (k *Kafka) showsCertificates(ctx context.Context) error {
	return k.onEachThread(ctx, k.security.ShowsCertificate)
}

// onEachThread requires a handshake to succeed with each network thread of each broker.
func (k *Kafka) onEachThread(ctx context.Context, try handshake) error {
	for range networkThreads {
		if err := k.eachLogin(ctx, try, func(err error) error { return err }); err != nil {
			return err
		}
	}
	return nil
}

// ChangePassword is a one-shot fault: the brokers take another password, which [Kafka.Credentials]
// returns from then on. It takes effect once every broker refuses the old one and takes the new one.
// Open connections go on, unless the setting connections.max.reauth.ms has clients log in again
// (KIP-368). With PLAIN the brokers are restarted, for they read passwords at their start.
func (k *Kafka) ChangePassword() Fault {
	k.requireOwn("ChangePassword")
	var former handshake
	return Fault{
		Name: "the password of clients of " + k.name + " is changed",
		Apply: func(ctx context.Context) error {
			if !k.security.HasPassword() {
				return errors.New("clients log in without a password: KafkaSpec.Security has to ask for PLAIN or SCRAM")
			}
			former = k.security.Login()
			k.security.ChangePassword()
			if k.security.Scram() {
				return k.askController(ctx, kerr.ResourceNotFound, k.security.AddUser)
			}
			return k.restartAll(ctx)
		},
		Bites: func(ctx context.Context) error {
			if err := k.eachLogin(ctx, former, wasNotAdmitted); err != nil {
				return err
			}
			return k.eachLogin(ctx, k.security.Login(), func(err error) error { return err })
		},
		BitesWithin: readyLimit + 2*stopGrace,
	}
}

// RefuseLogins is the fault of brokers that have lost the user that clients log in as, which takes
// SCRAM. It takes effect once every broker refuses a login, and heals by adding the user again, with
// the same password. Open connections go on, as with ChangePassword.
func (k *Kafka) RefuseLogins() Fault {
	k.requireOwn("RefuseLogins")
	return Fault{
		Name: k.name + " refuses logins",
		Apply: func(ctx context.Context) error {
			if !k.security.Scram() {
				return errors.New("only users of SCRAM can be removed while brokers run: KafkaSpec.Security has to ask for it")
			}
			k.refusesLogins.Store(true)
			return k.askController(ctx, kerr.ResourceNotFound, k.security.RemoveUser)
		},
		Bites: func(ctx context.Context) error { return k.eachLogin(ctx, k.security.Login(), wasNotAdmitted) },
		Heal: func(ctx context.Context) error {
			if !k.refusesLogins.Load() {
				return nil
			}
			if err := k.askController(ctx, kerr.ResourceNotFound, k.security.AddUser); err != nil {
				return err
			}
			k.refusesLogins.Store(false)
			return k.admitsClients(ctx)
		},
	}
}

// RejectReauthentication is the fault of a broker that rejects one reauthentication (KIP-368), as Amazon MSK does with
// credentials that are about to expire. Until it is healed, it also rejects a client that presents the same token or
// PLAIN password again. The link spoils the request, so the broker itself responds with SASL_AUTHENTICATION_FAILED and
// closes the connection. The brokers need connections.max.reauth.ms in [KafkaSpec.Config]. The fault takes effect when
// a client that is in use reauthenticates, within two minutes.
func (k *Kafka) RejectReauthentication() Fault {
	f := frameFault{
		name: "a reauthentication is rejected", rules: k.wire, become: "rejected", action: framing.Edit(frames.SpoilCredentials), suffix: k.suffix,
		match: func(context.Context) (framing.Match, error) {
			if !k.topology.Reauthenticates() && !k.isAttached() {
				return framing.Match{}, errors.New("no client reauthenticates: set KafkaSpec.Security.SASL, and connections.max.reauth.ms in KafkaSpec.Config")
			}
			m, err := KafkaRequests(kmsg.SASLAuthenticate.Int16()).match(k.opaque())
			m.Where = frames.ExpiredCredentials()
			return m, err
		},
	}.fault()
	f.BitesWithin = 2 * time.Minute
	return f
}

// wasNotAdmitted succeeds if a login was refused for its user or password.
func wasNotAdmitted(came error) error {
	if came == nil {
		return errors.New("it was admitted")
	}
	if !errors.Is(came, kerr.SaslAuthenticationFailed) {
		return fmt.Errorf("it was not refused for its password: %w", came)
	}
	return nil
}

package testenv

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestPulsarWithTLSAndTokensTakesNewSecrets(t *testing.T) {
	fullProfile(t) // package pulsarsecurity has the same faults
	both := PulsarSpec{Security: PulsarSecurity{TLS: true, Tokens: true}}
	inEveryRuntime(t, map[string]PulsarSpec{"pulsar": both}, func(t *testing.T, _ string, spec PulsarSpec) {
		e := New(t, Case{Name: "testenv/pulsar-security", Claim: "the broker takes new secrets"})
		p := e.StartPulsar(spec)
		admits := func(token string) Probe {
			return func(ctx context.Context) error { return p.control().AtEachBroker(ctx, p.security.Login(token)) }
		}
		first := p.Token(time.Hour)
		require.NoError(t, admits(first)(t.Context()))
		require.NoError(t, p.ExpireToken("").Bites(t.Context()))
		require.ErrorContains(t, p.ExpireToken(first).Bites(t.Context()), "still accepted")

		p.security.Renew()
		require.ErrorContains(t, p.RenewCertificate().Bites(t.Context()), "another certificate", "the broker does not have it yet")
		e.Inject(p.RenewCertificate())
		replaced := e.Inject(p.ReplaceAuthority())
		replaced.Heal()
		e.Recovers("the token is accepted", 5*time.Second, admits(first))

		e.Inject(p.ExpireToken(p.Token(2 * time.Second)))
		refused := e.Inject(p.RefuseLogins())
		require.NoError(t, p.ExpireToken(p.Token(time.Hour)).Bites(t.Context()))
		refused.Heal()
		e.Recovers("the same token is accepted again", 5*time.Second, admits(first))
		e.Inject(p.ChangeTokenKey())
		e.Recovers("a new token is accepted", 5*time.Second, admits(p.Token(time.Hour)))
	})
}

func TestFaultsOfPulsarSecretsAreRefusedWhereThereAreNone(t *testing.T) {
	p := &Pulsar{Broker: fakeBroker(nil, "pulsar", plan{})}
	_, err := p.plan(PulsarSpec{Version: "3.0.2"})
	require.NoError(t, err)
	for want, faults := range map[string][]Fault{
		"connect without TLS":    {p.RenewCertificate(), p.ReplaceAuthority()},
		"log in without a token": {p.ChangeTokenKey(), p.RefuseLogins()},
	} {
		for _, f := range faults {
			require.ErrorContains(t, f.Apply(t.Context()), want)
			if f.Heal != nil {
				require.NoError(t, f.Heal(t.Context()), "also before it was applied")
			}
		}
	}
}

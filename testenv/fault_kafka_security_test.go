package testenv

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/internal/kafka"
)

func TestFaultsOfSecretsTakeEffectAndHeal(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	e := New(t, Case{Name: "testenv/secrets", Claim: "brokers take new secrets while they run"})
	const mechanism = "SCRAM-SHA-256"
	k := e.StartKafka(KafkaSpec{Security: KafkaSecurity{ClientCertificate: true, SASL: mechanism}})
	require.NoError(t, k.CreateTopic(t.Context(), "orders", 1))
	before := logsIn(k, mechanism)
	sends := func(secrets []kgo.Opt) Probe { return sendsTo(k, secrets...) }
	refuses := func(secrets []kgo.Opt) error {
		client, err := kgo.NewClient(append(secrets, kgo.SeedBrokers(k.Addresses()...))...)
		require.NoError(t, err)
		defer client.Close()
		return client.Ping(t.Context())
	}

	k.control.Security.Renew()
	require.ErrorContains(t, k.RenewCertificates().Bites(t.Context()), "shows another certificate", "the brokers do not have it yet")
	e.Inject(k.RenewCertificates())
	e.Recovers("a client sends that trusts the authority", 10*time.Second, sends(before))

	replaced := e.Inject(k.ReplaceAuthority())
	require.ErrorContains(t, refuses(before), "unknown authority")
	require.NoError(t, refuses(logsIn(k, mechanism)))
	replaced.Heal()
	e.Recovers("a client sends that trusts the former authority", 10*time.Second, sends(before))

	require.ErrorContains(t, k.RefuseLogins().Bites(t.Context()), "it was admitted")
	refused := e.Inject(k.RefuseLogins())
	require.ErrorIs(t, refuses(before), kerr.SaslAuthenticationFailed)
	refused.Heal()
	e.Recovers("a client logs in with the same password", 10*time.Second, sends(before))

	e.Inject(k.ChangePassword())
	require.ErrorIs(t, refuses(before), kerr.SaslAuthenticationFailed)
	e.Recovers("a client logs in with the new password", 10*time.Second, sends(logsIn(k, mechanism)))

	before = logsIn(k, mechanism)
	e.Inject(k.RevokeClientCertificate())
	require.Error(t, refuses(before))
	e.Recovers("a client connects with the new certificate", 10*time.Second, sends(logsIn(k, mechanism)))
}

func TestOldBrokersRestartForNewSecrets(t *testing.T) {
	fullProfile(t)
	t.Parallel()
	e := New(t, Case{Name: "testenv/old-secrets", Claim: "brokers that read secrets at their start take new ones"})
	k := e.StartKafka(KafkaSpec{Version: "2.6.3", Security: KafkaSecurity{TLS: true, SASL: "PLAIN"}})
	require.NoError(t, k.CreateTopic(t.Context(), "orders", 1))
	e.Inject(k.RenewCertificates())
	e.Recovers("a client sends that trusts the authority", 10*time.Second, sendsTo(k, logsIn(k, "PLAIN")...))
	e.Inject(k.ChangePassword())
	e.Recovers("a client logs in with the new password", 10*time.Second, sendsTo(k, logsIn(k, "PLAIN")...))
}

func TestSessionsEndOnceTheSettingAsksForIt(t *testing.T) {
	fullProfile(t)
	t.Parallel()
	e := New(t, Case{Name: "testenv/sessions", Claim: "a client logs in again on an open connection"})
	k := e.StartKafka(KafkaSpec{Security: KafkaSecurity{SASL: "PLAIN"}})
	client, err := kgo.NewClient(append(logsIn(k, "PLAIN"), kgo.SeedBrokers(k.Addresses()...))...)
	require.NoError(t, err)
	e.CloseAtEnd("the client", client.Close)
	e.Inject(k.RestartWith(Change{Config: map[string]string{"connections.max.reauth.ms": "2000"}}))
	e.Recovers("the client is connected", 10*time.Second, InARow(2, client.Ping)) // first to the seed, then to the broker
	logins, connections := k.Requests(kmsg.SASLAuthenticate.Int16()), k.Connections()
	e.Within("it has logged in again", 10*time.Second, func(ctx context.Context) error {
		if err := client.Ping(ctx); err != nil {
			return err
		}
		if k.Requests(kmsg.SASLAuthenticate.Int16()) == logins {
			return errors.New("it has not")
		}
		return nil
	})
	require.Equal(t, connections, k.Connections())
}

func TestFaultsOfSecretsAreRefusedWhereThereAreNone(t *testing.T) {
	with := func(mechanism string) *Kafka {
		k := kafkaOn(fakeBroker(nil, "kafka", plan{}), &kafka.Cluster{})
		k.control.Security.Require(false, false, mechanism)
		return k
	}
	for want, f := range map[string]Fault{
		"connect without TLS":       with("PLAIN").RenewCertificates(),
		"has to ask for it":         with("").ReplaceAuthority(),
		"log in without a password": with("OAUTHBEARER").ChangePassword(),
		"present no certificate":    with("").RevokeClientCertificate(),
		"only users of SCRAM":       with("PLAIN").RefuseLogins(),
	} {
		require.ErrorContains(t, f.Apply(t.Context()), want)
		if f.Heal != nil {
			require.NoError(t, f.Heal(t.Context()), "also before it was applied")
		}
	}
}

//go:build harness

package acceptance

import (
	"context"
	"crypto/tls"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/brokerfault/brokerfault/testenv"
)

func TestKafkaVerdictsFollowItsCredentials(t *testing.T) {
	t.Parallel()
	runRows(t,
		row{
			name:    "an old password",
			run:     oldPassword(false),
			atFault: "client",
			says:    patterns(`got SASL_AUTHENTICATION_FAILED, the last at `),
		},
		row{
			name:    "an old password with TLS",
			run:     oldPassword(true),
			atFault: "client",
			says:    patterns(`got SASL_AUTHENTICATION_FAILED, the last at `),
		},
		row{
			name: "a new certificate",
			run:  newCertificate,
			says: patterns("work-again is not checked"),
		},
		row{
			name:   "an old certificate",
			run:    oldCertificate,
			unable: "cannot see the messages inside this TLS",
		},
	)
}

func oldPassword(withTLS bool) func(testing.TB) {
	return func(t testing.TB) {
		env, k, topic := startWithTopic(t, testenv.KafkaSecurity{TLS: withTLS, SASL: "SCRAM-SHA-256"})
		producer := env.Busy(queueing(k, topic, func() []kgo.Opt {
			user, password := k.Credentials()
			return []kgo.Opt{kgo.SASL(scram.Auth{User: user, Pass: password}.AsSha256Mechanism())}
		}))
		env.Inject(k.ChangePassword())
		env.Inject(k.ResetConnections())
		producer.Recovers(15 * time.Second)
	}
}

// newCertificate runs a healthy producer whose requests the links can read only before the fault.
func newCertificate(t testing.TB) {
	env, k, topic := startWithTopic(t, testenv.KafkaSecurity{ClientCertificate: true})
	env.MaySkip("requests/work-again", "consumer/keeps-committing", "fault/recovery-seen")
	producer := env.Busy(queueing(k, topic, func() []kgo.Opt { return nil }))
	env.Inject(k.RevokeClientCertificate())
	env.Inject(k.ResetConnections())
	producer.Recovers(30 * time.Second)
}

// oldCertificate runs a producer that stops sending while another client keeps exchanging bytes with the broker.
func oldCertificate(t testing.TB) {
	env, k, topic := startWithTopic(t, testenv.KafkaSecurity{ClientCertificate: true})
	stale, err := kgo.NewClient(kgo.SeedBrokers(k.Addresses()...), kgo.DefaultProduceTopic(topic), kgo.DialTLSConfig(k.TLSConfig()))
	require.NoError(t, err)
	env.CloseAtEnd("the producer", stale.Close)
	env.Within("it sends", time.Minute, func(ctx context.Context) error { return stale.ProduceSync(ctx, &kgo.Record{}).FirstErr() })
	env.Inject(k.RevokeClientCertificate())
	env.Inject(k.ResetConnections())
	other, err := kgo.NewClient(kgo.SeedBrokers(k.Addresses()...), kgo.DialTLSConfig(k.TLSConfig()))
	require.NoError(t, err)
	env.CloseAtEnd("the other client", other.Close)
	require.NoError(t, other.Ping(env.Context()))
	env.Recovers("it queues a record", 10*time.Second, func(ctx context.Context) error {
		stale.TryProduce(ctx, &kgo.Record{}, nil)
		return nil
	})
}

func TestClientsGetTheBrokersPresentCertificateFromTheLinks(t *testing.T) {
	t.Parallel()
	runRows(t, row{name: "the CA is replaced", run: authorityIsReplaced})
}

func authorityIsReplaced(t testing.TB) {
	env, k, _ := startWithTopic(t, testenv.KafkaSecurity{TLS: true})
	former := k.TLSConfig()
	connects := func(config *tls.Config) testenv.Probe {
		return func(ctx context.Context) error {
			client, err := kgo.NewClient(kgo.SeedBrokers(k.Addresses()...), kgo.DialTLSConfig(config))
			require.NoError(t, err)
			defer client.Close()
			return client.Ping(ctx)
		}
	}
	env.Within("a client connects", time.Minute, connects(former))
	replaced := env.Inject(k.ReplaceAuthority())
	require.ErrorAs(t, connects(former)(env.Context()), new(*tls.CertificateVerificationError))
	require.NoError(t, connects(k.TLSConfig())(env.Context()))
	replaced.Heal()
	env.Recovers("a client with the former CA connects", time.Minute, connects(former))
	require.Positive(t, k.Requests(kmsg.ApiVersions.Int16()))
}

package kafkasecurity

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/brokerfault/brokerfault/internal/franzkit"
	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv"
)

// knownGood lists the combinations with which the passing cases were run.
var knownGood = []testenv.Combination{
	{Client: "v1.22.3", Broker: "2.7.2"}, {Client: "v1.22.3", Broker: "3.9.2"}, {Client: "v1.22.3", Broker: "4.4.0"},
	{Client: "v1.21.5", Broker: "3.9.2"}, {Client: "v1.22.4", Broker: "3.9.2"},
}

// TestMain runs three tests in parallel, because they mostly wait.
func TestMain(m *testing.M) {
	testenv.SetParallel(3)
	os.Exit(tier.Cases(m, secondTier...))
}

// session is the lifetime of a SASL session.
const session = 3 * time.Second

// secrets are what a client needs in order to connect.
type secrets struct {
	tls  *tls.Config
	auth scram.Auth
}

// fixture is a service that sends and consumes orders. It reads its secrets from a store whenever it connects.
type fixture struct {
	*franzkit.Topic
	// store has the secrets for the clients, and latestRead those that a client has read last.
	store, latestRead atomic.Pointer[secrets]

	producer *kgo.Client
	consumer *kgo.Client
}

// newFixture returns a fixture that is producing and consuming. All cases use the same broker spec, so that they can
// share brokers. The options are the producer's.
func newFixture(t *testing.T, env *testenv.Env, options ...kgo.Opt) *fixture {
	t.Helper()
	kafka := env.StartKafka(testenv.KafkaSpec{
		Security: testenv.KafkaSecurity{TLS: true, SASL: "SCRAM-SHA-256"},
		Config:   map[string]string{"connections.max.reauth.ms": fmt.Sprint(session.Milliseconds())},
	})
	f := &fixture{Topic: franzkit.NewTopic(t, env, kafka)}
	f.updateStore()
	f.producer = f.newSecureClient("producer", options...)
	f.consumer = f.newSecureClient("consumer", kgo.ConsumeTopics(f.Name), kgo.ConsumerGroup(f.Name))
	env.Witness("a fresh client with the current credentials sends", f.freshClientSends)
	env.Within("records are delivered before the fault", 15*time.Second, f.delivers)
	return f
}

// currentSecrets returns the secrets that the brokers accept now.
func (f *fixture) currentSecrets() *secrets {
	user, password := f.Kafka.Credentials()
	return &secrets{f.Kafka.TLSConfig(), scram.Auth{User: user, Pass: password}}
}

// updateStore puts the brokers' current secrets into the store.
func (f *fixture) updateStore() { f.store.Store(f.currentSecrets()) }

// readStore is how the clients get their secrets.
func (f *fixture) readStore() *secrets {
	s := f.store.Load()
	f.latestRead.Store(s)
	return s
}

// hasReadStore succeeds if a client has connected or authenticated with the secrets that the store has now.
func (f *fixture) hasReadStore(context.Context) error {
	if f.latestRead.Load() != f.store.Load() {
		return errors.New("no client has read the new secrets")
	}
	return nil
}

// withSecrets returns the options of a client that calls load whenever it connects or authenticates.
func withSecrets(load func() *secrets) []kgo.Opt {
	return []kgo.Opt{
		kgo.Dialer(func(ctx context.Context, network, address string) (net.Conn, error) {
			return (&tls.Dialer{Config: load().tls}).DialContext(ctx, network, address)
		}),
		kgo.SASL(scram.Sha256(func(context.Context) (scram.Auth, error) { return load().auth, nil })),
	}
}

// newSecureClient returns a client that reads its secrets from the store.
func (f *fixture) newSecureClient(logName string, options ...kgo.Opt) *kgo.Client {
	return f.NewClient(logName, append(withSecrets(f.readStore), options...)...)
}

// freshClientSends is the witness. Its client has the current secrets, whatever the store holds.
func (f *fixture) freshClientSends(ctx context.Context) error {
	current := f.currentSecrets()
	return f.FreshProducerSends(withSecrets(func() *secrets { return current })...)(ctx)
}

// delivers succeeds if the consumer receives what the producer sends.
func (f *fixture) delivers(ctx context.Context) error {
	order := f.Env.UniqueName("order")
	if err := franzkit.Sends(f.producer, order)(ctx); err != nil {
		return fmt.Errorf("send: %w", err)
	}
	for {
		fetches := f.consumer.PollFetches(ctx)
		for _, record := range fetches.Records() {
			if string(record.Value) == order {
				return nil
			}
		}
		if err := fetches.Err(); err != nil {
			return fmt.Errorf("receive: %w", err)
		}
	}
}

// reports returns a probe that succeeds if both clients return an error that matches reason.
func (f *fixture) reports(reason func(error) bool) testenv.Probe {
	return func(ctx context.Context) error {
		if err := franzkit.Sends(f.producer, "rejected")(ctx); !reason(err) {
			return fmt.Errorf("the producer returned: %w", orNothing(err))
		}
		if err := f.consumer.PollFetches(ctx).Err(); !reason(err) {
			return fmt.Errorf("the consumer returned: %w", orNothing(err))
		}
		return nil
	}
}

func orNothing(err error) error {
	if err == nil {
		return errors.New("no error")
	}
	return err
}

const (
	// watched is how long connections are counted.
	watched = 8 * time.Second
	// maxConnections is how many connections two clients may open in that time. A service that creates a new client
	// for each attempt opens hundreds, or 30 if the broker delays each failed authentication.
	maxConnections = 20
)

// reportsWithoutFlood checks that both clients return an error that matches reason, and that they do not flood the
// broker with attempts while their service keeps producing and polling. claim names the first of these checks.
func (f *fixture) reportsWithoutFlood(claim string, reason func(error) bool) {
	f.Env.Within(claim, 20*time.Second, f.reports(reason))
	ctx, stop := context.WithCancel(f.Env.Context())
	var polling sync.WaitGroup
	defer polling.Wait() // Otherwise the poller may consume the next order.
	defer stop()
	f.Env.Go(func(context.Context) {
		for ctx.Err() == nil {
			_ = franzkit.Sends(f.producer, "rejected")(ctx)
		}
	})
	polling.Go(func() {
		for ctx.Err() == nil {
			f.consumer.PollFetches(ctx)
		}
	})
	before, opened := f.Kafka.Connections(), 0
	f.Env.Holds("they open few connections", watched, func(context.Context) error {
		if opened = f.Kafka.Connections() - before; opened > maxConnections {
			return fmt.Errorf("they have opened %d connections; %d are enough for %v", opened, maxConnections, watched)
		}
		return nil
	})
	f.Env.RecordCount("connections opened in vain", opened)
}

// untilStored wraps a change of credentials that the clients' store has not received yet. Healing updates the store.
func (f *fixture) untilStored(changed testenv.Fault) testenv.Fault {
	changed.Name += ", and clients have the old one"
	changed.Heal = func(context.Context) error {
		f.updateStore()
		return nil
	}
	return changed.Lasting() // A client with the current credentials works meanwhile.
}

func passwordRejected(err error) bool { return errors.Is(err, kerr.SaslAuthenticationFailed) }

func authorityUnknown(err error) bool {
	_, is := errors.AsType[x509.UnknownAuthorityError](err)
	return is
}

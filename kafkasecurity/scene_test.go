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

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv"
)

var underTest = testenv.Client{Module: "github.com/twmb/franz-go", Symbol: kgo.NewClient}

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

// scene is a service that sends and consumes orders. It reads its secrets from a store whenever it connects.
type scene struct {
	env      *testenv.Env
	kafka    *testenv.Kafka
	topic    string
	store    atomic.Pointer[secrets]
	producer *kgo.Client
	consumer *kgo.Client
}

// newScene returns a scene that is producing and consuming. All cases use the same broker spec, so that they can share
// brokers. The options are the producer's.
func newScene(t *testing.T, c testenv.Case, options ...kgo.Opt) *scene {
	t.Helper()
	t.Parallel()
	env := testenv.Incident(t, c.Issue, c.Client, c)
	s := &scene{env: env, topic: env.UniqueName("orders"), kafka: env.StartKafka(testenv.KafkaSpec{
		Security: testenv.KafkaSecurity{TLS: true, SASL: "SCRAM-SHA-256"},
		Config:   map[string]string{"connections.max.reauth.ms": fmt.Sprint(session.Milliseconds())},
	})}
	require.NoError(t, s.kafka.CreateTopic(env.Context(), s.topic, 1))
	s.updateStore()
	s.producer = s.client(t, "producer", options...)
	s.consumer = s.client(t, "consumer", kgo.ConsumeTopics(s.topic), kgo.ConsumerGroup(s.topic))
	env.Witness("a fresh client with the present secrets sends", s.freshClientSends)
	env.Within("orders pass before the fault", 15*time.Second, s.ordersPass)
	return s
}

// updateStore puts the brokers' current secrets into the store.
func (s *scene) updateStore() {
	user, password := s.kafka.Credentials()
	s.store.Store(&secrets{s.kafka.TLSConfig(), scram.Auth{User: user, Pass: password}})
}

// options returns the options of a client that reads its secrets from a store.
func (s *scene) options(store *atomic.Pointer[secrets], log string) []kgo.Opt {
	return []kgo.Opt{
		kgo.SeedBrokers(s.kafka.Addresses()...),
		kgo.DefaultProduceTopic(s.topic),
		kgo.Dialer(func(ctx context.Context, network, address string) (net.Conn, error) {
			return (&tls.Dialer{Config: store.Load().tls}).DialContext(ctx, network, address)
		}),
		kgo.SASL(scram.Sha256(func(context.Context) (scram.Auth, error) { return store.Load().auth, nil })),
		kgo.WithLogger(kgo.BasicLogger(s.env.Log(log), kgo.LogLevelInfo, func() string {
			return time.Now().Format("15:04:05.000 ")
		})),
	}
}

func (s *scene) client(t *testing.T, name string, more ...kgo.Opt) *kgo.Client {
	t.Helper()
	c, err := kgo.NewClient(append(s.options(&s.store, name), more...)...)
	require.NoError(t, err)
	s.env.CloseAtEnd("the "+name, c.Close)
	return c
}

// freshClientSends is the witness.
func (s *scene) freshClientSends(ctx context.Context) error {
	present := &scene{kafka: s.kafka}
	present.updateStore()
	c, err := kgo.NewClient(s.options(&present.store, "witness")...)
	if err != nil {
		return err
	}
	defer c.Close()
	return c.ProduceSync(ctx, kgo.StringRecord("witness")).FirstErr()
}

// ordersPass succeeds if the consumer receives what the producer sends.
func (s *scene) ordersPass(ctx context.Context) error {
	order := s.env.UniqueName("order")
	if err := s.producer.ProduceSync(ctx, kgo.StringRecord(order)).FirstErr(); err != nil {
		return fmt.Errorf("send: %w", err)
	}
	for {
		fetches := s.consumer.PollFetches(ctx)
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
func (s *scene) reports(reason func(error) bool) testenv.Probe {
	return func(ctx context.Context) error {
		if err := s.producer.ProduceSync(ctx, kgo.StringRecord("refused")).FirstErr(); !reason(err) {
			return fmt.Errorf("the producer returned: %w", orNothing(err))
		}
		if err := s.consumer.PollFetches(ctx).Err(); !reason(err) {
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
	// mostConnections is how many connections two clients may open in that time. A service that creates a new client
	// for each attempt opens hundreds, or 30 if the broker delays each failed authentication.
	mostConnections = 20
)

// reportsWithoutFlood checks that both clients return an error that matches reason, and that they do not flood the
// broker with attempts while their service keeps producing and polling.
func (s *scene) reportsWithoutFlood(claim string, reason func(error) bool) {
	s.env.Within(claim, 20*time.Second, s.reports(reason))
	ctx, stop := context.WithCancel(s.env.Context())
	var polling sync.WaitGroup
	defer polling.Wait() // Otherwise the poller may consume the next order.
	defer stop()
	s.env.Go(func(context.Context) {
		for ctx.Err() == nil {
			_ = s.producer.ProduceSync(ctx, kgo.StringRecord("refused")).FirstErr()
		}
	})
	polling.Go(func() {
		for ctx.Err() == nil {
			s.consumer.PollFetches(ctx)
		}
	})
	before, opened := s.kafka.Connections(), 0
	s.env.Holds("they open few connections", watched, func(context.Context) error {
		if opened = s.kafka.Connections() - before; opened > mostConnections {
			return fmt.Errorf("they have opened %d connections; %d are enough for %v", opened, mostConnections, watched)
		}
		return nil
	})
	s.env.RecordCount("connections opened in vain", opened)
}

// untilStored wraps a change of credentials that the clients' store has not received yet. Healing updates the store.
func (s *scene) untilStored(changed testenv.Fault) testenv.Fault {
	changed.Name += ", and clients have the old one"
	changed.Heal = func(context.Context) error {
		s.updateStore()
		return nil
	}
	return changed.Lasting() // A client with the current credentials works meanwhile.
}

func passwordRefused(err error) bool { return errors.Is(err, kerr.SaslAuthenticationFailed) }

func authorityUnknown(err error) bool {
	var unknown x509.UnknownAuthorityError
	return errors.As(err, &unknown)
}

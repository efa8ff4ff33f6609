package rocketmqlogin

import (
	"context"
	"errors"
	"os"
	"testing"
	"time"

	rmq "github.com/apache/rocketmq-clients/golang/v5"
	"github.com/apache/rocketmq-clients/golang/v5/credentials"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv"
)

var underTest = testenv.Client{Module: "github.com/apache/rocketmq-clients/golang/v5", Symbol: rmq.ResetLogger}

func TestMain(m *testing.M) {
	// The client uses TLS by default, which a relay cannot read.
	rmq.EnableSsl = false
	dir, err := testenv.ProcessDir()
	if err != nil {
		panic(err)
	}
	err = errors.Join(os.Setenv("rocketmq.client.logRoot", dir), os.Setenv("rocketmq.client.logFileName", "client.log"))
	if err != nil {
		panic(err)
	}
	rmq.ResetLogger()
	os.Exit(tier.Cases(m, secondTier...))
}

// scene is a RocketMQ with an ACL, a topic, and a relay that counts the calls of the client under
// test.
type scene struct {
	env    *testenv.Env
	broker *testenv.RocketMQ
	relay  *testenv.Relay
	topic  string
}

func newScene(t *testing.T, c testenv.Case) *scene {
	t.Helper()
	env := testenv.Incident(t, c.Issue, c.Client, c)
	broker := env.StartRocketMQ(testenv.RocketMQSpec{
		ACL:    true,
		Config: map[string]string{"timerFlushIntervalMs": "600000"},
		// A consumer in a long poll notices a changed key only when the poll ends, after 20 s by default.
		ProxyConfig: map[string]string{"grpcClientConsumerMaxLongPollingTimeoutMillis": "2000", "grpcClientConsumerMinLongPollingTimeoutMillis": "1000"},
	})
	s := &scene{env: env, broker: broker, relay: broker.Relay(), topic: env.UniqueName("orders")}
	require.NoError(t, broker.CreateTopic(env.Context(), testenv.RocketMQTopic{Name: s.topic}))
	env.Witness("a fresh producer with the present key sends", func(ctx context.Context) error {
		p, err := s.startProducer(s.credentials())
		if err != nil {
			return err
		}
		defer func() { _ = p.GracefulStop() }()
		return s.sends(p)(ctx)
	})
	return s
}

// credentials returns the credentials that the brokers currently accept.
func (s *scene) credentials() *credentials.SessionCredentials {
	accessKey, secretKey := s.broker.Credentials()
	return &credentials.SessionCredentials{AccessKey: accessKey, AccessSecret: secretKey}
}

func (s *scene) startProducer(login *credentials.SessionCredentials) (rmq.Producer, error) {
	p, err := rmq.NewProducer(&rmq.Config{Endpoint: s.relay.Address(), Credentials: login}, rmq.WithTopics(s.topic))
	if err != nil {
		return nil, err
	}
	return p, p.Start()
}

// producer starts the producer under test, and checks that it sends.
func (s *scene) producer(login *credentials.SessionCredentials) rmq.Producer {
	var p rmq.Producer
	s.env.Within("the producer starts", 20*time.Second, testenv.NoRetry(func(context.Context) (err error) {
		p, err = s.startProducer(login)
		return err
	}))
	s.env.CloseAtEnd("the producer", func() { _ = p.GracefulStop() })
	s.env.Within("the producer sends", 10*time.Second, s.sends(p))
	return p
}

// sends returns the probe that sends one message.
func (s *scene) sends(p rmq.Producer) testenv.Probe {
	return func(ctx context.Context) error {
		_, err := p.Send(ctx, &rmq.Message{Topic: s.topic, Body: []byte("order")})
		return err
	}
}

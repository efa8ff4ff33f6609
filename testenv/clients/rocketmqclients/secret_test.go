package rocketmqclients

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	rocketmq "github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv"
)

// startWithACL starts RocketMQ with an ACL and a producer in the named instance, and checks that the producer can send.
func startWithACL(t *testing.T, env *testenv.Env, instance string) (broker *testenv.RocketMQ, topic string, p rocketmq.Producer) {
	t.Helper()
	keepLog(env)
	broker = env.StartRocketMQ(testenv.RocketMQSpec{ACL: true})
	topic = env.UniqueName("orders")
	require.NoError(t, broker.CreateTopic(env.Context(), testenv.RocketMQTopic{Name: topic}))
	p, err := startProducer(env, broker, producer.WithInstanceName(instance), withCredentials(broker))
	require.NoError(t, err)
	env.CloseAtEnd("the producer", func() { _ = p.Shutdown() })
	env.Witness("a producer of an instance of its own sends", func(ctx context.Context) error {
		p, err := startProducer(env, broker, withCredentials(broker))
		if err != nil {
			return err
		}
		defer func() { _ = p.Shutdown() }()
		return sends(p, topic)(ctx)
	})
	env.Within("the producer sends", 10*time.Second, sends(p, topic))
	return broker, topic, p
}

// withCredentials returns an option with the broker's current credentials. The client copies them, so a running producer
// cannot change its credentials.
func withCredentials(broker *testenv.RocketMQ) producer.Option {
	accessKey, secretKey := broker.Credentials()
	return producer.WithCredentials(primitive.Credentials{AccessKey: accessKey, SecretKey: secretKey})
}

const (
	nextSends   = "the next producer sends"
	keepsFormer = "the broker refuses the next producer: producers of one instance share a client, which signs with the keys of the first"
	ownInstance = "a name of its own for each producer (producer.WithInstanceName)"
	typedError  = "sends fail with a typed error"
	onlyText    = "the error has the broker's code in its text only"
	readText    = "look for CODE: 16 in the error's text"
	// notReported marks a bug that these tests found.
	notReported = "no public report was found"
)

var secondProducer = testenv.Case{
	Name:   "rocketmqclients/new-secret",
	Claim:  "a producer started with the new secret key sends while a producer with the old key is still running",
	Shares: true,
	KnownBad: []testenv.Combination{
		{Client: "v2.1.2", Versions: ">=v2.1.0", Evidence: keepsFormer, Helps: ownInstance, Symptom: testenv.Stall, Fails: nextSends, Open: notReported},
		{Client: unreleased, Evidence: keepsFormer, Helps: ownInstance, Symptom: testenv.Stall, Fails: nextSends, Open: notReported},
	},
}

func TestProducerWithNewSecretSendsBesideFormerOne(t *testing.T) {
	env := testenv.Incident(t, "", underTest, secondProducer)
	instance := env.UniqueName("instance") // By default, all producers in a process share one instance.
	broker, topic, _ := startWithACL(t, env, instance)
	env.Inject(broker.ChangeSecret().Lasting())
	next, err := startProducer(env, broker, producer.WithInstanceName(instance), withCredentials(broker))
	require.NoError(t, err)
	env.CloseAtEnd("the next producer", func() { _ = next.Shutdown() })
	env.Recovers(nextSends, 10*time.Second, sends(next, topic))
}

var formerSecret = testenv.Case{
	Name:   "rocketmqclients/former-secret",
	Claim:  "a producer with the old secret key returns a typed error",
	Shares: true,
	KnownBad: []testenv.Combination{
		{Client: "v2.1.2", Versions: ">=v2.1.0", Evidence: onlyText, Helps: readText, Symptom: testenv.Violation, Fails: typedError, Open: notReported},
		{Client: unreleased, Evidence: onlyText, Helps: readText, Symptom: testenv.Violation, Fails: typedError, Open: notReported},
	},
}

func TestProducerWithFormerSecretReturnsTypedError(t *testing.T) {
	env := testenv.Incident(t, "", underTest, formerSecret)
	broker, topic, p := startWithACL(t, env, env.UniqueName("instance"))
	env.Inject(broker.ChangeSecret().Lasting())
	env.Check(typedError, func(ctx context.Context) error {
		err := sends(p, topic)(ctx)
		var refused *primitive.MQBrokerErr
		if !errors.As(err, &refused) {
			return fmt.Errorf("the error is no MQBrokerErr, but %T: %w", err, err)
		}
		return nil
	})
}

var secretRestored = testenv.Case{
	Name:      "rocketmqclients/secret-restored",
	Claim:     "a producer whose secret key was rejected for a while sends again",
	Shares:    true,
	KnownGood: []testenv.Combination{{Client: "v2.1.2"}, {Client: unreleased}},
}

func TestProducerSendsAgainOnceItsSecretIsAccepted(t *testing.T) {
	env := testenv.Incident(t, "", underTest, secretRestored)
	broker, topic, p := startWithACL(t, env, env.UniqueName("instance"))
	changed := env.Inject(broker.ChangeSecret())
	env.Holds("no send succeeds", 3*time.Second, func(context.Context) error {
		if sends(p, topic)(env.Context()) == nil {
			return errors.New("a send succeeded")
		}
		return nil
	})
	changed.Heal()
	env.Recovers("the same producer sends again", 10*time.Second, testenv.InARow(5, sends(p, topic)))
}

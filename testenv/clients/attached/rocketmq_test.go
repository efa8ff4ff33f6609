package attached

import (
	"context"
	"crypto/tls"
	"io"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	rmq "github.com/apache/rocketmq-clients/golang/v5"
	"github.com/apache/rocketmq-clients/golang/v5/credentials"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/clients/casetest"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/rocketmq"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

func TestRealRocketMQTakesFaultsAtItsProxyOnly(t *testing.T) {
	tier.Harness(t)
	t.Setenv("rocketmq.client.logRoot", t.TempDir())
	rmq.ResetLogger()
	// With this default, the proxy advertises its own port.
	spec := testenv.RocketMQSpec{ProxyConfig: map[string]string{"useEndpointPortFromRequest": "false"}}
	theirs := casetest.NewOwner(t).StartRocketMQ(spec)
	require.NoError(t, theirs.CreateTopic(t.Context(), testenv.RocketMQTopic{Name: "orders"}))

	casetest.Run(t, rmq.NewProducer, func(env *testenv.Env) {
		env.AttachRocketMQ(at(theirs.NameServerAddress()))
	}).RequireVerdict("environment", "is a name server")

	plain := at(theirs.Endpoint())
	mutual := behindMutualTLS(t, theirs.Endpoint())
	for _, a := range []testenv.Attached{plain, {Addresses: plain.Addresses, TLS: rocketmq.ClientTLS()}, mutual} {
		casetest.Run(t, rmq.NewProducer, func(env *testenv.Env) {
			r := env.AttachRocketMQ(a)
			relay := r.Intercept()
			endpoint := r.Endpoint()
			if a.TLS == mutual.TLS {
				endpoint = r.Relay().Address()
				for _, address := range []string{r.Endpoint(), relay.Address(), endpoint} {
					assertOnlyOwnClients(t, address, r.TLSConfig(), rocketmq.ProxyHandshake)
				}
				useTLS(t, r.TLSConfig())
			}
			require.ErrorContains(t, r.CreateTopic(env.Context(), testenv.RocketMQTopic{Name: "other"}), "attached")
			producer := env.Busy(func() (testenv.Probe, io.Closer, error) {
				config := &rmq.Config{Endpoint: endpoint, Credentials: &credentials.SessionCredentials{}}
				client, err := rmq.NewProducer(config, rmq.WithTopics("orders"))
				if err != nil {
					return nil, nil, err
				}
				return func(ctx context.Context) error {
					_, err := client.Send(ctx, &rmq.Message{Topic: "orders", Body: []byte("order")})
					return err
				}, testenv.Closer(client.GracefulStop), client.Start()
			})
			producer.Rounds(1).Survives(budget, r.Lose(testenv.RocketMQResponses("SendMessage").Only(1)).For(moment), r.Cut().For(moment))
			if a.TLS == mutual.TLS { // RoundTrip uses plaintext.
				return
			}
			readiness := rocketmq.Destination{Topic: rocketmq.Readiness, Group: rocketmq.Readiness}
			require.NoError(t, rocketmq.RoundTrip(env.Context(), r.Endpoint(), readiness))
		}).RequireVerdict("recovered", "")
	}
}

// useTLS configures all clients of rocketmq-clients for the rest of the test. The library ignores its connection options.
func useTLS(t *testing.T, config *tls.Config) {
	open := rmq.NewRpcClient
	t.Cleanup(func() { rmq.NewRpcClient = open })
	rmq.NewRpcClient = func(target string, options ...rmq.RpcClientOption) (rmq.RpcClient, error) {
		return open(target, append(options, rmq.WithRpcClientConnOption(rmq.WithTLSConfig(config)))...)
	}
}

// The name server leaves a dead broker out of its routes, so the consumer never dials it.
func TestRocketMQConsumerThatStartsDuringAnOutageHasMetIt(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	got := casetest.Run(t, consumer.NewPushConsumer, func(env *testenv.Env) {
		r := env.StartRocketMQ(testenv.RocketMQSpec{Brokers: 2})
		jobs := numbered.NewTopic(env, r, numbered.Spec{})
		jobs.Append(10)
		down := env.Inject(r.Node(2).Kill())
		worker, err := consumer.NewPushConsumer(consumer.WithNameServer([]string{r.NameServerAddress()}),
			consumer.WithGroupName(jobs.Group), consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset))
		require.NoError(t, err)
		require.NoError(t, worker.Subscribe(jobs.Name, consumer.MessageSelector{},
			func(_ context.Context, messages ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
				for _, m := range messages {
					jobs.Handled(m.Body)
				}
				return consumer.ConsumeSuccess, nil
			}))
		require.NoError(t, worker.Start())
		env.CloseAtEnd("the consumer", func() { _ = worker.Shutdown() })
		down.Heal()
		jobs.RequireHandled(75 * time.Second)
	})
	got.RequireVerdict("recovered", "")
	require.Contains(t, got.Text(), "connected during the fault, and used these nodes only afterwards")
}

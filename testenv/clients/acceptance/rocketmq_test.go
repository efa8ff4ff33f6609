package acceptance

import (
	"context"
	"io"
	"testing"

	rmq "github.com/apache/rocketmq-clients/golang/v5"
	"github.com/apache/rocketmq-clients/golang/v5/credentials"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/rocketmq"
)

func TestRealRocketMQTakesFaultsAtItsProxyOnly(t *testing.T) {
	tier.Harness(t)
	t.Setenv("rocketmq.client.logRoot", t.TempDir())
	rmq.ResetLogger()
	// With this default, the proxy advertises its own port.
	theirs := newOwner(t).StartRocketMQ(testenv.RocketMQSpec{ProxyConfig: map[string]string{"useEndpointPortFromRequest": "false"}})
	require.NoError(t, theirs.CreateTopic(t.Context(), testenv.RocketMQTopic{Name: "orders"}))

	runCase(t, rmq.NewProducer, func(env *testenv.Env) {
		env.AttachRocketMQ(at(theirs.NameServerAddress()))
	}).requireVerdict("environment", "is a name server")

	plain := at(theirs.Endpoint())
	for _, a := range []testenv.Attached{plain, {Addresses: plain.Addresses, TLS: rocketmq.ClientTLS()}} {
		runCase(t, rmq.NewProducer, func(env *testenv.Env) {
			r := env.AttachRocketMQ(a)
			r.Intercept()
			require.ErrorContains(t, r.CreateTopic(env.Context(), testenv.RocketMQTopic{Name: "other"}), "attached")
			producer := env.Busy(func() (testenv.Probe, io.Closer, error) {
				config := &rmq.Config{Endpoint: r.Endpoint(), Credentials: &credentials.SessionCredentials{}}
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
			readiness := rocketmq.Destination{Topic: rocketmq.Readiness, Group: rocketmq.Readiness}
			require.NoError(t, rocketmq.RoundTrip(env.Context(), r.Endpoint(), readiness))
		}).requireVerdict("recovered", "")
	}
}

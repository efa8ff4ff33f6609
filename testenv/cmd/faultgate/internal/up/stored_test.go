package up

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/pulsar/wire"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/rocketmq"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/store"
)

func started(t *testing.T, broker string, orders Topic) *Broker {
	t.Helper()
	tier.Harness(t)
	spec := Spec{Broker: broker, Nodes: 1, Topics: map[string]Topic{"orders": orders}}
	b, err := Start(t.Context(), spec, func(line string) { t.Log(line) })
	require.NoError(t, err)
	t.Cleanup(b.Close)
	return b
}

func TestPulsarHasTopicPoliciesAndCountsOnlyTheUsersMessages(t *testing.T) {
	b, ctx := started(t, "pulsar", Topic{Partitions: 2}), t.Context()
	p, connected := b.cluster.pulsar, b.connections()
	require.NoError(t, p.Admin(ctx, http.MethodPost, "/admin/v2/persistent/public/default/orders/messageTTL?messageTTL=600", nil, nil))
	assert.Equal(t, connected, b.connections(), "the broker's own client of system topics has passed the links")
	require.NoError(t, p.CreateSubscription(ctx, "orders", "billing"))
	batch := wire.Entry{Payloads: [][]byte{{1}, {2}, {3}}}
	require.NoError(t, store.PulsarClient(b.scope, p).Append(ctx, wire.FullName("orders-partition-1"), batch))
	_, err := b.Inject(ctx, Request{Fault: "kill"})
	require.NoError(t, err)
	stored := b.Stored(ctx)
	require.NoError(t, stored.Err)
	assert.EqualValues(t, 3, stored.Records)
}

func TestRocketMQHasTypedTopicsAndCountsOnlyTheUsersMessages(t *testing.T) {
	b, ctx := started(t, "rocketmq", Topic{Partitions: 2, Type: "FIFO"}), t.Context()
	master := store.RocketMQServer(b.cluster.rocketMQ, hooks.OfRocketMQ(b.cluster.rocketMQ).NodeAddress(1))
	messages := []rocketmq.Message{{Body: "a", Group: "customer"}, {Body: "b", Group: "customer"}}
	require.NoError(t, master.SendMessages(ctx, "orders", 1, messages))
	_, err := store.Read(ctx, store.RocketMQ{Master: func(int) rocketmq.Server { return master }, Topic: "orders"}, 1, "b")
	require.NoError(t, err)
	assert.Equal(t, Stored{Records: 2}, b.Stored(ctx))
	const getTopicConfig = 351
	_, config, err := master.Request(ctx, getTopicConfig, map[string]string{"topic": "orders"}, nil)
	require.NoError(t, err)
	assert.Contains(t, string(config), `"message.type":"FIFO"`)
}

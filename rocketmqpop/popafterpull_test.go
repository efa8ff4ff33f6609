package rocketmqpop

import (
	"context"
	"fmt"
	"testing"
	"time"

	v2 "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"

	"github.com/brokerfault/brokerfault/internal/rocketmqkit"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// The broker records how far the consumers of the remoting protocol have pulled, committed or not. Up to 5.3.3, PopKv
// prefers that pull offset to the committed one, which is the only one that an orderly group's acknowledgements
// advance. So the group skips what its last pull consumer had prefetched, and then gets the same batch forever.
func TestOrderlyGroupGetsAllMessagesAfterPullConsumer(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/apache/rocketmq/issues/9695", testenv.NoClient, afterPull)

	// Setup: a broker with PopKv has a FIFO queue with twelve messages.
	broker := env.StartRocketMQ(testenv.RocketMQSpec{Config: popKV, ProxyConfig: proxySettings})
	orders := numbered.NewTopic(env, broker, numbered.Spec{FIFO: true, Repeats: true})
	orders.Append(12)

	// Fault: a pull consumer of the group prefetches four messages, and stops without a commit.
	const pullMessage, withSubscription = 11, "4" // RequestCode.java and PullSysFlag.java
	env.Inject(testenv.Fault{
		Name:  "a pull consumer prefetches four messages, and stops",
		Apply: func(context.Context) error { return nil },
		// The proof pulls, because the broker adds messages to their queue only shortly after it has acknowledged them.
		Bites: func(ctx context.Context) error {
			pulled, err := broker.Admin(ctx, pullMessage, testenv.RocketMQCommand{Fields: map[string]string{
				"consumerGroup": orders.Group, "topic": orders.Name, "queueId": "0", "queueOffset": "0", "maxMsgNums": "4",
				"sysFlag": withSubscription, "subscription": "*", "subVersion": "0", "commitOffset": "0", "suspendTimeoutMillis": "0",
			}})
			if next := pulled.Fields["nextBeginOffset"]; err == nil && next != "4" {
				return fmt.Errorf("the pull has ended at offset %s", next)
			}
			return err
		},
	})

	// Expectation: a consumer of the proxy gets all twelve messages within 15 s.
	f := &fixture{env: env, broker: broker, topic: rocketmqkit.ExistingTopic(env, broker, orders.Name), group: orders.Group}
	f.consume(newPopper(t, f, broker.Endpoint()), popRequest{batch: 4}, func(m *v2.Message) { orders.Handled(m.GetBody()) })
	orders.RequireHandled(15 * time.Second)
}

var afterPull = testenv.Case{
	Name:       "rocketmqpop/pop-after-pull",
	Claim:      "an orderly group gets all messages after it has moved from a pull consumer to the proxy",
	Concurrent: true,
	KnownBad: []testenv.Combination{{
		Broker: "5.3.3", Check: "consumer/complete",
		Evidence: "the four messages that were pulled never arrive, and each pop returns the next four, although they were acknowledged",
	}},
	KnownGood: []testenv.Combination{{Broker: "5.4.0"}},
}

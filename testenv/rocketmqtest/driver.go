package rocketmqtest

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/rocketmq"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/conformance"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/store"
)

type topicStore = store.RocketMQ

// driver is the reference client for one topic and group. It speaks the remoting protocol directly to the broker,
// bypassing the links and the proxy, and shares no code with any client library.
type driver struct {
	topicStore
	env    *testenv.Env
	broker *testenv.RocketMQ
	client Client

	topic, group string
	// queues is the topic's initial number of queues.
	queues int
	// retries is how often a message is redelivered before it goes to the dead-letter queue.
	retries int
	// viaProxy makes Append depend on the proxy, as the sends of a gRPC client do.
	viaProxy atomic.Bool
	// renews lets the proxy renew invisible times despite withoutRenewal.
	renews atomic.Bool

	// acks is nil unless a relay shows the acknowledgements of a gRPC client.
	acks *acknowledgements
	// consuming counts the running calls of Consume, and members has the IDs of remoting consumers seen so far.
	consuming atomic.Int64
	members   sync.Map
	// handled says for each delivered value whether its handler has succeeded yet.
	handled sync.Map
	// messageGroups has the message group of each value that was read back.
	messageGroups sync.Map
	// earlier are the topics and groups that the test had used before this driver, as in the fault-free run of a sweep.
	earlier     []string
	latestError atomic.Value
	poison      poison
}

func newDriver(env *testenv.Env, broker *testenv.RocketMQ, c Client, queues int) *driver {
	d := &driver{
		env: env, broker: broker, client: c, topic: env.UniqueName("orders"), group: env.UniqueName("billing"),
		queues: queues, retries: 16,
	}
	d.earlier = slices.Concat(hooks.OfRocketMQ(broker).Requested())
	d.topicStore = store.RocketMQ{
		Master: store.RocketMQMasters(env, broker, 1), Topic: d.topic, Group: d.group, FIFO: c.Ordered,
		Form: c.form(), UsesProxy: func() bool { return !c.Remoting },
		OnRead: func(m rocketmq.Message) { d.messageGroups.Store(d.value(m), m.Group) },
	}
	return d
}

func (d *driver) server() rocketmq.Server { return d.Master(1) }

func (d *driver) serverAt(link string) rocketmq.Server { return store.RocketMQServer(d.broker, link) }

func (d *driver) Links() *testenv.Broker { return d.broker.Broker }

// Size returns a small burst, because a message takes one request to send and one to acknowledge.
func (d *driver) Size() (partitions, burst int) { return d.queues, 192 }

func (d *driver) CreateTopic(ctx context.Context, queues int) error {
	return d.broker.CreateTopic(ctx, d.topicSpec(d.topic, queues))
}

func (d *driver) Grow(ctx context.Context, queues int) error { return d.CreateTopic(ctx, queues) }

func (d *driver) topicSpec(name string, queues int) testenv.RocketMQTopic {
	t := testenv.RocketMQTopic{Name: name, Queues: queues}
	if d.client.Ordered {
		t.Type = "FIFO"
	}
	return t
}

func (d *driver) Append(ctx context.Context, queue int, values []string) error {
	if d.viaProxy.Load() {
		if err := d.Witness(ctx); err != nil {
			return err
		}
	}
	return d.topicStore.Append(ctx, queue, values)
}

func (d *driver) value(m rocketmq.Message) string { return d.client.form().Value([]byte(m.Body)) }

// request returns the name that a request has in the client's protocol.
func (d *driver) request(grpc, remoting string) string {
	if d.client.Remoting {
		return remoting
	}
	return grpc
}

func (d *driver) frames(kind conformance.Frames) testenv.RocketMQFrames {
	return [...]testenv.RocketMQFrames{
		conformance.Acks:       testenv.RocketMQResponses(d.request(rocketmq.SendMessage, "SEND_MESSAGE")),
		conformance.Deliveries: testenv.RocketMQResponses(d.request(rocketmq.ReceiveMessage, "PULL_MESSAGE")),
		conformance.Commits:    testenv.RocketMQRequests(d.request(rocketmq.AckMessage, "UPDATE_CONSUMER_OFFSET")),
	}[kind]
}

func (d *driver) Lose(kind conformance.Frames) testenv.Fault { return d.broker.Lose(d.frames(kind)) }

func (d *driver) Lookups() (n int) {
	for _, name := range []string{
		"QueryRoute", "QueryAssignment", "Heartbeat", rocketmq.Telemetry, "GET_ROUTEINFO_BY_TOPIC",
		"GET_CONSUMER_LIST_BY_GROUP", "HEART_BEAT",
	} {
		n += hooks.OfRocketMQ(d.broker).Seen(rocketmq.Frames(testenv.RocketMQRequests(name)))
	}
	return n
}

func (d *driver) Ping(ctx context.Context) {
	_, _ = d.server().ConsumerOffset(ctx, d.group, d.topic, 0)
}

// withoutRenewal makes the proxy redeliver a message that is not acknowledged within the invisible time.
//
// For a push consumer, the proxy would renew that time for three hours. It also renews messages whose
// response never arrived, which the client knows nothing of, so any lost or late response would look
// like a consumer that drops messages.
func (d *driver) withoutRenewal() {
	if !d.client.Remoting {
		d.broker.Intercept().Add(&testenv.RelayRule{Method: rocketmq.ReceiveMessage, Times: -1, Rewrite: func(request []byte) []byte {
			if d.renews.Load() {
				return request
			}
			return rocketmq.WithoutRenewal(request, rocketmq.InvisibleTime)
		}})
	}
}

// Witness checks the proxy, which the reference client bypasses. It uses a new topic: an ordered group
// gets nothing while earlier messages are unacknowledged.
func (d *driver) Witness(ctx context.Context) error {
	if d.client.Remoting {
		return nil
	}
	to := rocketmq.Destination{
		Topic:   d.env.UniqueName("witness"),
		Group:   d.env.UniqueName("witness"),
		Ordered: d.client.Ordered,
		Login:   d.server().Login,
	}
	if err := d.broker.CreateTopic(ctx, d.topicSpec(to.Topic, 1)); err != nil {
		return err
	}
	if err := d.broker.CreateGroup(ctx, testenv.RocketMQGroup{Name: to.Group, Orderly: to.Ordered}); err != nil {
		return err
	}
	proxy, err := d.broker.Bypass(d.broker.Endpoint())
	if err != nil {
		return err
	}
	// A proxy that is slower than the timeout of a client's receive is at fault itself.
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	return rocketmq.RoundTrip(ctx, proxy, to)
}

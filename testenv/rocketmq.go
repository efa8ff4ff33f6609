package testenv

import (
	"cmp"
	"context"
	"crypto/tls"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/rocketmq"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/rocketmq/frames"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// RocketMQSpec says which RocketMQ to start. Its zero value is a name server, a
// broker and a gRPC proxy of the versions in BROKERFAULT_ROCKETMQ, tuned for tests.
type RocketMQSpec struct {
	// Brokers is the number of masters, 1 to 9; zero means one. A topic has queues on each.
	Brokers int
	// Proxies is the number of gRPC proxies, 1 to 9; zero means one. See [RocketMQ.Endpoints] and [RocketMQ.ProxyNode].
	Proxies int
	// Replicated gives each broker an asynchronous replica (a slave), which serves reads while its
	// master is down. A replica is never promoted. See [RocketMQ.Replica].
	Replicated bool
	// Version is any release from 5.1 on that is on Maven Central. Empty means BROKERFAULT_ROCKETMQ or its default.
	// With 5.5.1, only the broker has that version, and the name server and proxy are 5.5.0.
	Version string
	// Image is a custom image for all nodes, with the layout of apache/rocketmq: see docs/reference/brokers.md. Version
	// may then be empty. It requires containers.
	Image string
	// BrokerVersion sets the version of the broker alone, as in the middle of a rolling upgrade. The name server and
	// proxy then run exactly Version. Empty means Version.
	BrokerVersion string
	// Config overrides the harness's settings in each broker's broker.conf. An empty value removes the setting. The
	// evidence includes the resulting file. A value may contain [RocketMQFreePort].
	//
	// If the test delays no message, timerFlushIntervalMs=600000 saves a third of a CPU, because the broker otherwise
	// compares its 19 MB of timers every second. A killed broker redelivers the delayed messages that it delivered
	// since the last flush.
	Config map[string]string
	// ProxyConfig overrides settings of rmq-proxy.json in the same way, but cannot contain [RocketMQFreePort]. Numbers
	// and booleans are written as JSON numbers and booleans.
	ProxyConfig map[string]string
	// ACL requires clients to authenticate, at proxy and brokers, with an access key and a secret key that are
	// generated for the run: see [RocketMQ.Credentials]. All operations are permitted. It needs 5.3.
	ACL bool
	// DataLimit is the size in bytes of a dedicated tmpfs for each broker's store, such as
	// 256 << 20. [Broker.FillDisk] needs it. The data survives Kill and Restart, because a second
	// container, NAME-disk, keeps it. Zero means no limit. It requires containers.
	DataLimit int64
}

// RocketMQFreePort stands for a port number in a value of [RocketMQSpec.Config], for a feature that opens a port:
//
//	"dLegerPeers": "n0-127.0.0.1:" + testenv.RocketMQFreePort
//
// Each broker and replica gets one such port, which is free in its runtime and does not change at a restart. The port
// is not proxied by the harness, so network faults do not affect it.
const RocketMQFreePort = rocketmq.FreePortMark

// RocketMQ is a running RocketMQ: a name server, a broker or several, and a gRPC proxy in cluster mode. Broker and
// proxy can thus fail separately, and clients keep using the link (see [Broker]).
//
// Clients of both protocols can use it. gRPC clients connect to Endpoint. Remoting clients, such as
// github.com/apache/rocketmq-client-go, look the brokers up at NameServerAddress.
type RocketMQ struct {
	*Broker
	rocketMQHandle

	brokers    int
	proxies    int
	replicated bool
	users      rocketmq.Users
	linkTLS    rocketmq.LinkTLS
	// readsTLS says that the links of the proxies terminate TLS.
	readsTLS bool
	// wire holds the rules that match single frames on the links of the brokers and the name server.
	wire *framing.Rules
	// grpcWire holds the gates on the links of the proxies.
	grpcWire *framing.Rules
	// intercepted is the relay behind the link of the proxy, or nil.
	intercepted *Relay
	// topics and groups are sets of the names that clients have sent in remoting requests.
	topics, groups *sync.Map
	// changed holds the client's current credentials, or nil if no fault has changed them.
	changed atomic.Pointer[rocketmq.Login]
}

// Endpoint returns the host:port for gRPC clients, which is the link (see [Broker]) in front of the proxy. Restarts do
// not change it.
func (r *RocketMQ) Endpoint() string { return r.link(rocketmq.Proxy, rocketmq.GRPCPort) }

// Endpoints returns the addresses of all proxies, separated by semicolons, as clients take them. [RocketMQ.Endpoint]
// is the first.
func (r *RocketMQ) Endpoints() string {
	address := func(node string) string { return r.link(node, rocketmq.GRPCPort) }
	return strings.Join(seq.Map(rocketmq.ProxyNames(r.proxies), address), ";")
}

// TLSConfig returns a new configuration for gRPC clients, which trusts the certificate at [RocketMQ.Endpoint]. Clients
// need it only if [Attached.TLS] has a client certificate. It then has a certificate too, without which no client is
// accepted.
func (r *RocketMQ) TLSConfig() *tls.Config { return r.linkTLS.Client() }

// NameServerAddress returns the host:port at which remoting clients look up brokers, which is the link (see [Broker])
// in front of the name server. The routes that it returns lead to the brokers' links. Restarts change none of these
// addresses.
//
// Two addresses bypass the links: the broker's address inside a message ID, and the broker's second
// port for clients that are set to use it (VIP channel).
func (r *RocketMQ) NameServerAddress() string {
	r.requireOwn("NameServerAddress")
	return r.link(rocketmq.NameServer, rocketmq.NamesPort)
}

func (r *RocketMQ) link(node, port string) string { return r.nodes.Links()[node+"/"+port].Address() }

// Version returns the version of the broker: "5.5.1".
func (r *RocketMQ) Version() string { return r.nodes.Plan().Version }

// Proxy returns all gRPC proxies, with faults that hit no other node.
func (r *RocketMQ) Proxy() *Broker { return r.part(rocketmq.ProxyNames(r.proxies)...) }

// ProxyNode returns one proxy of several, with faults that hit it alone. Its ID counts from 1.
func (r *RocketMQ) ProxyNode(id int) *Broker { return r.part(rocketmq.ProxyName(id)) }

// NameServer returns the name server, with faults that hit it alone.
func (r *RocketMQ) NameServer() *Broker { return r.part(rocketmq.NameServer) }

// BrokerNode returns all master brokers, without the replicas, the proxies and the name server.
func (r *RocketMQ) BrokerNode() *Broker {
	r.requireOwn("BrokerNode")
	var nodes []string
	for id := 1; id <= r.brokers; id++ {
		nodes = append(nodes, rocketmq.NodeName(id))
	}
	return r.part(nodes...)
}

// Node returns one broker of several, with faults that hit it alone. Its ID counts from 1.
func (r *RocketMQ) Node(id int) *Broker { return r.part(rocketmq.NodeName(id)) }

// Replica returns the replica of the broker with this ID. It needs [RocketMQSpec.Replicated].
func (r *RocketMQ) Replica(id int) *Broker { return r.part(rocketmq.ReplicaName(id)) }

// RocketMQTopic is a topic to create.
type RocketMQTopic struct {
	Name string
	// Queues is the number of its queues on each broker; zero means 1.
	Queues int
	// Type is the type of message that the topic accepts: NORMAL, FIFO, DELAY or TRANSACTION. Empty means NORMAL.
	Type string
	// Attributes are further topic attributes, as for mqadmin but without the plus sign.
	Attributes map[string]string
}

// CreateTopic creates a topic, or changes it, and returns once the name server
// has its route.
func (r *RocketMQ) CreateTopic(ctx context.Context, t RocketMQTopic) error {
	if r.isAttached() {
		return errOnlyProxy
	}
	return r.control().CreateTopic(ctx, rocketmq.Topic(t))
}

// RocketMQGroup is a subscription group to create.
type RocketMQGroup struct {
	Name string
	// Orderly groups get the messages of a queue in order, a batch at a time.
	Orderly bool
	// MaxRetries is how often a message is redelivered before it goes to the dead-letter queue; zero means 16.
	MaxRetries int
	// Backoff is the time before each redelivery. Zero means the broker's default schedule, which begins with 1 s for
	// orderly groups and 10 s for the others.
	Backoff time.Duration
	// Attributes are group attributes, as for mqadmin but without the plus sign.
	Attributes map[string]string
}

// CreateGroup creates a subscription group, or changes it.
func (r *RocketMQ) CreateGroup(ctx context.Context, g RocketMQGroup) error {
	if r.isAttached() {
		return errOnlyProxy
	}
	return r.control().OnBrokers(func(s rocketmq.Server) error { return s.CreateGroup(ctx, rocketmq.Group(g)) })
}

// RocketMQCommand is the content of a request or a response of the remoting protocol.
type RocketMQCommand struct {
	// Fields holds the header fields, named as in the Java header class, such as ResetOffsetRequestHeader.
	Fields map[string]string
	Body   []byte
}

// Admin sends the first broker a request, as mqadmin does, with the harness's credentials and unaffected by network
// faults. The code is one of RocketMQ's RequestCode.java. A rejection is an error with the broker's code and remark.
// This resets the offsets of a group:
//
//	r.Admin(ctx, 222, testenv.RocketMQCommand{Fields: map[string]string{
//		"topic": "orders", "group": "billing", "timestamp": "1", "isForce": "true",
//	}})
func (r *RocketMQ) Admin(ctx context.Context, code int, request RocketMQCommand) (response RocketMQCommand, err error) {
	admin, err := r.admin()
	if err == nil {
		response.Fields, response.Body, err = admin.Request(ctx, code, request.Fields, request.Body)
	}
	return response, err
}

// ConsumerOffset returns the offset up to which a group has consumed a queue of the first broker.
func (r *RocketMQ) ConsumerOffset(ctx context.Context, group, topic string, queue int) (int64, error) {
	admin, err := r.admin()
	if err != nil {
		return 0, err
	}
	return admin.ConsumerOffset(ctx, group, topic, queue)
}

// MaxOffset returns the offset that the next message of a queue of the first broker will have.
func (r *RocketMQ) MaxOffset(ctx context.Context, topic string, queue int) (int64, error) {
	admin, err := r.admin()
	if err != nil {
		return 0, err
	}
	return admin.MaxOffset(ctx, topic, queue)
}

// Messages returns the bodies of the messages that the first broker retains in a queue, in queue order. It asks the
// broker directly, without the proxy or a consumer group. It decompresses bodies (zlib, LZ4, Zstandard), which most
// clients compress from 4 KiB on.
func (r *RocketMQ) Messages(ctx context.Context, topic string, queue int) ([]string, error) {
	admin, err := r.admin()
	if err != nil {
		return nil, err
	}
	return admin.Messages(ctx, topic, queue)
}

func (r *RocketMQ) admin() (rocketmq.Server, error) {
	if r.isAttached() {
		return rocketmq.Server{}, errOnlyProxy
	}
	return r.control().Admin(1)
}

// Credentials returns the access key and the current secret key of the client under test. Both are empty without
// [RocketMQSpec.ACL].
func (r *RocketMQ) Credentials() (accessKey, secretKey string) {
	login := r.login()
	return login.AccessKey, login.SecretKey
}

func (r *RocketMQ) login() rocketmq.Login { return *cmp.Or(r.changed.Load(), &r.users.Client) }

func (r *RocketMQ) requested(remoting *sync.Map, method string) (names []string) {
	for name := range remoting.Range {
		names = append(names, name.(string))
	}
	if r.intercepted != nil {
		for _, c := range r.intercepted.Calls(method) {
			names = append(names, rocketmq.FirstResource(c.Request))
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func (r *RocketMQ) watchNames() {
	watch := func(request, field string, names *sync.Map) {
		frameType, _, _ := frames.Type(request)
		r.wire.Add(framing.Match{Type: frameType}, framing.Edit(func(frame []byte, _ func() bool) *framing.Outcome {
			if name := frames.Fields(frame)[field]; name != "" {
				names.Store(name, true)
			}
			return nil
		}))
	}
	watch("GET_ROUTEINFO_BY_TOPIC", "topic", r.topics)
	watch("GET_CONSUMER_LIST_BY_GROUP", "consumerGroup", r.groups)
}

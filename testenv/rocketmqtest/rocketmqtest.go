// Package rocketmqtest runs conformance tests for Go clients of RocketMQ 5, and for the wrappers that services build
// around them. [Test] starts a real name server, broker and proxy, injects faults, and checks the client against a list
// of claims: acknowledged messages are stored and consumed, and producers and consumers resume without help. Each claim
// is a subtest and a separate case, with a verdict that says whether the client or the broker is at fault.
//
//	func TestOrdersBus(t *testing.T) {
//		rocketmqtest.Test(t, rocketmqtest.Client{
//			Client:  testenv.Client{Module: "github.com/apache/rocketmq-clients/golang/v5", Symbol: rmq.NewProducer},
//			Name:    "orders-bus",
//			Produce: produce,
//			Consume: consume,
//		})
//	}
//
// The package example has both functions in full. go test -run 'TestOrdersBus/broker-killed'
// runs one claim. [Sweep] fails each request of the client in each way that a broker can.
package rocketmqtest

import (
	"context"
	"crypto/tls"
	"io"
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/episode"
	"github.com/brokerfault/brokerfault/testenv/feature"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/rocketmq"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/claims"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/conformance"
)

// Client is a client library, or a wrapper around one, with the settings that a service gives it.
//
// Leave a function nil, or return [errors.ErrUnsupported] from it, if the client lacks that ability. Claims that need
// only that ability then get the verdict "not run". A Client without any function fails the test.
//
// Claims about both a producer and a consumer also run for a client that has only one of them. If the producer is
// missing, the suite's own client replaces it. To test only the producer, leave Consume nil.
type Client struct {
	// Client is the library whose version the verdicts name.
	testenv.Client
	// Name is the last part of each case's name: "orders/broker-killed/orders-bus". Empty means the library's name in
	// its module path.
	Name string
	// Ordered says that the client is for FIFO topics: the producer gives all of its messages the
	// same message group, and they are consumed in the order in which they were sent. Without it
	// topics are of the type NORMAL, and messages may come in any order. Only first deliveries are
	// compared, so later messages may overtake one whose handler has failed.
	Ordered bool
	// Remoting says that the client speaks the remoting protocol, as github.com/apache/rocketmq-client-go
	// does: it asks a name server for the brokers, and connects to them without the proxy. Claims about the
	// proxy have the verdict "not run" then.
	Remoting bool
	// Instances says that each producer and consumer is a separate instance of the library. It is meant for a client
	// with Remoting. Set it if Produce and Consume pass [Cluster.Instance] to the library as the instance name, so that
	// the producers and consumers of one process are independent of each other. Claims and trials then run concurrently.
	//
	// Without it, the suite assumes that they share one instance, as those of rocketmq-client-go do by default. Claims
	// and trials then run one at a time, a group has one member, and a slow claim runs only if Claims names it.
	Instances bool
	// Security selects the client's authentication and TLS. The zero value means no authentication.
	Security Security
	// Produce creates a producer for a topic, and stop closes it.
	Produce func(at Cluster, topic string) (send Send, stop func(), err error)
	// Consume joins a group and calls handle with the body of each message. It acknowledges the message once handle has
	// returned nil; after an error the message has to be delivered again, within 10 s. Consume returns when ctx ends,
	// or with an error after which a service has to call it again.
	Consume func(ctx context.Context, at Cluster, topic, group string, handle func(value string) error) error
	// Encode converts a value to the bytes that the client stores, and Decode converts them back. Set them for a
	// wrapper that encodes values, such as in JSON, so that the suite's own client uses the same encoding. Without
	// them, values are stored unchanged.
	Encode func(value string) []byte
	Decode func(stored []byte) (value string, err error)
	// Strict says that the client is safe for concurrent use, which makes the workload harder. Send and Consume are then
	// called concurrently. The checks are the same without it.
	Strict bool
	// API describes the client's own API and settings to [Explore]. It is optional.
	API episode.API[Cluster]
	// Features describes the client's options and its calls with complete messages (keys, properties and so on), for
	// further claims without a fault. It is optional.
	Features feature.API[Cluster]
	// Claims are the names of the claims to test: "broker-killed". Empty means all.
	Claims []string
	// KnownBad and KnownGood are as in [testenv.Case], keyed by the name of the claim: "broker-killed". For [Sweep], a
	// key is the name of a trial or a pattern.
	KnownBad, KnownGood map[string][]testenv.Combination
}

// Security selects authentication and TLS.
type Security struct {
	// ACL makes the proxy and the broker require [Cluster.AccessKey] and [Cluster.SecretKey].
	ACL bool
	// TLS gives the client a configuration in [Cluster.TLS]. It is for gRPC only, and the proxy accepts plaintext as
	// well.
	TLS bool
}

// Send stores values in the producer's topic, each as the body of a message, and returns nil once all of them are
// acknowledged. After an error each value may or may not be stored. An ordered client sends them in this order.
type Send = func(ctx context.Context, values ...string) error

// Cluster holds the addresses, credentials and settings with which the client under test connects.
type Cluster struct {
	// Endpoint is the proxy's address, as host:port. It is empty for a client with Remoting.
	Endpoint string
	// NameServer is the address of the name server, as host:port, for a client with Remoting. It is empty
	// for others.
	NameServer string
	// Instance is a unique instance name for this producer or consumer of a client with Remoting.
	Instance string
	// AccessKey and SecretKey are the client's credentials. They are empty without [Security.ACL].
	AccessKey, SecretKey string
	// TLS trusts the CA of the proxy's certificate. It is nil without [Security.TLS].
	TLS *tls.Config
	// Version is the broker's version: "5.5.1".
	Version string
	// Retries is how often a message is redelivered to the group before it goes to the dead-letter queue. gRPC clients
	// get this number from the proxy. A Remoting client must be configured with it, because that client sends it to the
	// broker.
	Retries int
	// Log is the writer for the client's log, which is saved with the test's other logs.
	Log io.Writer
}

// Test checks the client against every claim, each as a subtest. Claims whose faults hit only the client's connections
// run concurrently on one broker; the others get a dedicated broker. With Remoting and without Instances, they run one
// at a time.
func Test(t *testing.T, c Client) {
	t.Helper()
	suite(c).Test(t, c.subject(), c.guarded())
}

// Withstand tests the client against a fault of your own, with the workload and checks of [Test]. fault is called with
// the name of the topic, which has three queues. The fault stays active for the given duration, and is then healed. The
// cluster must have one master. The name and the known failures come from env's [testenv.Case].
//
// For a fault that affects gRPC calls, call [testenv.RocketMQ.Intercept] before Withstand.
//
// Withstand does not check the commits of a gRPC client, because it does not watch the client's acknowledgements.
//
// A fault that drops a response to a push consumer can stall that consumer: the proxy keeps renewing the invisibility of
// the messages in the response, for up to the time in its setting renewMaxTimeMillis.
func Withstand(t testing.TB, env *testenv.Env, r *testenv.RocketMQ, c Client, lasts time.Duration, fault func(topic string) testenv.Fault) {
	t.Helper()
	c.check(t, env)
	d := newDriver(env, r, c.guarded(), 3)
	nameServer := d.serverAt(r.NameServerAddress())
	masters, err := nameServer.Route(env.Context(), rocketmq.ClusterName)
	if err != nil {
		t.Fatal(err)
	}
	if len(masters) != 1 {
		t.Fatalf("Withstand needs a cluster with one master, not %d", len(masters))
	}
	faultOnTopic := func() testenv.Fault { return fault(d.topic) }
	scenario := conformance.Around(faultOnTopic, lasts)
	client := d.bind(t)
	scenario.Test(t, env, d, client)
}

func suite(c Client) claims.Suite[Client] {
	s := conformance.Suite("rocketmq", allClaims, testClaim)
	s.InTurn = c.sharesInstance()
	return s
}

func (c Client) subject() claims.Subject {
	return claims.Subject{
		Client: c.Client, Name: c.Name, Claims: c.Claims, KnownBad: c.KnownBad, KnownGood: c.KnownGood,
		Empty: c.Produce == nil && c.Consume == nil,
	}
}

// sharesInstance reports whether all producers and consumers of the process may share one name server
// address and one member for each group, as those of rocketmq-client-go do by default.
func (c Client) sharesInstance() bool { return c.Remoting && !c.Instances }

// oneMember reports whether only one call of Consume may run at a time.
func (c Client) oneMember() bool {
	if c.sharesInstance() {
		return true
	}
	allowsConcurrentCalls := c.Strict || c.Instances
	return !allowsConcurrentCalls
}

func (c Client) check(t testing.TB, env *testenv.Env) {
	t.Helper()
	if c.Remoting && c.Security.TLS {
		t.Fatal("Client.Security.TLS is supported only for gRPC clients: unset it or Client.Remoting")
	}
	c.form().Check(env)
}

func (c Client) spec() testenv.RocketMQSpec {
	broker, proxy := rocketmq.SuiteSettings()
	return testenv.RocketMQSpec{ACL: c.Security.ACL, Config: broker, ProxyConfig: proxy}
}

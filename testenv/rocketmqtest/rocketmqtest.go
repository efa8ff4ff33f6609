// Package rocketmqtest runs conformance tests for Go clients of RocketMQ 5, and for the wrappers
// that services build around them. [Test] starts a real name server, broker and proxy, makes them
// fail, and holds the client to a list of claims: what was acknowledged is stored and is consumed,
// and producers and consumers go on without help. Each claim is a subtest and a case of its own,
// with a verdict that says whether the client or the broker is at fault.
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
// runs one claim.
package rocketmqtest

import (
	"context"
	"io"
	"testing"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/claims"
)

// Client is a client library, or a wrapper around one, with the settings that a service gives it.
//
// A function that is nil, or returns an error that is [errors.ErrUnsupported], is something that
// the client cannot do. Claims about that alone have the verdict "not run" then, and do not fail. In
// claims about producer and consumer together, another client takes its part.
// A Client without any function fails the test.
type Client struct {
	// Client is the library whose version the verdicts name.
	testenv.Client
	// Name ends the names of the cases: "orders/broker-killed/orders-bus". Empty is the
	// library's name in its module's path.
	Name string
	// Ordered says that the client is for FIFO topics: the producer gives all of its messages the
	// same message group, and they are consumed in the order in which they were sent. Without it
	// topics are of the type NORMAL, and messages may come in any order.
	Ordered bool
	// Remoting says that the client speaks the remoting protocol, as github.com/apache/rocketmq-client-go
	// does: it asks a name server for the brokers, and connects to them without the proxy. Claims about the
	// proxy have the verdict "not run" then.
	Remoting bool
	// Produce makes a producer for a topic, and stop closes it.
	Produce func(at Cluster, topic string) (send Send, stop func(), err error)
	// Consume joins a group and calls handle with the body of each message. It acknowledges the
	// message once handle has returned nil; after an error the message has to be delivered again,
	// within 10 s. Consume returns when ctx ends, or with the error after which a service has to
	// call it again.
	Consume func(ctx context.Context, at Cluster, topic, group string, handle func(value string) error) error
	// Encode returns what the client stores for a value, and Decode the value of what is stored. They are
	// for a wrapper that gives values a form of its own, such as JSON: where another client takes its part,
	// that one does the same. Without them, values are stored as they are.
	Encode func(value string) []byte
	Decode func(stored []byte) (value string, err error)
	// Strict turns warnings into failures. They are about retry storms, leaks, slow shutdown and the
	// like: docs/conformance.md lists them. Send is then also called concurrently.
	Strict bool
	// Claims are the names of the claims to test: "broker-killed". Empty is all of them.
	Claims []string
	// KnownBad and KnownGood are those of [testenv.Case], by the name of the claim:
	// "broker-killed".
	KnownBad, KnownGood map[string][]testenv.Combination
}

// Send stores values in the producer's topic, each as the body of a message, and returns nil once
// all of them are acknowledged. After an error each of them may be stored or not. An ordered client
// sends them in this order.
type Send = func(ctx context.Context, values ...string) error

// Cluster is where a client connects.
type Cluster struct {
	// Endpoint is the proxy's address, as host:port. It is empty for a client with Remoting.
	Endpoint string
	// NameServer is the address of the name server, as host:port, for a client with Remoting. It is empty
	// for others.
	NameServer string
	// Version is that of the broker: "5.5.1".
	Version string
	// Retries is how often the group is delivered a message again before it goes to the dead-letter queue.
	// Clients of the proxy get it from there. One with Remoting has to be told, for it tells the broker.
	Retries int
	// Log is for the client's log, which is kept with the evidence.
	Log io.Writer
}

// parts are what a claim needs of a client.
type parts int

const (
	either       parts = iota // a producer, a consumer, or both
	onlyProducer              // its consumer has no part in the claim
	withConsumer              // and a producer, if it has one
)

// node is one that only clients of one protocol use.
type node string

const (
	proxy      node = "the proxy"
	nameServer node = "the name server"
)

// uses reports whether the client connects to a node.
func (c Client) uses(n node) bool { return n == "" || c.Remoting == (n == nameServer) }

// claim is a claim with its test.
type claim struct {
	claims.Claim
	needs parts
	// about says which clients the claim is about: those that use this node. Empty is all.
	about node
	test  func(s *scene)
}

// all has the claims in the order in which they are tested.
var all = append([]claim{
	brokerKilled, brokerRestarted, brokerPaused, proxyKilled, proxyRestarted, proxyPaused, nameServerKilled,
	sendAnswerLost, receiveAnswerLost, ackLost, deadLetter,
}, sharedClaims()...)

// Test runs every claim with a client. Claims whose faults hit the client's own connections alone are
// tested at the same time, on one broker; the others have a broker to themselves, three at a time. Those
// of a client with Remoting are tested one after the other.
func Test(t *testing.T, c Client) {
	t.Helper()
	suite(c).Test(t, c.subject(), c.guarded())
}

func suite(c Client) claims.Suite[Client] {
	// By default, all producers of rocketmq-client-go in a process have one name server.
	s := claims.Suite[Client]{Broker: "rocketmq", Run: run, InTurn: c.Remoting}
	for _, one := range all {
		s.Claims = append(s.Claims, one.Claim)
	}
	return s
}

func (c Client) subject() claims.Subject {
	return claims.Subject{
		Client: c.Client, Name: c.Name, Claims: c.Claims, KnownBad: c.KnownBad, KnownGood: c.KnownGood,
		Empty: c.Produce == nil && c.Consume == nil,
	}
}

func run(t testing.TB, env *testenv.Env, of claims.Claim, c Client) {
	t.Helper()
	for _, one := range all {
		if one.Name != of.Name {
			continue
		}
		switch { // before a broker is started for nothing
		case !c.uses(one.about):
			env.Unsupported("the client does not use %s", one.about)
		case c.Produce == nil && one.needs == onlyProducer:
			env.Unsupported("the client has no producer")
		case c.Consume == nil && one.needs == withConsumer:
			env.Unsupported("the client has no consumer")
		}
		c.form().Check(env)
		one.test(&scene{t: t, env: env, client: c, needs: one.needs, broker: env.StartRocketMQ(spec), retries: 16})
	}
}

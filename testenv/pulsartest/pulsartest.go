// Package pulsartest tests how a Go client of Pulsar, or a service's own wrapper of one, recovers
// from the faults of a broker. Test runs each claim against a real broker, as a separate subtest
// and case:
//
//	func TestOrdersBus(t *testing.T) {
//		pulsartest.Test(t, pulsartest.Client{
//			Client:  testenv.Client{Module: "github.com/apache/pulsar-client-go", Symbol: pulsar.NewClient},
//			Name:    "orders-bus",
//			Produce: func(at pulsartest.Cluster, topic string) (pulsartest.Send, func(), error) { ... },
//			Consume: func(ctx context.Context, at pulsartest.Cluster, topic, subscription string, handle func(string)) error { ... },
//		})
//	}
//
// The package example has both functions in full.
package pulsartest

import (
	"context"
	"crypto/tls"
	"io"
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/episode"
	"github.com/brokerfault/brokerfault/testenv/feature"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/claims"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/conformance"
)

// Client is a client library, or a wrapper around one, with the settings that a service uses.
//
// Leave a function nil, or return [errors.ErrUnsupported] from it, if the client lacks that ability. Claims that need
// only that ability are not run. In claims about both producer and consumer, the suite's own reference client takes the
// missing role. A Client without any function fails the test.
type Client struct {
	// Client is the library whose version the verdicts name.
	testenv.Client
	// Name is the last part of each case's name: "orders/restart/orders-bus". Empty means the library's name in its
	// module path.
	Name string
	// Produce creates a producer for a topic, and stop closes it. The topic is a full name,
	// "persistent://public/pulsartest-1/orders", here and in the functions below: a wrapper that adds tenant and
	// namespace itself would send elsewhere.
	Produce func(at Cluster, topic string) (send Send, stop func(), err error)
	// Consume subscribes to a topic, from its start if the subscription is new, and calls handle with the value of each
	// message, sequentially, or concurrently with AnyOrder. It acknowledges a message once handle has returned. It
	// returns when ctx ends, or with an error after which a service has to call it again.
	Consume func(ctx context.Context, at Cluster, topic, subscription string, handle func(value string)) error
	// TryConsume is like Consume with a handler that can fail. After an error the message has to be delivered again
	// within a minute. It must not be acknowledged, unless it is first copied to a retry topic in the topic's namespace
	// that the same subscription reads, as ReconsumeLater does. TryConsume may return; it is restarted then. If Consume
	// is nil, TryConsume replaces it.
	TryConsume func(ctx context.Context, at Cluster, topic, subscription string, handle func(value string) error) error
	// DeadLetters says that TryConsume may give up on a message after several errors, as for a dead-letter queue. The
	// claim "handler-keeps-failing" is not run then.
	DeadLetters bool
	// Read reads a topic from its start, without a durable subscription, and calls handle as Consume does. It returns
	// when ctx ends, or with an error as Consume does.
	Read func(ctx context.Context, at Cluster, topic string, handle func(value string)) error
	// Encode converts a value to the bytes that the client stores, and Decode converts them back. Set them for a
	// wrapper that encodes values, such as in JSON, so that the suite's reference client uses the same encoding.
	// Without them, values are stored unchanged.
	Encode func(value string) []byte
	Decode func(stored []byte) (value string, err error)
	// Subscription is the fixed subscription name of a wrapper that ignores the name that it is given. Empty lets the
	// suite choose.
	Subscription string
	// Security is what the brokers of all claims require; [Cluster] has the credentials. The zero value is
	// plaintext without authentication.
	Security testenv.PulsarSecurity
	// Repeats allows a message to be stored twice although the broker deduplicates, as happens when a
	// wrapper sends it again after an error.
	Repeats bool
	// Cluster adds the claims that need a cluster of two brokers, such as "owner-killed". They are also run with
	// BROKERFAULT_PROFILE=full, and if Claims or go test -run names them.
	Cluster bool
	// AnyOrder says that messages may be consumed in any order, as with a shared subscription.
	AnyOrder bool
	// Key returns the message key of a value, for a consumer that keeps order only per key, such as a keyed worker
	// pool. The reference client gives its messages these keys. Nil means order per partition.
	Key func(value string) string
	// Shared says that the subscription admits several consumers, so that claims may start two.
	Shared bool
	// IgnoresContext says that Send may keep blocking after its context has ended.
	IgnoresContext bool
	// Strict says that the client is safe for concurrent use, which makes the workload harder. Send is then called
	// concurrently. Unless IgnoresContext is set, stop may also be called while calls to Send are pending; their contexts
	// end a second later. The checks are the same without it.
	Strict bool
	// API describes the client's own API and settings to [Explore]. It is optional.
	API episode.API[Cluster]
	// Features describes the client's options and its calls with complete messages (keys, properties and so on), for
	// further claims without a fault. It is optional.
	Features feature.API[Cluster]
	// Claims are the names of the claims to test: "restart". Empty means all.
	Claims []string
	// KnownBad and KnownGood are as in [testenv.Case], keyed by the name of a claim, such as "restart", or by the name
	// or pattern of a trial of [Sweep].
	KnownBad, KnownGood map[string][]testenv.Combination
}

// Send stores values in the producer's topic, in this order, and returns nil once all of them are acknowledged. After
// an error each value may or may not be stored.
type Send = func(ctx context.Context, values ...string) error

// Cluster holds the address, credentials and settings with which the client under test connects.
type Cluster struct {
	// URL is the service URL: "pulsar://127.0.0.1:40001". For a cluster, it has several hosts, separated by commas.
	URL string
	// Version is the broker's version: "3.0.2".
	Version string
	// Log is the writer for the client's log, which is saved with the test's other logs.
	Log io.Writer
	// CloseAtEnd registers a function to call when the test ends. Use it for a resource that outlives a producer or a
	// consumer, such as a client whose connections they share. The name is used in messages.
	CloseAtEnd func(name string, closeClient func())
	// TLS trusts the broker's CA, whose certificate is also in the PEM file CAFile. Both are zero unless
	// Client.Security asks for TLS.
	TLS    *tls.Config
	CAFile string
	// Token is a JSON Web Token for authentication, or empty unless Client.Security asks for one.
	Token string
	// Shared says that this claim may run several consumers at a time. It is set only with Client.Shared.
	Shared bool

	tuning *conformance.Tuning
}

// MetadataRefresh returns the interval at which a client should look for new partitions: usual, or 5 s in the claims
// that add topics and partitions. The claim "partitions-added" is run only if Consume calls this method, and
// "partition-not-ready" only if Produce does.
func (c Cluster) MetadataRefresh(usual time.Duration) time.Duration {
	return c.tuning.MetadataRefresh(usual)
}

// BufferLimit returns the queue size, in messages, to configure for a producer or consumer. It returns usual, or
// 16 in "feature-situations" and the claims about timeouts or full queues. The claims about full queues run only if
// the client calls this method.
func (c Cluster) BufferLimit(usual int) int { return c.tuning.BufferLimit(usual) }

// ByteLimit returns the size in bytes to configure for a buffer, a batch or a fetch. It returns usual, or 64 KiB
// in the claims about timeouts and in "large-records". These claims may pad message values with text.
//
// "large-records" runs only if the client calls this method, and has messages beyond the limit. Send may reject such a
// message, but a consumer must deliver it if it is stored.
func (c Cluster) ByteLimit(usual int) int { return c.tuning.ByteLimit(usual) }

// Timeout returns the time after which a send or another request should fail: usual, or 5 s in the claims about
// timeouts. Those claims run only if the client calls this method.
func (c Cluster) Timeout(usual time.Duration) time.Duration { return c.tuning.Timeout(usual) }

// Test checks the client against every claim, each as a subtest. Claims whose faults hit only the client's connections
// and topics run concurrently on one broker; the others have a dedicated broker.
func Test(t *testing.T, c Client) {
	t.Helper()
	suite().Test(t, c.subject(), c.guarded())
}

// Withstand tests the client against a fault of your own, with the workload and checks of [Test]. fault is called with
// the name of the topic, which has three partitions. The fault stays active for the given duration, and is then healed.
// Only the client's functions and guarantees, such as AnyOrder, are used. The name and the known failures come from
// env's [testenv.Case], and the security from the broker's spec.
func Withstand(t testing.TB, env *testenv.Env, p *testenv.Pulsar, c Client, lasts time.Duration, fault func(topic string) testenv.Fault) {
	t.Helper()
	c.form().Check(env)
	d := newDriver(t, env, p, c.guarded(), setup{partitions: 3})
	conformance.Around(func() testenv.Fault { return fault(d.topic) }, lasts).Test(t, env, d, d.bind(0))
}

func suite() claims.Suite[Client] { return conformance.Suite("pulsar", all, test) }

func (c Client) subject() claims.Subject {
	return claims.Subject{
		Client: c.Client, Name: c.Name, Claims: c.Claims, KnownBad: c.KnownBad, KnownGood: c.KnownGood,
		Empty: c.Produce == nil && c.Consume == nil && c.TryConsume == nil && c.Read == nil,
	}
}

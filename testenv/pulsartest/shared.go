package pulsartest

import (
	"context"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/conformance"
)

// sharedClaims returns the claims of the conformance engine.
func sharedClaims() (shared []claim) {
	for _, c := range conformance.For((*driver)(nil)) {
		shared = append(shared, claim{Claim: c.Listed(), test: func(s *scene) { s.testShared(c) }})
	}
	return shared
}

// Withstand runs the workload and all checks of the shared claims around a fault of your own, in a case
// of your own. fault gets the name of the topic, which has three partitions. The fault is healed when it
// has lasted for the duration. The broker must not require TLS or authentication. Of the client, only
// the functions and promises are used: the [testenv.Case] has the name and the known failures.
func Withstand(t testing.TB, env *testenv.Env, p *testenv.Pulsar, c Client, lasts time.Duration, fault func(topic string) testenv.Fault) {
	t.Helper()
	c.form().Check(env)
	s := sceneOn(t, env, c.guarded(), p)
	s.testShared(conformance.Around(func() testenv.Fault { return fault(s.topic("orders")) }, lasts))
}

func (s *scene) testShared(c conformance.Claim) {
	s.t.Helper()
	if c.Uses == conformance.HandlerErrors && s.client.TryConsume == nil {
		s.env.Unsupported("the client has no handler that can fail (Client.TryConsume)")
	}
	s.bypass = true
	reference, err := s.other()
	s.require(err)
	s.env.CloseAtEnd("the reference client", reference.Close)
	d := &driver{scene: s, topic: s.topic("orders"), reference: reference}
	bound := d.bind(c.Uses)
	// As in "receipts-lost", claims about the producer alone have a broker that deduplicates.
	if bound.Repeats = c.Needs != conformance.Producer; !bound.Repeats {
		s.require(s.broker.Admin(s.env.Context(), http.MethodPost, "/admin/v2/namespaces/"+s.namespace+"/deduplication", true, nil))
	}
	c.Test(s.t, s.env, d, bound)
}

// bind returns the client under test for the driver's topic.
func (d *driver) bind(uses conformance.Feature) conformance.Client {
	c, at, kept := d.client, d.at(), new(closers)
	at.CloseAtEnd = kept.add
	d.env.CloseAtEnd("the client", kept.closeAll)
	bound := conformance.Client{Release: kept.closeAll, Promises: conformance.Promises{
		Strict: c.Strict, IgnoresContext: c.IgnoresContext, OneCaller: !c.Strict, OneMember: !c.Shared, AnyOrder: c.AnyOrder, Key: c.Key,
	}}
	if c.Produce != nil {
		bound.Produce = func() (Send, func(), error) { return c.Produce(at, d.topic) }
	}
	if c.Consume != nil || uses == conformance.HandlerErrors {
		bound.Consume = func(ctx context.Context, handle func(string) error) error {
			if uses == conformance.HandlerErrors {
				return c.TryConsume(ctx, at, d.topic, subscription, handle)
			}
			return c.Consume(ctx, at, d.topic, subscription, func(value string) { _ = handle(value) })
		}
	}
	return bound
}

// closers collects what is given to Cluster.CloseAtEnd, which has to be closed before the leak checks.
type closers struct {
	mu  sync.Mutex
	all []func()
}

func (c *closers) add(_ string, closeClient func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if closeClient != nil {
		c.all = append(c.all, closeClient)
	}
}

func (c *closers) closeAll() {
	c.mu.Lock()
	all := c.all
	c.all = nil
	c.mu.Unlock()
	for _, closeClient := range slices.Backward(all) {
		closeClient()
	}
}

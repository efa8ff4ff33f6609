package kafkatest

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/conformance"
)

// sharedClaims returns the claims of the conformance engine.
func sharedClaims() (shared []claim) {
	for _, c := range conformance.For((*driver)(nil)) {
		needs := map[conformance.Part]part{conformance.Producer: producer, conformance.Consumer: consumer}[c.Needs]
		switch c.Uses {
		case conformance.HandlerErrors:
			needs = handlerErrors
		case conformance.ReadCommitted:
			needs = readCommitted
		}
		shared = append(shared, claim{Claim: c.Listed(), needs: needs, spec: threeBrokers, test: func(s *scene) {
			d := s.newDriver(c.Uses)
			c.Test(s.t, s.env, d, d.bind(c.Uses))
		}})
	}
	return shared
}

// Withstand runs the workload and all checks of the shared claims around a fault of your own, in a case
// of your own. fault gets the name of the topic, which has three partitions. The fault is healed when it
// has lasted for the duration. The broker must not require TLS or authentication. Of the client, only
// the functions and promises are used: the [testenv.Case] has the name and the known failures.
func Withstand(t testing.TB, env *testenv.Env, k *testenv.Kafka, c Client, lasts time.Duration, fault func(topic string) testenv.Fault) {
	t.Helper()
	c.form().Check(env)
	d := (&scene{t: t, env: env, kafka: k, client: c.guarded()}).newDriver(0)
	conformance.Around(func() testenv.Fault { return fault(d.topic) }, lasts).Test(t, env, d, d.bind(0))
}

func (s *scene) newDriver(uses conformance.Feature) *driver {
	s.t.Helper()
	if s.kafka.Before(1, 0) || uses == conformance.LeaderMoves && s.kafka.Before(2, 4) {
		s.env.Unsupported("Kafka %s lacks requests that the reference client needs", s.kafka.Version())
	}
	s.bypass = true
	reference, err := s.other(kgo.MetadataMaxAge(2 * time.Second))
	s.require(err)
	s.env.CloseAtEnd("the reference client", reference.Close)
	return &driver{scene: s, topic: s.env.UniqueName("orders"), group: s.env.UniqueName("group"), reference: reference}
}

// bind returns the client under test for the driver's topic and group.
func (d *driver) bind(uses conformance.Feature) conformance.Client {
	c, refreshes := d.client, new(atomic.Bool)
	bound := conformance.Client{Refreshes: refreshes.Load, Promises: conformance.Promises{
		Strict: c.Strict, IgnoresContext: c.IgnoresContext, Repeats: c.Repeats, AnyOrder: c.AnyOrder, Key: c.Key, ReadCommitted: c.ReadCommitted,
	}}
	if c.Transact != nil {
		bound.Transact = func() (conformance.Transactions, error) {
			t, err := c.Transact(d.at("producer", 1), d.topic)
			return conformance.Transactions{Begin: t.Begin, Send: to(t.Send, d.topic), End: t.End, Close: t.Close}, err
		}
	}
	if c.Produce != nil {
		bound.Produce = func() (conformance.Send, func(), error) {
			send, stop, err := c.Produce(d.at("producer", 1))
			return to(send, d.topic), stop, err
		}
	}
	if c.Consume != nil || uses == conformance.HandlerErrors {
		bound.Consume = func(ctx context.Context, handle func(string) error) error {
			at := d.at("consumer", 1)
			switch uses {
			case conformance.HandlerErrors:
				return c.TryConsume(ctx, at, d.group, d.topic, handle)
			case conformance.MetadataRefresh:
				at.refreshes = refreshes
			}
			return c.Consume(ctx, at, d.group, d.topic, func(value string) { _ = handle(value) })
		}
	}
	return bound
}

// MetadataRefresh returns the interval at which a consumer should refresh its metadata: usual, or 5 s
// in the claims that add topics and partitions. The claim "partitions-added" is run only if Consume
// calls it, because the usual intervals are minutes.
func (c Cluster) MetadataRefresh(usual time.Duration) time.Duration {
	if c.refreshes == nil {
		return usual
	}
	c.refreshes.Store(true)
	return conformance.RefreshInterval
}

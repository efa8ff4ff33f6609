package rocketmqtest

import (
	"context"

	"github.com/brokerfault/brokerfault/testenv/internal/conformance"
	"github.com/brokerfault/brokerfault/testenv/internal/rocketmq"
)

// sharedClaims returns the claims of the conformance engine. Outages test the producer only: the proxy
// keeps the messages of an interrupted receive invisible, which "receive-answer-lost" covers.
func sharedClaims() (shared []claim) {
	for _, c := range conformance.For((*driver)(nil)) {
		needs := withConsumer
		switch c.Name {
		case "handler-fails":
		case "outage-under-load", "repeated-outages", "start-during-outage", "repeated-restarts":
			needs, c.Needs, c.Text = onlyProducer, conformance.Producer, c.Text+" (producer only)"
		default:
			continue
		}
		shared = append(shared, claim{Claim: c.Listed(), needs: needs, test: func(s *scene) { s.testShared(c) }})
	}
	return shared
}

func (s *scene) testShared(c conformance.Claim) {
	s.t.Helper()
	d := &driver{scene: s, topic: s.newTopic("orders"), group: s.newGroup("billing")}
	direct, err := s.broker.Bypass(s.broker.Endpoint())
	s.require(err)
	d.reference, err = rocketmq.Connect(direct, rocketmq.Destination{Topic: d.topic, Ordered: s.client.Ordered})
	s.require(err)
	s.env.CloseAtEnd("the reference client", d.reference.Close)
	c.Test(s.t, s.env, d, d.bind())
}

// bind returns the client under test for the driver's topic and group.
func (d *driver) bind() conformance.Client {
	c := d.client
	bound := conformance.Client{Promises: conformance.Promises{
		Strict: c.Strict, IgnoresContext: true, OneCaller: !c.Strict, OneMember: true, Repeats: true, AnyOrder: !c.Ordered,
	}}
	if c.Produce != nil {
		bound.Produce = func() (Send, func(), error) { return c.Produce(d.at(), d.topic) }
	}
	if c.Consume != nil {
		bound.Consume = func(ctx context.Context, handle func(string) error) error {
			return c.Consume(ctx, d.at(), d.topic, d.group, handle)
		}
	}
	return bound
}

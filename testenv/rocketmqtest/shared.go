package rocketmqtest

import (
	"github.com/brokerfault/brokerfault/testenv/internal/conformance"
	"github.com/brokerfault/brokerfault/testenv/internal/rocketmq"
)

// sharedClaims returns the claims of the conformance engine. They test the producer only: the proxy keeps the
// messages of an interrupted receive invisible, and the engine cannot tell that from a consumer that drops them.
func sharedClaims() (shared []claim) {
	for _, c := range conformance.For((*driver)(nil)) {
		switch c.Name {
		case "outage-under-load", "repeated-outages", "start-during-outage", "repeated-restarts":
			c.Needs, c.Text = conformance.Producer, c.Text+" (producer only)"
			shared = append(shared, claim{Claim: c.Listed(), needs: onlyProducer, test: func(s *scene) { s.testShared(c) }})
		}
	}
	return shared
}

func (s *scene) testShared(c conformance.Claim) {
	s.t.Helper()
	d := &driver{scene: s, topic: s.newTopic("orders")}
	direct, err := s.broker.Bypass(s.broker.Endpoint())
	s.require(err)
	d.reference, err = rocketmq.Connect(direct, rocketmq.Destination{Topic: d.topic, Ordered: s.client.Ordered})
	s.require(err)
	s.env.CloseAtEnd("the reference client", d.reference.Close)
	c.Test(s.t, s.env, d, d.bind())
}

// bind returns the client under test for the driver's topic.
func (d *driver) bind() conformance.Client {
	c := d.client
	bound := conformance.Client{Promises: conformance.Promises{
		Strict: c.Strict, IgnoresContext: true, OneCaller: !c.Strict, Repeats: true,
	}}
	if c.Produce != nil {
		bound.Produce = func() (Send, func(), error) { return c.Produce(d.at(), d.topic) }
	}
	return bound
}

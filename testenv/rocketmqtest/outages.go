package rocketmqtest

import (
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/claims"
)

const afterwards = "the same producer and the same consumer go on within 30 s; each acknowledged message is stored and consumed, in order if the client is for ordered topics"

var brokerKilled = claim{
	Claim: claims.Claim{Name: "broker-killed", Text: "after the broker was killed and started again, " + afterwards},
	test: func(s *scene) {
		f := s.flows()
		s.env.Inject(s.broker.BrokerNode().Kill()).Heal()
		f.recovers()
	},
}

var brokerRestarted = claim{
	Claim: claims.Claim{Name: "broker-restarted", Text: "after a restart of the broker, " + afterwards},
	test: func(s *scene) {
		f := s.flows()
		s.env.Inject(s.broker.BrokerNode().Restart())
		f.recovers()
	},
}

var brokerPaused = claim{
	Claim: claims.Claim{Name: "broker-paused", Text: "after the broker has hung for 5 s, " + afterwards},
	test:  func(s *scene) { s.hangs(s.broker.BrokerNode(), 5*time.Second) },
}

var proxyKilled = claim{
	about: proxy,
	Claim: claims.Claim{Name: "proxy-killed", Text: "after the proxy was killed and started again, " + afterwards},
	test: func(s *scene) {
		f := s.flows()
		s.env.Inject(s.broker.Proxy().Kill()).Heal()
		f.recovers()
	},
}

var proxyRestarted = claim{
	about: proxy,
	Claim: claims.Claim{Name: "proxy-restarted", Text: "after a restart of the proxy, " + afterwards},
	test: func(s *scene) {
		f := s.flows()
		s.env.Inject(s.broker.Proxy().Restart())
		f.recovers()
	},
}

var proxyPaused = claim{
	about: proxy,
	Claim: claims.Claim{Name: "proxy-paused", Text: "after the proxy has hung for 2 s, " + afterwards},
	// With the proxies here a receive times out after 5 s. What the proxy answers to one that has, when it goes
	// on, is lost at times: that is the claim "receive-answer-lost".
	test: func(s *scene) { s.hangs(s.broker.Proxy(), 2*time.Second) },
}

var nameServerKilled = claim{
	about: nameServer,
	Claim: claims.Claim{Name: "name-server-killed", Text: "while the name server is down for 40 s, no message fails or waits for more than 10 s; after it was started again, " + afterwards},
	test: func(s *scene) {
		f := s.flows()
		killed := s.env.Inject(s.broker.NameServer().Kill())
		s.env.WitnessUnderFault("messages of another client are acknowledged", f.control.GoesOn())
		// Clients ask for the brokers of a topic every 30 s.
		s.env.Named("producer/uninterrupted").Holds("no message fails or waits", 40*time.Second, f.stream.Uninterrupted(10*time.Second))
		killed.Heal()
		f.recovers()
	},
}

// hangs tests what becomes of the traffic while these nodes hang, and afterwards.
func (s *scene) hangs(nodes *testenv.Broker, long time.Duration) {
	s.t.Helper()
	f := s.flows()
	paused := s.env.Inject(nodes.Pause())
	s.env.WitnessUnderFault("no message of another client is acknowledged", f.control.AcknowledgesNothing())
	s.env.Named("producer/withholds-ack").Holds("no message is acknowledged meanwhile", f.stream.Budget(s.env, long), f.stream.AcknowledgesNothing())
	paused.Heal()
	s.env.Witness(freshClient, s.roundTrip)
	f.recovers()
}

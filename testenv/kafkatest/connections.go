package kafkatest

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/claims"
)

var connectionsClosed = claim{
	Claim: claims.Claim{
		Name:       "connections-closed",
		Concurrent: true,
		Text:       "when all connections are closed in an orderly way, as by a load balancer that restarts, no record fails or waits for more than 15 s, and the same member reads on",
	},
	spec: threeBrokers,
	test: func(s *scene) {
		s.outlasts((*testenv.Kafka).CloseConnections, 15*time.Second, func(st *stream) {
			s.env.Named("producer/uninterrupted").Check("no record has failed", st.Uninterrupted(15*time.Second))
		})
	},
}

var connectionsReset = claim{
	Claim: claims.Claim{
		Name:       "connections-reset",
		Concurrent: true,
		Text:       "when all connections are reset, no record fails or waits for more than 15 s, and the same member reads on",
	},
	spec: threeBrokers,
	test: func(s *scene) {
		s.outlasts((*testenv.Kafka).ResetConnections, 15*time.Second, func(st *stream) {
			s.env.Named("producer/uninterrupted").Check("no record has failed", st.Uninterrupted(15*time.Second))
		})
	},
}

var connectionsSilent = claim{
	Claim: claims.Claim{
		Name:       "connections-silent",
		Concurrent: true,
		Text:       "when a NAT or a firewall has forgotten all connections, producer and consumer go on with new ones within 30 s",
	},
	spec: threeBrokers,
	test: func(s *scene) {
		s.outlasts((*testenv.Kafka).SilenceConnections, 30*time.Second, func(*stream) {})
	},
}

var responsesLost = claim{
	Claim: claims.Claim{
		Name:       "responses-lost",
		Concurrent: true,
		Text:       "when the responses to produce requests are lost with their connections for 2 s, each acknowledged record is stored once and in order",
	},
	needs: producer,
	spec:  threeBrokers,
	test: func(s *scene) {
		s.bypass = true
		orders := s.topic("orders", 2)
		s.judges(orders, false)
		st := s.sends(s.producer(s.at("producer", 1)), orders)
		lost := s.env.Inject(s.kafka.Lose(testenv.KafkaResponses(kmsg.Produce.Int16())))
		lost.Last(2 * time.Second)
		lost.Heal()
		s.sendsOn(st, "records are acknowledged again", 30*time.Second)
		s.storesAll(st)
	},
}

var slowNetwork = claim{
	Claim: claims.Claim{
		Name:       "slow-network",
		Concurrent: true,
		Text:       "over a network with a round trip of 200 ms, and over one of 64 KiB/s, no record fails and the consumer keeps up",
	},
	spec: threeBrokers,
	test: func(s *scene) {
		orders := s.topic("orders", s.next(s.coordinator()))
		s.judges(orders, true)
		st := s.sends(s.producer(s.at("producer", 1)), orders)
		m := s.joins(st, s.at("consumer", 1))
		for _, fault := range []testenv.Fault{s.kafka.Latency(100 * time.Millisecond), s.kafka.Throttle(64 << 10)} {
			slow := s.env.Inject(fault.Lasting())
			s.sendsOn(st, "records are acknowledged", 30*time.Second)
			s.readsOn(m, "the consumer keeps up", 45*time.Second)
			s.env.Named("producer/uninterrupted").Check("no record has failed", st.Uninterrupted(15*time.Second))
			slow.Heal()
		}
		s.sendsOn(st, "records are acknowledged over the fast network", 30*time.Second)
		s.storesAll(st)
		s.handlesAll(m)
	},
}

// outlasts has producer and consumer get over a fault of all connections, in this time.
func (s *scene) outlasts(fault func(*testenv.Kafka) testenv.Fault, budget time.Duration, check func(*stream)) {
	s.t.Helper()
	orders := s.topic("orders", s.next(s.coordinator()))
	s.judges(orders, true)
	st := s.sends(s.producer(s.at("producer", 1)), orders)
	m := s.joins(st, s.at("consumer", 1))
	s.env.Inject(fault(s.kafka))
	s.sendsOn(st, "the same producer sends on", budget)
	s.readsOn(m, "the same member reads on", budget)
	check(st)
	s.storesAll(st)
	s.handlesAll(m)
}

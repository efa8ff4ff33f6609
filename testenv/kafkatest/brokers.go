package kafkatest

import (
	"context"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/claims"
)

var leaderKilled = claim{
	Claim: claims.Claim{
		Name: "leader-killed",
		Text: "when the leader of a partition is killed, producer and consumer go on at the next leader within 30 s; each acknowledged record is stored once and in order, and is consumed",
	},
	spec: threeBrokers,
	test: func(s *scene) {
		coordinator := s.coordinator()
		leader := s.next(coordinator)
		orders := s.topic("orders", leader)
		s.judges(orders, true)
		st := s.sends(s.producer(s.at("producer", 1)), orders)
		m := s.joins(st, s.at("consumer", 1))
		killed := s.env.Inject(s.kafka.Node(leader).Kill().Lasting())
		s.sendsOn(st, "records are acknowledged at the next leader", 30*time.Second)
		s.readsOn(m, "the same member reads on", 45*time.Second)
		killed.Heal()
		s.sendsOn(st, "records are acknowledged when the killed broker is back", 30*time.Second)
		s.storesAll(st)
		s.handlesAll(m)
	},
}

var diskFull = claim{
	Claim: claims.Claim{
		Name: "disk-full",
		Text: "when the disk of a partition's leader is full, producer and consumer go on at the next leader within 30 s; each acknowledged record is stored once and in order, and is consumed",
	},
	spec: testenv.KafkaSpec{Brokers: 3, DataLimit: 256 << 20},
	test: func(s *scene) {
		leader := s.next(s.coordinator())
		orders := s.topic("orders", leader)
		s.judges(orders, true)
		st := s.sends(s.producer(s.at("producer", 1)), orders)
		m := s.joins(st, s.at("consumer", 1))
		full := s.env.Inject(s.kafka.Node(leader).FillDisk().Lasting())
		s.sendsOn(st, "records are acknowledged at the next leader", 30*time.Second)
		s.readsOn(m, "the same member reads on", 45*time.Second)
		full.Heal()
		// A broker ends when its only log directory fails.
		s.env.Inject(s.kafka.Node(leader).Restart())
		s.sendsOn(st, "records are acknowledged when the broker is back", 30*time.Second)
		s.storesAll(st)
		s.handlesAll(m)
	},
}

var bootstrapCut = claim{
	Claim: claims.Claim{
		Name:       "bootstrap-cut",
		Concurrent: true,
		Text:       "a producer that was given the address of one broker goes on, and sends to a topic that is new to it, while that broker cannot be reached",
	},
	needs: producer,
	spec:  threeBrokers,
	test: func(s *scene) {
		const seed = 1
		orders, invoices := s.topic("orders", s.next(seed)), s.topic("invoices", s.next(seed))
		s.judges(orders, false)
		at := s.at("producer", seed)
		at.Addresses = at.Addresses[:1]
		send := s.producer(at)
		st := s.sends(send, orders)
		cut := s.env.Inject(s.kafka.Node(seed).Cut().Lasting())
		s.sendsOn(st, "records are acknowledged without that broker", 30*time.Second)
		s.env.Named("producer/new-topic").Recovers("the first record to another topic is acknowledged", 30*time.Second, func(ctx context.Context) error { return send(ctx, invoices, "1") })
		cut.Heal()
		s.sendsOn(st, "records are acknowledged when that broker can be reached again", 30*time.Second)
		s.storesAll(st)
	},
}

var allBrokersDown = claim{
	Claim: claims.Claim{
		Name: "all-brokers-down",
		Text: "after all brokers were down for 10 s, the same producer and the same consumer go on within 45 s; each acknowledged record is stored once and in order, and is consumed",
	},
	spec: threeBrokers,
	test: func(s *scene) {
		orders := s.topic("orders", s.next(s.coordinator()))
		s.judges(orders, true)
		st := s.sends(s.producer(s.at("producer", 1)), orders)
		m := s.joins(st, s.at("consumer", 1))
		down := s.env.Inject(s.kafka.Kill())
		s.env.WitnessUnderFault("no record of another client is acknowledged", st.control.AcknowledgesNothing())
		s.env.Named("producer/withholds-ack").Holds("no record is acknowledged while all brokers are down", 10*time.Second, st.AcknowledgesNothing())
		down.Heal()
		s.judges(orders, true)
		s.sendsOn(st, "the same producer sends again", 30*time.Second)
		s.readsOn(m, "the same member reads on", 45*time.Second)
		s.storesAll(st)
		s.handlesAll(m)
	},
}

var followersHang = claim{
	Claim: claims.Claim{
		Name: "followers-hang",
		Text: "while the followers of a partition hang, no record is acknowledged that only the leader has stored: it would be lost with the leader",
	},
	needs: producer,
	spec:  threeBrokers,
	test: func(s *scene) {
		const leader = 1
		orders := s.topic("orders", leader)
		st := s.sends(s.producer(s.at("producer", leader)), orders)
		var hang []*testenv.Injected
		for id := leader + 1; id <= len(s.kafka.Addresses()); id++ {
			hang = append(hang, s.env.Inject(s.kafka.Node(id).Pause()))
		}
		s.env.WitnessUnderFault("the records of another client wait for the followers", st.control.AcknowledgesNothing())
		s.waitsForISR = s.env.Named("producer/withholds-ack").Holds("no record is acknowledged", st.Budget(s.env, 2*time.Second), st.AcknowledgesNothing())
		for _, one := range hang {
			one.Heal()
		}
		s.judges(orders, false)
		s.sendsOn(st, "records are acknowledged when the followers go on", 45*time.Second)
		s.storesAll(st)
	},
}

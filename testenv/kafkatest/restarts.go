package kafkatest

import (
	"context"
	"fmt"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/claims"
)

var rollingRestart = claim{
	Claim: claims.Claim{
		Name: "rolling-restart",
		Text: "while the brokers are restarted one after another, records never wait for more than 30 s; each acknowledged record is stored once and in order, and is consumed",
	},
	spec: threeBrokers,
	test: func(s *scene) { s.rolls((*testenv.Broker).Restart) },
}

var rollingUpgrade = claim{
	Claim: claims.Claim{
		Name: "rolling-upgrade",
		Text: "while the brokers are upgraded to another version one after another, records never wait for more than 30 s; each acknowledged record is stored once and in order, and is consumed",
	},
	spec: threeBrokers,
	test: func(s *scene) {
		const next = "4.4.0"
		if s.kafka.Before(3, 9) || !s.kafka.Before(4, 4) {
			s.env.Unsupported("the upgrade is one from 3.9 or newer to %s, and the brokers have %s", next, s.kafka.Version())
		}
		s.rolls(func(b *testenv.Broker) testenv.Fault { return b.RestartWith(testenv.Change{Version: next}) })
	},
}

// rolls restarts one broker after another. A broker waits until the one before it has caught up, as
// an operator does: else a partition could be without a leader.
func (s *scene) rolls(restart func(*testenv.Broker) testenv.Fault) {
	s.t.Helper()
	const noPause = 30 * time.Second
	orders := s.topic("orders", s.next(s.coordinator()))
	s.judges(orders, true)
	st := s.sends(s.producer(s.at("producer", 1)), orders)
	m := s.joins(st, s.at("consumer", 1))
	for id := range s.kafka.Addresses() {
		fault := restart(s.kafka.Node(id + 1))
		isBack := fault.Bites
		fault.Bites = func(ctx context.Context) error {
			if err := isBack(ctx); err != nil {
				return err
			}
			return s.kafka.InSync(ctx)
		}
		s.env.Inject(fault)
		s.sendsOn(st, "records are acknowledged", noPause)
	}
	s.readsOn(m, "the same member reads on", 45*time.Second)
	s.env.Named("producer/uninterrupted").Check("records never waited for long", func(context.Context) error {
		if gap := st.LongestGap(); gap > noPause {
			return fmt.Errorf("none was acknowledged for %v", gap.Round(time.Millisecond))
		}
		return nil
	})
	s.storesAll(st)
	s.handlesAll(m)
}

package pulsartest

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/claims"
	"github.com/brokerfault/brokerfault/testenv/internal/traffic"
)

const afterwards = "the same producer and the same consumer go on within 30 s; each acknowledged message is stored in order, and is consumed"

var restart = claim{
	Claim: claims.Claim{Name: "restart", Text: "after a restart of the broker " + afterwards},
	test: func(s *scene) {
		f := s.flows()
		s.env.Inject(s.broker.Restart())
		f.recovers(30 * time.Second)
	},
}

var killed = claim{
	Claim: claims.Claim{Name: "killed", Text: "after the broker was killed and started again " + afterwards},
	test: func(s *scene) {
		f := s.flows()
		s.env.Inject(s.broker.Kill()).Heal()
		f.recovers(30 * time.Second)
	},
}

var hangs = claim{
	Claim: claims.Claim{Name: "hangs", Text: "after the broker hung for 15 s " + afterwards},
	test: func(s *scene) {
		f := s.flows()
		hung := s.env.Inject(s.broker.Pause())
		s.env.WitnessUnderFault("no message of another client is acknowledged", f.control.AcknowledgesNothing())
		s.env.Named("producer/withholds-ack").Holds("no message is acknowledged while the broker hangs", 15*time.Second, f.stream.AcknowledgesNothing())
		hung.Heal()
		f.judges(f.topic)
		f.recovers(30 * time.Second)
	},
}

var unloaded = claim{
	Claim: claims.Claim{Name: "unloaded", Concurrent: true, Text: "after the broker has unloaded the topic, as load balancing does, " + afterwards},
	test: func(s *scene) {
		f := s.flows()
		s.env.Inject(s.broker.Unload(f.topic))
		f.recovers(30 * time.Second)
	},
}

var idle = claim{
	Claim: claims.Claim{
		Name: "idle-restart",
		Text: "a producer and a consumer that were idle during a restart of the broker send and receive the next message within 30 s",
	},
	test: func(s *scene) {
		topic := s.topic("orders")
		send, produces := s.producer(topic)
		s.env.Within("a message is sent before the fault", 10*time.Second,
			traffic.Reaches(s.broker, func(ctx context.Context) error { return send(ctx, "before") }))
		var latest atomic.Value
		var ended atomic.Pointer[error]
		gets := func(value string) testenv.Probe {
			return func(context.Context) error {
				if latest.Load() == value {
					return nil
				}
				if err := ended.Load(); err != nil {
					return testenv.Permanent(testenv.WithSymptom(testenv.Stall, traffic.Returned("Consume", *err)))
				}
				return fmt.Errorf("the latest message is %v", latest.Load())
			}
		}
		consumes := s.client.Consume != nil && s.starts(gets("before"), func(err error) { ended.Store(&err) }, func(ctx context.Context) error {
			return s.client.Consume(ctx, s.at(), topic, subscription, func(value string) { latest.Store(value) })
		})
		if !produces && !consumes {
			s.env.Unsupported("the client has neither producer nor consumer")
		}
		s.judges(topic)
		s.env.Inject(s.broker.Restart())
		s.env.Named("producer/resumes").Recovers("the next message is acknowledged", 30*time.Second, func(ctx context.Context) error { return send(ctx, "after") })
		if consumes {
			s.env.Named("consumer/resumes", "producer").Recovers("the same consumer gets it", 30*time.Second, gets("after"))
		}
	},
}
